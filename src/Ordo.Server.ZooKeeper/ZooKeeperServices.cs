using System.Runtime.CompilerServices;
using Ordo.Server.Access;
using Ordo.Server.FlowControl;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.ZooKeeper;

/// <summary>The objects that all connections of a ZooKeeper port share.</summary>
/// <param name="Stopping">Canceled just before the member stops.</param>
internal sealed record ZooKeeperServices(
    MemberHost Host,
    OrdoMemberOptions Options,
    Authenticator Authenticator,
    FlowController Flows,
    CancellationToken Stopping
)
{
    private readonly ConditionalWeakTable<UserFlows, ZooKeeperUser> _usersByFlows = [];

    public AttachedSessions Sessions { get; } = new();

    public TrafficCounter Traffic { get; } = new();

    /// <summary>The watches of each user.</summary>
    public IEnumerable<WatchedTree> Watches => _usersByFlows.Select(entry => entry.Value.Watches);

    public int WatchCount => Watches.Sum(watches => watches.WatchCount);

    public ZooKeeperUser GetUser(Caller caller) =>
        _usersByFlows.GetValue(Flows.GetFlows(caller), flows => new ZooKeeperUser(
            flows.Ordinary,
            flows.Priority,
            new WatchedTree(Host.TreeFeed, flows.Ordinary),
            new SemaphoreSlim(Math.Max(Options.MaxPendingRequests / 4, 1))
        ));
}
