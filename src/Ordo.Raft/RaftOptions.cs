using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>The settings of one Raft member, including optional extensions to the basic algorithm.</summary>
public sealed record RaftOptions
{
    public required MemberId Self { get; init; }

    /// <summary>The initial voters. A membership in the snapshot or the log overrides them.</summary>
    public required IReadOnlyList<MemberId> Voters { get; init; }

    /// <summary>The minimum election timeout. It should be at least five heartbeat intervals.</summary>
    public required TimeSpan ElectionTimeoutMin { get; init; }

    /// <summary>
    /// The maximum election timeout. Each timeout is chosen at random between the minimum and this value (paper §5.2).
    /// </summary>
    public required TimeSpan ElectionTimeoutMax { get; init; }

    /// <summary>The time between the leader's heartbeats.</summary>
    public required TimeSpan HeartbeatInterval { get; init; }

    /// <summary>
    /// When the leader disconnects, the voters start elections one by one, without waiting for the election timeout.
    /// This value is the delay between two voters. Zero or less disables these early elections.
    /// </summary>
    /// <remarks>
    /// The voters take turns in ID order, starting after the leader's ID. The first turn begins one eighth of this
    /// delay after the disconnect. The turns repeat until the minimum election timeout has passed. The default of 30 ms
    /// allows for one election, including its flushes.
    /// </remarks>
    public TimeSpan LeaderDisconnectElectionStagger { get; init; } = TimeSpan.FromMilliseconds(30);

    /// <summary>
    /// Whether to hold a pre-vote before incrementing the term, so that a partitioned or removed member cannot disrupt
    /// a working leader (thesis §9.6).
    /// </summary>
    public bool PreVote { get; init; } = true;

    /// <summary>
    /// Whether a leader steps down after an election timeout without replies from a quorum (thesis §6.2).
    /// </summary>
    public bool CheckQuorum { get; init; } = true;

    /// <summary>
    /// Whether a rejected append includes a hint that lets the leader skip many conflicting entries at once (paper
    /// §5.3).
    /// </summary>
    public bool UseConflictHints { get; init; } = true;

    /// <summary>The maximum size of the entries in one append message. A larger entry is sent alone.</summary>
    public int MaxAppendBytes { get; init; } = 512 * 1024;

    /// <summary>
    /// The maximum number of unacknowledged append messages per follower. The default suits one data center.
    /// </summary>
    public int MaxInflightAppends { get; init; } = 64;

    /// <summary>
    /// The total size of unacknowledged entries at which the leader stops sending to a follower. It bounds the send
    /// buffer for a follower that is slow or frozen.
    /// </summary>
    public int MaxInflightBytes { get; init; } = 6 * 1024 * 1024;

    /// <summary>
    /// The maximum size of the entries in one write-ahead log record. The sum of this value and the size of the largest
    /// entry must stay below the record limit of 8 MiB.
    /// </summary>
    public int MaxPersistBatchBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>The total size of uncommitted entries above which the leader stops accepting proposals.</summary>
    public int MaxUncommittedBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// How many bytes of committed entries may wait in memory to be applied. Above this limit, a leader accepts no
    /// proposals, and a follower acknowledges no further entries.
    /// </summary>
    public int MaxUnappliedBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>
    /// The maximum number of entries to apply in one step. Applying the default number takes a few milliseconds.
    /// </summary>
    public int MaxAppliedEntriesPerStep { get; init; } = 4096;

    /// <summary>A step emits no further committed entries once it has emitted this many bytes.</summary>
    public int MaxAppliedBytesPerStep { get; init; } = 128 * 1024;

    /// <summary>
    /// About how many bytes of applied entries stay in memory for followers that lag behind. Older entries are read
    /// from the disk.
    /// </summary>
    public long MaxCachedLogBytes { get; init; } = 8 * 1024 * 1024;
}
