using System.Diagnostics;
using Ordo.CommandLine;

namespace Ordo.Cli.Bench;

/// <summary>The callers, target and duration of one run.</summary>
/// <param name="CallerCount">The number of concurrent callers. Each has one request in flight at a time.</param>
/// <param name="TargetRole">Which members receive the requests: "leader", "follower" or "all".</param>
internal sealed record LoadPlan(int CallerCount, string TargetRole, TimeSpan WarmUpDuration, TimeSpan MeasuredDuration)
{
    public const string LeaderTarget = "leader";
    public const string FollowerTarget = "follower";
    public const string AllMembersTarget = "all"; // The callers are spread over the members.
}

/// <summary>The results of the measured interval of a run.</summary>
/// <param name="TotalRequestCount">All completed requests, including those outside the measured interval.</param>
/// <param name="IdViolation">The first missing or duplicate ID of the whole run, or null.</param>
/// <param name="Warnings">Events that may have distorted the results.</param>
internal sealed record LoadResult(
    LoadPlan Plan,
    int MeasuredRequestCount,
    int TotalRequestCount,
    double MeasuredSeconds,
    double P50Ms,
    double P99Ms,
    MemberResourceUsage TotalMemberResourceUsage,
    TimeSpan ClientCpuTime,
    long ClientAllocatedBytes,
    string? IdViolation,
    IReadOnlyList<string> Warnings
)
{
    public double RequestsPerSecond => MeasuredRequestCount / MeasuredSeconds;
}

/// <summary>One run of callers against a cluster.</summary>
/// <remarks>The callers do not pause after the warm-up, so the measurement contains no ramp-up.</remarks>
internal sealed class LoadRun(IBenchmarkWorkload load, IdAndLatencyRecorder recorder, TimeProvider clock)
{
    private volatile bool _isStopping;

    /// <summary>Clears the recorder, runs the plan and returns the results.</summary>
    /// <exception cref="CommandException">
    /// No request completed, or the recorder filled up during the warm-up.
    /// </exception>
    public static async Task<LoadResult> RunAsync(
        IBenchmarkWorkload load,
        LoadPlan plan,
        int step,
        IdAndLatencyRecorder recorder,
        TimeProvider clock,
        CancellationToken stop
    )
    {
        var leader = await load.FindLeaderIndexAsync(stop);
        // Read the members' metrics once and discard the result. The first request for metrics causes about a second of
        // JIT compilation in the members, which would otherwise fall into the measurement.
        load.GetTotalMemberResourceUsage();
        recorder.Clear();
        load.RestartIdNumberingForNewRun();
        var run = new LoadRun(load, recorder, clock);
        var callersTask = Task.WhenAll(
            Enumerable
                .Range(0, plan.CallerCount)
                .Select(caller =>
                    Task.Run(
                        () => run.RunCallerAsync(run.SelectTargetMemberIndex(plan.TargetRole, caller, leader)),
                        stop
                    )
                )
        );
        try
        {
            await run.WaitForDurationOrCallerExitAsync(plan.WarmUpDuration, callersTask, stop);
            var result = await run.MeasureAsync(plan, step, callersTask, stop);
            return plan.TargetRole == LoadPlan.AllMembersTarget || await load.FindLeaderIndexAsync(stop) == leader
                ? result
                : result with
                {
                    Warnings = [.. result.Warnings, "the leader changed during the run"],
                };
        }
        finally
        {
            // Wait for all callers, so that a failed run leaves no request in flight.
            run._isStopping = true;
            await callersTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<LoadResult> MeasureAsync(LoadPlan plan, int step, Task callersTask, CancellationToken stop)
    {
        if (recorder.IsFull)
        {
            throw new CommandException(
                $"The warm-up reached the limit of {recorder.Capacity} requests that the benchmark can record in one "
                    + "run. Use a shorter --warm-up."
            );
        }

        var usageBefore = load.GetTotalMemberResourceUsage();
        var (bytesBefore, cpuBefore) = (GC.GetTotalAllocatedBytes(precise: true), Environment.CpuUsage.TotalTime);
        var (startCount, startedAt) = (recorder.Count, Stopwatch.GetTimestamp());

        // If no request completed in the interval, for example during an election, measure for another interval. The
        // pause then shows in the result.
        do
        {
            await WaitForDurationOrCallerExitAsync(plan.MeasuredDuration, callersTask, stop);
        } while (recorder.Count == startCount && !callersTask.IsCompleted);

        var (endCount, seconds) = (recorder.Count, Stopwatch.GetElapsedTime(startedAt).TotalSeconds);
        var (cpu, bytes) = (
            Environment.CpuUsage.TotalTime - cpuBefore,
            GC.GetTotalAllocatedBytes(precise: true) - bytesBefore
        );
        var usage = load.GetTotalMemberResourceUsage();
        _isStopping = true;
        await callersTask;
        if (endCount == startCount)
        {
            throw new CommandException(
                $"No request was answered within {plan.MeasuredDuration.TotalSeconds:0.###} "
                    + "s. Check that a quorum of members is running."
            );
        }

        var (p50, p99) = recorder.ComputeLatencyPercentiles(startCount, endCount);
        return new LoadResult(
            plan,
            endCount - startCount,
            recorder.Count,
            seconds,
            p50,
            p99,
            usage - usageBefore,
            cpu,
            bytes,
            recorder.FindMissingOrDuplicateId(step),
            GetEarlyEndWarnings(plan, seconds)
        );
    }

    private string[] GetEarlyEndWarnings(LoadPlan plan, double seconds) =>
        recorder.IsFull
            ?
            [
                $"the run ended after {seconds:F1} of {plan.MeasuredDuration.TotalSeconds:0.###} s, because it "
                    + $"reached the limit of {recorder.Capacity} recorded requests per run",
            ]
            : [];

    private int SelectTargetMemberIndex(string target, int caller, int leader) =>
        target switch
        {
            LoadPlan.LeaderTarget => leader,
            LoadPlan.FollowerTarget => (leader + 1) % load.MemberCount,
            _ => caller % load.MemberCount,
        };

    private async Task RunCallerAsync(int member)
    {
        try
        {
            while (!_isStopping)
            {
                var startedAt = Stopwatch.GetTimestamp();
                var number = await load.RequestIdsAsync(member);
                if (!recorder.Add(number, Stopwatch.GetElapsedTime(startedAt)))
                {
                    break;
                }
            }
        }
        finally
        {
            _isStopping = true; // The first caller that fails or fills the recorder stops the others.
        }
    }

    /// <summary>Waits for the duration, or until the callers stop because of a failure or a full recorder.</summary>
    private async Task WaitForDurationOrCallerExitAsync(TimeSpan duration, Task callersTask, CancellationToken stop)
    {
        var first = await Task.WhenAny(callersTask, Task.Delay(duration, clock, stop));

        // Ctrl-C also stops the members, which makes callers fail. Report the cancellation instead of that failure.
        stop.ThrowIfCancellationRequested();
        await first;
    }
}
