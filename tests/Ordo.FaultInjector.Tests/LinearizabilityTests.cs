using static Ordo.FaultInjector.Tests.Histories;

namespace Ordo.FaultInjector.Tests;

public sealed class LinearizabilityTests
{
    [Fact]
    [Tier(TestTier.Integration)]
    public void Checkers_agree_with_an_exhaustive_search()
    {
        const int HistoryCount = 20_000;
        var random = new Random(TestSeed.Get());
        var linearizableCount = 0;
        for (var round = 0; round < HistoryCount; round++)
        {
            var attempts = Enumerable.Range(0, random.Next(2, 7)).Select(id => CreateAttempt(random, $"{id}")).ToList();
            var isLinearizable = CanBeOrdered(attempts, value: 0);
            linearizableCount += isLinearizable ? 1 : 0;

            var hasPassed = Checker.CheckAll(CreateHistory(attempts)).Count == 0;

            Assert.True(hasPassed == isLinearizable, $"Linearizable: {isLinearizable}. {string.Join('\n', attempts)}");
        }

        Assert.InRange(linearizableCount, HistoryCount / 20, HistoryCount / 2);
    }

    private static Attempt CreateAttempt(Random random, string id)
    {
        var start = random.NextDouble();
        var end = start + (random.NextDouble() / 2);
        return random.Pick(
            Wrote(id, random.Next(1, 4), start, end),
            Read(random.Next(4), start, end),
            Unknown(id, start)
        );
    }

    /// <summary>Tries every order that respects real time, which is the definition of linearizability.</summary>
    private static bool CanBeOrdered(List<Attempt> remaining, long value)
    {
        var completed = remaining.FindAll(attempt => attempt.Outcome == Outcome.Ok);
        return completed.Count == 0 || remaining.Exists(CanBeNext);

        bool CanBeNext(Attempt next)
        {
            var nextValue = next.WriteId is null ? value : value + 1;
            return completed.TrueForAll(other => other.End >= next.Start)
                && (next.Outcome == Outcome.Unknown || next.Reply.Value == nextValue)
                && CanBeOrdered([.. remaining.Except([next])], nextValue);
        }
    }
}
