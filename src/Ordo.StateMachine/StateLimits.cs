namespace Ordo.StateMachine;

/// <summary>The maximum number of records in each table. <see cref="Quotas"/> also limit their bytes.</summary>
/// <remarks>
/// Every member must have the same numbers, so they are no options; only a test builds a state with others.
/// </remarks>
public sealed record StateLimits
{
    public static StateLimits Default { get; } = new();

    /// <summary>
    /// Sequences at once. Capturing an image copies each inside the member's loop: a few milliseconds.
    /// </summary>
    public int MaxSequences { get; init; } = 100_000;

    /// <summary>
    /// Keys of all sequences together. One of 36 characters takes about 120 bytes, a full table about 120 MB.
    /// </summary>
    public int MaxIdempotencyKeys { get; init; } = 1_000_000;

    /// <summary>Numbers of all registers together. One with a key of 36 characters takes about 70 bytes.</summary>
    public int MaxRetainedRegisterNumbers { get; init; } = 1_000_000;

    /// <summary>Open sessions at once. An idle session takes about 200 bytes.</summary>
    public int MaxSessions { get; init; } = 65_536;

    /// <summary>
    /// Kept answers of all sessions together. An answer takes about 60 bytes, so a full table takes about 60 MB.
    /// </summary>
    public int MaxStoredResponses { get; init; } = 1_048_576;

    /// <summary>
    /// Topics at once, and readers with a name of all topics together. Capturing an image copies a row of each.
    /// </summary>
    public int MaxTopics { get; init; } = 10_000;

    /// <summary>Messages that one command lets go because of their age, for the same reason as keys.</summary>
    public int MaxMessagesExpiredPerCommand { get; init; } = 64;

    /// <summary>
    /// Expired keys removed by one command at most: more than one can add, few enough (about 10 µs) not to be felt.
    /// </summary>
    public int MaxIdempotencyKeysExpiredPerCommand { get; init; } = 64;

    /// <summary>Idle sessions removed by one command at most, for the same reason.</summary>
    public int MaxSessionsExpiredPerCommand { get; init; } = 16;
}
