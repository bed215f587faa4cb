namespace Ordo.Client;

/// <summary>An application's saved state after it has applied all messages of a topic up to an offset.</summary>
public sealed record TopicCheckpoint
{
    /// <summary>The offset of the last message that was applied to the state.</summary>
    public required long Offset { get; init; }

    /// <summary>The serialized state.</summary>
    public required ReadOnlyMemory<byte> Data { get; init; }

    /// <summary>The ID of the topic. When saving, null means whichever topic has the name.</summary>
    public long? TopicId { get; init; }

    /// <summary>Gets the cursor at which to continue reading after loading this checkpoint.</summary>
    public TopicCursor NextCursor => new(Offset + 1, TopicId);
}
