using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The IDs or document numbers that a request received.</summary>
/// <param name="KeyRetentionEndsAtMs">
/// When the retention of the idempotency key ends, in Unix milliseconds, or 0 if the request had no key. The key of a
/// document number also lasts until its register entry is trimmed.
/// </param>
/// <param name="Template">How the numbers of a register are formatted. Null for plain IDs.</param>
public sealed record IssuedIds(
    long FirstId,
    long LastId,
    long Step = 1,
    long KeyRetentionEndsAtMs = 0,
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
        writer.WriteVarInt64(KeyRetentionEndsAtMs);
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
public sealed record SequenceSettings(long StartId, long Step, long LastId, long KeyRetentionMs, bool AlreadyExisted)
    : ResultPayload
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
    }

    private static SequenceSettings Read(ref ByteReader reader) =>
        new(
            reader.ReadVarInt64(),
            reader.ReadVarInt64(),
            reader.ReadVarInt64(),
            reader.ReadVarInt64(),
            reader.ReadBool()
        );
}

/// <summary>The payload of <see cref="CommandStatus.SequenceDeleted"/>.</summary>
/// <param name="NextId">The lowest start that repeats none of the sequence's numbers, or null if none is known.</param>
public sealed record DeletedSequence(long? NextId) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 18, Read);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteBool(NextId is not null);
        if (NextId is { } nextId)
        {
            writer.WriteVarInt64(nextId);
        }
    }

    internal static DeletedSequence Read(scoped ref ByteReader reader) =>
        new(reader.ReadBool() ? reader.ReadVarInt64() : null);
}

/// <summary>The payload of <see cref="CommandStatus.SequenceSuspended"/>.</summary>
/// <param name="BackupTimeMs">See <see cref="ISequencesView.BackupTimeMs"/>.</param>
/// <param name="Exists">False if no sequence has the name, and new names are suspended.</param>
public sealed record SuspendedSequence(long BackupTimeMs, bool Exists) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 20, static (ref reader) => new SuspendedSequence(reader.ReadVarInt64(), reader.ReadBool()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarInt64(BackupTimeMs);
        writer.WriteBool(Exists);
    }
}

/// <summary>The next number of a counter before and after an <see cref="AdvanceSequenceCommand"/>.</summary>
public sealed record AdvancedSequence(string PreviousNextNumber, string NextNumber, long SkippedCount) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 21, Read);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(PreviousNextNumber);
        writer.WriteString(NextNumber);
        writer.WriteVarInt64(SkippedCount);
    }

    private static AdvancedSequence Read(ref ByteReader reader) =>
        new(reader.ReadString(), reader.ReadString(), reader.ReadVarInt64());
}

/// <summary>Whether a command has raised a counter or ended a suspension.</summary>
public sealed record ResumeOutcome(bool HasChanged) : ResultPayload
{
    internal static CommandResult Changed => CommandResult.Ok(new ResumeOutcome(HasChanged: true));

    internal static CommandResult Unchanged =>
        CommandResult.Ok(hasChanged: false, new ResumeOutcome(HasChanged: false));

    internal static ResultDefinition Definition { get; } =
        new(kind: 22, static (ref reader) => new ResumeOutcome(reader.ReadBool()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteBool(HasChanged);
}

/// <summary>The payload of <see cref="CommandStatus.InvalidNumber"/>.</summary>
/// <param name="Format">The newest format of the sequence, or an empty string if it has none.</param>
public sealed record UnrecognizedNumber(string Number, string Format) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 23, static (ref reader) => new UnrecognizedNumber(reader.ReadString(), reader.ReadString()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(Number);
        writer.WriteString(Format);
    }
}
