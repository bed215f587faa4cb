using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// What a fault has at hand when it begins: the world, its own random numbers, and a look at who leads.
/// </summary>
internal sealed class FaultContext(SimulationWorld world, SeededRandom random, FaultKind kind)
{
    /// <summary>For faults that are over as soon as they have happened.</summary>
    public static Action NoOpHealAction { get; } = () => { };

    public SimulationWorld World { get; } = world;

    public SeededRandom Random { get; } = random;

    /// <summary>The host of the member that leads in the highest term; null when none does.</summary>
    public SimulatedHost? LeaderHost =>
        World
            .Hosts.Where(host => host.ProcessWithStartedMember?.Member is { Role: ConsensusRole.Leader })
            .MaxBy(host => host.ProcessWithStartedMember!.Member!.LogBackend.Status.Term.Value);

    /// <summary>Some host whose member runs.</summary>
    public SimulatedHost? RandomRunningHost =>
        PickHost([.. World.Hosts.Where(host => host.ProcessWithStartedMember is not null)]);

    /// <summary>The leader rather than another.</summary>
    public SimulatedHost? LeaderOrRandomHost =>
        Random.NextBool(0.65) ? LeaderHost ?? RandomRunningHost : RandomRunningHost;

    /// <summary>A span between two numbers of milliseconds, short ones more often.</summary>
    public TimeSpan PickDuration(double minMs, double maxMs)
    {
        var upperBoundMs = Random.NextBool(0.5) ? minMs + ((maxMs - minMs) / 10) : maxMs;
        return Random.NextInRange(TimeSpan.FromMilliseconds(minMs), TimeSpan.FromMilliseconds(upperBoundMs));
    }

    /// <summary>
    /// The fault is on a member: clients look there, and reads at a leader count as reads during the fault.
    /// </summary>
    public void SetTargetHost(SimulatedHost host, bool asLeader = false) =>
        World.FaultScheduler.SetFaultTarget(host.MemberId, asLeader && host == LeaderHost);

    /// <summary>A fault that waits for its moment has come on.</summary>
    public void RecordFaultOccurred() => World.FaultScheduler.RecordFaultOccurred(kind);

    private SimulatedHost? PickHost(IReadOnlyList<SimulatedHost> hosts) =>
        hosts.Count == 0 ? null : hosts[Random.Next(hosts.Count)];
}
