using Ordo.Simulator;

namespace Ordo.Simulation.Tests.Runner;

public sealed class FaultKindTests
{
    [Fact]
    [Tier(TestTier.Integration)]
    public void Reports_uncovered_fault_kinds_and_counters_after_100_seeds()
    {
        var totals = new RunTotals();
        var run = SimulationResult.RunSeed(4);
        for (var seeds = 0; seeds < 99; seeds++)
        {
            totals.Add(run);
        }

        Assert.Empty(totals.GetMissingCoverage());
        totals.Add(run);
        var zeroCounters = RunTotals
            .RequiredNonZeroCounterNames.Where(name =>
                run.Counters.GetAll().Single(counter => counter.Name == name).Count == 0
            )
            .ToList();
        var missingFaultKinds = FaultKind.All.Select(kind => kind.Name).Except(run.FaultCounts.Keys).ToList();
        Assert.InRange(missingFaultKinds.Count, 1, FaultKind.All.Count - 1);
        Assert.InRange(zeroCounters.Count, 1, RunTotals.RequiredNonZeroCounterNames.Length - 1);
        Assert.Equal(missingFaultKinds, totals.GetMissingCoverage().Except(RunTotals.RequiredNonZeroCounterNames));
        Assert.Equal(
            zeroCounters,
            totals
                .GetMissingCoverage()
                .Intersect(RunTotals.RequiredNonZeroCounterNames)
                .OrderBy(name => Array.IndexOf(RunTotals.RequiredNonZeroCounterNames, name))
        );
        Assert.Contains(nameof(SimulationCounters.ReadsDuringLeaderFault), RunTotals.RequiredNonZeroCounterNames);
    }

    [Fact]
    public void Fault_names_are_unique_and_themes_use_only_known_faults()
    {
        var names = FaultKind.All.Select(kind => kind.Name).ToList();
        Assert.Equal(names.Distinct(), names);
        Assert.All(FaultTheme.AllThemeNames.SelectMany(theme => FaultTheme.FromName(theme).FaultKindNames), kind =>
            Assert.Contains(kind, names)
        );
    }
}
