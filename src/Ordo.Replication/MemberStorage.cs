using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>What a member keeps on its disk, in its own words: the records of its log, and its snapshots.</summary>
/// <remarks>The log belongs to one thread (production) or to the world's loop (simulator); snapshots may be written and
/// read on another one meanwhile. When one cannot be written, for want of room or because of a stop, the one before
/// stays.</remarks>
public sealed class MemberStorage : IDisposable
{
    private const int MaxPartBytes = 1024 * 1024; // Of a snapshot in memory; less where segments of the log are smaller.

    private const int AgainBytes = 2 * 1024 * 1024; // That are read again each time: with the member's interval, a megabyte a second,
    private const int PieceBytes = 64 * 1024; // in pieces behind which no flush waits long.

    private readonly IDisk _disk;
    private readonly WriteAheadLog _log;
    private readonly SnapshotStore _snapshots;
    private readonly int _largestBatchBytes;
    private readonly int _partBytes;
    private readonly ByteWriter _record = new(64 * 1024);
    private readonly Queue<(ulong Generation, LogIndex Last)> _segments = new();
    private (ulong Generation, LogIndex Last) _newest;
    private LogRecord? _last;
    private bool _diskFull;
    private IncomingSnapshot? _incoming;
    private SnapshotReader? _open;
    private IEnumerator<int>? _again;
    private byte[]? _piece;

    private MemberStorage(IDisk disk, LogIdentity identity, WalOptions options, uint random, ulong firstBoot)
    {
        _disk = disk;
        _largestBatchBytes = options.MaxPayloadBytes;
        _partBytes = Math.Min(MaxPartBytes, options.SegmentBytes);
        var replay = new LogReplay();
        _snapshots = SnapshotStore.Open(disk, identity);
        var state = ReadState();
        _log = WriteAheadLog.Open(disk, identity, options, (number, generation, payload) =>
        {
            var record = LogRecord.TryRead(payload.ToArray())
                ?? throw new MemberInvariantException(
                    $"Record {number} of the log is whole, but makes no sense to this version."
                );
            replay.Add(record);
            Note(generation, record);
        });
        Recovered = replay.Finish(
            _snapshots.Newest is { } newest ? PartOf(newest, offset: 0, default) : null,
            state,
            identity.Member,
            _log.LastRecord + 1,
            random,
            firstBoot
        );
    }

    /// <summary>What was found at start. The new boot number is durable.</summary>
    public Recovered Recovered { get; }

    public int LogSegments => _log.SegmentCount;
    public ulong FlushedRecord => _log.FlushedRecord;
    public long FlushedBytes => _log.FlushedBytes;

    /// <summary>Whether the next batch can be written for certain.</summary>
    public bool HasRoom => !_diskFull || _log.HasRoomFor(_largestBatchBytes);

    /// <summary>
    /// Reads what the directory holds, and makes the next boot number durable with <paramref name="random"/> in it.
    /// </summary>
    /// <param name="firstBoot">That of the member's life (<see cref="Incarnation.FirstBoot"/>).</param>
    public static MemberStorage Open(
        IDisk disk,
        LogIdentity identity,
        WalOptions options,
        uint random,
        ulong firstBoot = 0
    )
    {
        var storage = new MemberStorage(disk, identity, options, random, firstBoot);
        var order = storage.Recovered.Order;
        var last =
            order.Entries.Length > 0
                ? order.Entries.Span[^1]
                : new Entry(order.SnapshotIndex, order.SnapshotTerm, default, default);
        var boot = new LogRecord(
            new PersistBatch(Mark: 0, order.Term, order.Vote, last.Index, last.Term, default, order.Commit),
            storage.Recovered.Start.Boot,
            storage.Recovered.Notes
        );
        if (!storage.TryWrite(boot))
        {
            storage.Dispose();
            throw new DiskFullException("the log");
        }

        storage.Flush();
        return storage;
    }

    /// <summary>
    /// Writes one batch, to be followed by <see cref="Flush"/>. False when the disk is full: nothing was written.
    /// </summary>
    public bool TryWrite(LogRecord record)
    {
        WriteAheadLog.StartRecord(_record);
        record.Write(_record);
        if (!_log.MakeRoomFor(_record.Length, fromReserve: record.Batch.Entries.IsEmpty))
        {
            _diskFull = true;
            return false;
        }

        Note(_log.Write(_record).Generation, record);
        return true;
    }

    public void Flush() => _log.Flush();

    /// <summary>One step towards the next segment, ahead of time. True when nothing is left to do for now.</summary>
    public bool Prepare()
    {
        var state = _log.Prepare();
        _diskFull = state == SpareState.DiskFull;
        return state is SpareState.Ready or SpareState.DiskFull;
    }

    /// <summary>See <see cref="WriteAheadLog.Seal"/>; for times without work.</summary>
    public void Seal() => _log.Seal();

    /// <summary>Frees the segments that hold nothing behind a durable snapshot.</summary>
    /// <remarks>
    /// A damaged one goes too when no more is written to it: term and vote stand in the next one before (PROMISES 8).
    /// </remarks>
    public void ReleaseUpTo(LogIndex snapshot)
    {
        if (_log.IsDamaged && _newest.Last <= snapshot && _last is { } last && TryWrite(last.WithoutEntries()))
        {
            Flush();
        }

        while (_segments.TryPeek(out var oldest) && oldest.Last <= snapshot)
        {
            _segments.Dequeue();
        }

        _log.ReleaseBefore(_segments.TryPeek(out var first) ? first.Generation : _newest.Generation);
    }

    /// <summary>
    /// Reads the next piece of everything that is on the disk again. It may run beside all other work.
    /// </summary>
    /// <exception cref="DamagedException">
    /// There is something else than was written. The state in memory still makes up for it.
    /// </exception>
    public void ReadAgain()
    {
        _piece ??= new byte[Math.Min(PieceBytes, _partBytes)];
        var again = _again ?? _snapshots.ReadAgain(_piece).Concat(_log.ReadAgain(_piece)).GetEnumerator();
        _again = null; // At the end, and after damage, it begins with the snapshot again: under load the log never comes to an end.
        try
        {
            for (var read = 0; read < AgainBytes; read += again.Current)
            {
                if (!again.MoveNext())
                {
                    return;
                }
            }

            _again = again;
        }
        catch (IOException)
        {
            // Most likely a file was of no use any more, and went. Whatever it was, the next look tells.
        }
        catch (DamagedException damage) when (!_disk.List().Contains(damage.File))
        {
            // The same; and it may be in use again.
        }
        catch (LogDamagedException damage)
        {
            _log.Distrust(damage.File);
            throw;
        }
    }

    /// <summary>Checks a state against its hash (PROMISES 3) and writes it as the newest snapshot.</summary>
    public void SaveSnapshot(SnapshotToSave snapshot, CancellationToken stop = default)
    {
        if (IsCovered(snapshot.Repairs ? snapshot.Index + 1 : snapshot.Index))
        {
            snapshot.Image.Verify(); // The leader's snapshot, installed while this one waited for its turn, holds all of it.
            return;
        }

        if (_incoming?.Index <= (ulong)snapshot.Index.Value)
        {
            Forget(); // This one holds all of it.
        }

        _snapshots.Save((ulong)snapshot.Index.Value, (ulong)snapshot.Term.Value, writer => snapshot.Image.Write(piece =>
            {
                stop.ThrowIfCancellationRequested();
                writer.Write(piece);
            }));
    }

    /// <summary>Opens the newest snapshot for <see cref="ReadPart"/>, and says which one it is.</summary>
    public SnapshotPart OpenSnapshot()
    {
        CloseSnapshot();
        _open = _snapshots.TryOpenNewest()
            ?? throw new MemberInvariantException("A snapshot is asked for before there is one.");
        return PartOf(_open.Info, offset: 0, default);
    }

    /// <summary>Reads a part of the open snapshot.</summary>
    public SnapshotPart ReadPart(long offset)
    {
        var open = _open ?? throw new MemberInvariantException("A part of a snapshot is asked for, and none is open.");
        var bytes = new byte[Math.Min(_partBytes, open.Info.Length - offset)];
        open.Read(offset, bytes);
        return PartOf(open.Info, offset, bytes);
    }

    public void CloseSnapshot()
    {
        _open?.Dispose();
        _open = null;
    }

    /// <summary>Reads the newest snapshot from its beginning to its end.</summary>
    public IEnumerable<SnapshotPart> ReadSnapshot()
    {
        var next = OpenSnapshot();
        try
        {
            while (next.End < next.Total)
            {
                next = ReadPart(next.End);
                yield return next;
            }
        }
        finally
        {
            CloseSnapshot();
        }
    }

    /// <summary>
    /// Takes the next part of a snapshot of the leader. False: it belongs to one that is of no use any more.
    /// </summary>
    /// <param name="state">With the last part, which makes the snapshot durable: its state.</param>
    public bool TryTake(SnapshotPart part, out OrdoState? state, CancellationToken stop = default)
    {
        stop.ThrowIfCancellationRequested();
        state = null;
        if (part.Offset == 0 || IsCovered(part.Index))
        {
            Forget();
        }

        if (part.Total == 0 || IsCovered(part.Index) || (part.Offset > 0 && _incoming?.End != part.Offset))
        {
            return false;
        }

        try
        {
            _incoming ??= new IncomingSnapshot(_snapshots.Begin((ulong)part.Index.Value, (ulong)part.Term.Value));
            state = _incoming.Take(part);
            _incoming = state is null ? _incoming : null;
            return true;
        }
        catch
        {
            Forget();
            throw;
        }
    }

    public void Dispose()
    {
        Forget();
        CloseSnapshot();
        _again?.Dispose();
        _log.Dispose();
    }

    private void Forget()
    {
        _incoming?.Dispose();
        _incoming = null;
    }

    private static SnapshotPart PartOf(SnapshotInfo snapshot, long offset, ReadOnlyMemory<byte> bytes) =>
        new(new LogIndex((long)snapshot.Index), new Term((long)snapshot.Term), offset, snapshot.Length, bytes);

    /// <summary>The state of the newest snapshot, or that of the beginning.</summary>
    private OrdoState ReadState()
    {
        using var reader = _snapshots.TryOpenNewest();
        if (reader is null)
        {
            return new OrdoState();
        }

        var state = new StateLoader();
        var bytes = new byte[_partBytes];
        for (var offset = 0L; offset < reader.Info.Length; )
        {
            var count = reader.Read(offset, bytes);
            state.Feed(bytes.AsSpan(0, count));
            offset += count;
        }

        return state.Finish();
    }

    private bool IsCovered(LogIndex index) => _snapshots.Newest is { } newest && newest.Index >= (ulong)index.Value;

    private void Note(ulong generation, LogRecord record)
    {
        var last = record.Batch.Previous + record.Batch.Entries.Length;
        if (_newest.Generation != 0 && _newest.Generation != generation)
        {
            _segments.Enqueue(_newest);
            _newest = default;
        }

        _newest = (generation, LogIndex.Max(_newest.Last, last));
        _last = record;
    }
}
