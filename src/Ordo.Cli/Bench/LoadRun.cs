using System.Diagnostics;
using Ordo.CommandLine;

namespace Ordo.Cli.Bench;

/// <summary>How many callers ask whom, and for how long.</summary>
/// <param name="CallerCount">How many ask at the same time, each for the next one as soon as it has an answer.</param>
/// <param name="TargetRole">Where they ask: one of the names below.</param>
internal sealed record LoadPlan(int CallerCount, string TargetRole, TimeSpan WarmUpDuration, TimeSpan MeasuredDuration)
{
    public const string LeaderTarget = "leader";
    public const string FollowerTarget = "follower";
    public const string AllMembersTarget = "all"; // They are spread over the members.
}

/// <summary>What came of a run, for the time that was measured.</summary>
/// <param name="TotalRequestCount">How many were answered in all, before and after included: all of them were checked.</param>
/// <param name="IdViolation">What is wrong with the numbers; null when each came once and none is missing.</param>
/// <param name="Warnings">What a reader of the figures has to know, a sentence each.</param>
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
/// <remarks>
/// They go on without a break from the warm-up to the end, so that what is measured has no beginning of its own.
/// </remarks>
internal sealed class LoadRun(IBenchmarkWorkload load, IdAndLatencyRecorder recorder, TimeProvider clock)
{
    private volatile bool _isStopping;

    /// <summary>Runs the plan and gives what came of it; what the recorder held before is forgotten.</summary>
    /// <exception cref="CommandException">
    /// Nothing was answered, or the recorder was full before the warm-up ended.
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
        load.GetTotalMemberResourceUsage(); // The first look has members compile for a second, which belongs into the warm-up.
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
                    Warnings = [.. result.Warnings, "another member leads now than at the beginning"],
                };
        }
        finally
        {
            // Every caller has its answer before this returns: nothing goes on behind a run that failed.
            run._isStopping = true;
            await callersTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<LoadResult> MeasureAsync(LoadPlan plan, int step, Task callersTask, CancellationToken stop)
    {
        if (recorder.IsFull)
        {
            throw new CommandException(
                $"{recorder.Count} requests were answered in the warm-up, and no more are kept: make --warm-up shorter."
            );
        }

        var usageBefore = load.GetTotalMemberResourceUsage();
        var (bytesBefore, cpuBefore) = (GC.GetTotalAllocatedBytes(precise: true), Environment.CpuUsage.TotalTime);
        var (startCount, startedAt) = (recorder.Count, Stopwatch.GetTimestamp());

        // A stall, such as an election, can outlast a short measurement. The measurement then continues until a request
        // completes or times out, and the stall shows in the result.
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
            throw new CommandException($"No request was answered within {plan.MeasuredDuration.TotalSeconds:0.###} s.");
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
                $"it ended after {seconds:F1} of {plan.MeasuredDuration.TotalSeconds:0.###} s: no more than {recorder.Capacity} requests are kept",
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
            _isStopping = true; // Whoever ends first, because it fails or has no room left, ends the others too.
        }
    }

    /// <summary>
    /// Waits for the time to pass, or until the callers have ended: one has failed, or the recorder is full.
    /// </summary>
    private async Task WaitForDurationOrCallerExitAsync(TimeSpan duration, Task callersTask, CancellationToken stop)
    {
        var first = await Task.WhenAny(callersTask, Task.Delay(duration, clock, stop));

        // A stop from the terminal reaches the members too, so that callers fail because of it.
        stop.ThrowIfCancellationRequested();
        await first;
    }
}
