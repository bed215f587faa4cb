using System.Globalization;
using Ordo.Raft.Tests.Cluster;
using Ordo.Raft.Tests.Traces;

namespace Ordo.Raft.Tests.Schedules;

/// <summary>
/// Runs Raft under many random schedules with all checkers enabled. Set <c>ORDO_SEED=n</c> to replay one seed and print
/// its trace, or <c>ORDO_SEEDS=n</c> to change the number of seeds.
/// </summary>
public sealed class RandomRaftScheduleTests
{
    private static readonly int DefaultSeedCount = TestRun.ChooseCount(usual: 500, exhaustive: 2500);

    private static readonly string[] RequiredEventKinds =
    [
        "lost",
        "duplicated",
        "paused",
        "crash",
        "restart",
        "compaction",
        "installed",
        "read from disk",
        "link down",
        "link up",
        "transfer",
        "cut",
        "barrier passed",
        "changed",
    ];

    [Fact]
    public void Invariants_hold_under_random_schedules()
    {
        if (Environment.GetEnvironmentVariable("ORDO_SEED") is { } seed)
        {
            ReplayWithTrace(ulong.Parse(seed, CultureInfo.InvariantCulture));
            return;
        }

        var seedCount = int.Parse(
            Environment.GetEnvironmentVariable("ORDO_SEEDS") ?? $"{DefaultSeedCount}",
            CultureInfo.InvariantCulture
        );
        var statistics = new ScheduleEventCounts();
        foreach (var nextSeed in TestSeed.GetSeeds(seedCount / 2, seedCount - (seedCount / 2)))
        {
            RunSchedule(nextSeed, statistics);
        }

        WriteTestOutput($"{seedCount} seeds: {statistics}");
        if (seedCount >= DefaultSeedCount)
        {
            Assert.Empty(statistics.GetMissingEventKinds(RequiredEventKinds));
        }
    }

    private static void RunSchedule(ulong seed, ScheduleEventCounts statistics, params IStepObserver[] extraObservers)
    {
        try
        {
            new RandomRaftSchedule(seed, statistics, extraObservers).Run();
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            throw new InvalidOperationException(
                $"Seed {seed} failed. Set ORDO_SEED={seed} to print its trace. {exception.Message}",
                exception
            );
        }
    }

    private static void ReplayWithTrace(ulong seed)
    {
        var trace = new TraceRecorder();
        try
        {
            RunSchedule(seed, new ScheduleEventCounts(), trace);
        }
        finally
        {
            WriteTestOutput(trace.DrainText());
        }
    }

    private static void WriteTestOutput(string text) => TestContext.Current.TestOutputHelper!.WriteLine(text);
}
