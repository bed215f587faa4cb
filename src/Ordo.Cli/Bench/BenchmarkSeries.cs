using Ordo.CommandLine;

namespace Ordo.Cli.Bench;

/// <summary>The settings of a load benchmark.</summary>
/// <param name="RoundsPerPlan">How many times each <see cref="LoadPlan"/> runs. The median round is reported.</param>
/// <param name="DataDirectory">Where the temporary cluster stores its data, or null for the default.</param>
internal sealed record BenchOptions(
    IReadOnlyList<int> CallerCounts,
    TimeSpan MeasuredDuration,
    TimeSpan WarmUpDuration,
    int RoundsPerPlan,
    string? DataDirectory
)
{
    /// <summary>
    /// Creates the plans for each value in <see cref="CallerCounts"/>. The callers use the leader, as a busy client
    /// does. A single caller also gets a plan for a follower.
    /// </summary>
    public IEnumerable<LoadPlan> CreateLoadPlans(int memberCount)
    {
        foreach (var callers in CallerCounts)
        {
            string[] targets =
                callers == 1 && memberCount > 1
                    ? [LoadPlan.LeaderTarget, LoadPlan.FollowerTarget]
                    : [LoadPlan.LeaderTarget];
            foreach (var target in targets)
            {
                yield return new LoadPlan(callers, target, WarmUpDuration, MeasuredDuration);
            }
        }
    }
}

/// <summary>Collects the runs of one workload, and checks the IDs of every run.</summary>
internal sealed class BenchmarkSeries(string name, IBenchmarkWorkload load, int idsPerRequest)
{
    private readonly List<List<LoadResult>> _roundResultsByPlan = [];
    private readonly List<string> _idViolations = [];

    public string Name => name;

    public int IdsPerRequest => idsPerRequest;

    public IReadOnlyList<IReadOnlyList<LoadResult>> RoundResultsByPlan => _roundResultsByPlan;

    public IReadOnlyList<LoadResult> MedianResultPerPlan =>
        [
            .. _roundResultsByPlan.Select(rounds =>
                rounds.OrderBy(run => run.RequestsPerSecond).ElementAt((rounds.Count - 1) / 2)
            ),
        ];

    /// <summary>The number of IDs that were checked, including those of warm-ups.</summary>
    public long CheckedIdCount { get; private set; }

    /// <summary>One description for each run that had a missing or duplicate ID.</summary>
    public IReadOnlyList<string> IdViolations => _idViolations;

    /// <summary>
    /// Runs every plan against every workload. The workloads take turns, so that other activity on the machine affects
    /// them equally.
    /// </summary>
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

    /// <summary>Fails the command if an ID was missing or duplicated.</summary>
    public void ThrowIfIdViolations()
    {
        if (_idViolations.Count > 0)
        {
            throw new CommandException($"An ID was lost or duplicated: {string.Join("; ", _idViolations)}.");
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
