using System.Runtime.CompilerServices;
using Ordo.Server.Access;
using Ordo.Server.Admission;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.ZooKeeper;

/// <summary>The objects that all connections of a ZooKeeper port share.</summary>
/// <param name="Stopping">Canceled just before the member stops.</param>
internal sealed record ZooKeeperServices(
    MemberHost Host,
    OrdoMemberOptions Options,
    Authenticator Authenticator,
    AdmissionControl Admission,
    CancellationToken Stopping
)
{
    private readonly ConditionalWeakTable<Flow, ZooKeeperUser> _usersByFlow = [];

    public AttachedSessions Sessions { get; } = new();

    public TrafficCounter Traffic { get; } = new();

    /// <summary>The watches of each user.</summary>
    public IEnumerable<WatchedTree> Watches => _usersByFlow.Select(entry => entry.Value.Watches);

    public int WatchCount => Watches.Sum(watches => watches.WatchCount);

    public ZooKeeperUser GetUser(Caller caller) =>
        _usersByFlow.GetValue(Admission.GetFlow(caller), flow => new ZooKeeperUser(
            flow,
            Admission.GetPriorityFlow(caller),
            new WatchedTree(Host.TreeFeed, flow),
            new SemaphoreSlim(Math.Max(Options.MaxPendingRequests / 4, 1))
        ));
}
