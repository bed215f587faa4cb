namespace Ordo.Client;

/// <summary>A cluster as one of its members sees it.</summary>
public sealed record ClusterInfo
{
    /// <summary>The random ID of the cluster, or null while the responding member belongs to no cluster.</summary>
    public Guid? Id { get; init; }

    /// <summary>The display name from the responding member's setting <c>cluster:name</c>, or null.</summary>
    public string? Name { get; init; }

    /// <summary>
    /// The member ID of the leader, or null if no leader is known or the log backend needs no leader.
    /// </summary>
    public int? Leader { get; init; }

    /// <summary>The current Raft term.</summary>
    public long Term { get; init; }

    /// <summary>The ID of the member that responded.</summary>
    public int Responder { get; init; }

    /// <summary>All members, ordered by ID.</summary>
    public IReadOnlyList<ClusterMember> Members { get; init; } = [];

    /// <summary>The log backend and its health, or null if the member did not report it.</summary>
    public ClusterBackend? Backend { get; init; }

    /// <summary>How many sequences are suspended after a restore. A suspended sequence issues no numbers.</summary>
    /// <remarks>The member answers from its local state, which may lack the latest changes.</remarks>
    public int SuspendedSequenceCount { get; init; }

    /// <summary>
    /// Whether new sequence names are suspended after a restore. If so, no request for IDs creates its sequence, and a
    /// sequence that you create is suspended.
    /// </summary>
    /// <remarks>The member answers from its local state, which may lack the latest changes.</remarks>
    public bool NewNamesSuspended { get; init; }

    /// <summary>Warnings about the budgets and limits that are at least 70% used, each with a remedy.</summary>
    /// <remarks>
    /// The member updates them once per second. Without the read permission on all names, you get only the warnings
    /// about the cluster and about your own user.
    /// </remarks>
    public IReadOnlyList<string> QuotaWarnings { get; init; } = [];

    /// <summary>When the certificate of the responding member expires, or null without TLS.</summary>
    public DateTimeOffset? CertificateExpiresAt { get; init; }

    /// <summary>Whether the cluster serves requests, and whether all its voters are working.</summary>
    public ClusterHealth Health { get; init; }

    /// <summary>Explains <see cref="Health"/>, and names each member that has a problem.</summary>
    public string HealthDetail { get; init; } = "";

    /// <summary>
    /// The version of the rules that the cluster follows, or null if the member did not report it. An upgrade can be
    /// undone only until the level rises.
    /// </summary>
    public int? FeatureLevel { get; init; }

    /// <summary>Names the member that keeps the cluster from rising to a higher feature level, or is null.</summary>
    public string? FeatureLevelDetail { get; init; }
}

/// <summary>The health of a cluster, as one member sees it.</summary>
public enum ClusterHealth
{
    /// <summary>No value was set.</summary>
    Unspecified = 0,

    /// <summary>Every voter is working.</summary>
    Healthy = 1,

    /// <summary>The cluster serves requests, but a current or future voter has a problem.</summary>
    Degraded = 2,

    /// <summary>The responding member cannot commit commands, or the working voters are not a quorum.</summary>
    Unavailable = 3,
}

/// <summary>The log backend of a cluster, as one member sees it.</summary>
public sealed record ClusterBackend
{
    /// <summary><c>raft</c> or <c>etcd</c>.</summary>
    public required string Name { get; init; }

    /// <summary>The servers of an external backend. Empty if the members replicate the log themselves.</summary>
    public IReadOnlyList<string> Endpoints { get; init; } = [];

    /// <summary>Whether the member's log backend can commit commands.</summary>
    public bool Healthy { get; init; }

    /// <summary>Why the backend is not healthy, or null if it is.</summary>
    public string? Detail { get; init; }
}
