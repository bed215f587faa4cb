using Ordo.Primitives;
using Ordo.Simulation;

namespace Ordo.Server.Backends.Etcd.Tests;

/// <summary>
/// Members whose order comes from an etcd keep the promises that they keep by themselves: the same worlds, clients and
/// checkers.
/// </summary>
public sealed class SimulatedTests
{
    private static readonly FaultTheme Theme = new(
        "etcd",
        "member killed",
        "member without power",
        "all without power",
        "power lost within disk work",
        "graceful stop",
        "member paused",
        "clock drift",
        "wall clock jump",
        "slow disk",
        "failing flush",
        "failing write",
        "full disk"
    )
    {
        IsMixed = false,
    };

    [Fact]
    public void Whatever_happens_to_members_and_etcd_no_promise_is_broken()
    {
        var first = (ulong)TestSeed.Get();
        var count = TestRun.Rounds(defaultTier: 8, higherTiers: 30);
        var (trimmed, overwritten) = (0L, 0L);
        for (var seed = first; seed < first + (ulong)count; seed++)
        {
            var profile = SeedProfile.Draw(new SeededRandom(seed), "anything") with
            {
                Theme = Theme,
                FormsByMeeting = false,
                FormsByName = false,
                BeginsOld = false,
            };
            var etcd = new SimulatedEtcd(seed, profile);
            var violation = Violation.In(etcd.World.Run);
            Assert.True(violation is null, $"seed {seed}: {violation}");
            trimmed += etcd.Trimmed;
            overwritten += etcd.Overwritten;
        }

        Assert.True(trimmed > 35 * count, "Hardly anything left etcd.");
        Assert.True(overwritten > 4 * count, "Hardly any put came late.");
    }
}
