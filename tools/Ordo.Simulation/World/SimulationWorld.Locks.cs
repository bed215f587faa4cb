using Ordo.Primitives;

namespace Ordo.Simulation;

// This part of the class runs the clients of leases, locks and the tree.
internal sealed partial class SimulationWorld
{
    private const int LockClientCount = 8;
    private const int LeaseOperatorNumber = 300;
    private const int TreeClientCount = 4;
    private const int FirstTreeClientNumber = 401;

    private void StartLockClients(Instant faultsEndAt)
    {
        if (!Profile.HasLockClients)
        {
            return;
        }

        var random = CreateNamedRandom("locks");
        foreach (var host in Hosts)
        {
            host.Clock.SetDrift(EventQueue.Now, LockWorkload.PickDrift(random));
        }

        List<SimulatedClient> clients =
        [
            new LeaseOperatorClient(this, LeaseOperatorNumber),
            .. Enumerable
                .Range(LeaseOperatorNumber + 1, LockClientCount)
                .Select(number => new LockClient(this, number)),
            .. Enumerable.Range(FirstTreeClientNumber, TreeClientCount).Select(number => new TreeClient(this, number)),
        ];
        _clients.AddRange(clients);
        clients.ForEach(client => client.Start());

        var pause = random.NextInRange(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3));
        var pauseAt = FaultsStartAt + random.NextInRange(TimeSpan.Zero, faultsEndAt - FaultsStartAt - pause);
        EventQueue.ScheduleAt(pauseAt, () => PauseAllMembers(pause));
    }

    /// <summary>Causes an outage after which the leader may still lead, without a new election.</summary>
    private void PauseAllMembers(TimeSpan duration)
    {
        Trace.WriteLine($"all members are paused for {duration}");
        foreach (var host in Hosts)
        {
            if (host.ProcessWithStartedMember is { IsPaused: false } process)
            {
                process.Pause();
                EventQueue.ScheduleAfter(duration, process.Resume);
            }
        }
    }

    /// <summary>Checks that the idle cluster expires the leases that the stopped clients have left behind.</summary>
    private void WaitUntilAbandonedLeasesExpire()
    {
        if (Checkers.LockCheckers?.LeaseChecker is not { } leases)
        {
            return;
        }

        Counters.LeasesLeftToIdleCluster += leases.Count;
        var deadline = EventQueue.Now + ConvergenceTimeout;
        while (leases.Count > 0)
        {
            if (EventQueue.Now >= deadline)
            {
                throw new InvariantViolationException(
                    nameof(LivenessChecker),
                    $"{leases.Count} abandoned leases did not expire on the idle cluster"
                );
            }

            RunUntil(EventQueue.Now + TimeSpan.FromMilliseconds(100));
        }

        WaitForConvergence();
    }
}
