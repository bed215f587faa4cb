using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>All sequences, and what each command does to them.</summary>
public sealed partial class SequenceTable : IStateFeature
{
    private readonly Names<Sequence> _byName = new();
    private readonly ByteWriter _scratch = new();
    private readonly ContentHash _content;
    private readonly StateLimits _limits;
    private readonly QuotaTable _quotas;
    private readonly KeyStore _keys;
    private readonly RemovedNames _removed = new();
    private Sequence? _lastLoaded;

    internal SequenceTable(ContentHash content, StateLimits limits, QuotaTable quotas, KeyStore keys) =>
        (_content, _limits, _quotas, _keys, Fences) = (content, limits, quotas, keys, new FenceTable(content));

    public int Count => _byName.Count;

    internal RegisterTable Registers { get; set; } = null!; // Which knows this table, too.

    void IStateFeature.Sweep(long timeMs) { }

    CommandResult IStateFeature.Execute(in CommandView command, Moment now)
    {
        var fields = command.Fields;
        var request = SequenceRequest.Read(command.Kind, ref fields);
        return command.Kind switch
        {
            CommandKind.Next => Next(request, now),
            CommandKind.CreateSequence => Create(request, now),
            CommandKind.RemoveSequence => Remove(request, now),
            CommandKind.Release => CommandResult.Of(Release((ReleaseCommand)request.ToCommand(command.Kind), now)),
            _ => SetKeyRetention(request),
        };
    }

    /// <summary>
    /// Gives the next ids, or what the key got before. Refusals come first, so that a refused command changes nothing.
    /// </summary>
    private CommandResult Next(in SequenceRequest request, Moment now)
    {
        var sequence = _byName.Find(request.Name);
        var keyed = !request.Key.IsEmpty;
        if (
            keyed
            && sequence is { Register: null, Keys: { } keys }
            && keys.TryFind(request.Key, now.TimeMs, out var known)
        )
        {
            return AnswerAgain(sequence.Row, known, request);
        }

        if (sequence?.Register is not null)
        {
            return CommandResult.Of(CommandStatus.DateMissing);
        }

        if (!MayGive(request.Name, sequence, request.CreateIfMissing, out var refusal))
        {
            return refusal;
        }

        if (_keys.CheckQuota(request.Key, now) is { } keysFull)
        {
            return keysFull;
        }

        if (sequence is null && CheckQuota(request.Name.Length, now) is { } sequencesFull)
        {
            return sequencesFull;
        }

        sequence ??= Create(Encoding.ASCII.GetString(request.Name), 1, 1, RequestKey.DefaultRetentionMs, now, out _);
        if (!sequence.Row.TryAdvance(request.Count, out var advanced))
        {
            return CommandResult.Of(CommandStatus.Exhausted);
        }

        var first = sequence.Row.Last + advanced.Step;
        _content.Replace(ref sequence.Row, advanced);
        var expiresMs = keyed
            ? Keep(sequence, request.Key, new KeyedRequest(request.Count, request.CreateIfMissing), first, now)
            : 0;
        return Given(advanced.Step, first, request.Count, expiresMs);
    }

    /// <summary>
    /// Whether a sequence gives ids, or is to be created for it: it may be unknown, removed, or wait after a restore.
    /// </summary>
    internal bool MayGive(ReadOnlySpan<byte> name, Sequence? sequence, bool createIfMissing, out CommandResult refusal)
    {
        refusal = default;
        if (
            sequence is null
            && createIfMissing
            && _removed.Count > 0
            && _removed.TryFind(Encoding.ASCII.GetString(name), out var removed)
        )
        {
            // This precedes the fence, because a removed sequence must be created before its last ID can be stated.
            refusal = CommandResult.Of(CommandStatus.Removed) with { First = removed.NextId };
        }
        else if (
            !Fences.IsEmpty
            && Fences.Find(sequence?.Row.Name ?? Encoding.ASCII.GetString(name)) is { IsActive: true } fence
        )
        {
            refusal = CommandResult.Of(CommandStatus.Restored) with
            {
                First = sequence?.Row.NextId ?? 0,
                KeyExpiresMs = fence.BackupMs,
            };
        }
        else if (sequence is null && !createIfMissing)
        {
            refusal = CommandResult.Of(CommandStatus.NotFound);
        }

        return refusal.Status == CommandStatus.None;
    }

    /// <summary>
    /// Creates a sequence, or finds it created just so. A retention that is not asked for may be any: it can be
    /// changed.
    /// </summary>
    private CommandResult Create(in SequenceRequest request, Moment now)
    {
        var retentionMs = request.KeyRetentionMs == 0 ? RequestKey.DefaultRetentionMs : request.KeyRetentionMs;
        if (_byName.Find(request.Name) is { } sequence)
        {
            var row = sequence.Row;
            var keepsKeysSo = row.KeyRetentionMs == retentionMs || request.KeyRetentionMs == 0;
            var same =
                row.Start == request.Start && row.Step == request.Step && keepsKeysSo && sequence.Register is null;
            return Shown(same ? CommandStatus.Ok : CommandStatus.Differs, sequence.View) with
            {
                Existed = true,
                Form = sequence.Register?.FormOf(PeriodRule.FirstDate),
            };
        }

        var name = Encoding.ASCII.GetString(request.Name);
        if (!now.IsAdminOf(name))
        {
            return CommandResult.Of(CommandStatus.Forbidden);
        }

        if (CheckQuota(name.Length, now) is { } full)
        {
            return full;
        }

        // This sequence does not continue where the backup ended, so skipping IDs must not release its name.
        if (Fences.Contains(name) && Fences.Find(name) is { State: FenceState.Fenced } fence)
        {
            Fences.RequireLastNumber(name, fence.BackupMs);
        }

        var added = Create(name, request.Start, request.Step, retentionMs, now, out var removed);
        return Shown(CommandStatus.Ok, added.Row) with { First = removed };
    }

    /// <summary>Returns the result that rejects a command, or null if another sequence fits the quota.</summary>
    internal CommandResult? CheckQuota(int nameLength, Moment now) =>
        _quotas.Check(Resource.Sequences, now.User, Footprint.Sequence(nameLength));

    /// <summary>Creates a sequence that does not exist. The caller has checked the quota.</summary>
    /// <param name="removed">
    /// With which id one of this name would have gone on that was removed; 0 when none was.
    /// </param>
    internal Sequence Create(string name, long start, long step, long retentionMs, Moment now, out long removed)
    {
        removed = 0;
        if (_removed.TryForget(name, out var row))
        {
            _content.Remove(row);
            removed = row.NextId;
        }

        return Add(SequenceView.Fresh(name, start, step, retentionMs) with { Owner = now.Owner });
    }

    private CommandResult SetKeyRetention(in SequenceRequest request)
    {
        if (_byName.Find(request.Name) is not { } sequence)
        {
            return CommandResult.Of(CommandStatus.NotFound);
        }

        _content.Replace(ref sequence.Row, sequence.Row with { KeyRetentionMs = request.KeyRetentionMs });
        return Shown(CommandStatus.Ok, sequence.View);
    }

    /// <summary>Removes a sequence with its keys, and remembers its name.</summary>
    private CommandResult Remove(in SequenceRequest request, Moment now)
    {
        if (_byName.Find(request.Name) is not { } sequence)
        {
            return CommandResult.Of(CommandStatus.NotFound);
        }

        if (sequence.Register?.Count > 0)
        {
            return CommandResult.Of(CommandStatus.RegisterKept);
        }

        if (sequence.Keys is { } keys)
        {
            _keys.Drop(keys);
        }

        var nextId = sequence.View.NextId;
        sequence.Register?.Drop();
        Fences.OnSequenceRemoved(sequence.Row.Name);
        if (sequence.Row.AssumedAfterMs > 0)
        {
            // The operator is probably correcting the settings, and the removal discards the last ID that was stated.
            Fences.RequireLastNumber(sequence.Row.Name, sequence.Row.AssumedAfterMs);
        }

        _content.Remove(sequence.Row);
        _byName.Remove(sequence.Row.Name);
        _quotas.Refund(Resource.Sequences, sequence.Row.Owner, Footprint.Sequence(sequence.Row.Name.Length));
        Remember(new RemovedRow(now.Position, sequence.Row.Name, nextId, now.Owner));
        return CommandResult.Of(CommandStatus.Ok);
    }

    public bool TryGet(string name, out SequenceView info)
    {
        var found = _byName.TryGet(name, out var sequence);
        info = found ? sequence!.View : default;
        return found;
    }

    /// <summary>Reads what a key got. One that has expired by this ordered time is not found.</summary>
    public bool TryGetKey(string name, string key, long timeMs, out KeyInfo info)
    {
        info = default;
        if (!TryFindKey(name, key, timeMs, out var sequence, out var record))
        {
            return false;
        }

        var (request, first, expiresMs) = record.Read();
        var step = sequence.Row.Step;
        info = new KeyInfo(
            first,
            LastOf(step, first, request.Count),
            step,
            expiresMs,
            sequence.Register?.FormOf(request.Date),
            request.IsVoid
        );
        return true;
    }

    /// <summary>
    /// What this request got under its key. Whether the key had it from an earlier one is not known any more.
    /// </summary>
    bool IStateFeature.TryFindAnswer(Command command, ulong digest, long timeMs, out CommandResult result)
    {
        result = default;
        if (
            command is not NextCommand { Key: { } key } next
            || !TryFindKey(next.Name, key, timeMs, out var sequence, out var record)
            || record.Read().Request != new KeyedRequest(next.Count, next.CreateIfMissing)
        )
        {
            return false;
        }

        result = GivenBefore(sequence.Row, record) with { KeyRepeated = false };
        return true;
    }

    /// <summary>
    /// Up to <paramref name="limit"/> sequences whose names come after <paramref name="after"/>, in ordinal order.
    /// </summary>
    public IReadOnlyList<SequenceView> List(string after, int limit) =>
        [.. _byName.After(after).Take(limit).Select(sequence => sequence.View)];

    void IStateFeature.Capture(ICollection<IImagePart> parts)
    {
        var rows = new SequencesImage.Row[_byName.Count];
        var at = 0;
        foreach (var sequence in _byName.All)
        {
            rows[at++] = new SequencesImage.Row(sequence.Row, sequence.Keys?.Capture() ?? default);
        }

        parts.Add(new SequencesImage(rows));
        if (_removed.Count > 0)
        {
            parts.Add(_removed.Capture());
        }

        if (Fences.Capture() is { } fences)
        {
            parts.Add(fences);
        }
    }

    bool? IStateFeature.TryLoad(RecordKind kind, ref ByteReader fields, ReadOnlySpan<byte> record, Moment now)
    {
        switch (kind)
        {
            case RecordKind.Sequence:
                return SequenceView.Read(ref fields) is var sequence && !fields.Failed && TryLoad(sequence);
            case RecordKind.Key:
                fields.Raw(fields.Remaining);
                return TryLoadKey(record);
            case RecordKind.Removed:
                return RemovedRow.Read(ref fields) is var removed
                    && !fields.Failed
                    && TryLoadRemoved(removed, now.Position);
            case RecordKind.Fence:
                return Fences.TryLoad(ref fields);
            default:
                return null;
        }
    }

    /// <summary>Takes a sequence out of an image; false when it does not come in the order of names.</summary>
    private bool TryLoad(in SequenceView row)
    {
        if (IsFull || (_lastLoaded is not null && string.CompareOrdinal(_lastLoaded.Row.Name, row.Name) >= 0))
        {
            return false;
        }

        _lastLoaded = Add(row);
        return true;
    }

    /// <summary>
    /// Takes a removed name out of an image, behind all sequences; false when there is no room or a sequence has it.
    /// </summary>
    private bool TryLoadRemoved(in RemovedRow row, ulong position) =>
        _byName.Count + _removed.Count < _limits.MaxSequences
        && row.Position <= position
        && !_byName.TryGet(row.Name, out _)
        && Remember(row);

    /// <summary>
    /// Takes a key of the sequence loaded last out of an image; false when it does not come in the order of expiry.
    /// </summary>
    private bool TryLoadKey(ReadOnlySpan<byte> bytes)
    {
        if (
            _lastLoaded is null
            || _keys.IsFull
            || !KeyRecord.TryRead(bytes, out var record)
            || !record.Read().Request.IsValid
        )
        {
            return false;
        }

        var keys = _lastLoaded.KeysForWriting();
        if (keys.Count > 0 && keys.LastExpiryMs > record.ExpiresMs)
        {
            return false;
        }

        _keys.Add(keys, record);
        return true;
    }

    private bool IsFull => _byName.Count >= _limits.MaxSequences;

    private static CommandResult AnswerAgain(in SequenceView row, KeyRecord known, in SequenceRequest request)
    {
        var (before, _, expiresMs) = known.Read();
        return before == new KeyedRequest(request.Count, request.CreateIfMissing)
            ? GivenBefore(row, known)
            : CommandResult.Of(CommandStatus.KeyReused) with
            {
                KeyExpiresMs = expiresMs,
            };
    }

    private static CommandResult GivenBefore(in SequenceView row, KeyRecord known)
    {
        var (request, first, expiresMs) = known.Read();
        return Given(row.Step, first, request.Count, expiresMs) with { KeyRepeated = true };
    }

    private static CommandResult Given(long step, long first, int count, long keyExpiresMs) =>
        new()
        {
            Status = CommandStatus.Ok,
            First = first,
            Last = LastOf(step, first, count),
            Step = step,
            KeyExpiresMs = keyExpiresMs,
        };

    internal static CommandResult Shown(CommandStatus status, in SequenceView row) =>
        new()
        {
            Status = status,
            Start = row.Start,
            Step = row.Step,
            Last = row.Last,
            KeyRetentionMs = row.KeyRetentionMs,
        };

    private static long LastOf(long step, long first, int count) => first + ((count - 1) * step);

    /// <summary>
    /// Keeps a key for the sequence's retention, but never shorter than the one before: the queue is in order of
    /// expiry.
    /// </summary>
    internal long Keep(Sequence sequence, ReadOnlySpan<byte> key, KeyedRequest asked, long first, Moment now)
    {
        var keys = sequence.KeysForWriting();
        var expiresMs = Math.Max(now.TimeMs + sequence.Row.KeyRetentionMs, keys.Count > 0 ? keys.LastExpiryMs : 0);
        _keys.Add(keys, KeyRecord.Create(_scratch, RecordKind.Key, key, asked, first, expiresMs, now.Owner));
        return expiresMs;
    }

    /// <summary>Remembers a name as removed; false when it does not fit behind the others.</summary>
    private bool Remember(in RemovedRow row)
    {
        var fits = _removed.TryAdd(row);
        if (fits)
        {
            _content.Add(row);
        }

        return fits;
    }

    /// <summary>
    /// Adds a sequence that fits the quota. If removed names use that capacity, one of them is forgotten.
    /// </summary>
    private Sequence Add(in SequenceView row)
    {
        if (_byName.Count + _removed.Count >= _limits.MaxSequences)
        {
            _content.Remove(_removed.ForgetOne());
        }

        var sequence = new Sequence(row);
        _byName.Add(row.Name, sequence);
        _content.Add(row);
        _quotas.Charge(Resource.Sequences, row.Owner, Footprint.Sequence(row.Name.Length));
        return sequence;
    }

    internal IReadOnlyCollection<Sequence> All => _byName.All;

    internal Sequence? Find(ReadOnlySpan<byte> name) => _byName.Find(name);

    internal Sequence? Find(string name) => _byName.TryGet(name, out var sequence) ? sequence : null;

    internal bool TryFindKey(
        string name,
        string key,
        long timeMs,
        [NotNullWhen(true)] out Sequence? sequence,
        out KeyRecord record
    )
    {
        record = default;
        Span<byte> bytes = stackalloc byte[RequestKey.MaxLength];
        return _byName.TryGet(name, out sequence)
            && sequence.Keys is { } keys
            && RequestKey.Check(key) is null
            && keys.TryFind(bytes[..Encoding.ASCII.GetBytes(key, bytes)], timeMs, out record);
    }
}

/// <summary>One sequence in memory: its row, and its keys once it has some.</summary>
internal sealed class Sequence(SequenceView row)
{
    /// <summary>
    /// The row; <see cref="ContentHash.Replace"/> changes it in place, so that taking an id allocates nothing.
    /// </summary>
    public SequenceView Row = row;

    public KeyTable? Keys { get; private set; }

    /// <summary>
    /// What became of its numbers, for those that are printed; null for ids that are no more than that.
    /// </summary>
    public Register? Register { get; set; }

    /// <summary>The row as people see it: a register counts in its newest period.</summary>
    public SequenceView View => Register?.Newest is { } newest ? Row with { Last = newest.Row.Last } : Row;

    public KeyTable KeysForWriting() => Keys ??= new KeyTable(Row.Name);
}
