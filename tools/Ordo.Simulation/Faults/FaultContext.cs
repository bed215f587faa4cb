using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>Gives a fault access to the simulation, a random number generator and possible targets.</summary>
internal sealed class FaultContext(SimulationWorld world, SeededRandom random, FaultKind kind)
{
    /// <summary>The heal action of faults that need no healing.</summary>
    public static Action NoOpHealAction { get; } = () => { };

    public SimulationWorld World { get; } = world;

    public SeededRandom Random { get; } = random;

    /// <summary>The host of the leader with the highest term, or null if there is no leader.</summary>
    public SimulatedHost? LeaderHost =>
        World
            .Hosts.Where(host => host.ProcessWithStartedMember?.Member is { Role: ConsensusRole.Leader })
            .MaxBy(host => host.ProcessWithStartedMember!.Member!.LogBackend.Status.Term.Value);

    public SimulatedHost? RandomRunningHost =>
        PickHost([.. World.Hosts.Where(host => host.ProcessWithStartedMember is not null)]);

    public SimulatedHost? LeaderOrRandomHost =>
        Random.NextBool(0.65) ? LeaderHost ?? RandomRunningHost : RandomRunningHost;

    /// <summary>Picks a duration in a range, with a bias toward short ones.</summary>
    public TimeSpan PickDuration(double minMs, double maxMs)
    {
        var upperBoundMs = Random.NextBool(0.5) ? minMs + ((maxMs - minMs) / 10) : maxMs;
        return Random.NextInRange(TimeSpan.FromMilliseconds(minMs), TimeSpan.FromMilliseconds(upperBoundMs));
    }

    /// <summary>
    /// Records which host the fault affects, so that clients send more requests to that host. If
    /// <paramref name="asLeader"/> is true and the host is the leader, the run's statistics count its reads as reads on
    /// a faulty leader.
    /// </summary>
    public void SetTargetHost(SimulatedHost host, bool asLeader = false) =>
        World.FaultScheduler.SetFaultTarget(host.MemberId, asLeader && host == LeaderHost);

    /// <summary>Counts the fault. A fault that waits for a trigger calls this only when it fires.</summary>
    public void RecordFaultOccurred() => World.FaultScheduler.RecordFaultOccurred(kind);

    private SimulatedHost? PickHost(IReadOnlyList<SimulatedHost> hosts) =>
        hosts.Count == 0 ? null : hosts[Random.Next(hosts.Count)];
}
