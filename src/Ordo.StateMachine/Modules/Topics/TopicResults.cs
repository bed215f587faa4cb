using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The offsets that the messages of a <see cref="PublishCommand"/> received.</summary>
/// <param name="KeyExpiresAtMs">
/// When the idempotency key expires, in Unix milliseconds, or 0 if the request had no key.
/// </param>
public sealed record PublishedOffsets(long FirstOffset, long LastOffset, long KeyExpiresAtMs = 0) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 48, Read);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarInt64(FirstOffset);
        writer.WriteVarInt64(LastOffset);
        writer.WriteVarInt64(KeyExpiresAtMs);
    }

    private static PublishedOffsets Read(ref ByteReader reader) =>
        new(reader.ReadVarInt64(), reader.ReadVarInt64(), reader.ReadVarInt64());
}

/// <summary>
/// Tells the client where a topic ends. The state machine returns this result when it rejects a command for a wrong
/// offset.
/// </summary>
/// <param name="NextOffset">The offset that the next message will get. It is 1 if the topic does not exist.</param>
public sealed record NextTopicOffset(long NextOffset) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 49, Read);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteVarInt64(NextOffset);

    private static NextTopicOffset Read(ref ByteReader reader) => new(reader.ReadVarInt64());
}

/// <summary>The result of a successful <see cref="SetTopicCommand"/>.</summary>
public sealed record ConfiguredTopic(bool AlreadyExisted) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 50, Read);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteBool(AlreadyExisted);

    private static ConfiguredTopic Read(ref ByteReader reader) => new(reader.ReadBool());
}
