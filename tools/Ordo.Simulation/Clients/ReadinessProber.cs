using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Simulation;

/// <summary>Probes the readiness of members as a load balancer does, and checks the answers.</summary>
/// <remarks>
/// A member may report ready only if it is running and has not been asked to stop. It must also have applied every
/// command that was acknowledged to a client before the probe began. After the faults have ended, every member must be
/// ready.
/// </remarks>
internal sealed class ReadinessProber(SimulationWorld world)
{
    private static readonly TimeSpan MaxProbeInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    private readonly SeededRandom _random = world.CreateNamedRandom("readiness");

    /// <summary>Probes random members until the clients stop.</summary>
    public void Start() => world.EventQueue.ScheduleAfter(_random.NextInRange(TimeSpan.Zero, MaxProbeInterval), () =>
        {
            if (world.Hosts[_random.Next(world.Hosts.Count)].Process is { } process)
            {
                Probe(process, _ => { });
            }

            if (world.EventQueue.Now < world.ClientsStopAt)
            {
                Start();
            }
        });

    public void CheckAllMembersAreReady()
    {
        foreach (var host in world.Hosts)
        {
            Readiness? result = null;
            Probe(host.Process!, readiness => result = readiness);
            var deadline = world.EventQueue.Now + (2 * ProbeTimeout);
            while (result is null && world.EventQueue.RunNext(deadline)) { }

            if (result is not { NotReadyReason: null })
            {
                throw CreateViolation(
                    $"M{host.MemberId} is not ready long after the last fault: {result?.NotReadyReason}"
                );
            }
        }
    }

    /// <summary>Probes one member, and checks the answer before passing it on.</summary>
    public void Probe(MemberProcess process, Action<Readiness> onCompleted)
    {
        var acknowledged = world.Checkers.LinearizabilityChecker.HighestAcknowledgedPosition;
        process.ProbeReadiness(ProbeTimeout, readiness =>
        {
            if (readiness.NotReadyReason is null)
            {
                world.Counters.ReadinessProbesPassed++;
                CheckReadyMember(process, acknowledged);
            }
            else
            {
                world.Counters.ReadinessProbesFailed++;
            }

            onCompleted(readiness);
        });
    }

    private static InvariantViolationException CreateViolation(string description) => new("Readiness", description);

    private static void CheckReadyMember(MemberProcess process, ulong acknowledgedPosition)
    {
        if (
            process
            is not { Member: { IsAwaitingRepair: false } member, IsShutdownRequested: false, IsMemberStopped: false }
        )
        {
            throw CreateViolation($"M{process.MemberId} reports ready although it cannot serve");
        }

        if (member.State.Position < acknowledgedPosition)
        {
            throw CreateViolation(
                $"M{process.MemberId} reports ready at position {member.State.Position}, "
                    + $"but {acknowledgedPosition} was acknowledged"
            );
        }
    }
}
