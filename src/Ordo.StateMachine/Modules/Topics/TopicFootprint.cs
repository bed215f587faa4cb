namespace Ordo.StateMachine;

/// <summary>Estimates how much memory the records of topics use. See <see cref="MemoryFootprint"/>.</summary>
internal static class TopicFootprint
{
    /// <summary>
    /// The memory overhead of one part of a checkpoint. The part's data is counted separately, by
    /// <see cref="ForMessages"/>.
    /// </summary>
    public static QuotaUsage PerCheckpointPart => new(0, 48);

    /// <summary>
    /// The record of a skipped message. It counts against <see cref="QuotaResource.Consumers"/>, whose maximum count
    /// bounds the work of removing these records one by one.
    /// </summary>
    public static QuotaUsage PerSkippedMessage => new(1, 128);

    public static QuotaUsage ForTopic(int nameLength) => new(1, 1280 + (4 * nameLength));

    /// <summary>
    /// Includes space for an error and a replay, so that a full quota cannot block an existing consumer.
    /// </summary>
    public static QuotaUsage ForConsumer(int nameLength) =>
        new(1, 512 + (2 * (nameLength + DeliveryAttempts.MaxErrorLength)));

    public static QuotaUsage ForMessages(long bytes) => new(0, bytes);
}
