using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>How one Raft member behaves. Every protection beyond the paper's figure 2 can be switched off.</summary>
public sealed record RaftOptions
{
    public required MemberId Self { get; init; }

    /// <summary>All members with a vote, this one included.</summary>
    public required IReadOnlyList<MemberId> Voters { get; init; }

    /// <summary>The shortest election time-out; sane: at least 5 heartbeats.</summary>
    public required TimeSpan ElectionTimeoutMin { get; init; }

    /// <summary>
    /// The longest election time-out; each is drawn anew between the two (paper §5.2). Equal ones switch that off.
    /// </summary>
    public required TimeSpan ElectionTimeoutMax { get; init; }

    /// <summary>How often a leader shows that it lives.</summary>
    public required TimeSpan HeartbeatInterval { get; init; }

    /// <summary>
    /// How much later each further member campaigns when the leader's connection closes. Zero or less: no fast path.
    /// </summary>
    /// <remarks>The next member in the list campaigns almost at once (an eighth of this) instead of waiting for its
    /// time-out, and each further one this much later; when everybody had a turn it goes on so for the shortest
    /// election time-out. Default 30 ms: an election with its flushes.</remarks>
    public TimeSpan LeaderDisconnectElectionStagger { get; init; } = TimeSpan.FromMilliseconds(30);

    /// <summary>
    /// Ask before raising the term (thesis §9.6), so that who was cut off or removed deposes no working leader.
    /// </summary>
    public bool PreVote { get; init; } = true;

    /// <summary>A leader that hears no majority for an election time-out steps down (thesis §6.2).</summary>
    public bool CheckQuorum { get; init; } = true;

    /// <summary>
    /// Answer a failed consistency check with the conflicting term, so that the leader skips it at once (paper §5.3).
    /// </summary>
    public bool UseConflictHints { get; init; } = true;

    /// <summary>
    /// A follower may come back without what it acknowledged: the leader then sends it everything anew. Default off.
    /// </summary>
    /// <remarks>
    /// Only for members without a disk: one that forgets may bring a leader to power that lacks committed entries.
    /// </remarks>
    public bool AllowFollowerLogLoss { get; init; }

    /// <summary>
    /// A new leader that knows its whole log to be committed appends no no-op entry. Default off.
    /// </summary>
    /// <remarks>
    /// The no-op commits the entries of earlier terms (paper §5.4.2 and §8), and such a leader has none to commit. Use
    /// this only with a fixed set of voters: a configuration change is safe only after the leader has committed an
    /// entry of its own term.
    /// </remarks>
    public bool SkipNoOpWhenLogIsFullyCommitted { get; init; }

    /// <summary>
    /// The most bytes of entries in one append message; one larger entry travels alone. Default 512 KiB.
    /// </summary>
    public int MaxAppendBytes { get; init; } = 512 * 1024;

    /// <summary>
    /// The most append messages under way to one follower. Default 64: enough for any round trip on one site.
    /// </summary>
    public int MaxInflightAppends { get; init; } = 64;

    /// <summary>
    /// The most bytes of entries in one record of the log; with one entry more it stays below the storage's 8 MiB.
    /// </summary>
    public int MaxPersistBatchBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// The most bytes a leader takes in without having committed them; beyond it commands are refused as busy.
    /// </summary>
    public int MaxUncommittedBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// The most entries delivered in one turn. Default 4096: some milliseconds of work for the state.
    /// </summary>
    public int MaxAppliedEntriesPerStep { get; init; } = 4096;

    /// <summary>How long no snapshot is taken from a leader after one found no room on the disk. Default 5 s.</summary>
    public TimeSpan SnapshotDiskFullRetryDelay { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The size of one piece of a snapshot on the wire. Default 64 KiB, at most 1 MiB.</summary>
    public int SnapshotChunkBytes { get; init; } = 64 * 1024;

    /// <summary>
    /// How much log stays for a follower that gets or installs a snapshot. Default 1 GiB: many seconds of full load.
    /// </summary>
    public long MaxLogBytesDuringSnapshotTransfer { get; init; } = 1024L * 1024 * 1024;

    /// <summary>
    /// The most pieces of it under way to one follower, so that there is always one to take in. Default 32.
    /// </summary>
    public int MaxInflightSnapshotChunks { get; init; } = 32;
}
