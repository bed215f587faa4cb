using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The IDs or document numbers that a request received.</summary>
/// <param name="KeyExpiresAtMs">
/// When the idempotency key expires, in Unix milliseconds, or 0 if the request had no key.
/// </param>
/// <param name="Template">How the numbers of a register are formatted. Null for plain IDs.</param>
public sealed record IssuedIds(
    long FirstId,
    long LastId,
    long Step = 1,
    long KeyExpiresAtMs = 0,
    NumberTemplate? Template = null
) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 16, Read);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarInt64(FirstId);
        writer.WriteVarInt64(LastId);
        writer.WriteVarInt64(Step);
        writer.WriteVarInt64(KeyExpiresAtMs);
        NumberTemplate.WriteOptional(writer, Template);
    }

    private static IssuedIds Read(ref ByteReader reader) =>
        new(
            reader.ReadVarInt64(),
            reader.ReadVarInt64(),
            reader.ReadVarInt64(),
            reader.ReadVarInt64(),
            NumberTemplate.ReadOptional(ref reader)
        );
}

/// <summary>
/// The start, step and idempotency key retention of a sequence that a command has created, changed or found to exist
/// already.
/// </summary>
/// <param name="LastId">The last issued ID. If no ID has been issued yet, this is the start ID minus the step.</param>
/// <param name="NextIdBeforeRemoval">
/// The ID that a removed sequence with the same name would have issued next, or 0 if there was no such sequence.
/// </param>
public sealed record SequenceSettings(
    long StartId,
    long Step,
    long LastId,
    long KeyRetentionMs,
    bool AlreadyExisted,
    long NextIdBeforeRemoval = 0
) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 17, Read);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarInt64(StartId);
        writer.WriteVarInt64(Step);
        writer.WriteVarInt64(LastId);
        writer.WriteVarInt64(KeyRetentionMs);
        writer.WriteBool(AlreadyExisted);
        writer.WriteVarInt64(NextIdBeforeRemoval);
    }

    private static SequenceSettings Read(ref ByteReader reader) =>
        new(
            reader.ReadVarInt64(),
            reader.ReadVarInt64(),
            reader.ReadVarInt64(),
            reader.ReadVarInt64(),
            reader.ReadBool(),
            reader.ReadVarInt64()
        );
}

/// <summary>The payload of <see cref="CommandStatus.SequenceRemoved"/>.</summary>
/// <param name="NextId">The ID that the sequence would have issued next.</param>
public sealed record RemovedSequence(long NextId) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 18, Read);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteVarInt64(NextId);

    private static RemovedSequence Read(ref ByteReader reader) => new(reader.ReadVarInt64());
}

/// <summary>
/// The payload of <see cref="CommandStatus.FencedAfterRestore"/> for a sequence without a register. Restoring a backup
/// blocks every sequence, because the backup may lack IDs that are already in use. An operator has not unblocked this
/// sequence yet.
/// </summary>
/// <param name="BackupTimeMs">The cluster time of the backup, in Unix milliseconds.</param>
/// <param name="NextId">The next ID according to the backup, or 0 if the sequence does not exist.</param>
public sealed record FencedSequence(long BackupTimeMs, long NextId) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 19, Read);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarInt64(BackupTimeMs);
        writer.WriteVarInt64(NextId);
    }

    private static FencedSequence Read(ref ByteReader reader) => new(reader.ReadVarInt64(), reader.ReadVarInt64());
}
