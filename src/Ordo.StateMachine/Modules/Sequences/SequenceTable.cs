using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The module for sequences, which are named counters that issue consecutive IDs.</summary>
internal sealed partial class SequenceTable(ModuleServices services)
    : StateModule,
        ISequencesView,
        INumberIssuer<NextIdsFields>
{
    private readonly SortedNameMap<Sequence> _byName = new();
    private readonly OptionalRow<AutoCreateDisabledRow> _autoCreateDisabled = new(services.Tracker);
    private readonly StateLimits _limits = services.Limits;
    private readonly QuotaTable _quotas = services.Quotas;
    private readonly IdempotencyKeyStore _idempotencyKeys = services.IdempotencyKeys;
    private readonly SortedRows<TombstoneRow> _tombstones = new(services.Tracker);
    private Sequence? _lastLoadedSequence;

    public override string SectionName => "sequences";

    public int Count => _byName.Count;

    public bool IsAutoCreateEnabled => _autoCreateDisabled.Row is null;

    public override void Register(ModuleRegistry registry)
    {
        registry.AddInPlaceCommand(NextIdsCommand.Definition, new NumberRequests<NextIdsFields>(this).Execute);
        registry.AddCommand(CreateSequenceCommand.Definition, Declare);
        registry.AddCommand(DeleteSequenceCommand.Definition, Delete);
        registry.AddCommand(DeleteSequenceCommand.ConditionalDefinition, Delete);
        registry.AddCommand(SetKeyRetentionCommand.Definition, SetIdempotencyKeyRetention);
        registry.AddCommand(ExpireSequenceKeysCommand.Definition, ExpireKeys);
        registry.AddCommand(AdvanceSequenceCommand.Definition, (command, context) =>
            RecordUseIfChanged(command.Name, Advance(command, context), context)
        );
        registry.AddCommand(ResumeSequenceCommand.Definition, (command, context) =>
            RecordUseIfChanged(command.Name, Resume(command, context), context)
        );
        registry.AddCommand(ResumeNewNamesCommand.Definition, (_, _) => ResumeNewNames());
        registry.AddCommand(SetAutoCreateCommand.Definition, (command, _) => SetAutoCreate(command.IsEnabled));
        registry.AddResults(
            IssuedIds.Definition,
            GroupResults.Definition,
            SequenceSettings.Definition,
            DeletedSequence.Definition,
            SuspendedSequence.Definition,
            AdvancedSequence.Definition,
            ResumeOutcome.Definition,
            UnrecognizedNumber.Definition,
            SettingMismatch.Definition
        );
        registry.AddView<ISequencesView>(this);
    }

    public ulong FindKnownKeys(in EncodedCommand command, ReadOnlySpan<KeyDigest> keys, long timeMs) =>
        Find(command.TargetName) is { } sequence
            ? services.History.FindKnownKeys(HistoryTable.ExpiringKeys, sequence.Row.Name, keys, timeMs)
            : 0;

    public CommandResult? ReplayOrRejectKeyReuse(
        in EncodedCommand command,
        in NextIdsFields request,
        CommandContext context
    )
    {
        if (
            request.Key.Digest is not { } key
            || Find(command.TargetName) is not { Numbering: null } sequence
            || _idempotencyKeys.Find(sequence.Row.Name, key, context.ClusterTimeMs) is not { } stored
        )
        {
            return null;
        }

        if (!IsRetry(stored, request.Count, request.CreateIfMissing))
        {
            return new ReusedIdempotencyKey(stored.ExpiresAtMs).ToResult();
        }

        RecordUse(sequence, context);
        return CreateStoredResult(sequence.Row.Step, stored) with { Replay = ReplaySource.IdempotencyKey };
    }

    public CommandResult Issue(in EncodedCommand command, ReadOnlySpan<NextIdsFields> run, CommandContext context)
    {
        var name = command.TargetName;
        var sequence = Find(name);
        if (sequence?.Numbering is not null)
        {
            return CommandResult.FromStatus(CommandStatus.DateRequired);
        }

        if (!CanIssueIds(name, sequence, run[0].CreateIfMissing, out var rejection))
        {
            return rejection;
        }

        var keyCount = run[0].Key.Digest is null ? 0 : run.Length;
        var exceededQuota = _idempotencyKeys.CheckQuota(keyCount, context)
            ?? (sequence is null ? CheckQuota(name.Length, context) : null);
        if (exceededQuota is not null)
        {
            return exceededQuota.Value;
        }

        sequence ??= Create(Encoding.ASCII.GetString(name), 1, 1, IdempotencyKeyRules.DefaultRetentionMs, context);
        var count = run.Length * run[0].Count;
        if (!sequence.Row.TryAdvance(count, out var advanced))
        {
            return CommandResult.FromStatus(CommandStatus.SequenceExhausted);
        }

        var first = sequence.Row.LastId + advanced.Step;
        sequence.Update(advanced);
        RecordUse(sequence, context);
        context.Emit(new IdsIssued(advanced.Name, count));
        var expiresAtMs = keyCount == 0 ? 0 : StoreKeys(advanced, run, first, context);
        return CreateSuccessResult(advanced.Step, first, count, expiresAtMs);
    }

    /// <summary>
    /// Returns whether the request may get IDs from the sequence. A request can be rejected because the sequence is
    /// missing, was deleted, or is suspended. This method does not create the sequence.
    /// </summary>
    internal bool CanIssueIds(
        ReadOnlySpan<byte> name,
        Sequence? sequence,
        bool createIfMissing,
        out CommandResult rejection
    )
    {
        rejection = default;
        if (sequence is null && createIfMissing && FindTombstone(Encoding.ASCII.GetString(name)) is { } tombstone)
        {
            // Report the deletion even if new names are suspended. An operator must create a deleted sequence again
            // before it can resume, so this error names the step that comes first.
            rejection = tombstone.ToRejection();
        }
        else if (sequence?.Row.IsSuspended ?? AreNewNamesSuspended)
        {
            rejection = RejectAsSuspended(exists: sequence is not null);
        }
        else if (sequence is null && !(createIfMissing && IsAutoCreateEnabled))
        {
            rejection = RejectAsNotFound(Encoding.ASCII.GetString(name));
        }

        return rejection.Status == CommandStatus.None;
    }

    /// <summary>Returns the rejection for a sequence that does not exist, which says whether it was deleted.</summary>
    internal CommandResult DescribeMissing(string name) =>
        FindTombstone(name)?.ToRejection() ?? CommandResult.FromStatus(CommandStatus.SequenceNotFound);

    /// <summary>Works like <see cref="DescribeMissing"/>, for a command that could not repeat a number.</summary>
    internal CommandResult RejectAsNotFound(string name) =>
        services.HasFeatureLevel(FeatureLevel.Second) && FindTombstone(name) is { } tombstone
            ? CommandResult.FromStatus(CommandStatus.SequenceNotFound, new DeletedSequence(tombstone.NextId))
            : CommandResult.FromStatus(CommandStatus.SequenceNotFound);

    /// <summary>Creates a sequence, or checks that the existing one has the requested settings.</summary>
    private CommandResult Declare(CreateSequenceCommand request, CommandContext context)
    {
        var name = request.Name;
        if (Find(name) is { } sequence)
        {
            var row = sequence.Row;
            var format = sequence.Numbering?.FormatPattern;
            var requestedMs = request.IdempotencyKeyRetentionMs ?? row.IdempotencyKeyRetentionMs;
            var mismatch = SettingMismatch.Find(ResourceSetting.Format, format, requested: null)
                ?? SettingMismatch.Find(ResourceSetting.Start, row.StartId, request.StartId)
                ?? SettingMismatch.Find(ResourceSetting.Step, row.Step, request.Step)
                ?? SettingMismatch.Find(ResourceSetting.KeyRetentionMs, row.IdempotencyKeyRetentionMs, requestedMs);
            return mismatch?.ToResult() ?? CommandResult.Ok(sequence.GetSettings(alreadyExisted: true));
        }

        if ((CheckTombstone(name, request.StartId) ?? CheckQuota(name.Length, context)) is { } rejection)
        {
            return rejection;
        }

        var retentionMs = request.IdempotencyKeyRetentionMs ?? IdempotencyKeyRules.DefaultRetentionMs;
        var added = Create(name, request.StartId, request.Step, retentionMs, context);
        return CommandResult.Ok(added.GetSettings(alreadyExisted: false));
    }

    /// <summary>Returns a rejection if this start could repeat the numbers of a deleted sequence.</summary>
    internal CommandResult? CheckTombstone(string name, long start)
    {
        if (FindTombstone(name) is not { } tombstone)
        {
            return null;
        }

        return tombstone.NextId is { } nextId && start >= nextId ? null : tombstone.ToRejection();
    }

    /// <summary>Returns a rejection if one more sequence would exceed the quota, or null if it fits.</summary>
    internal CommandResult? CheckQuota(int nameLength, CommandContext context) =>
        _quotas.CheckQuota(QuotaResource.Sequences, context.User, SequenceFootprint.ForSequence(nameLength));

    /// <summary>Creates a sequence that does not exist. The caller has checked the tombstone and the quota.</summary>
    internal Sequence Create(string name, long start, long step, long retentionMs, CommandContext context)
    {
        TryRemoveTombstone(name);
        return Add(
            SequenceState.Create(name, start, step, retentionMs) with
            {
                OwnerUserId = context.OwnerUserId,
                Suspension = InitialSuspension,
                LastUseHour = GetHourOfUse(context),
            }
        );
    }

    private CommandResult SetAutoCreate(bool isEnabled)
    {
        var wasEnabled = _autoCreateDisabled.Row is null;
        _autoCreateDisabled.Set(isEnabled ? null : new AutoCreateDisabledRow());
        return CommandResult.Ok(hasChanged: isEnabled != wasEnabled);
    }

    private CommandResult SetIdempotencyKeyRetention(SetKeyRetentionCommand request, CommandContext context)
    {
        if (Find(request.Name) is not { } sequence)
        {
            return RejectAsNotFound(request.Name);
        }

        var hasChanged = request.IdempotencyKeyRetentionMs != sequence.Row.IdempotencyKeyRetentionMs;
        sequence.Update(sequence.Row with { IdempotencyKeyRetentionMs = request.IdempotencyKeyRetentionMs });
        return CommandResult.Ok(hasChanged, sequence.GetSettings(alreadyExisted: true));
    }

    private CommandResult ExpireKeys(ExpireSequenceKeysCommand request, CommandContext context)
    {
        if (Find(request.Name) is not { } sequence)
        {
            return RejectAsNotFound(request.Name);
        }

        if (sequence.Numbering is not null)
        {
            return CommandResult.FromStatus(CommandStatus.KeysArePermanent);
        }

        return CommandResult.Ok(hasChanged: services.History.Delete(request.Name));
    }

    private CommandResult Delete(DeleteSequenceCommand request, CommandContext context)
    {
        if (Find(request.Name) is not { } sequence)
        {
            var isPurged = request.Purge && TryRemoveTombstone(request.Name);
            return isPurged ? CommandResult.Ok() : RejectAsNotFound(request.Name);
        }

        if (request.ExpectedLastUseMs is { } expectedMs && expectedMs != FindLastUseMs(request.Name))
        {
            return CommandResult.FromStatus(CommandStatus.SequenceUsedMeanwhile);
        }

        var tombstone = TombstoneRow.For(sequence, services.HasFeatureLevel(FeatureLevel.Second));
        if (sequence.Numbering?.TryDelete(request.Purge) == false)
        {
            return CommandResult.FromStatus(CommandStatus.RegisterNotEmpty);
        }

        services.History.Delete(request.Name);
        SuspendedCount -= sequence.Row.IsSuspended ? 1 : 0;
        _byName.Remove(sequence.Row.Name);
        if (!request.Purge)
        {
            _tombstones.Set(tombstone);
        }

        return CommandResult.Ok();
    }

    private TombstoneRow? FindTombstone(string name) => _tombstones.Find(new TombstoneRow(name));

    private bool TryRemoveTombstone(string name) => _tombstones.Remove(new TombstoneRow(name));

    public bool TryGet(string name, out SequenceState info)
    {
        var found = _byName.TryGet(name, out var sequence);
        info = found ? sequence!.RowWithEffectiveLastId : default;
        return found;
    }

    public bool TryGetIdempotencyKeyInfo(string name, string key, long timeMs, out IdempotencyKeyInfo info)
    {
        info = default;
        if (Find(name)?.Numbering is { } numbering)
        {
            return numbering.TryGetIdempotencyKeyInfo(key, out info);
        }

        if (!TryFindIdempotencyRecord(name, key, timeMs, out var sequence, out var record))
        {
            return false;
        }

        var step = sequence.Row.Step;
        var lastId = ComputeLastId(step, record.First, RequestFingerprint.GetIdCount(record.Fingerprint));
        info = new IdempotencyKeyInfo(record.First, lastId, step, record.ExpiresAtMs);
        return true;
    }

    public override CommandResult? FindResultByIdempotencyKey(Command command, long clusterTimeMs)
    {
        if (
            command is not NextIdsCommand { IdempotencyKey: { } key } next
            || !TryFindIdempotencyRecord(next.Name, key, clusterTimeMs, out var sequence, out var record)
            || !IsRetry(record, next.Count, next.CreateIfMissing)
        )
        {
            return null;
        }

        return CreateStoredResult(sequence.Row.Step, record);
    }

    public IReadOnlyList<SequenceState> List(string after, int limit) => [.. EnumerateAfter(after).Take(limit)];

    public IEnumerable<SequenceState> EnumerateAfter(string after) =>
        _byName.EnumerateAfter(after).Select(sequence => sequence.RowWithEffectiveLastId);

    public IEnumerable<string> EnumerateDeletedNames(string after = "")
    {
        var rows = _tombstones.Rows;
        var index = rows.IndexOf(new TombstoneRow(after));
        var first = index < 0 ? ~index : index + 1;
        return Enumerable.Range(first, rows.Count - first).Select(position => rows[position].SequenceName);
    }

    public DeletedName? FindDeleted(string name) =>
        FindTombstone(name) is { } tombstone
            ? new DeletedName(tombstone.LowestNextId, MustBeNamed: tombstone.UnconfirmedNextId is not null)
            : null;

    public long? FindLastIdOfDeleted(string name) =>
        FindTombstone(name)?.LowestNextId is > 0 and var nextId ? nextId - 1 : null;

    public override AuditRecord? DescribeChange(Command command, CommandContext context) =>
        SequenceAudit.Describe(command, this);

    /// <remarks>
    /// A command that frees disk space must work even if the disk budget is full. Deleting a sequence without a format
    /// does not get this exception. Such a sequence can exist in memory alone, so a user could create and delete it in
    /// a loop and fill the disk with audit records. To free the space of its keys, expire them instead.
    /// </remarks>
    public override AuditLimit GetAuditLimit(Command command) =>
        command switch
        {
            ExpireSequenceKeysCommand => AuditLimit.Unlimited,
            DeleteSequenceCommand delete when Find(delete.Name)?.Numbering is not null => AuditLimit.Unlimited,
            _ => AuditLimit.Early,
        };

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts)
    {
        var rows = new SequenceState[_byName.Count];
        var index = 0;
        foreach (var sequence in _byName.Values)
        {
            rows[index++] = sequence.Row;
        }

        parts.Add(new RowsSnapshotPart<SequenceState>(rows, static (x, y) => string.CompareOrdinal(x.Name, y.Name)));
        parts.Add(new TombstonesSnapshotPart(_tombstones.Rows));
        parts.Add(_suspendedNames.CaptureSnapshot());
        parts.Add(_autoCreateDisabled.CaptureSnapshot());
    }

    public override bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context)
    {
        switch ((SequenceRecordKind)kind)
        {
            case SequenceRecordKind.Sequence:
                return SequenceState.Read(ref fields) is var sequence && !fields.HasFailed && TryLoadSequence(sequence);
            case SequenceRecordKind.DeletedSequence:
                return TombstoneRow.Read(ref fields) is var tombstone
                    && !fields.HasFailed
                    && TryLoadTombstone(tombstone);
            case SequenceRecordKind.SuspendedNames
                when !AreNewNamesSuspended && SuspendedNamesRow.TryRead(ref fields, out var names):
                _suspendedNames.Set(names);
                return true;
            case SequenceRecordKind.AutoCreateDisabled when IsAutoCreateEnabled:
                SetAutoCreate(isEnabled: false);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Loads a sequence. Returns false if the table is full or the names are not sorted.</summary>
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

    /// <summary>Loads a tombstone. Returns false if the names are not sorted, or the sequence exists.</summary>
    private bool TryLoadTombstone(in TombstoneRow row)
    {
        var isSorted = _tombstones.Rows.IsEmpty || _tombstones.Rows.Max.CompareTo(row) < 0;
        if (!isSorted || Find(row.SequenceName) is not null)
        {
            return false;
        }

        _tombstones.Set(row);
        return true;
    }

    private bool IsFull => _byName.Count >= _limits.MaxSequences;

    /// <summary>Returns whether a request repeats the one that first used its key.</summary>
    /// <remarks>Whether a missing sequence is created says nothing about the IDs that are requested.</remarks>
    private bool IsRetry(IdempotencyRecord stored, int count, bool createIfMissing) =>
        services.HasFeatureLevel(FeatureLevel.Second)
            ? RequestFingerprint.GetIdCount(stored.Fingerprint) == count
            : stored.Fingerprint == RequestFingerprint.Of(count, createIfMissing);

    private static CommandResult CreateStoredResult(long step, IdempotencyRecord key) =>
        CreateSuccessResult(step, key.First, RequestFingerprint.GetIdCount(key.Fingerprint), key.ExpiresAtMs);

    private static CommandResult CreateSuccessResult(long step, long first, int count, long keyRetentionEndsAtMs) =>
        CommandResult.Ok(new IssuedIds(first, ComputeLastId(step, first, count), step, keyRetentionEndsAtMs));

    private static long ComputeLastId(long step, long first, int count) => first + ((count - 1) * step);

    /// <summary>Stores the idempotency keys of consecutive IDs, and returns their expiry time.</summary>
    private long StoreKeys(in SequenceState row, ReadOnlySpan<NextIdsFields> run, long first, CommandContext context)
    {
        Span<KeyDigest> keys = stackalloc KeyDigest[run.Length];
        for (var i = 0; i < keys.Length; i++)
        {
            keys[i] = run[i].Key.Digest!.Value;
        }

        var fingerprint = RequestFingerprint.Of(run[0].Count, run[0].CreateIfMissing);
        return _idempotencyKeys.Add(
            row.Name,
            keys,
            fingerprint,
            first,
            row.IdempotencyKeyRetentionMs,
            context,
            row.Step
        );
    }

    /// <summary>Adds a sequence. The caller must have checked the quota.</summary>
    private Sequence Add(in SequenceState row)
    {
        var sequence = new Sequence(services.Tracker, row);
        _byName.Add(row.Name, sequence);
        SuspendedCount += row.IsSuspended ? 1 : 0;
        return sequence;
    }

    internal IReadOnlyCollection<Sequence> All => _byName.Values;

    internal Sequence? Find(ReadOnlySpan<byte> name) => _byName.Find(name);

    internal Sequence? Find(string name) => _byName.TryGet(name, out var sequence) ? sequence : null;

    private bool TryFindIdempotencyRecord(
        string name,
        string key,
        long timeMs,
        [NotNullWhen(true)] out Sequence? sequence,
        out IdempotencyRecord record
    )
    {
        sequence = Find(name);
        var found = _idempotencyKeys.Find(name, KeyDigest.Of(key), timeMs);
        record = found.GetValueOrDefault();
        return sequence is not null && found is not null;
    }
}
