namespace Ordo.Simulation;

/// <summary>Faults that drop, delay, duplicate or reorder messages.</summary>
internal static class NetworkFaults
{
    public static IReadOnlyList<FaultKind> Kinds { get; } =
    [
        new("partition", InjectRandomPartition),
        new("leader cut off", context => IsolateLeader(context, outbound: true, inbound: true)),
        new("leader outbound cut", context => IsolateLeader(context, outbound: true, inbound: false)),
        new("leader inbound cut", context => IsolateLeader(context, outbound: false, inbound: true)),
        new("one link cut", CutOneLink),
        new("connections reset", ResetConnections),
        new("bad network", context => DegradeNetwork(context, profile => profile.CreateDegradedCopy(context.Random))),
        new("slow links", context => DegradeNetwork(context, profile => profile.CreateSlowCopy(context.Random))),
    ];

    /// <summary>Splits the members into two random groups.</summary>
    private static Action? InjectRandomPartition(FaultContext context)
    {
        var hosts = context.World.Hosts;
        if (hosts.Count < 2)
        {
            return null;
        }

        var side = hosts.ToDictionary(host => host.MemberId, _ => context.Random.NextBool(0.5));
        side[hosts[0].MemberId] = true;
        side[hosts[1].MemberId] = false;
        var links =
            from a in hosts
            from b in hosts
            where side[a.MemberId] != side[b.MemberId]
            select context.World.Network[a.MemberId, b.MemberId];
        return CutLinks(context, [.. links]);
    }

    /// <summary>
    /// Cuts the leader's outbound links, inbound links or both. Sometimes it also resets the connections, so that the
    /// peers notice immediately.
    /// </summary>
    private static Action? IsolateLeader(FaultContext context, bool outbound, bool inbound)
    {
        if (context.World.Hosts.Count < 2 || context.LeaderHost is not { } leader)
        {
            return null;
        }

        context.SetTargetHost(leader, asLeader: true);
        var network = context.World.Network;
        var links = network
            .GetLinksFrom(leader.MemberId)
            .Where(_ => outbound)
            .Concat(network.GetLinksTo(leader.MemberId).Where(_ => inbound))
            .ToList();
        var heal = CutLinks(context, links);
        if (context.Random.NextBool(0.4))
        {
            links.ForEach(link => link.ResetConnection());
        }

        return heal;
    }

    private static Action? CutOneLink(FaultContext context)
    {
        var hosts = context.World.Hosts;
        if (hosts.Count < 2)
        {
            return null;
        }

        var from = context.Random.Next(hosts.Count);
        var to = (from + 1 + context.Random.Next(hosts.Count - 1)) % hosts.Count;
        return CutLinks(context, [context.World.Network[hosts[from].MemberId, hosts[to].MemberId]]);
    }

    private static Action? ResetConnections(FaultContext context)
    {
        if (context.World.Hosts.Count < 2 || context.LeaderOrRandomHost is not { } host)
        {
            return null;
        }

        context.SetTargetHost(host);
        foreach (
            var link in context
                .World.Network.GetLinksFrom(host.MemberId)
                .Concat(context.World.Network.GetLinksTo(host.MemberId))
                .Where(_ => context.Random.NextBool(0.7))
        )
        {
            link.ResetConnection();
        }

        context.RecordFaultOccurred();
        return FaultContext.NoOpHealAction;
    }

    private static Action? DegradeNetwork(FaultContext context, Func<NetworkProfile, NetworkProfile> degrade)
    {
        if (context.World.Hosts.Count < 2)
        {
            return null;
        }

        var network = context.World.Network;
        network.CurrentProfile = degrade(context.World.Profile.NetworkProfile);
        context.RecordFaultOccurred();
        return () => network.CurrentProfile = context.World.Profile.NetworkProfile;
    }

    private static Action CutLinks(FaultContext context, List<NetworkLink> links)
    {
        var buffersMessages = context.Random.NextBool(0.4);
        links.ForEach(link => link.Cut(buffersMessages));
        context.RecordFaultOccurred();
        return () => links.ForEach(link => link.Heal());
    }
}
