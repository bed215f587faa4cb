using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Takes the next ids of a sequence, all or none. With a key the same request is executed once (INVARIANTS 14).
/// </summary>
public sealed record NextIdsCommand(
    string Name,
    int Count = 1,
    bool CreateIfMissing = true,
    string? IdempotencyKey = null
) : Command
{
    internal override CommandKind Kind => CommandKind.NextIds;

    public override string? Validate() =>
        ResourceNameRules.Validate(Name)
        ?? SequenceRules.ValidateIdCount(Count)
        ?? (IdempotencyKey is null ? null : IdempotencyKeyRules.Validate(IdempotencyKey));

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(Name);
        writer.WriteVarUInt64((ulong)Count);
        writer.WriteBool(CreateIfMissing);
        writer.WriteString(IdempotencyKey ?? "");
    }
}

/// <summary>
/// Creates a sequence; the same again changes nothing. A null key retention means 7 days, or what the sequence has.
/// </summary>
public sealed record CreateSequenceCommand(
    string Name,
    long StartId = 1,
    long Step = 1,
    long? IdempotencyKeyRetentionMs = null
) : Command
{
    internal override CommandKind Kind => CommandKind.CreateSequence;

    public override string? Validate() =>
        ResourceNameRules.Validate(Name)
        ?? SequenceRules.ValidateStartId(StartId)
        ?? SequenceRules.ValidateStep(Step)
        ?? (IdempotencyKeyRetentionMs is { } retention ? IdempotencyKeyRules.ValidateRetention(retention) : null);

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(Name);
        writer.WriteVarUInt64((ulong)StartId);
        writer.WriteVarUInt64((ulong)Step);
        writer.WriteVarUInt64((ulong)(IdempotencyKeyRetentionMs ?? 0));
    }
}

/// <summary>
/// Changes how long a sequence keeps keys: those that come from then on. None expires before one that came earlier.
/// </summary>
public sealed record SetKeyRetentionCommand(string Name, long IdempotencyKeyRetentionMs) : Command
{
    internal override CommandKind Kind => CommandKind.SetKeyRetention;

    public override string? Validate() =>
        ResourceNameRules.Validate(Name) ?? IdempotencyKeyRules.ValidateRetention(IdempotencyKeyRetentionMs);

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(Name);
        writer.WriteVarUInt64((ulong)IdempotencyKeyRetentionMs);
    }
}

/// <summary>
/// Removes a sequence and its keys. Only a create brings the name back; the sequence then starts afresh.
/// </summary>
public sealed record RemoveSequenceCommand(string Name) : Command
{
    internal override CommandKind Kind => CommandKind.RemoveSequence;

    public override string? Validate() => ResourceNameRules.Validate(Name);

    internal override void WriteFields(ByteWriter writer) => writer.WriteString(Name);
}
