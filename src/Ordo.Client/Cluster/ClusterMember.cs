namespace Ordo.Client;

/// <summary>One member of a cluster.</summary>
public sealed record ClusterMember
{
    /// <summary>The ID of the member.</summary>
    public int Id { get; init; }

    /// <summary>What the member currently does.</summary>
    public MemberRole Role { get; init; }

    /// <summary>True for a voter, which counts toward the quorum, and false for a learner.</summary>
    public bool Voter { get; init; }

    /// <summary>True for a permanent learner, which clients use only if it is a configured endpoint.</summary>
    public bool Learner { get; init; }

    /// <summary>The latest Raft term that the member has reported. Null if unknown, or with etcd.</summary>
    public long? Term { get; init; }

    /// <summary>The last log index that the member is known to have applied.</summary>
    public long AppliedIndex { get; init; }

    /// <summary>The <c>host:port</c> of the member's API.</summary>
    public required string Address { get; init; }

    /// <summary>The member's software version, or null if it is unknown.</summary>
    public string? Version { get; init; }

    /// <summary>An estimate of how many log entries the member is behind the most advanced member.</summary>
    public long Lag { get; init; }

    /// <summary>The recent average duration of the member's log flushes. Null if unknown, or with etcd.</summary>
    public TimeSpan? FlushTime { get; init; }

    /// <summary>Why the member is not working, or null if it is reachable and keeps up with the log.</summary>
    public string? Problem { get; init; }

    /// <summary>The progress of the snapshot that the member needs to catch up, or null if it needs none.</summary>
    public SnapshotTransferInfo? SnapshotTransfer { get; init; }

    /// <summary>The free bytes on the file system of the member's data directory, or null if unknown.</summary>
    public long? FreeDiskBytes { get; init; }

    /// <summary>When a client last confirmed a backup to the member, or null if none has since it started.</summary>
    public DateTimeOffset? BackupConfirmedAt { get; init; }

    /// <summary>When the member's certificate expires. Null if unknown, or without TLS.</summary>
    public DateTimeOffset? CertificateExpiresAt { get; init; }
}

/// <summary>How much of a snapshot a member has received.</summary>
public sealed record SnapshotTransferInfo
{
    /// <summary>The number of bytes that the member has.</summary>
    public long ReceivedBytes { get; init; }

    /// <summary>The size of the snapshot in bytes, or 0 until another member has offered one.</summary>
    public long TotalBytes { get; init; }
}

/// <summary>What a member currently does.</summary>
/// <remarks>A newer server can report a value that has no name here.</remarks>
public enum MemberRole
{
    /// <summary>No value was set.</summary>
    Unspecified = 0,

    /// <summary>It orders the commands of the cluster.</summary>
    Leader = 1,

    /// <summary>It replicates the log of the leader.</summary>
    Follower = 2,

    /// <summary>It is trying to become the leader.</summary>
    Candidate = 3,

    /// <summary>It replicates the log, but does not vote.</summary>
    Learner = 4,

    /// <summary>It will vote once it has caught up.</summary>
    Joining = 5,

    /// <summary>It is being replaced, and has not rejoined yet.</summary>
    Awaited = 6,

    /// <summary>It has not sent its status recently.</summary>
    Unreachable = 7,

    /// <summary>It is a full member of a cluster on etcd, which has neither a leader nor followers.</summary>
    Member = 8,

    /// <summary>It has too little memory to join.</summary>
    Refused = 9,
}
