namespace Ordo.Client;

/// <summary>The settings of a consumer that is registered with <c>AddOrdoConsumer</c>.</summary>
public sealed record TopicConsumerOptions
{
    /// <summary>
    /// Where the consumer starts if it does not exist yet. The default is the oldest retained message.
    /// </summary>
    /// <remarks>If the topic does not exist yet either, the consumer receives all of its messages.</remarks>
    public TopicStart Start { get; init; }

    /// <summary>The settings of the lock that selects the active process. It must allow only one holder.</summary>
    public LockOptions Lock { get; init; } = new();

    /// <summary>The delay before the first retry. It must be positive. The default is 1 second.</summary>
    /// <remarks>The delay doubles with each failure in a row, and is shortened at random by up to half.</remarks>
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest delay, from <see cref="RetryDelay"/> to 1 day. The default is 30 seconds.</summary>
    public TimeSpan MaxRetryDelay { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Another topic, which receives the messages that keep failing.</summary>
    /// <remarks>The default is null. A failing message is then retried forever, and later messages wait.</remarks>
    public string? DeadLetterTopic { get; init; }

    /// <summary>
    /// How many failures send a message to <see cref="DeadLetterTopic"/>, at least 1. The default is 5.
    /// </summary>
    /// <remarks>
    /// The cluster stores the count. An attempt also fails if the process dies or loses the lock during it. The first
    /// few such attempts can go uncounted, until the messages before it in its batch are acknowledged.
    /// </remarks>
    public int DeadLetterAfterAttempts { get; init; } = 5;
}
