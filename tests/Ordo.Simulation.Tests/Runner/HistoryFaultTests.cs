using Ordo.Server.Etcd.Tests;

namespace Ordo.Simulation.Tests.Runner;

[Tier(TestTier.Integration)]
public sealed class HistoryFaultTests
{
    private const int MaxInjections = 20;

    [Theory]
    [InlineData("failing history reads", false)]
    [InlineData("failing history reads", true)]
    [InlineData("history file damaged", false)]
    [InlineData("history file damaged", true)]
    [InlineData("history file missing", false)]
    [InlineData("history file missing", true)]
    public void Member_repairs_its_history_while_clients_retry_old_keys(string faultName, bool usesEtcd)
    {
        var profile = LabExperiment.CreateProfile(memberCount: 3) with
        {
            HasPreparedDirectories = false,
            SnapshotIntervalBytes = 4_000,
            MaxThinkTime = TimeSpan.FromMilliseconds(150),
        };
        var world = RunWithFault(profile, faultName, usesEtcd, counters => counters.HistoryRepairs > 0);

        Assert.NotEqual(0, world.Counters.KeysFoundOnDisk);
        Assert.Equal(0, world.Counters.DirectoriesQuarantined);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Consumers_read_from_disk_while_reads_fail(bool usesEtcd)
    {
        var profile = LabExperiment.CreateProfile(memberCount: 3) with
        {
            HasPreparedDirectories = false,
            HasConsumers = true,
            SnapshotIntervalBytes = 2_000,
            MinMessageSegmentBytes = 100,
            MaxThinkTime = TimeSpan.FromMilliseconds(150),
        };
        var world = RunWithFault(profile, "failing history reads", usesEtcd, counters =>
            counters is { HistoryRepairs: > 0, DeadLettersReplayed: > 0 }
        );

        Assert.NotEqual(0, world.Counters.MessagesReadFromDisk);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Cluster_recovers_from_a_passing_read_fault_on_all_members(bool usesEtcd)
    {
        var profile = LabExperiment.CreateProfile(memberCount: 3) with
        {
            HasPreparedDirectories = false,
            SnapshotIntervalBytes = 4_000,
        };

        // The second outage must end like the first.
        RunWithFault(profile, "history unreadable everywhere", usesEtcd, counters => counters.HistoryReloads > 3);
    }

    private static SimulationWorld RunWithFault(
        SimulationProfile profile,
        string faultName,
        bool usesEtcd,
        Func<SimulationCounters, bool> isDone
    )
    {
        var world = usesEtcd ? new SimulatedEtcd(seed: 1, profile).World : new SimulationWorld(seed: 1, profile);
        var fault = FaultKind.FromName(faultName);
        var context = new FaultContext(world, world.CreateNamedRandom("script"), fault);
        world.StartCluster();
        world.StartClients();

        // A damaged file can become obsolete before the member reads it.
        for (var injection = 0; injection < MaxInjections && !isDone(world.Counters); injection++)
        {
            world.RunUntil(world.EventQueue.Now + TimeSpan.FromSeconds(4));
            fault.Inject(context);
        }

        world.StopClients();
        world.WaitForConvergence();

        world.CheckFinalHistory();
        Assert.True(isDone(world.Counters), $"The expected events did not occur within {MaxInjections} faults.");
        return world;
    }
}
