using Ordo.Simulator;

namespace Ordo.Simulation.Tests.Runner;

/// <summary>Runs simulated clusters under faults, with all checkers watching.</summary>
public sealed class ClusterSimulationTests
{
    private const int RandomSeedCount = 500;

    [Fact]
    public void The_first_seeds_violate_no_invariant() =>
        SimulateSeedsAndAssertSuccess(
            firstSeed: 1,
            count: TestRun.ChooseCount(usual: 20, exhaustive: 60)
        );

    [Fact(Timeout = OrdoTestFramework.LongTimeoutMs)]
    [Part(TestPart.Seeds)]
    public void Fresh_seeds_violate_no_invariant() =>
        SimulateSeedsAndAssertSuccess((ulong)TestSeed.Get(), count: RandomSeedCount);

    [Fact]
    [Part(TestPart.Seeds)]
    public void A_replaced_member_that_is_slower_than_the_clients_catches_up_when_they_stop()
    {
        // The seed is known to produce this situation without lock clients, which would change the course of the run.
        const ulong seed = 731821459;
        var profile = new SimulationWorld(seed).Profile with { HasLockClients = false };

        Assert.Null(InvariantViolationException.RunAndCaptureViolation(new SimulationWorld(seed, profile).Run));
    }

    [Fact]
    [Part(TestPart.Seeds)]
    public void Cluster_with_a_hung_disk_serves_again_after_a_slow_snapshot_transfer() =>
        SimulateSeedsAndAssertSuccess(firstSeed: 1189179790, count: 1);

    [Fact]
    public void Paused_member_may_report_ready_until_it_receives_the_shutdown_signal() =>
        SimulateSeedsAndAssertSuccess(firstSeed: 1165159109, count: 1);

    private static void SimulateSeedsAndAssertSuccess(ulong firstSeed, int count)
    {
        using var output = new StringWriter();
        var exitCode = SimulateCommand.Run(new SimulateOptions { FirstSeed = firstSeed, MaxSeeds = count }, output);
        Assert.True(exitCode == 0, $"Seeds from {firstSeed}:\n{output}");
        TestContext.Current.TestOutputHelper?.WriteLine($"Seeds from {firstSeed}:\n{output}");
    }
}
