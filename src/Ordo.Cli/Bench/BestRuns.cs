using Ordo.CommandLine;

namespace Ordo.Cli.Bench;

/// <summary>What a benchmark under load was asked for.</summary>
/// <param name="Rounds">How often each is run; the fastest counts.</param>
/// <param name="Data">Where the data of its own cluster goes; null for the place of temporary data.</param>
internal sealed record BenchOptions(
    IReadOnlyList<int> Callers,
    TimeSpan Time,
    TimeSpan WarmUp,
    int Rounds,
    string? Data
)
{
    /// <summary>
    /// The runs of one round. One caller is measured at the leader and at a follower, where there is one.
    /// </summary>
    public IEnumerable<LoadPlan> Plans(int members)
    {
        foreach (var callers in Callers)
        {
            string[] places =
                callers > 1 ? [LoadPlan.All]
                : members > 1 ? [LoadPlan.Leader, LoadPlan.Follower]
                : [LoadPlan.Leader];
            foreach (var place in places)
            {
                yield return new LoadPlan(callers, place, WarmUp, Time);
            }
        }
    }
}

/// <summary>The runs of one load: of each plan the fastest counts, and the ids of every run are checked.</summary>
internal sealed class BestRuns(string name, ILoad load, int count)
{
    private readonly List<List<LoadResult>> _rounds = [];
    private readonly List<string> _faults = [];

    public string Name => name;

    /// <summary>How many ids a request asks for.</summary>
    public int Count => count;

    /// <summary>All rounds of each plan.</summary>
    public IReadOnlyList<IReadOnlyList<LoadResult>> Rounds => _rounds;

    public IReadOnlyList<LoadResult> Rows => [.. _rounds.Select(rounds => rounds.MaxBy(run => run.PerSecond)!)];

    /// <summary>How many ids were checked, those of warm-ups included.</summary>
    public long CheckedIds { get; private set; }

    /// <summary>What is wrong with the ids, a sentence for each run.</summary>
    public IReadOnlyList<string> Faults => _faults;

    /// <summary>Makes all runs; each run of one load is followed by the same run of the next.</summary>
    public static async Task MeasureAsync(
        BenchOptions options,
        IReadOnlyList<BestRuns> loads,
        ProgressLine progress,
        CancellationToken stop
    )
    {
        var recorder = Recorder.For(options.WarmUp + options.Time, options.Callers.Max());
        foreach (var plan in options.Plans(loads[0].Members))
        {
            for (var round = 1; round <= options.Rounds; round++)
            {
                foreach (var runs in loads)
                {
                    var which = options.Rounds > 1 ? $", round {round} of {options.Rounds}" : "";
                    progress.Show($"{runs.Name}: {plan.Callers} callers, {plan.At}{which}");
                    await runs.RunAsync(plan, round, recorder, stop);
                }
            }
        }
    }

    /// <summary>Ends the verb as failed when an id was lost or doubled.</summary>
    public void EnsureFaultless()
    {
        if (_faults.Count > 0)
        {
            throw new CommandException($"An id was lost or doubled: {string.Join("; ", _faults)}.");
        }
    }

    private int Members => load.Members;

    private async Task RunAsync(LoadPlan plan, int round, Recorder recorder, CancellationToken stop)
    {
        var result = await LoadRun.RunAsync(load, plan, count, recorder, TimeProvider.System, stop);
        CheckedIds += (long)result.Kept * count;
        if (result.Fault is { } fault)
        {
            _faults.Add($"{plan.Callers} callers, {plan.At}, round {round}: {fault}");
        }

        if (round == 1)
        {
            _rounds.Add([]);
        }

        _rounds[^1].Add(result);
    }
}
