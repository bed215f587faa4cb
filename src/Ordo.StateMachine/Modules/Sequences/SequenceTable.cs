using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>All sequences, and what each command does to them.</summary>
public sealed partial class SequenceTable : IStateMachineModule
{
    private readonly SortedNameMap<Sequence> _byName = new();
    private readonly ByteWriter _scratch = new();
    private readonly IncrementalStateHash _contentHash;
    private readonly StateLimits _limits;
    private readonly QuotaTable _quotas;
    private readonly IdempotencyKeyStore _idempotencyKeys;
    private readonly SequenceTombstones _tombstones = new();
    private Sequence? _lastLoadedSequence;

    internal SequenceTable(
        IncrementalStateHash contentHash,
        StateLimits limits,
        QuotaTable quotas,
        IdempotencyKeyStore keys
    ) =>
        (_contentHash, _limits, _quotas, _idempotencyKeys, RestoreFences) = (
            contentHash,
            limits,
            quotas,
            keys,
            new RestoreFenceTable(contentHash)
        );

    public int Count => _byName.Count;

    internal RegisterTable Registers { get; set; } = null!; // Which knows this table, too.

    void IStateMachineModule.RemoveExpired(long timeMs) { }

    CommandResult IStateMachineModule.ExecuteCommand(in EncodedCommand command, CommandContext context)
    {
        var fields = command.FieldReader;
        var request = SequenceCommandFields.Read(command.Kind, ref fields);
        return command.Kind switch
        {
            CommandKind.NextIds => AllocateIds(request, context),
            CommandKind.CreateSequence => Create(request, context),
            CommandKind.RemoveSequence => Remove(request, context),
            CommandKind.ReleaseFence => CommandResult.FromStatus(
                ReleaseRestoreFence((ReleaseFenceCommand)request.ToCommand(command.Kind), context)
            ),
            _ => SetIdempotencyKeyRetention(request),
        };
    }

    /// <summary>
    /// Gives the next ids, or what the key got before. Refusals come first, so that a refused command changes nothing.
    /// </summary>
    private CommandResult AllocateIds(in SequenceCommandFields request, CommandContext context)
    {
        var sequence = _byName.Find(request.SequenceNameBytes);
        var hasKey = !request.IdempotencyKey.IsEmpty;
        if (
            hasKey
            && sequence is { NumberRegister: null, IdempotencyKeys: { } keys }
            && keys.TryFind(request.IdempotencyKey, context.ClusterTimeMs, out var keyRecord)
        )
        {
            return ReplayResultOrRejectKeyReuse(sequence.Row, keyRecord, request);
        }

        if (sequence?.NumberRegister is not null)
        {
            return CommandResult.FromStatus(CommandStatus.DateRequired);
        }

        if (!CanIssueIds(request.SequenceNameBytes, sequence, request.CreateIfMissing, out var rejection))
        {
            return rejection;
        }

        if (_idempotencyKeys.CheckQuota(request.IdempotencyKey, context) is { } keyRejection)
        {
            return keyRejection;
        }

        if (sequence is null && CheckQuota(request.SequenceNameBytes.Length, context) is { } sequenceRejection)
        {
            return sequenceRejection;
        }

        sequence ??= Create(
            Encoding.ASCII.GetString(request.SequenceNameBytes),
            1,
            1,
            IdempotencyKeyRules.DefaultRetentionMs,
            context,
            out _
        );
        if (!sequence.Row.TryAdvance(request.IdCount, out var advanced))
        {
            return CommandResult.FromStatus(CommandStatus.SequenceExhausted);
        }

        var first = sequence.Row.LastId + advanced.Step;
        _contentHash.ReplaceRecordAndUpdateHash(ref sequence.Row, advanced);
        var expiresAtMs = hasKey
            ? StoreIdempotencyKey(
                sequence,
                request.IdempotencyKey,
                new RequestFingerprint(request.IdCount, request.CreateIfMissing),
                first,
                context
            )
            : 0;
        return CreateSuccessResult(advanced.Step, first, request.IdCount, expiresAtMs);
    }

    /// <summary>
    /// Whether a sequence gives ids, or is to be created for it: it may be unknown, removed, or wait after a restore.
    /// </summary>
    internal bool CanIssueIds(
        ReadOnlySpan<byte> name,
        Sequence? sequence,
        bool createIfMissing,
        out CommandResult rejection
    )
    {
        rejection = default;
        if (
            sequence is null
            && createIfMissing
            && _tombstones.Count > 0
            && _tombstones.TryFind(Encoding.ASCII.GetString(name), out var tombstone)
        )
        {
            // This precedes the fence, because a removed sequence must be created before its last ID can be stated.
            rejection = CommandResult.FromStatus(CommandStatus.SequenceRemoved) with
            {
                FirstIdOrOffset = tombstone.NextId,
            };
        }
        else if (
            !RestoreFences.IsEmpty
            && RestoreFences.FindEffectiveFence(sequence?.Row.Name ?? Encoding.ASCII.GetString(name))
                is { IsActive: true } fence
        )
        {
            rejection = CommandResult.FromStatus(CommandStatus.FencedAfterRestore) with
            {
                FirstIdOrOffset = sequence?.Row.NextId ?? 0,
                IdempotencyKeyExpiresAtMs = fence.BackupTimeMs,
            };
        }
        else if (sequence is null && !createIfMissing)
        {
            rejection = CommandResult.FromStatus(CommandStatus.NotFound);
        }

        return rejection.Status == CommandStatus.None;
    }

    /// <summary>
    /// Creates a sequence, or finds it created just so. A retention that is not asked for may be any: it can be
    /// changed.
    /// </summary>
    private CommandResult Create(in SequenceCommandFields request, CommandContext context)
    {
        var retentionMs =
            request.IdempotencyKeyRetentionMs == 0
                ? IdempotencyKeyRules.DefaultRetentionMs
                : request.IdempotencyKeyRetentionMs;
        if (_byName.Find(request.SequenceNameBytes) is { } sequence)
        {
            var row = sequence.Row;
            var retentionMatches =
                row.IdempotencyKeyRetentionMs == retentionMs || request.IdempotencyKeyRetentionMs == 0;
            var isSame =
                row.StartId == request.StartId
                && row.Step == request.IdIncrement
                && retentionMatches
                && sequence.NumberRegister is null;
            return CreateResultWithSequenceSettings(
                isSame ? CommandStatus.Ok : CommandStatus.ConfigurationMismatch,
                sequence.RowWithEffectiveLastId
            ) with
            {
                AlreadyExisted = true,
                NumberTemplate = sequence.NumberRegister?.GetNumberTemplate(PeriodRule.MinDocumentDate),
            };
        }

        var name = Encoding.ASCII.GetString(request.SequenceNameBytes);
        if (!context.HasAdminPermissionOn(name))
        {
            return CommandResult.FromStatus(CommandStatus.Forbidden);
        }

        if (CheckQuota(name.Length, context) is { } rejection)
        {
            return rejection;
        }

        // This sequence does not continue where the backup ended, so skipping IDs must not release its name.
        if (
            RestoreFences.ContainsSequenceName(name)
            && RestoreFences.FindEffectiveFence(name) is { State: RestoreFenceState.Fenced } fence
        )
        {
            RestoreFences.FenceUntilLastNumberIsKnown(name, fence.BackupTimeMs);
        }

        var added = Create(name, request.StartId, request.IdIncrement, retentionMs, context, out var removedNextId);
        return CreateResultWithSequenceSettings(CommandStatus.Ok, added.Row) with { FirstIdOrOffset = removedNextId };
    }

    /// <summary>Returns the result that rejects a command, or null if another sequence fits the quota.</summary>
    internal CommandResult? CheckQuota(int nameLength, CommandContext context) =>
        _quotas.CheckQuota(QuotaResource.Sequences, context.User, MemoryFootprint.ForSequence(nameLength));

    /// <summary>Creates a sequence that does not exist. The caller has checked the quota.</summary>
    /// <param name="removedNextId">
    /// With which id one of this name would have gone on that was removed; 0 when none was.
    /// </param>
    internal Sequence Create(
        string name,
        long start,
        long step,
        long retentionMs,
        CommandContext context,
        out long removedNextId
    )
    {
        removedNextId = 0;
        if (_tombstones.TryRemove(name, out var row))
        {
            _contentHash.Remove(row);
            removedNextId = row.NextId;
        }

        return Add(SequenceState.Create(name, start, step, retentionMs) with { OwnerUserId = context.OwnerUserId });
    }

    private CommandResult SetIdempotencyKeyRetention(in SequenceCommandFields request)
    {
        if (_byName.Find(request.SequenceNameBytes) is not { } sequence)
        {
            return CommandResult.FromStatus(CommandStatus.NotFound);
        }

        _contentHash.ReplaceRecordAndUpdateHash(
            ref sequence.Row,
            sequence.Row with
            {
                IdempotencyKeyRetentionMs = request.IdempotencyKeyRetentionMs,
            }
        );
        return CreateResultWithSequenceSettings(CommandStatus.Ok, sequence.RowWithEffectiveLastId);
    }

    /// <summary>Removes a sequence with its keys, and remembers its name.</summary>
    private CommandResult Remove(in SequenceCommandFields request, CommandContext context)
    {
        if (_byName.Find(request.SequenceNameBytes) is not { } sequence)
        {
            return CommandResult.FromStatus(CommandStatus.NotFound);
        }

        if (sequence.NumberRegister?.RetainedNumberCount > 0)
        {
            return CommandResult.FromStatus(CommandStatus.RegisterNotEmpty);
        }

        if (sequence.IdempotencyKeys is { } keys)
        {
            _idempotencyKeys.RemoveTable(keys);
        }

        var nextId = sequence.RowWithEffectiveLastId.NextId;
        sequence.NumberRegister?.RemoveFromContentHashAndQuotas();
        RestoreFences.OnSequenceRemoved(sequence.Row.Name);
        if (sequence.Row.RefenceOnRemovalBackupTimeMs > 0)
        {
            // The operator is probably correcting the settings, and the removal discards the last ID that was stated.
            RestoreFences.FenceUntilLastNumberIsKnown(sequence.Row.Name, sequence.Row.RefenceOnRemovalBackupTimeMs);
        }

        _contentHash.Remove(sequence.Row);
        _byName.Remove(sequence.Row.Name);
        _quotas.SubtractUsage(
            QuotaResource.Sequences,
            sequence.Row.OwnerUserId,
            MemoryFootprint.ForSequence(sequence.Row.Name.Length)
        );
        TryAddTombstone(new TombstoneRow(context.LogPosition, sequence.Row.Name, nextId, context.OwnerUserId));
        return CommandResult.FromStatus(CommandStatus.Ok);
    }

    public bool TryGet(string name, out SequenceState info)
    {
        var found = _byName.TryGet(name, out var sequence);
        info = found ? sequence!.RowWithEffectiveLastId : default;
        return found;
    }

    /// <summary>Reads what a key got. One that has expired by this ordered time is not found.</summary>
    public bool TryGetIdempotencyKeyInfo(string name, string key, long timeMs, out IdempotencyKeyInfo info)
    {
        info = default;
        if (!TryFindIdempotencyRecord(name, key, timeMs, out var sequence, out var record))
        {
            return false;
        }

        var (request, first, expiresAtMs) = record.ReadFields();
        var step = sequence.Row.Step;
        info = new IdempotencyKeyInfo(
            first,
            ComputeLastId(step, first, request.IdCount),
            step,
            expiresAtMs,
            sequence.NumberRegister?.GetNumberTemplate(request.DocumentDate),
            request.IsVoided
        );
        return true;
    }

    /// <summary>
    /// What this request got under its key. Whether the key had it from an earlier one is not known any more.
    /// </summary>
    bool IStateMachineModule.TryFindStoredResult(Command command, ulong digest, long timeMs, out CommandResult result)
    {
        result = default;
        if (
            command is not NextIdsCommand { IdempotencyKey: { } key } next
            || !TryFindIdempotencyRecord(next.Name, key, timeMs, out var sequence, out var record)
            || record.ReadFields().Request != new RequestFingerprint(next.Count, next.CreateIfMissing)
        )
        {
            return false;
        }

        result = CreateReplayedResult(sequence.Row, record) with { IsReplayedByIdempotencyKey = false };
        return true;
    }

    /// <summary>
    /// Up to <paramref name="limit"/> sequences whose names come after <paramref name="after"/>, in ordinal order.
    /// </summary>
    public IReadOnlyList<SequenceState> List(string after, int limit) =>
        [.. _byName.EnumerateAfter(after).Take(limit).Select(sequence => sequence.RowWithEffectiveLastId)];

    void IStateMachineModule.AddSnapshotSections(ICollection<ISnapshotSection> sections)
    {
        var rows = new SequencesSnapshotSection.SequenceSnapshotEntry[_byName.Count];
        var index = 0;
        foreach (var sequence in _byName.Values)
        {
            rows[index++] = new SequencesSnapshotSection.SequenceSnapshotEntry(
                sequence.Row,
                sequence.IdempotencyKeys?.CaptureSnapshot() ?? default
            );
        }

        sections.Add(new SequencesSnapshotSection(rows));
        if (_tombstones.Count > 0)
        {
            sections.Add(_tombstones.CaptureSnapshot());
        }

        if (RestoreFences.CaptureSnapshot() is { } fences)
        {
            sections.Add(fences);
        }
    }

    bool? IStateMachineModule.TryLoadSnapshotRecord(
        RecordKind kind,
        ref ByteReader fields,
        ReadOnlySpan<byte> record,
        CommandContext context
    )
    {
        switch (kind)
        {
            case RecordKind.Sequence:
                return SequenceState.Read(ref fields) is var sequence && !fields.HasFailed && TryLoadSequence(sequence);
            case RecordKind.SequenceIdempotencyKey:
                fields.ReadBytes(fields.RemainingBytes);
                return TryLoadIdempotencyKey(record);
            case RecordKind.RemovedSequence:
                return TombstoneRow.Read(ref fields) is var tombstone
                    && !fields.HasFailed
                    && TryLoadTombstone(tombstone, context.LogPosition);
            case RecordKind.RestoreFence:
                return RestoreFences.TryLoadSnapshotRecord(ref fields);
            default:
                return null;
        }
    }

    /// <summary>Takes a sequence out of an image; false when it does not come in the order of names.</summary>
    private bool TryLoadSequence(in SequenceState row)
    {
        if (
            IsFull
            || (_lastLoadedSequence is not null && string.CompareOrdinal(_lastLoadedSequence.Row.Name, row.Name) >= 0)
        )
        {
            return false;
        }

        _lastLoadedSequence = Add(row);
        return true;
    }

    /// <summary>
    /// Takes a removed name out of an image, behind all sequences; false when there is no room or a sequence has it.
    /// </summary>
    private bool TryLoadTombstone(in TombstoneRow row, ulong position) =>
        _byName.Count + _tombstones.Count < _limits.MaxSequences
        && row.RemovedAtLogPosition <= position
        && !_byName.TryGet(row.SequenceName, out _)
        && TryAddTombstone(row);

    /// <summary>
    /// Takes a key of the sequence loaded last out of an image; false when it does not come in the order of expiry.
    /// </summary>
    private bool TryLoadIdempotencyKey(ReadOnlySpan<byte> bytes)
    {
        if (
            _lastLoadedSequence is null
            || _idempotencyKeys.IsFull
            || !IdempotencyRecord.TryRead(bytes, out var record)
            || !record.ReadFields().Request.IsValid
        )
        {
            return false;
        }

        var keys = _lastLoadedSequence.GetOrCreateIdempotencyKeys();
        if (keys.Count > 0 && keys.LatestExpiresAtMs > record.ExpiresAtMs)
        {
            return false;
        }

        _idempotencyKeys.Add(keys, record);
        return true;
    }

    private bool IsFull => _byName.Count >= _limits.MaxSequences;

    private static CommandResult ReplayResultOrRejectKeyReuse(
        in SequenceState row,
        IdempotencyRecord keyRecord,
        in SequenceCommandFields request
    )
    {
        var (fingerprint, _, expiresAtMs) = keyRecord.ReadFields();
        return fingerprint == new RequestFingerprint(request.IdCount, request.CreateIfMissing)
            ? CreateReplayedResult(row, keyRecord)
            : CommandResult.FromStatus(CommandStatus.IdempotencyKeyReused) with
            {
                IdempotencyKeyExpiresAtMs = expiresAtMs,
            };
    }

    private static CommandResult CreateReplayedResult(in SequenceState row, IdempotencyRecord keyRecord)
    {
        var (request, first, expiresAtMs) = keyRecord.ReadFields();
        return CreateSuccessResult(row.Step, first, request.IdCount, expiresAtMs) with
        {
            IsReplayedByIdempotencyKey = true,
        };
    }

    private static CommandResult CreateSuccessResult(long step, long first, int count, long keyExpiresAtMs) =>
        new()
        {
            Status = CommandStatus.Ok,
            FirstIdOrOffset = first,
            LastIdOrOffset = ComputeLastId(step, first, count),
            SequenceStep = step,
            IdempotencyKeyExpiresAtMs = keyExpiresAtMs,
        };

    internal static CommandResult CreateResultWithSequenceSettings(CommandStatus status, in SequenceState row) =>
        new()
        {
            Status = status,
            SequenceStart = row.StartId,
            SequenceStep = row.Step,
            LastIdOrOffset = row.LastId,
            IdempotencyKeyRetentionMs = row.IdempotencyKeyRetentionMs,
        };

    private static long ComputeLastId(long step, long first, int count) => first + ((count - 1) * step);

    /// <summary>
    /// Keeps a key for the sequence's retention, but never shorter than the one before: the queue is in order of
    /// expiry.
    /// </summary>
    internal long StoreIdempotencyKey(
        Sequence sequence,
        ReadOnlySpan<byte> key,
        RequestFingerprint fingerprint,
        long first,
        CommandContext context
    )
    {
        var keys = sequence.GetOrCreateIdempotencyKeys();
        var expiresAtMs = Math.Max(
            context.ClusterTimeMs + sequence.Row.IdempotencyKeyRetentionMs,
            keys.Count > 0 ? keys.LatestExpiresAtMs : 0
        );
        _idempotencyKeys.Add(
            keys,
            IdempotencyRecord.Create(
                _scratch,
                RecordKind.SequenceIdempotencyKey,
                key,
                fingerprint,
                first,
                expiresAtMs,
                context.OwnerUserId
            )
        );
        return expiresAtMs;
    }

    /// <summary>Remembers a name as removed; false when it does not fit behind the others.</summary>
    private bool TryAddTombstone(in TombstoneRow row)
    {
        var added = _tombstones.TryAdd(row);
        if (added)
        {
            _contentHash.Add(row);
        }

        return added;
    }

    /// <summary>
    /// Adds a sequence that fits the quota. If removed names use that capacity, one of them is forgotten.
    /// </summary>
    private Sequence Add(in SequenceState row)
    {
        if (_byName.Count + _tombstones.Count >= _limits.MaxSequences)
        {
            _contentHash.Remove(_tombstones.EvictOne());
        }

        var sequence = new Sequence(row);
        _byName.Add(row.Name, sequence);
        _contentHash.Add(row);
        _quotas.AddUsage(QuotaResource.Sequences, row.OwnerUserId, MemoryFootprint.ForSequence(row.Name.Length));
        return sequence;
    }

    internal IReadOnlyCollection<Sequence> All => _byName.Values;

    internal Sequence? Find(ReadOnlySpan<byte> name) => _byName.Find(name);

    internal Sequence? Find(string name) => _byName.TryGet(name, out var sequence) ? sequence : null;

    internal bool TryFindIdempotencyRecord(
        string name,
        string key,
        long timeMs,
        [NotNullWhen(true)] out Sequence? sequence,
        out IdempotencyRecord record
    )
    {
        record = default;
        Span<byte> bytes = stackalloc byte[IdempotencyKeyRules.MaxLength];
        return _byName.TryGet(name, out sequence)
            && sequence.IdempotencyKeys is { } keys
            && IdempotencyKeyRules.Validate(key) is null
            && keys.TryFind(bytes[..Encoding.ASCII.GetBytes(key, bytes)], timeMs, out record);
    }
}

/// <summary>One sequence in memory: its row, and its keys once it has some.</summary>
internal sealed class Sequence(SequenceState row)
{
    /// <summary>
    /// The row; <see cref="IncrementalStateHash.ReplaceRecordAndUpdateHash"/> changes it in place, so that taking an id allocates nothing.
    /// </summary>
    public SequenceState Row = row;

    public IdempotencyKeyTable? IdempotencyKeys { get; private set; }

    /// <summary>
    /// What became of its numbers, for those that are printed; null for ids that are no more than that.
    /// </summary>
    public Register? NumberRegister { get; set; }

    /// <summary>The row as people see it: a register counts in its newest period.</summary>
    public SequenceState RowWithEffectiveLastId =>
        NumberRegister?.LatestUsedOrNewestPeriod is { } newest ? Row with { LastId = newest.Row.LastIssuedId } : Row;

    public IdempotencyKeyTable GetOrCreateIdempotencyKeys() => IdempotencyKeys ??= new IdempotencyKeyTable(Row.Name);
}
