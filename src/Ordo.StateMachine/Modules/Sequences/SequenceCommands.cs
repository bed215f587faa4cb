using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Issues the next IDs of a sequence. The command issues either all requested IDs or none. On success, the payload is
/// <see cref="IssuedIds"/>.
/// </summary>
public sealed record NextIdsCommand(
    string Name,
    int Count = 1,
    bool CreateIfMissing = true,
    string? IdempotencyKey = null
) : Command, INumberCommand
{
    public override string TargetName => Name;

    internal static CommandDefinition Definition { get; } = NumberRequests<NextIdsFields>.Define(kind: 1);

    public override string? Validate() =>
        SequenceRules.ValidateName(Name)
        ?? SequenceRules.ValidateIdCount(Count)
        ?? (IdempotencyKey is null ? null : IdempotencyKeyRules.Validate(IdempotencyKey));

    public override IEnumerable<(string Name, object Value)> DescribeFields()
    {
        yield return ("count", (long)Count);
        if (!CreateIfMissing)
        {
            yield return ("create", false);
        }

        if (IdempotencyKey is not null)
        {
            yield return ("key", IdempotencyKey);
        }
    }

    public override long EstimateWork(IStateView state) => CommandWork.Simple;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => NextGroupCommand.WriteSingle(writer, this);

    void INumberCommand.WriteRequest(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)Count);
        writer.WriteBool(CreateIfMissing);
        KeyDigest.WriteKey(writer, IdempotencyKey);
    }
}

/// <summary>Creates a sequence, or confirms that it exists. The payload is <see cref="SequenceSettings"/>.</summary>
/// <remarks>
/// The write permission is enough to confirm an existing sequence. Creating a sequence requires the admin permission.
/// </remarks>
/// <param name="IdempotencyKeyRetentionMs">
/// How long idempotency keys are kept. If null, a new sequence keeps keys for 7 days, and the retention of an existing
/// sequence is not checked.
/// </param>
public sealed record CreateSequenceCommand(
    string Name,
    long StartId = 1,
    long Step = 1,
    long? IdempotencyKeyRetentionMs = null
) : Command
{
    public override string TargetName => Name;

    internal static CommandDefinition<CreateSequenceCommand> Definition { get; } =
        new(kind: 2, Permission.Write, static (name, ref reader) =>
            new(
                name,
                (long)reader.ReadVarUInt64(),
                (long)reader.ReadVarUInt64(),
                reader.ReadVarUInt64() is > 0 and var retentionMs ? (long)retentionMs : null
            )
        );

    public override IReadOnlyList<(Permission Permission, string Name)> ExtraPermissions => [(Permission.Admin, Name)];

    public override bool OnlyConfirms(IStateView state) => state.Sequences.TryGet(Name, out _);

    public override string? Validate() =>
        SequenceRules.ValidateName(Name)
        ?? SequenceRules.ValidateStartId(StartId)
        ?? SequenceRules.ValidateStep(Step)
        ?? (IdempotencyKeyRetentionMs is { } retention ? IdempotencyKeyRules.ValidateRetention(retention) : null);

    public override IEnumerable<(string Name, object Value)> DescribeFields()
    {
        yield return ("start", StartId);
        yield return ("step", Step);
        if (IdempotencyKeyRetentionMs is { } retentionMs)
        {
            yield return ("keyRetentionMs", retentionMs);
        }
    }

    public override long EstimateWork(IStateView state) => CommandWork.IndexChange;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)StartId);
        writer.WriteVarUInt64((ulong)Step);
        writer.WriteVarUInt64((ulong)(IdempotencyKeyRetentionMs ?? 0));
    }
}

/// <summary>
/// Changes how long new idempotency keys are kept. Existing keys keep their expiry time. On success, the payload
/// is <see cref="SequenceSettings"/>.
/// </summary>
public sealed record SetKeyRetentionCommand(string Name, long IdempotencyKeyRetentionMs) : Command
{
    public override string TargetName => Name;

    internal static CommandDefinition<SetKeyRetentionCommand> Definition { get; } =
        new(kind: 4, Permission.Admin, static (name, ref reader) => new(name, (long)reader.ReadVarUInt64()));

    public override string? Validate() =>
        SequenceRules.ValidateName(Name) ?? IdempotencyKeyRules.ValidateRetention(IdempotencyKeyRetentionMs);

    public override IEnumerable<(string Name, object Value)> DescribeFields() =>
        [("keyRetentionMs", IdempotencyKeyRetentionMs)];

    public override long EstimateWork(IStateView state) => CommandWork.Simple;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)IdempotencyKeyRetentionMs);
    }
}

/// <summary>Expires all idempotency keys of a plain sequence. A later retry with one of them gets new IDs.</summary>
public sealed record ExpireSequenceKeysCommand(string Name) : Command
{
    public override string TargetName => Name;

    internal static CommandDefinition<ExpireSequenceKeysCommand> Definition { get; } =
        new(kind: 10, Permission.Admin, static (name, ref _) => new(name));

    public override string? Validate() => SequenceRules.ValidateName(Name);

    internal override CommandDefinition GetDefinition() => Definition;
}

/// <summary>Deletes a sequence and its idempotency keys, and leaves a tombstone so that no number repeats.</summary>
/// <param name="Purge">Whether to leave no tombstone, and to remove that of an earlier deletion.</param>
/// <param name="ExpectedLastUseMs">
/// If set, an existing sequence is deleted only if this is its <see cref="ISequencesView.FindLastUseMs"/>. No sequence
/// has the value 0, which therefore purges only a name that is already deleted.
/// </param>
public sealed record DeleteSequenceCommand(string Name, bool Purge = false, long? ExpectedLastUseMs = null) : Command
{
    public override string TargetName => Name;

    internal static CommandDefinition<DeleteSequenceCommand> Definition { get; } =
        new(kind: 3, Permission.Admin, static (name, ref reader) => new(name, reader.ReadBool()));

    internal static CommandDefinition<DeleteSequenceCommand> ConditionalDefinition { get; } =
        new(kind: 11, Permission.Admin, static (name, ref reader) =>
            new(name, reader.ReadBool(), reader.ReadVarInt64())
        )
        {
            RequiredFeatureLevel = FeatureLevel.Second,
        };

    public override string? Validate() => SequenceRules.ValidateName(Name);

    public override long EstimateWork(IStateView state) => CommandWork.Moderate;

    public override IEnumerable<(string Name, object Value)> DescribeFields() => Purge ? [("purge", true)] : [];

    internal override CommandDefinition GetDefinition() =>
        ExpectedLastUseMs is null ? Definition : ConditionalDefinition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteBool(Purge);
        if (ExpectedLastUseMs is { } timeMs)
        {
            writer.WriteVarInt64(timeMs);
        }
    }
}

/// <summary>The fields of a <see cref="NextIdsCommand"/>.</summary>
internal readonly record struct NextIdsFields(int Count, bool CreateIfMissing, EncodedKey Key)
    : INumberRequest<NextIdsFields>
{
    public static NextIdsFields Read(ref ByteReader fields) =>
        new(fields.ReadBoundedVarInt32(SequenceRules.MaxIdsPerCommand), fields.ReadBool(), EncodedKey.Read(ref fields));

    public bool IsValid() => true;

    public bool CanShareRunWith(in NextIdsFields other) => CreateIfMissing == other.CreateIfMissing;

    public Command ToCommand(string name, ReadOnlySpan<byte> fields) =>
        new NextIdsCommand(name, Count, CreateIfMissing, Key.GetText(fields));
}
