using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>
/// What a machine wants done at the end of a turn. One object is used again and again: it is valid until the next turn.
/// </summary>
public sealed class RaftEffects
{
    /// <summary>
    /// What to write and flush as one batch; null when nothing changed or a batch is still under way.
    /// </summary>
    public PersistBatch? BatchToPersist { get; set; }

    /// <summary>Messages to send now. Everything they assert is flushed already.</summary>
    public List<(MemberId To, ConsensusMessage Message)> MessagesToSend { get; } = [];

    /// <summary>Committed entries, flushed here too, in order, each once.</summary>
    public List<RaftEntry> CommittedEntries { get; } = [];

    /// <summary>Barriers that hold once the entry at the given index is delivered.</summary>
    public List<(long BarrierId, LogIndex Index)> CompletedReadBarriers { get; } = [];

    /// <summary>Barriers that will never hold: the leader is gone. Asking again is harmless.</summary>
    public List<long> FailedReadBarriers { get; } = [];

    /// <summary>Whether the newest snapshot has to be opened, for a member that is too far behind.</summary>
    public bool ShouldOpenOutgoingSnapshot { get; set; }

    /// <summary>Parts of the open snapshot to be read: for whom, and from which byte on.</summary>
    public List<(MemberId To, long Offset)> SnapshotPartsToRead { get; } = [];

    /// <summary>Whether the open snapshot is of no use any more.</summary>
    public bool ShouldCloseOutgoingSnapshot { get; set; }

    /// <summary>
    /// Parts of the leader's snapshot, in their order: to be written, and to replace the state with the last one.
    /// </summary>
    public List<SnapshotPart> ReceivedSnapshotParts { get; } = [];

    public void Clear()
    {
        BatchToPersist = null;
        MessagesToSend.Clear();
        CommittedEntries.Clear();
        CompletedReadBarriers.Clear();
        FailedReadBarriers.Clear();
        ShouldOpenOutgoingSnapshot = false;
        SnapshotPartsToRead.Clear();
        ShouldCloseOutgoingSnapshot = false;
        ReceivedSnapshotParts.Clear();
    }
}

/// <summary>
/// One write-ahead record: the hard state, and the entries that replace all behind <paramref name="PrevLogIndex"/>.
/// </summary>
/// <remarks>Where the entry at <paramref name="PrevLogIndex"/> has another term than <paramref name="PrevLogTerm"/>, all
/// entries before it are void too: a snapshot was installed between.</remarks>
/// <param name="PersistId">The number to report back when it is flushed; rises by one.</param>
/// <param name="CommitIndex">
/// Up to where everything is ordered for ever, as far as known: after a restart no leader may replace it.
/// </param>
public sealed record PersistBatch(
    long PersistId,
    Term Term,
    MemberId VotedFor,
    LogIndex PrevLogIndex,
    Term PrevLogTerm,
    ReadOnlyMemory<RaftEntry> Entries,
    LogIndex CommitIndex
);

/// <summary>Bytes of a snapshot: of the state after the entry at <paramref name="Index"/>.</summary>
/// <remarks>Of those that come in, one at offset 0 begins anew: those before it are of no use any more.</remarks>
/// <param name="TotalBytes">How many bytes the whole has; 0 where none follows.</param>
public sealed record SnapshotPart(LogIndex Index, Term Term, long Offset, long TotalBytes, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>Behind the last byte.</summary>
    public long EndOffset => Offset + Bytes.Length;

    public bool IsLast => TotalBytes > 0 && EndOffset == TotalBytes;
}
