namespace Ordo.Client;

/// <summary>Consecutive messages of a topic.</summary>
/// <param name="Messages">The messages. The list is empty at the end of the topic.</param>
/// <param name="NextCursor">Where to read the next page.</param>
public sealed record TopicMessagePage(IReadOnlyList<TopicMessage> Messages, TopicCursor NextCursor);

/// <summary>A change to some limits of a <see cref="TopicRetention"/>. A null keeps the current value.</summary>
public sealed record TopicRetentionUpdate
{
    /// <summary>The maximum number of retained messages, or 0 for no limit.</summary>
    public long? MaxMessages { get; init; }

    /// <summary>The maximum size of the retained messages in bytes, or 0 for no limit.</summary>
    public long? MaxBytes { get; init; }

    /// <summary>How long a message is retained, or <see cref="TimeSpan.Zero"/> for no limit.</summary>
    public TimeSpan? MaxAge { get; init; }

    /// <summary>Whether the topic keeps each message until a checkpoint includes the message's effect.</summary>
    public bool? RequireCheckpoint { get; init; }
}
