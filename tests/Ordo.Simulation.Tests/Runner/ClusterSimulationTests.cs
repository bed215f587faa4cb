using Ordo.Simulator;

namespace Ordo.Simulation.Tests.Runner;

/// <summary>Runs simulated clusters under faults, with all checkers watching.</summary>
public sealed class ClusterSimulationTests
{
    private const int DefaultTierSeedCount = 2;
    private const int IntegrationTierSeedCount = 14;
    private const int RandomSeedCount = 500;

    [Fact]
    public void The_first_seeds_violate_no_invariant() =>
        SimulateSeedsAndAssertSuccess(firstSeed: 1, DefaultTierSeedCount);

    [Fact]
    [Tier(TestTier.Integration)]
    public void Further_seeds_violate_no_invariant() =>
        SimulateSeedsAndAssertSuccess(firstSeed: 1 + DefaultTierSeedCount, IntegrationTierSeedCount);

    [Fact(Timeout = OrdoTestFramework.LongTimeoutMs)]
    [Part(TestPart.Seeds)]
    public void Fresh_seeds_violate_no_invariant() =>
        SimulateSeedsAndAssertSuccess((ulong)TestSeed.Get(), count: RandomSeedCount);

    private static void SimulateSeedsAndAssertSuccess(ulong firstSeed, int count)
    {
        using var output = new StringWriter();
        var exitCode = SimulateCommand.Run(new SimulateOptions { FirstSeed = firstSeed, MaxSeeds = count }, output);
        Assert.True(exitCode == 0, $"Seeds from {firstSeed}:\n{output}");
        TestContext.Current.TestOutputHelper?.WriteLine($"Seeds from {firstSeed}:\n{output}");
    }
}
