using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>
/// The actions that the caller must perform after <see cref="RaftMachine"/> has processed a batch of inputs. One such
/// batch is a step. The next step overwrites this object.
/// </summary>
public sealed class RaftEffects
{
    /// <summary>The batch to write and flush, or null if nothing changed or the disk is still busy.</summary>
    public PersistBatch? BatchToPersist { get; set; }

    /// <summary>Messages to send now. Any term, vote or acknowledgment in them is already durable.</summary>
    public List<(MemberId To, ConsensusMessage Message)> MessagesToSend { get; } = [];

    /// <summary>
    /// Entries to apply, in log order. Each is committed and flushed locally. It is returned only once, unless the
    /// caller defers it with <see cref="RaftMachine.DeferCommittedEntries"/>.
    /// </summary>
    public List<RaftEntry> CommittedEntries { get; } = [];

    /// <summary>
    /// The read barriers that a quorum has confirmed. A read barrier asks which log index a linearizable read must wait
    /// for. The caller may serve the read once it has applied the entry at that index.
    /// </summary>
    public List<(long BarrierId, LogIndex Index)> CompletedReadBarriers { get; } = [];

    /// <summary>Read barriers that failed, usually because the leader changed. They are safe to retry.</summary>
    public List<long> FailedReadBarriers { get; } = [];

    /// <summary>
    /// Entries to read from the disk and pass to <see cref="RaftMachine.OnEntriesRead"/>. If they cannot be read, the
    /// caller must save a snapshot and call <see cref="RaftMachine.CompactLog"/> instead.
    /// </summary>
    public List<EntriesToRead> EntriesToRead { get; } = [];

    public void Clear()
    {
        BatchToPersist = null;
        MessagesToSend.Clear();
        CommittedEntries.Clear();
        CompletedReadBarriers.Clear();
        FailedReadBarriers.Clear();
        EntriesToRead.Clear();
    }
}

/// <summary>
/// One write-ahead log record. It holds the term, the vote, and entries that replace everything after
/// <paramref name="PrevLogIndex"/>.
/// </summary>
/// <remarks>
/// If the stored entry at <paramref name="PrevLogIndex"/> does not have <paramref name="PrevLogTerm"/>, a snapshot was
/// installed since the previous record. Recovery must then discard the earlier entries too.
/// </remarks>
/// <param name="PersistId">
/// Identifies this batch. After the flush, pass it to <see cref="RaftMachine.OnPersisted"/>.
/// </param>
/// <param name="CommitIndex">
/// The known commit index. No leader may replace the entries up to this index, even after this member restarts.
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

/// <summary>Committed entries that a follower needs and that are no longer in memory, including both ends.</summary>
public sealed record EntriesToRead(MemberId To, LogIndex First, LogIndex Last);
