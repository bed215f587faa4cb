using Ordo.Primitives;
using Ordo.Server.Etcd.Tests;

namespace Ordo.Simulation.Tests.Runner;

public sealed class InitializationTrialTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Tier(TestTier.Integration)]
    public void Initialization_is_safe_and_completes_under_faults(bool usesEtcd)
    {
        var firstSeed = (ulong)TestSeed.Get();
        var count = (ulong)TestRun.ChooseCount(usual: 40, exhaustive: 1000);
        var counters = new SimulationCounters();
        for (var seed = firstSeed; seed < firstSeed + count; seed++)
        {
            var profile = SimulationProfile.CreateRandom(new SeededRandom(seed), "all");
            var world = usesEtcd ? new SimulatedEtcd(seed, profile).World : new SimulationWorld(seed, profile);
            var violation = InvariantViolationException.RunAndCaptureViolation(world.RunInitializationTrials);
            Assert.True(violation is null, $"seed {seed}: {violation}");
            counters.Add(world.Counters);
        }

        var expected = counters
            .GetAll()
            .Where(counter => counter.Name.Contains("Initialization", StringComparison.Ordinal));
        Assert.All(expected, counter => Assert.True(counter.Count > 0, $"{counter.Name} is 0 from seed {firstSeed}."));
    }
}
