using System;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The fields of a command on a sequence, read in place. Each kind of command sets its own; the others are empty.
/// </summary>
internal ref struct SequenceCommandFields
{
    public ReadOnlySpan<byte> SequenceNameBytes { get; private set; }

    public int IdCount { get; private set; }

    public bool CreateIfMissing { get; private set; }

    /// <summary>The key; empty when there is none.</summary>
    public ReadOnlySpan<byte> IdempotencyKey { get; private set; }

    public long StartId { get; private set; }

    public long IdIncrement { get; private set; }

    /// <summary>How long keys are kept, in milliseconds; 0 when the command does not say.</summary>
    public long IdempotencyKeyRetentionMs { get; private set; }

    /// <summary>
    /// Above which id a sequence goes on, and how many ids it leaves out; 0 when the command does not say.
    /// </summary>
    public long LastUsedId { get; private set; }

    public long SkipIdCount { get; private set; }

    public bool AllowNewNamesOrPeriods { get; private set; }

    public bool IsSequenceNeverUsed { get; private set; }

    /// <summary>
    /// Reads the fields of a command of this kind; the reader fails when they break a rule, and for any other kind.
    /// </summary>
    public static SequenceCommandFields Read(CommandKind kind, scoped ref ByteReader reader)
    {
        switch (kind)
        {
            case CommandKind.NextIds:
                return ReadNextIds(ref reader);
            case CommandKind.CreateSequence:
                return ReadCreateSequence(ref reader);
            case CommandKind.RemoveSequence:
                return ReadRemoveSequence(ref reader);
            case CommandKind.SetKeyRetention:
                return ReadSetKeyRetention(ref reader);
            case CommandKind.ReleaseFence:
                return ReadReleaseFence(ref reader);
            default:
                reader.MarkFailed();
                return default;
        }
    }

    public readonly Command ToCommand(CommandKind kind) =>
        kind switch
        {
            CommandKind.NextIds => new NextIdsCommand(
                Encoding.ASCII.GetString(SequenceNameBytes),
                IdCount,
                CreateIfMissing,
                IdempotencyKey.IsEmpty ? null : Encoding.ASCII.GetString(IdempotencyKey)
            ),
            CommandKind.CreateSequence => new CreateSequenceCommand(
                Encoding.ASCII.GetString(SequenceNameBytes),
                StartId,
                IdIncrement,
                IdempotencyKeyRetentionMs == 0 ? null : IdempotencyKeyRetentionMs
            ),
            CommandKind.RemoveSequence => new RemoveSequenceCommand(Encoding.ASCII.GetString(SequenceNameBytes)),
            CommandKind.ReleaseFence => new ReleaseFenceCommand(
                Encoding.ASCII.GetString(SequenceNameBytes),
                LastUsedId,
                SkipIdCount
            )
            {
                AllowNewNamesOrPeriods = AllowNewNamesOrPeriods,
                IsSequenceNeverUsed = IsSequenceNeverUsed,
            },
            _ => new SetKeyRetentionCommand(Encoding.ASCII.GetString(SequenceNameBytes), IdempotencyKeyRetentionMs),
        };

    private static SequenceCommandFields ReadNextIds(scoped ref ByteReader reader)
    {
        var request = new SequenceCommandFields
        {
            SequenceNameBytes = reader.ReadLengthPrefixedBytes(),
            IdCount = reader.ReadBoundedVarInt32(SequenceRules.MaxIdsPerCommand),
            CreateIfMissing = reader.ReadBool(),
            IdempotencyKey = reader.ReadLengthPrefixedBytes(),
        };
        if (
            !ResourceNameRules.IsValid(request.SequenceNameBytes)
            || request.IdCount == 0
            || !(request.IdempotencyKey.IsEmpty || IdempotencyKeyRules.IsValid(request.IdempotencyKey))
        )
        {
            reader.MarkFailed();
        }

        return request;
    }

    private static SequenceCommandFields ReadCreateSequence(scoped ref ByteReader reader)
    {
        var request = new SequenceCommandFields
        {
            SequenceNameBytes = reader.ReadLengthPrefixedBytes(),
            StartId = (long)reader.ReadVarUInt64(),
            IdIncrement = (long)reader.ReadVarUInt64(),
            IdempotencyKeyRetentionMs = (long)reader.ReadVarUInt64(),
        };
        var error = SequenceRules.ValidateStartId(request.StartId)
            ?? SequenceRules.ValidateStep(request.IdIncrement)
            ?? (
                request.IdempotencyKeyRetentionMs == 0
                    ? null
                    : IdempotencyKeyRules.ValidateRetention(request.IdempotencyKeyRetentionMs)
            );
        if (error is not null || !ResourceNameRules.IsValid(request.SequenceNameBytes))
        {
            reader.MarkFailed();
        }

        return request;
    }

    private static SequenceCommandFields ReadRemoveSequence(scoped ref ByteReader reader)
    {
        var request = new SequenceCommandFields { SequenceNameBytes = reader.ReadLengthPrefixedBytes() };
        if (!ResourceNameRules.IsValid(request.SequenceNameBytes))
        {
            reader.MarkFailed();
        }

        return request;
    }

    private static SequenceCommandFields ReadReleaseFence(scoped ref ByteReader reader)
    {
        var request = new SequenceCommandFields
        {
            SequenceNameBytes = reader.ReadLengthPrefixedBytes(),
            LastUsedId = (long)reader.ReadVarUInt64(),
            SkipIdCount = (long)reader.ReadVarUInt64(),
            AllowNewNamesOrPeriods = reader.ReadBool(),
            IsSequenceNeverUsed = reader.ReadBool(),
        };
        if (
            request.LastUsedId < 0
            || request.SkipIdCount < 0
            || (request.AllowNewNamesOrPeriods && (request.LastUsedId > 0 || request.SkipIdCount > 0))
            || (request.IsSequenceNeverUsed && (request.SequenceNameBytes.IsEmpty || request.AllowNewNamesOrPeriods))
            || (request.IsSequenceNeverUsed && (request.LastUsedId > 0 || request.SkipIdCount > 0))
            || (request.LastUsedId > 0 && (request.SkipIdCount > 0 || request.SequenceNameBytes.IsEmpty))
            || !(request.SequenceNameBytes.IsEmpty || ResourceNameRules.IsValid(request.SequenceNameBytes))
        )
        {
            reader.MarkFailed();
        }

        return request;
    }

    private static SequenceCommandFields ReadSetKeyRetention(scoped ref ByteReader reader)
    {
        var request = new SequenceCommandFields
        {
            SequenceNameBytes = reader.ReadLengthPrefixedBytes(),
            IdempotencyKeyRetentionMs = (long)reader.ReadVarUInt64(),
        };
        if (
            !ResourceNameRules.IsValid(request.SequenceNameBytes)
            || IdempotencyKeyRules.ValidateRetention(request.IdempotencyKeyRetentionMs) is not null
        )
        {
            reader.MarkFailed();
        }

        return request;
    }
}
