namespace Ordo.FaultInjector.Hostile;

/// <summary>Orders the attacks so that a short run has the most promising ones of every kind.</summary>
internal static class AttackPlan
{
    /// <summary>The size at which a request takes an attacker about twice the effort of an empty one.</summary>
    private const double RequestOverheadBytes = 10_000;

    /// <summary>Attacks that mix many requests, whatever the probe has measured.</summary>
    private static readonly Attack[] Sweeps =
    [
        new(Behavior.Reconnect, Mutation: Mutation.Abandoned.Name),
        new(Behavior.Reconnect, Target: "zk.*", Mutation: "victim"),
        new(Behavior.Connections, Roles.Anonymous, "port.*"),
        .. from target in (string[])["grpc.*", "zk.*", "http.*"]
        from behavior in (Behavior[])[Behavior.Flood, Behavior.NeverFinish]
        select new Attack(behavior, Target: target),
        .. from port in (string[])["api", "zk", "peer"]
        select new Attack(Behavior.Connections, Roles.Anonymous, $"port.{port}.tcp", Mutation.Plain.Name),
        new(Behavior.NeverRead, Mutation: "large"),
        .. from role in Roles.Hostile.Prepend("*")
        from behavior in Behavior.All.Except([Behavior.Probe]).Reverse()
        select new Attack(behavior, role),
    ];

    /// <summary>Alternates between sweeps and the requests that are the most expensive by some measure.</summary>
    public static IEnumerable<Attack> Create(IReadOnlyList<Cost> costs)
    {
        var held = costs.Where(cost => cost.Answer.Verdict == Verdict.Open);
        var batches = costs.Where(cost => IsWrite(cost) && cost.Request.Mutation.Count >= 1_000);
        var watching = costs.Where(cost => cost.Watches > 0);
        var zooKeeper = costs.Where(cost => cost.Request.Target.Name.StartsWith("zk.", StringComparison.Ordinal));
        var escalations = Interleave(
            Rank(Behavior.Streams, held, cost => PerEffort(cost, cost.AllocatedBytes)),
            Rank(Behavior.Flood, batches, cost => cost.AllocatedBytes / cost.RequestBytes),
            Rank(Behavior.Connections, watching, cost => cost.AllocatedBytes),
            Rank(Behavior.Flood, costs, cost => PerEffort(cost, cost.AllocatedBytes)),
            Rank(Behavior.NeverRead, zooKeeper.Where(cost => cost.IsPlain), cost => cost.Answer.Bytes, minScore: 1_000),
            Rank(Behavior.Connections, watching.Where(IsForeign), cost => cost.Watches / cost.RequestBytes),
            Rank(Behavior.Flood, costs.Where(IsWrite), cost => cost.CpuMs),
            Rank(Behavior.NeverRead, costs, cost => cost.Answer.Bytes),
            Rank(Behavior.Flood, costs.Where(IsWrite), cost => cost.RequestBytes)
        );
        return Interleave(escalations, Sweeps).Distinct();
    }

    private static bool IsForeign(Cost cost) => cost.Request.Mutation.Subject is Subject.Victim or Subject.Root;

    private static bool IsWrite(Cost cost) =>
        cost is { Commands: > 0, Request.Role: not Roles.Anonymous, Request.Mutation.UnknownBytes: 0 };

    private static double PerEffort(Cost cost, double amount) => amount / (cost.RequestBytes + RequestOverheadBytes);

    /// <summary>
    /// Lists each target with its worst mutation. The roles take turns, and the least trusted begins.
    /// </summary>
    private static IEnumerable<Attack> Rank(
        Behavior behavior,
        IEnumerable<Cost> costs,
        Func<Cost, double> score,
        double minScore = 0
    )
    {
        var requestsByRole = costs
            .Where(cost => score(cost) > minScore)
            .OrderByDescending(score)
            .Select(cost => cost.Request.ToAttack(behavior))
            .DistinctBy(attack => (attack.Role, attack.Target))
            .ToLookup(attack => attack.Role);
        return Interleave(Roles.Hostile.Select(role => requestsByRole[role])).DistinctBy(attack => attack.Target);
    }

    private static IEnumerable<Attack> Interleave(params IEnumerable<IEnumerable<Attack>> lists) =>
        lists.SelectMany(list => list.Index()).OrderBy(entry => entry.Index).Select(entry => entry.Item);
}
