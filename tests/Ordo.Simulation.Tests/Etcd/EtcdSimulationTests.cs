using Ordo.Primitives;
using Ordo.Simulation;

namespace Ordo.Server.Etcd.Tests;

/// <summary>Runs the etcd backend with the same simulated clients and checkers as the Raft backend.</summary>
[Tier(TestTier.Integration)]
public sealed class EtcdSimulationTests
{
    private static readonly FaultTheme EtcdFaultTheme = new(
        "etcd",
        "member killed",
        "member power loss",
        "cluster power loss",
        "power loss during disk I/O",
        "crash during snapshot transfer",
        "crash after snapshot install",
        "graceful stop",
        "member paused",
        "clock drift",
        "wall clock jump",
        "slow disk",
        "failing flush",
        "failing write",
        "full disk",
        "partition",
        "one link cut",
        "connections reset",
        "bad network"
    )
    {
        IncludesOtherFaultKinds = false,
    };

    [Fact]
    public void Invariants_hold_while_members_restart_and_keys_are_trimmed()
    {
        const ulong seed = 1;

        var etcd = Simulate(seed, CreateProfile(seed) with { SnapshotIntervalBytes = 10_000 });

        Assert.True(etcd.World.Counters.ProcessStarts > etcd.World.Hosts.Count, "No member restarted.");
        Assert.True(etcd.TrimmedKeyCount > 0, "No key was trimmed from etcd.");
    }

    [Fact]
    public void Invariants_hold_while_members_are_replaced_and_receive_snapshots()
    {
        const ulong seed = 3;
        var profile = CreateProfile(seed) with { MemberCount = 3, SnapshotIntervalBytes = 10_000 };
        var world = new SimulatedEtcd(seed, profile).World;
        world.MembershipFaults.ScheduleFaults(from: new Instant(2_000_000), until: new Instant(50_000_000));

        world.Run();

        Assert.Contains(world.Hosts, host => host.HasReplacementDisk);
        Assert.True(world.Counters.SnapshotsInstalled > 0, "No member received a snapshot.");
    }

    [Fact]
    public void Invariants_hold_under_member_and_etcd_faults()
    {
        var firstSeed = (ulong)TestSeed.Get();
        var count = TestRun.ChooseCount(usual: 8, exhaustive: 30);
        var (trimmed, overwritten) = (0L, 0L);
        var counters = new SimulationCounters();
        for (var seed = firstSeed; seed < firstSeed + (ulong)count; seed++)
        {
            var etcd = Simulate(seed, CreateProfile(seed));
            trimmed += etcd.TrimmedKeyCount;
            overwritten += etcd.OverwritingPutCount;
            counters.Add(etcd.World.Counters);
        }

        Assert.True(trimmed > 35 * count, $"Only {trimmed} keys were trimmed from etcd.");
        Assert.True(overwritten > 4 * count, $"Only {overwritten} puts overwrote an existing key.");
        Assert.True(counters.GracefulShutdowns > 0, $"No member shut down gracefully in the seeds from {firstSeed}.");
        Assert.True(counters.ReadinessProbesPassed > 10 * count, "Hardly any readiness probe passed.");
        Assert.True(counters.LockHandovers > count, $"Only {counters.LockHandovers} waiters got a lock.");
        Assert.True(counters.ExpiriesAfterInterruption > 0, "No lease expired after an outage, pause or restart.");
        Assert.True(counters.FencedWritesRejected > 0, "No client wrote after it had lost its lock.");
        Assert.True(counters.LockReservationsEnded > 0, "No lock was reserved.");
        Assert.True(counters.DeadLettersReplayed > 0, "No consumer replayed a dead letter.");
        Assert.True(counters.WatchEventsReceived > 0, "No client saw a change of the tree.");
    }

    [Fact]
    public void No_member_receives_a_batch_after_the_cluster_is_terminated()
    {
        var firstSeed = (ulong)TestSeed.Get();
        var count = TestRun.ChooseCount(usual: 8, exhaustive: 30);
        var (lateBatches, processesAtEnd) = (0, 0);
        for (var seed = firstSeed; seed < firstSeed + (ulong)count; seed++)
        {
            var etcd = new SimulatedEtcd(seed, CreateProfile(seed));
            var world = etcd.World;
            var random = world.CreateNamedRandom("termination");
            var end = new Instant(30_000_000);
            world.EventQueue.ScheduleAfter(
                random.NextInRange(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(15)),
                etcd.Terminate
            );
            world.StartCluster();
            world.StartClients();
            world.FaultScheduler.ScheduleFaults(new Instant(1_500_000), end);

            var violation = InvariantViolationException.RunAndCaptureViolation(() => world.RunUntil(end));

            Assert.True(violation is null, $"seed {seed}: {violation}");
            lateBatches += etcd.BatchCountAfterLogEnd;
            processesAtEnd += etcd.ProcessCountAtLogEnd;
        }

        Assert.True(lateBatches > 0, $"No member wrote after the end of the log in the seeds from {firstSeed}.");
        Assert.True(processesAtEnd > count, $"Few members reached the end of the log in the seeds from {firstSeed}.");
    }

    private static SimulationProfile CreateProfile(ulong seed) =>
        SimulationProfile.CreateRandom(new SeededRandom(seed), "all") with
        {
            FaultTheme = EtcdFaultTheme,
            HasRollingUpgrade = false,
            HasLockClients = seed % 2 == 0,
            HasTopicClients = seed % 4 != 0,
        };

    private static SimulatedEtcd Simulate(ulong seed, SimulationProfile profile)
    {
        var etcd = new SimulatedEtcd(seed, profile);
        var violation = InvariantViolationException.RunAndCaptureViolation(etcd.World.Run);
        Assert.True(violation is null, $"seed {seed}: {violation}");
        return etcd;
    }
}
