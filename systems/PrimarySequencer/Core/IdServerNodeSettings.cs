namespace Ordo.Systems.PrimarySequencer.Core;

/// <summary>What a server knows about itself and its cluster.</summary>
/// <param name="ServerNumber">This server's number, from 1.</param>
/// <param name="ServerCount">The number of configured servers.</param>
/// <param name="FailureTimeout">How long a server may be silent before the others consider it down.</param>
/// <param name="Incarnation">A random number that differs for every start of the server.</param>
internal sealed record IdServerNodeSettings(
    int ServerNumber,
    int ServerCount,
    TimeSpan FailureTimeout,
    long Incarnation
)
{
    /// <summary>How often heartbeats are sent and unanswered messages are repeated.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(200);

    public static readonly TimeSpan DefaultFailureTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The numbers of all other servers.</summary>
    public IReadOnlyList<int> PeerNumbers { get; } =
    [.. Enumerable.Range(1, ServerCount).Where(server => server != ServerNumber)];

    public int QuorumSize => GetQuorumSize(ServerCount);

    /// <summary>A quorum is more than half of the servers, so any two quorums overlap.</summary>
    public static int GetQuorumSize(int serverCount) => (serverCount / 2) + 1;

    /// <summary>Returns how large a set of servers must be to overlap every possible quorum.</summary>
    public static int GetMinSizeToOverlapEveryQuorum(int serverCount) => serverCount - GetQuorumSize(serverCount) + 1;
}
