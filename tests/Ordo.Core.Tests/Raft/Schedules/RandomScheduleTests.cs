using System.Diagnostics;
using System.Globalization;
using Ordo.Raft.Tests.Cluster;
using Ordo.Raft.Tests.Traces;

namespace Ordo.Raft.Tests.Schedules;

/// <summary>
/// Raft under thousands of random schedules, with every checker watching. <c>ORDO_SEED=n</c> replays one seed and
/// prints its whole trace; <c>ORDO_SEEDS=n</c> runs that many instead of the usual number.
/// </summary>
public sealed class RandomScheduleTests
{
    private static readonly int UsualSeeds = TestRun.Rounds(defaultTier: 1000, higherTiers: 2500);

    private static readonly string[] Faults =
    [
        "lost",
        "doubled",
        "paused",
        "crash",
        "restart",
        "compaction",
        "installed",
        "link down",
        "link up",
        "transfer",
        "cut",
        "barrier passed",
        "changed",
    ];

    [Fact]
    public void No_schedule_breaks_a_promise()
    {
        if (Environment.GetEnvironmentVariable("ORDO_SEED") is { } seed)
        {
            Replay(ulong.Parse(seed, CultureInfo.InvariantCulture));
            return;
        }

        var seeds = int.Parse(
            Environment.GetEnvironmentVariable("ORDO_SEEDS") ?? $"{UsualSeeds}",
            CultureInfo.InvariantCulture
        );
        var totals = new ScheduleTotals();
        var watch = Stopwatch.StartNew();
        foreach (var next in TestSeed.Range(seeds / 2, seeds - (seeds / 2)))
        {
            Run(next, totals);
        }

        Print($"{seeds} seeds in {watch.Elapsed.TotalSeconds:F1} s: {totals}");
        if (seeds >= UsualSeeds)
        {
            Assert.Empty(totals.Missing(Faults));
        }
    }

    private static void Run(ulong seed, ScheduleTotals totals, params ITurnObserver[] watching)
    {
        try
        {
            new RandomSchedule(seed, totals, watching).Run();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new InvalidOperationException(
                $"Seed {seed} fails; ORDO_SEED={seed} prints its trace. {e.Message}",
                e
            );
        }
    }

    private static void Replay(ulong seed)
    {
        var trace = new TraceRecorder();
        try
        {
            Run(seed, new ScheduleTotals(), trace);
        }
        finally
        {
            Print(trace.Take());
        }
    }

    private static void Print(string text) => TestContext.Current.TestOutputHelper!.WriteLine(text);
}
