using Ordo.Simulator;

namespace Ordo.Simulation.Tests.Runner;

/// <summary>Runs simulated clusters under faults, with all checkers watching.</summary>
public sealed class SeedsTests
{
    private const int FreshSeedCount = 500;

    [Fact]
    public void The_first_seeds_violate_no_invariant() =>
        Run(first: 1, count: TestRun.Rounds(defaultTier: 20, higherTiers: 60));

    [Fact]
    [Tier(TestTier.All)]
    public void Fresh_seeds_violate_no_invariant() => Run((ulong)TestSeed.Get(), count: FreshSeedCount);

    [Fact]
    [Tier(TestTier.All)]
    public void A_replaced_member_that_is_slower_than_the_clients_catches_up_when_they_stop() =>
        Run(first: 731821459, count: 1);

    private static void Run(ulong first, int count)
    {
        using var output = new StringWriter();
        var exitCode = SimulateCommand.Run(new SimulateOptions { First = first, Seeds = count }, output);
        Assert.True(exitCode == 0, $"Seeds from {first}:\n{output}");
        TestContext.Current.TestOutputHelper?.WriteLine($"Seeds from {first}:\n{output}");
    }
}
