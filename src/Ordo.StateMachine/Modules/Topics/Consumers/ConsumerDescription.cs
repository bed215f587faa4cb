using System;

namespace Ordo.StateMachine;

/// <summary>The current state of a consumer.</summary>
/// <param name="NextOffset">The offset of the first message that it has not acknowledged.</param>
/// <param name="Lag">The number of messages that it has not acknowledged.</param>
/// <param name="TrimmedCount">How many of those were trimmed. The consumer is then blocked until it is moved.</param>
/// <param name="OldestPendingMs">
/// When the oldest retained message that it has yet to process was published, in Unix milliseconds, or null.
/// </param>
/// <param name="DeadLetterTopic">The topic that has its latest dead letters, or null.</param>
/// <param name="DeadLetterCount">The number of its dead letters whose replay has not finished.</param>
public sealed record ConsumerDescription(
    string TopicName,
    ulong TopicId,
    string Name,
    long NextOffset,
    long Lag,
    long TrimmedCount,
    long? OldestPendingMs,
    DeliveryAttempts Attempts,
    string? DeadLetterTopic,
    long DeadLetterCount,
    bool IsReplaying
)
{
    /// <remarks>
    /// This takes the wall clock, because the cluster time in the state stands still between commands.
    /// </remarks>
    public long GetLagAgeMs(long wallClockMs) => Math.Max(0, wallClockMs - (OldestPendingMs ?? wallClockMs));
}
