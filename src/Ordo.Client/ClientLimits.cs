namespace Ordo.Client;

/// <summary>What requests may hold (docs/GUARANTEES.md): checked before anything is sent.</summary>
internal static class ClientLimits
{
    /// <summary>The sequences of one page of a list, which is what members give when nothing is said.</summary>
    public const int ListPageSize = 1000;

    /// <summary>The bytes of one part of a checkpoint.</summary>
    public const int CheckpointPartBytes = 512 * 1024;

    private const int MaxFormattedNumbersPerRequest = 1000;
    private const int MaxMessagesPerBatch = 1000;
    private const int MaxMessageBytes = 1_000_000;
    private const int MaxCheckpointBytes = 64 * 1024 * 1024;
    private const int MaxContentTypeLength = 200;
    private const int MaxNameLength = 200;
    private const int MaxIdempotencyKeyLength = 200;
    private const int MaxIdsPerRequest = 100_000;
    private const long MaxSequenceStep = 1_000_000_000;
    private static readonly DateOnly MinDocumentDate = new(2001, 1, 1);
    private static readonly DateOnly MaxDocumentDate = new(2099, 12, 31);
    private static readonly TimeSpan MinKeyRetention = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxKeyRetention = TimeSpan.FromDays(30);

    private static readonly System.Buffers.SearchValues<char> AllowedNameCharacters =
        System.Buffers.SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._:-");

    public static void CheckName(string name, string kind = "sequence")
    {
        ArgumentNullException.ThrowIfNull(name);
        if (name.Length is 0 or > MaxNameLength || name.AsSpan().ContainsAnyExcept(AllowedNameCharacters))
        {
            throw new ArgumentException(
                $"'{TruncateForErrorMessage(name)}' is no name of a {kind}; allowed: 1 to {MaxNameLength} characters out of A-Z a-z 0-9 . _ : -",
                nameof(name)
            );
        }
    }

    public static void CheckIdempotencyKey(string? idempotencyKey)
    {
        if (
            idempotencyKey is not null
            && (
                idempotencyKey.Length is 0 or > MaxIdempotencyKeyLength
                || idempotencyKey.AsSpan().ContainsAnyExceptInRange('!', '~')
            )
        )
        {
            throw new ArgumentException(
                $"'{TruncateForErrorMessage(idempotencyKey)}' is no key; allowed: 1 to {MaxIdempotencyKeyLength} visible ASCII characters, no space.",
                nameof(idempotencyKey)
            );
        }
    }

    public static void CheckIdCount(int count)
    {
        if (count is < 1 or > MaxIdsPerRequest)
        {
            throw new ArgumentOutOfRangeException(
                nameof(count),
                $"The count is {count}; allowed: 1 to {MaxIdsPerRequest}."
            );
        }
    }

    public static void CheckDocumentDateAndNumberCount(DateOnly date, int count)
    {
        if (date < MinDocumentDate || date > MaxDocumentDate)
        {
            throw new ArgumentOutOfRangeException(
                nameof(date),
                $"The date is {date:O}; allowed: {MinDocumentDate:O} to {MaxDocumentDate:O}."
            );
        }

        if (count is < 1 or > MaxFormattedNumbersPerRequest)
        {
            throw new ArgumentOutOfRangeException(
                nameof(count),
                $"The count is {count}; allowed: 1 to {MaxFormattedNumbersPerRequest} where each number has a text."
            );
        }
    }

    public static void CheckSequenceSettings(long start, long step, TimeSpan? keyRetention)
    {
        if (start < 0)
        {
            throw new ArgumentOutOfRangeException(
                nameof(start),
                $"The start is {start}; allowed: 0 to {long.MaxValue}."
            );
        }

        if (step is < 1 or > MaxSequenceStep)
        {
            throw new ArgumentOutOfRangeException(
                nameof(step),
                $"The step is {step}; allowed: 1 to {MaxSequenceStep}."
            );
        }

        CheckKeyRetention(keyRetention ?? MaxKeyRetention);
    }

    public static void CheckKeyRetention(TimeSpan keyRetention)
    {
        if (keyRetention < MinKeyRetention || keyRetention > MaxKeyRetention)
        {
            throw new ArgumentOutOfRangeException(
                nameof(keyRetention),
                $"The retention of keys is {keyRetention}; allowed: {MinKeyRetention} to {MaxKeyRetention}."
            );
        }
    }

    public static void CheckMessage(ReadOnlyMemory<byte> data, string contentType)
    {
        if (
            contentType is null or { Length: > MaxContentTypeLength }
            || contentType.AsSpan().ContainsAnyExceptInRange(' ', '~')
        )
        {
            throw new ArgumentException(
                $"'{TruncateForErrorMessage(contentType ?? "")}' is no type; allowed: at most {MaxContentTypeLength} visible ASCII characters.",
                nameof(contentType)
            );
        }

        if (data.Length > MaxMessageBytes)
        {
            throw new ArgumentException(
                $"The message has {data.Length} bytes; allowed: {MaxMessageBytes}.",
                nameof(data)
            );
        }
    }

    public static void CheckMessageBatch(IReadOnlyList<NewMessage> messages)
    {
        ArgumentNullException.ThrowIfNull(messages);
        if (messages.Count is < 1 or > MaxMessagesPerBatch)
        {
            throw new ArgumentException(
                $"There are {messages.Count} messages; allowed: 1 to {MaxMessagesPerBatch} at once.",
                nameof(messages)
            );
        }

        var bytes = 0L;
        foreach (var message in messages)
        {
            CheckMessage(message.Data, message.ContentType);
            bytes += message.Data.Length;
        }

        if (bytes > MaxMessageBytes)
        {
            throw new ArgumentException(
                $"The messages have {bytes} bytes; allowed: {MaxMessageBytes} together.",
                nameof(messages)
            );
        }
    }

    public static void CheckOffset(long offset, long min)
    {
        if (offset < min)
        {
            throw new ArgumentOutOfRangeException(
                nameof(offset),
                $"The offset is {offset}; allowed: {min} to {long.MaxValue}."
            );
        }
    }

    public static void CheckExpectedOffset(long? expectedOffset)
    {
        if (expectedOffset is { } offset)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(offset, 1, nameof(expectedOffset));
        }
    }

    public static void CheckCheckpointSize(ReadOnlyMemory<byte> state)
    {
        if (state.Length > MaxCheckpointBytes)
        {
            throw new ArgumentException(
                $"The state has {state.Length} bytes; allowed: {MaxCheckpointBytes}.",
                nameof(state)
            );
        }
    }

    private static string TruncateForErrorMessage(string text) => text.Length <= 40 ? text : $"{text.AsSpan(0, 40)}…";
}
