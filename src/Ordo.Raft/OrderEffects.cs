using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>
/// What a machine wants done at the end of a turn. One object is used again and again: it is valid until the next turn.
/// </summary>
public sealed class OrderEffects
{
    /// <summary>
    /// What to write and flush as one batch; null when nothing changed or a batch is still under way.
    /// </summary>
    public PersistBatch? Persist { get; set; }

    /// <summary>Messages to send now. Everything they assert is flushed already.</summary>
    public List<(MemberId To, OrderMessage Message)> Messages { get; } = [];

    /// <summary>Committed entries, flushed here too, in order, each once.</summary>
    public List<Entry> Delivered { get; } = [];

    /// <summary>Barriers that hold once the entry at the given index is delivered.</summary>
    public List<(long Ticket, LogIndex Index)> BarriersPassed { get; } = [];

    /// <summary>Barriers that will never hold: the leader is gone. Asking again is harmless.</summary>
    public List<long> BarriersFailed { get; } = [];

    /// <summary>Whether the newest snapshot has to be opened, for a member that is too far behind.</summary>
    public bool WantSnapshot { get; set; }

    /// <summary>Parts of the open snapshot to be read: for whom, and from which byte on.</summary>
    public List<(MemberId To, long Offset)> SnapshotReads { get; } = [];

    /// <summary>Whether the open snapshot is of no use any more.</summary>
    public bool SnapshotDone { get; set; }

    /// <summary>
    /// Parts of the leader's snapshot, in their order: to be written, and to replace the state with the last one.
    /// </summary>
    public List<SnapshotPart> Parts { get; } = [];

    public void Clear()
    {
        Persist = null;
        Messages.Clear();
        Delivered.Clear();
        BarriersPassed.Clear();
        BarriersFailed.Clear();
        WantSnapshot = false;
        SnapshotReads.Clear();
        SnapshotDone = false;
        Parts.Clear();
    }
}

/// <summary>
/// One write-ahead record: the hard state, and the entries that replace all behind <paramref name="Previous"/>.
/// </summary>
/// <remarks>Where the entry at <paramref name="Previous"/> has another term than <paramref name="PreviousTerm"/>, all
/// entries before it are void too: a snapshot was installed between.</remarks>
/// <param name="Mark">The number to report back when it is flushed; rises by one.</param>
/// <param name="Commit">
/// Up to where everything is ordered for ever, as far as known: after a restart no leader may replace it.
/// </param>
public sealed record PersistBatch(
    long Mark,
    Term Term,
    MemberId Vote,
    LogIndex Previous,
    Term PreviousTerm,
    ReadOnlyMemory<Entry> Entries,
    LogIndex Commit
);

/// <summary>Bytes of a snapshot: of the state after the entry at <paramref name="Index"/>.</summary>
/// <remarks>Of those that come in, one at offset 0 begins anew: those before it are of no use any more.</remarks>
/// <param name="Total">How many bytes the whole has; 0 where none follows.</param>
public sealed record SnapshotPart(LogIndex Index, Term Term, long Offset, long Total, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>Behind the last byte.</summary>
    public long End => Offset + Bytes.Length;

    public bool IsLast => Total > 0 && End == Total;
}
