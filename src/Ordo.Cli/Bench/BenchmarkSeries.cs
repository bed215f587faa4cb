using Ordo.CommandLine;

namespace Ordo.Cli.Bench;

/// <summary>What a benchmark under load was asked for.</summary>
/// <param name="RoundsPerPlan">How often each is run; the fastest counts.</param>
/// <param name="DataDirectory">Where the data of its own cluster goes; null for the place of temporary data.</param>
internal sealed record BenchOptions(
    IReadOnlyList<int> CallerCounts,
    TimeSpan MeasuredDuration,
    TimeSpan WarmUpDuration,
    int RoundsPerPlan,
    string? DataDirectory
)
{
    /// <summary>
    /// The runs of one round. One caller is measured at the leader and at a follower, where there is one.
    /// </summary>
    public IEnumerable<LoadPlan> CreateLoadPlans(int memberCount)
    {
        foreach (var callers in CallerCounts)
        {
            string[] targets =
                callers > 1 ? [LoadPlan.AllMembersTarget]
                : memberCount > 1 ? [LoadPlan.LeaderTarget, LoadPlan.FollowerTarget]
                : [LoadPlan.LeaderTarget];
            foreach (var target in targets)
            {
                yield return new LoadPlan(callers, target, WarmUpDuration, MeasuredDuration);
            }
        }
    }
}

/// <summary>The runs of one load: of each plan the fastest counts, and the ids of every run are checked.</summary>
internal sealed class BenchmarkSeries(string name, IBenchmarkWorkload load, int idsPerRequest)
{
    private readonly List<List<LoadResult>> _roundResultsByPlan = [];
    private readonly List<string> _idViolations = [];

    public string Name => name;

    /// <summary>How many ids a request asks for.</summary>
    public int IdsPerRequest => idsPerRequest;

    /// <summary>All rounds of each plan.</summary>
    public IReadOnlyList<IReadOnlyList<LoadResult>> RoundResultsByPlan => _roundResultsByPlan;

    public IReadOnlyList<LoadResult> FastestResultPerPlan =>
        [.. _roundResultsByPlan.Select(rounds => rounds.MaxBy(run => run.RequestsPerSecond)!)];

    /// <summary>How many ids were checked, those of warm-ups included.</summary>
    public long CheckedIdCount { get; private set; }

    /// <summary>What is wrong with the ids, a sentence for each run.</summary>
    public IReadOnlyList<string> IdViolations => _idViolations;

    /// <summary>Makes all runs; each run of one load is followed by the same run of the next.</summary>
    public static async Task RunInterleavedAsync(
        BenchOptions options,
        IReadOnlyList<BenchmarkSeries> allSeries,
        ProgressLine progress,
        CancellationToken stop
    )
    {
        var recorder = IdAndLatencyRecorder.ForDuration(
            options.WarmUpDuration + options.MeasuredDuration,
            options.CallerCounts.Max()
        );
        foreach (var plan in options.CreateLoadPlans(allSeries[0].MemberCount))
        {
            for (var round = 1; round <= options.RoundsPerPlan; round++)
            {
                foreach (var series in allSeries)
                {
                    var roundSuffix = options.RoundsPerPlan > 1 ? $", round {round} of {options.RoundsPerPlan}" : "";
                    progress.Show($"{series.Name}: {plan.CallerCount} callers, {plan.TargetRole}{roundSuffix}");
                    await series.RunPlanAsync(plan, round, recorder, stop);
                }
            }
        }
    }

    /// <summary>Ends the verb as failed when an id was lost or doubled.</summary>
    public void ThrowIfIdViolations()
    {
        if (_idViolations.Count > 0)
        {
            throw new CommandException($"An id was lost or doubled: {string.Join("; ", _idViolations)}.");
        }
    }

    private int MemberCount => load.MemberCount;

    private async Task RunPlanAsync(LoadPlan plan, int round, IdAndLatencyRecorder recorder, CancellationToken stop)
    {
        var result = await LoadRun.RunAsync(load, plan, idsPerRequest, recorder, TimeProvider.System, stop);
        CheckedIdCount += (long)result.TotalRequestCount * idsPerRequest;
        if (result.IdViolation is { } violation)
        {
            _idViolations.Add($"{plan.CallerCount} callers, {plan.TargetRole}, round {round}: {violation}");
        }

        if (round == 1)
        {
            _roundResultsByPlan.Add([]);
        }

        _roundResultsByPlan[^1].Add(result);
    }
}
