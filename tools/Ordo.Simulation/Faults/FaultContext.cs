using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>Gives a fault access to the simulation, a random number generator and possible targets.</summary>
internal sealed class FaultContext(SimulationWorld world, SeededRandom random, FaultKind kind)
{
    /// <summary>An action that does nothing. A fault returns this action if it leaves nothing to undo.</summary>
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
    /// Records which host the fault affects, so that clients send more requests to that host. Set
    /// <paramref name="asLeader"/> to count the host's reads in the statistic for faulty leaders. The flag is ignored
    /// unless the host is the leader.
    /// </summary>
    public void SetTargetHost(SimulatedHost host, bool asLeader = false) =>
        World.FaultScheduler.SetFaultTarget(host.MemberId, asLeader && host == LeaderHost);

    /// <summary>
    /// Counts the fault in the run's statistics. If a fault waits for an event, such as a vote, call this method only
    /// after the event occurs.
    /// </summary>
    public void RecordFaultOccurred() => World.FaultScheduler.RecordFaultOccurred(kind);

    private SimulatedHost? PickHost(IReadOnlyList<SimulatedHost> hosts) =>
        hosts.Count == 0 ? null : hosts[Random.Next(hosts.Count)];
}
