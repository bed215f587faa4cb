using System.Diagnostics;
using Ordo.CommandLine;

namespace Ordo.Cli.Bench;

/// <summary>How many callers ask whom, and for how long.</summary>
/// <param name="Callers">How many ask at the same time, each for the next one as soon as it has an answer.</param>
/// <param name="At">Where they ask: one of the names below.</param>
internal sealed record LoadPlan(int Callers, string At, TimeSpan WarmUp, TimeSpan Time)
{
    public const string Leader = "leader";
    public const string Follower = "follower";
    public const string All = "all"; // They are spread over the members.
}

/// <summary>What came of a run, for the time that was measured.</summary>
/// <param name="Kept">How many were answered in all, before and after included: all of them were checked.</param>
/// <param name="Fault">What is wrong with the numbers; null when each came once and none is missing.</param>
/// <param name="Remarks">What a reader of the figures has to know, a sentence each.</param>
internal sealed record LoadResult(
    LoadPlan Plan,
    int Requests,
    int Kept,
    double Seconds,
    double P50Ms,
    double P99Ms,
    MemberCosts Members,
    TimeSpan ClientCpu,
    long ClientBytes,
    string? Fault,
    IReadOnlyList<string> Remarks
)
{
    public double PerSecond => Requests / Seconds;
}

/// <summary>One run of callers against a cluster.</summary>
/// <remarks>
/// They go on without a break from the warm-up to the end, so that what is measured has no beginning of its own.
/// </remarks>
internal sealed class LoadRun(ILoad load, Recorder recorder, TimeProvider clock)
{
    private volatile bool _ends;

    /// <summary>Runs the plan and gives what came of it; what the recorder held before is forgotten.</summary>
    /// <exception cref="CommandException">
    /// Nothing was answered, or the recorder was full before the warm-up ended.
    /// </exception>
    public static async Task<LoadResult> RunAsync(
        ILoad load,
        LoadPlan plan,
        int step,
        Recorder recorder,
        TimeProvider clock,
        CancellationToken stop
    )
    {
        var leader = await load.LeaderAsync(stop);
        load.Costs(); // The first look has members compile for a second, which belongs into the warm-up.
        recorder.Clear();
        load.Begin();
        var run = new LoadRun(load, recorder, clock);
        var calling = Task.WhenAll(
            Enumerable
                .Range(0, plan.Callers)
                .Select(caller => Task.Run(() => run.CallAsync(run.MemberOf(plan.At, caller, leader)), stop))
        );
        try
        {
            await run.WaitAsync(plan.WarmUp, calling, stop);
            var result = await run.MeasureAsync(plan, step, calling, stop);
            return plan.At == LoadPlan.All || await load.LeaderAsync(stop) == leader
                ? result
                : result with
                {
                    Remarks = [.. result.Remarks, "another member leads now than at the beginning"],
                };
        }
        finally
        {
            // Every caller has its answer before this returns: nothing goes on behind a run that failed.
            run._ends = true;
            await calling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<LoadResult> MeasureAsync(LoadPlan plan, int step, Task calling, CancellationToken stop)
    {
        if (recorder.IsFull)
        {
            throw new CommandException(
                $"{recorder.Count} requests were answered in the warm-up, and no more are kept: make --warm-up shorter."
            );
        }

        var costsBefore = load.Costs();
        var (bytesBefore, cpuBefore) = (GC.GetTotalAllocatedBytes(precise: true), Environment.CpuUsage.TotalTime);
        var (from, began) = (recorder.Count, Stopwatch.GetTimestamp());

        // A stall, such as an election, can outlast a short measurement. The measurement then continues until a request
        // completes or times out, and the stall shows in the result.
        do
        {
            await WaitAsync(plan.Time, calling, stop);
        } while (recorder.Count == from && !calling.IsCompleted);

        var (until, seconds) = (recorder.Count, Stopwatch.GetElapsedTime(began).TotalSeconds);
        var (cpu, bytes) = (
            Environment.CpuUsage.TotalTime - cpuBefore,
            GC.GetTotalAllocatedBytes(precise: true) - bytesBefore
        );
        var costs = load.Costs();
        _ends = true;
        await calling;
        if (until == from)
        {
            throw new CommandException($"No request was answered within {plan.Time.TotalSeconds:0.###} s.");
        }

        var (p50, p99) = recorder.Percentiles(from, until);
        return new LoadResult(
            plan,
            until - from,
            recorder.Count,
            seconds,
            p50,
            p99,
            costs - costsBefore,
            cpu,
            bytes,
            recorder.Fault(step),
            Shortened(plan, seconds)
        );
    }

    private string[] Shortened(LoadPlan plan, double seconds) =>
        recorder.IsFull
            ?
            [
                $"it ended after {seconds:F1} of {plan.Time.TotalSeconds:0.###} s: no more than {recorder.Room} requests are kept",
            ]
            : [];

    private int MemberOf(string at, int caller, int leader) =>
        at switch
        {
            LoadPlan.Leader => leader,
            LoadPlan.Follower => (leader + 1) % load.Members,
            _ => caller % load.Members,
        };

    private async Task CallAsync(int member)
    {
        try
        {
            while (!_ends)
            {
                var began = Stopwatch.GetTimestamp();
                var number = await load.AskAsync(member);
                if (!recorder.Add(number, Stopwatch.GetElapsedTime(began)))
                {
                    break;
                }
            }
        }
        finally
        {
            _ends = true; // Whoever ends first, because it fails or has no room left, ends the others too.
        }
    }

    /// <summary>
    /// Waits for the time to pass, or until the callers have ended: one has failed, or the recorder is full.
    /// </summary>
    private async Task WaitAsync(TimeSpan time, Task calling, CancellationToken stop)
    {
        var first = await Task.WhenAny(calling, Task.Delay(time, clock, stop));

        // A stop from the terminal reaches the members too, so that callers fail because of it.
        stop.ThrowIfCancellationRequested();
        await first;
    }
}
