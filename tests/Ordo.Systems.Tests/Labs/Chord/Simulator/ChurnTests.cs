using Ordo.Systems.Simulator.Labs.Chord.Churn;

namespace Ordo.Systems.Tests.Labs.Chord.Simulator;

/// <summary>
/// Simulates rings in which nodes join, leave and crash at random. To try more seeds, run <c>./test simulate chord</c>.
/// </summary>
public sealed class ChurnTests
{
    [Theory]
    [InlineData(4, "Reliable")]
    [InlineData(19, "Reliable")]
    [InlineData(84, "Reliable")]
    [InlineData(108, "Lossy")]
    [InlineData(141, "Lossy")]
    [InlineData(304, "Partitioned")]
    [InlineData(188392790, "Partitioned")]
    [InlineData(314, null)]
    [InlineData(659, null)]
    [InlineData(746, null)]
    [InlineData(1053, null)]
    [InlineData(4140, null)]
    [InlineData(188392638, null)]
    [InlineData(888144965, null)]
    [InlineData(726511465, "Lossy")]
    [InlineData(726511524, "Lossy")]
    [InlineData(726511764, "Lossy")]
    [Tier(TestTier.Integration)]
    public void Seeds_that_once_failed_violate_no_invariant(int seed, string? mode)
    {
        var run = ChurnRun.Run((ulong)seed, mode is null ? null : Enum.Parse<ChurnMode>(mode));
        Assert.True(run.Violation is null, run.Violation is null ? "" : run.FailureMessage);
        Assert.True(run.OperationCount > 500, $"only {run.OperationCount} operations");
    }

    /// <summary>
    /// Replays simulations that once lost keys when nodes left or crashed right after a join. Some of them start with a
    /// single process, whose virtual nodes hold the only copy of every key.
    /// </summary>
    [Theory]
    [InlineData(1861955412, "Lossy", false)]
    [InlineData(764446698, "Partitioned", true)]
    [InlineData(764446612, "Partitioned", true)]
    [InlineData(99640849, null, true)]
    [InlineData(99640936, null, true)]
    [Tier(TestTier.Integration)]
    public void Seeds_that_once_lost_keys_violate_no_invariant(int seed, string? mode, bool startsWithOneHost)
    {
        var profile = ChurnProfile.CreateRandom((ulong)seed, mode is null ? null : Enum.Parse<ChurnMode>(mode));
        var run = ChurnRun.Run((ulong)seed, profile with { StartsWithOneHost = startsWithOneHost });
        Assert.True(run.Violation is null, run.Violation is null ? "" : run.FailureMessage);
    }

    [Theory]
    [InlineData("Reliable")]
    [InlineData("Lossy")]
    [InlineData("Partitioned")]
    public void Random_churn_violates_no_invariant(string mode)
    {
        foreach (var seed in TestSeed.GetSeeds(TestRun.ChooseCount(usual: 1, exhaustive: 4)))
        {
            var run = ChurnRun.Run(seed, Enum.Parse<ChurnMode>(mode));
            Assert.True(run.Violation is null, run.Violation is null ? "" : run.FailureMessage);
        }
    }

    [Fact]
    public void The_same_seed_gives_the_same_run()
    {
        var (first, second) = (ChurnRun.Run(5, ChurnMode.Reliable), ChurnRun.Run(5, ChurnMode.Reliable));
        Assert.Equal(
            (first.ExecutedEventCount, first.MessageCount, first.OperationCount),
            (second.ExecutedEventCount, second.MessageCount, second.OperationCount)
        );
    }

    [Fact]
    public void Totals_list_faults_that_were_never_injected()
    {
        var totals = new ChurnTotals();
        totals.Add(ChurnRun.Run(4, ChurnMode.Reliable));
        Assert.Contains("partition", totals.GetNeverInjectedFaultKinds());
        Assert.Contains("message lost", totals.GetNeverInjectedFaultKinds());
    }
}
