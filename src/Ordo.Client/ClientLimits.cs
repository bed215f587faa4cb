using static Ordo.Protocol.ProtocolLimits;

namespace Ordo.Client;

/// <summary>Validates arguments against the cluster's limits before a request is sent.</summary>
internal static class ClientLimits
{
    /// <summary>The size limit of a gRPC request, minus space for the client session.</summary>
    private const int MaxTreeUpdateBytes = MaxRequestBytes - 64;

    private static readonly System.Buffers.SearchValues<char> AllowedNameCharacters =
        System.Buffers.SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._:-");

    public static void CheckName(string name, string kind = "sequence")
    {
        ArgumentNullException.ThrowIfNull(name);
        if (name.Length is 0 or > MaxNameLength || name.AsSpan().ContainsAnyExcept(AllowedNameCharacters))
        {
            throw new ArgumentException(
                $"Invalid {kind} name '{TruncateForErrorMessage(name)}'. "
                    + $"Use 1 to {MaxNameLength} characters: letters, digits, '.', '_', ':' or '-'.",
                nameof(name)
            );
        }
    }

    public static void CheckSeries(string series)
    {
        ArgumentNullException.ThrowIfNull(series);
        var hasValidCharacters = series.All(static character =>
            char.IsAsciiLetterOrDigit(character) || character is '.' or '_' or '-'
        );
        if (series.Length is 0 or > MaxSeriesLength || !hasValidCharacters)
        {
            throw new ArgumentException(
                $"Invalid series '{TruncateForErrorMessage(series)}'. "
                    + $"Use 1 to {MaxSeriesLength} ASCII letters, digits, '.', '_' or '-'.",
                nameof(series)
            );
        }
    }

    private static void CheckMaxNumberLength(int? maxLength)
    {
        if (maxLength is < 1 or > MaxNumberLength)
        {
            throw new ArgumentOutOfRangeException(
                nameof(maxLength),
                $"Invalid maximum length {maxLength}. Use 1 to {MaxNumberLength}, or null for no limit."
            );
        }
    }

    public static void CheckLockOptions(LockOptions options)
    {
        if (options.Ttl < MinLeaseTtl || options.Ttl > MaxLeaseTtl)
        {
            throw new ArgumentOutOfRangeException(
                nameof(options),
                $"Invalid TTL of {options.Ttl.TotalSeconds} s. Use 1 second to 1 hour."
            );
        }

        if (options.HoldAtLeast < TimeSpan.Zero || options.HoldAtLeast > MaxHoldAtLeast)
        {
            throw new ArgumentOutOfRangeException(
                nameof(options),
                $"Invalid HoldAtLeast {options.HoldAtLeast}. Use 0 to 30 days."
            );
        }

        if (options.MaxHolders is < 1 or > MaxLockHolders)
        {
            throw new ArgumentOutOfRangeException(
                nameof(options),
                $"Invalid MaxHolders {options.MaxHolders}. Use 1 to {MaxLockHolders} holders."
            );
        }

        if (options.Value is null || System.Text.Encoding.UTF8.GetByteCount(options.Value) > MaxLockValueBytes)
        {
            throw new ArgumentException(
                $"The value of a lock must be a text of at most {MaxLockValueBytes} bytes in UTF-8.",
                nameof(options)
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
                $"Invalid idempotency key '{TruncateForErrorMessage(idempotencyKey)}'. "
                    + $"Use 1 to {MaxIdempotencyKeyLength} visible ASCII characters, without spaces.",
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
                $"Invalid count {count}. Request 1 to {MaxIdsPerRequest} IDs."
            );
        }
    }

    public static void CheckNumberRequest(DateOnly date, int count)
    {
        if (date < MinDocumentDate || date > MaxDocumentDate)
        {
            throw new ArgumentOutOfRangeException(
                nameof(date),
                $"Invalid document date {date:O}. Use a date from {MinDocumentDate:O} to {MaxDocumentDate:O}."
            );
        }

        if (count is < 1 or > MaxFormattedNumbersPerRequest)
        {
            throw new ArgumentOutOfRangeException(
                nameof(count),
                $"Invalid count {count}. Request 1 to {MaxFormattedNumbersPerRequest} formatted numbers."
            );
        }
    }

    public static void CheckSequenceOptions(SequenceOptions options)
    {
        var start = options.Start;
        var step = options.Step;
        if (start < 0)
        {
            throw new ArgumentOutOfRangeException(nameof(start), $"Invalid start {start}. Use 0 to {long.MaxValue}.");
        }

        if (step is < 1 or > MaxSequenceStep)
        {
            throw new ArgumentOutOfRangeException(nameof(step), $"Invalid step {step}. Use 1 to {MaxSequenceStep}.");
        }

        CheckKeyRetention(options.KeyRetention);
        CheckMaxNumberLength(options.MaxLength);
    }

    public static void CheckKeyRetention(TimeSpan? keyRetention)
    {
        if (keyRetention < MinKeyRetention || keyRetention > MaxKeyRetention)
        {
            throw new ArgumentOutOfRangeException(
                nameof(keyRetention),
                $"Invalid key retention {keyRetention}. Use {MinKeyRetention} to {MaxKeyRetention}."
            );
        }
    }

    public static long GetHeadersSize(IReadOnlyDictionary<string, string>? headers) =>
        headers?.Sum(static header =>
            (long)HeaderOverheadBytes + header.Key.Length + System.Text.Encoding.UTF8.GetByteCount(header.Value)
        )
        ?? 0;

    public static long GetMessageSize(NewMessage message) =>
        message.Data.Length + message.ContentType.Length + GetHeadersSize(message.Headers);

    public static void CheckPage(int limit, TimeSpan wait)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        ArgumentOutOfRangeException.ThrowIfLessThan(wait, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(wait, MaxMessageWait);
    }

    public static void CheckMessage(
        ReadOnlyMemory<byte> data,
        string contentType,
        IReadOnlyDictionary<string, string>? headers
    )
    {
        if (headers is not null)
        {
            CheckHeaders(headers);
        }

        if (
            contentType is null or { Length: > MaxContentTypeLength }
            || contentType.AsSpan().ContainsAnyExceptInRange(' ', '~')
        )
        {
            throw new ArgumentException(
                $"Invalid content type '{TruncateForErrorMessage(contentType ?? "")}'. "
                    + $"Use at most {MaxContentTypeLength} printable ASCII characters.",
                nameof(contentType)
            );
        }

        if (data.Length > MaxMessageBytes)
        {
            throw new ArgumentException(
                $"The message is too large ({data.Length} bytes). Publish at most {MaxMessageBytes} bytes.",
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
                $"Invalid batch of {messages.Count} messages. Publish 1 to {MaxMessagesPerBatch} messages at a time.",
                nameof(messages)
            );
        }

        var bytes = 0L;
        foreach (var message in messages)
        {
            CheckMessage(message.Data, message.ContentType, message.Headers);
            bytes += GetMessageSize(message);
        }

        if (bytes > MaxBatchBytes)
        {
            throw new ArgumentException(
                $"The batch is too large ({bytes} bytes). Publish at most {MaxBatchBytes} bytes at a time.",
                nameof(messages)
            );
        }
    }

    public static void CheckOffset(long offset, long min, string paramName)
    {
        if (offset < min)
        {
            throw new ArgumentOutOfRangeException(paramName, $"Invalid offset {offset}. Use {min} to {long.MaxValue}.");
        }
    }

    /// <summary>
    /// Checks that a new access token has the minimum length. The client must check this, because the cluster receives
    /// only the token's hash.
    /// </summary>
    public static void CheckToken(string token)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(token);
        if (token.Length < MinTokenLength)
        {
            throw new ArgumentException(
                $"The token is shorter than {MinTokenLength} characters. Use OrdoToken.Generate().",
                nameof(token)
            );
        }
    }

    public static void CheckTreeWrite(Google.Protobuf.IMessage request)
    {
        if (request.CalculateSize() is > MaxTreeUpdateBytes and var bytes)
        {
            throw new ArgumentException(
                $"The write is too large ({bytes} bytes). Send at most {MaxTreeUpdateBytes} bytes of "
                    + "paths, data and ACLs at a time."
            );
        }
    }

    private static void CheckHeaders(IReadOnlyDictionary<string, string> headers)
    {
        foreach (var (name, value) in headers)
        {
            CheckName(name, "header");
            if (value is null)
            {
                throw new ArgumentException($"The header '{name}' is null. Omit it, or set a value.", nameof(headers));
            }
        }

        if (GetHeadersSize(headers) is > MaxHeadersBytes and var size)
        {
            throw new ArgumentException(
                $"The headers are too large ({size} bytes). Use at most {MaxHeadersBytes} bytes, counting "
                    + $"{HeaderOverheadBytes} bytes for each header besides its name and value.",
                nameof(headers)
            );
        }
    }

    private static string TruncateForErrorMessage(string text) => text.Length <= 40 ? text : $"{text.AsSpan(0, 40)}…";
}
