namespace Ordo.Client;

/// <summary>What requests may hold (docs/GUARANTEES.md): checked before anything is sent.</summary>
internal static class Limits
{
    /// <summary>The sequences of one page of a list, which is what members give when nothing is said.</summary>
    public const int ListPage = 1000;

    /// <summary>The bytes of one part of a checkpoint.</summary>
    public const int PartBytes = 512 * 1024;

    private const int MaxNumbers = 1000;
    private const int MaxMessages = 1000;
    private const int MaxMessageBytes = 1_000_000;
    private const int MaxStateBytes = 64 * 1024 * 1024;
    private const int MaxType = 200;
    private const int MaxName = 200;
    private const int MaxKey = 200;
    private const int MaxCount = 100_000;
    private const long MaxStep = 1_000_000_000;
    private static readonly DateOnly FirstDate = new(2001, 1, 1);
    private static readonly DateOnly LastDate = new(2099, 12, 31);
    private static readonly TimeSpan ShortestRetention = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestRetention = TimeSpan.FromDays(30);

    private static readonly System.Buffers.SearchValues<char> NameCharacters = System.Buffers.SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._:-"
    );

    public static void CheckName(string name, string of = "sequence")
    {
        ArgumentNullException.ThrowIfNull(name);
        if (name.Length is 0 or > MaxName || name.AsSpan().ContainsAnyExcept(NameCharacters))
        {
            throw new ArgumentException(
                $"'{Short(name)}' is no name of a {of}; allowed: 1 to {MaxName} characters out of A-Z a-z 0-9 . _ : -",
                nameof(name)
            );
        }
    }

    public static void CheckKey(string? key)
    {
        if (key is not null && (key.Length is 0 or > MaxKey || key.AsSpan().ContainsAnyExceptInRange('!', '~')))
        {
            throw new ArgumentException(
                $"'{Short(key)}' is no key; allowed: 1 to {MaxKey} visible ASCII characters, no space.",
                nameof(key)
            );
        }
    }

    public static void CheckCount(int count)
    {
        if (count is < 1 or > MaxCount)
        {
            throw new ArgumentOutOfRangeException(nameof(count), $"The count is {count}; allowed: 1 to {MaxCount}.");
        }
    }

    public static void CheckIssue(DateOnly date, int count)
    {
        if (date < FirstDate || date > LastDate)
        {
            throw new ArgumentOutOfRangeException(
                nameof(date),
                $"The date is {date:O}; allowed: {FirstDate:O} to {LastDate:O}."
            );
        }

        if (count is < 1 or > MaxNumbers)
        {
            throw new ArgumentOutOfRangeException(
                nameof(count),
                $"The count is {count}; allowed: 1 to {MaxNumbers} where each number has a text."
            );
        }
    }

    public static void CheckCreate(long start, long step, TimeSpan? keyRetention)
    {
        if (start < 0)
        {
            throw new ArgumentOutOfRangeException(
                nameof(start),
                $"The start is {start}; allowed: 0 to {long.MaxValue}."
            );
        }

        if (step is < 1 or > MaxStep)
        {
            throw new ArgumentOutOfRangeException(nameof(step), $"The step is {step}; allowed: 1 to {MaxStep}.");
        }

        CheckRetention(keyRetention ?? LongestRetention);
    }

    public static void CheckRetention(TimeSpan keyRetention)
    {
        if (keyRetention < ShortestRetention || keyRetention > LongestRetention)
        {
            throw new ArgumentOutOfRangeException(
                nameof(keyRetention),
                $"The retention of keys is {keyRetention}; allowed: {ShortestRetention} to {LongestRetention}."
            );
        }
    }

    public static void CheckMessage(ReadOnlyMemory<byte> data, string type)
    {
        if (type is null or { Length: > MaxType } || type.AsSpan().ContainsAnyExceptInRange(' ', '~'))
        {
            throw new ArgumentException(
                $"'{Short(type ?? "")}' is no type; allowed: at most {MaxType} visible ASCII characters.",
                nameof(type)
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

    public static void CheckMessages(IReadOnlyList<NewMessage> messages)
    {
        ArgumentNullException.ThrowIfNull(messages);
        if (messages.Count is < 1 or > MaxMessages)
        {
            throw new ArgumentException(
                $"There are {messages.Count} messages; allowed: 1 to {MaxMessages} at once.",
                nameof(messages)
            );
        }

        var bytes = 0L;
        foreach (var message in messages)
        {
            CheckMessage(message.Data, message.Type);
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

    public static void CheckOffset(long offset, long least)
    {
        if (offset < least)
        {
            throw new ArgumentOutOfRangeException(
                nameof(offset),
                $"The offset is {offset}; allowed: {least} to {long.MaxValue}."
            );
        }
    }

    public static void CheckState(ReadOnlyMemory<byte> state)
    {
        if (state.Length > MaxStateBytes)
        {
            throw new ArgumentException(
                $"The state has {state.Length} bytes; allowed: {MaxStateBytes}.",
                nameof(state)
            );
        }
    }

    private static string Short(string text) => text.Length <= 40 ? text : $"{text.AsSpan(0, 40)}…";
}
