using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The offsets that the messages of a <see cref="PublishCommand"/> received.</summary>
/// <param name="KeyRetentionEndsAtMs">
/// When the idempotency key expires, in Unix milliseconds, or 0 if the request had no key.
/// </param>
public sealed record PublishedOffsets(long FirstOffset, long LastOffset, long KeyRetentionEndsAtMs = 0) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 48, Read);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarInt64(FirstOffset);
        writer.WriteVarInt64(LastOffset);
        writer.WriteVarInt64(KeyRetentionEndsAtMs);
    }

    private static PublishedOffsets Read(ref ByteReader reader) =>
        new(reader.ReadVarInt64(), reader.ReadVarInt64(), reader.ReadVarInt64());
}

/// <summary>Accompanies the rejection of a wrong offset.</summary>
/// <param name="Offset">The nearest offset that the command would have accepted.</param>
public sealed record NearestOffset(long Offset) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 49, static (ref reader) => new NearestOffset(reader.ReadVarInt64()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteVarInt64(Offset);
}

/// <summary>The result of a successful <see cref="CreateTopicCommand"/>.</summary>
public sealed record CreatedTopic(bool AlreadyExisted) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 50, static (ref reader) => new CreatedTopic(reader.ReadBool()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteBool(AlreadyExisted);
}
