using Ordo.Server.FlowControl;

namespace Ordo.Server.ZooKeeper;

/// <summary>What the connections of one user share. In a cluster without users, all clients are one user.</summary>
/// <param name="PriorityFlow">The flow for pings and session renewals.</param>
/// <param name="WriteSlots">
/// Limits the unfinished writes. A member rejects the commands of a user who has too many, but ZooKeeper clients know
/// no "busy" error. This limit is lower than the member's, and makes the connections wait in turn instead.
/// </param>
internal sealed record ZooKeeperUser(Flow Flow, Flow PriorityFlow, WatchedTree Watches, SemaphoreSlim WriteSlots);
