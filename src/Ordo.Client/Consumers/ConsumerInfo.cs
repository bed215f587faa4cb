namespace Ordo.Client;

/// <summary>A consumer at the time it was read.</summary>
public sealed record ConsumerInfo
{
    /// <summary>Gets the name of the topic.</summary>
    public required string Topic { get; init; }

    /// <summary>Gets the name of the consumer.</summary>
    public required string Name { get; init; }

    /// <summary>Gets the offset of the first message that is not acknowledged.</summary>
    public long NextOffset { get; init; }

    /// <summary>Gets the number of messages that are not acknowledged.</summary>
    public long Lag { get; init; }

    /// <summary>Gets the age of the oldest retained message that is not acknowledged, or zero.</summary>
    public TimeSpan LagAge { get; init; }

    /// <summary>
    /// Gets how many unacknowledged messages were trimmed. They block the consumer until it is moved.
    /// </summary>
    public long TrimmedCount { get; init; }

    /// <summary>Gets the recorded number of attempts to handle the next message.</summary>
    public int Attempts { get; init; }

    /// <summary>Gets why the last attempt failed, or null before the first attempt and during a recorded one.</summary>
    /// <remarks>A user without the write permission on <c>TOPIC/CONSUMER</c> gets a fixed text instead.</remarks>
    public string? ErrorMessage { get; init; }

    /// <summary>Gets the topic of the latest dead letters, or null.</summary>
    public string? DeadLetterTopic { get; init; }

    /// <summary>Gets the number of dead letters whose replay has not finished.</summary>
    public long DeadLetterCount { get; init; }

    /// <summary>Gets whether the consumer has yet to finish a replay.</summary>
    public bool Replaying { get; init; }

    /// <summary>After <c>CreateAsync</c>, whether it already existed. Otherwise, null.</summary>
    public bool? AlreadyExisted { get; init; }
}
