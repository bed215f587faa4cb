using Ordo.Cli.Bench;
using Ordo.CommandLine;

namespace Ordo.Cli.Tests.Bench;

/// <summary>Tests benchmark runs against a fake cluster.</summary>
public sealed class LoadRunTests
{
    private const int RequestsPerPhase = 20;

    private static readonly TimeSpan OneHour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(LoadPlan.LeaderTarget, 1, new[] { 2 })]
    [InlineData(LoadPlan.FollowerTarget, 1, new[] { 0 })]
    [InlineData(LoadPlan.AllMembersTarget, 5, new[] { 0, 1, 2 })]
    public async Task Callers_send_requests_to_the_planned_target(string target, int callers, int[] members)
    {
        var workload = new FakeBenchmarkWorkload();
        var result = await RunLoadThroughBothPhasesAsync(workload, callers, target, members.Length);
        Assert.Equal(members, workload.RequestedMemberIndexes.Distinct().Order());
        Assert.Null(result.IdViolation);
        Assert.Equal(workload.RequestedMemberIndexes.Count, result.TotalRequestCount);
        Assert.InRange(
            result.MeasuredRequestCount,
            RequestsPerPhase - callers,
            result.TotalRequestCount - RequestsPerPhase + callers
        );
        Assert.Equal(new MemberResourceUsage(1, TimeSpan.FromSeconds(1), 1), result.TotalMemberResourceUsage);
    }

    [Fact]
    public async Task Detects_a_skipped_id()
    {
        var result = await RunLoadThroughBothPhasesAsync(
            new FakeBenchmarkWorkload { IdToSkip = 3 },
            callers: 2,
            LoadPlan.AllMembersTarget
        );
        Assert.Equal("3 is missing before 4", result.IdViolation);
    }

    [Fact]
    public async Task Failing_caller_stops_the_run_and_all_other_callers()
    {
        const int capacity = 100_000;
        var workload = new FakeBenchmarkWorkload { FailAtId = 10 };
        var running = LoadRun.RunAsync(
            workload,
            CreatePlan(3, LoadPlan.AllMembersTarget),
            1,
            new IdAndLatencyRecorder(capacity, 3),
            new TestClock(),
            TestContext.Current.CancellationToken
        );
        Assert.Equal("no more", (await Assert.ThrowsAsync<CommandException>(() => running)).Message);
        Assert.Equal(0, workload.InFlightRequestCount);
        // One caller's failure must stop the other callers. Otherwise, they would run until the result buffer is full.
        Assert.InRange(workload.RequestedMemberIndexes.Count, 10, capacity - 1);
    }

    [Fact]
    public async Task Stall_that_outlasts_the_measurement_extends_it()
    {
        var stall = new TaskCompletionSource();
        var workload = new FakeBenchmarkWorkload { ResponsesAllowedTask = stall.Task };
        var clock = new TestClock();
        var running = LoadRun.RunAsync(
            workload,
            CreatePlan(1, LoadPlan.AllMembersTarget),
            1,
            new IdAndLatencyRecorder(1_000_000, 1),
            clock,
            TestContext.Current.CancellationToken
        );
        await clock.AdvanceToTimerAsync(OneHour); // Ends the warm-up.
        await clock.AdvanceToTimerAsync(OneHour); // Ends the measurement before any response arrives.
        await clock.WaitForTimerAsync(OneHour);

        var responsesReceived = workload.WaitForResponsesAsync(RequestsPerPhase);
        stall.SetResult();
        await responsesReceived;
        clock.Advance(OneHour);

        Assert.Null((await running).IdViolation);
    }

    [Fact]
    public async Task Cancellation_stops_the_run()
    {
        using var stop = new CancellationTokenSource();
        var workload = new FakeBenchmarkWorkload();
        var running = LoadRun.RunAsync(
            workload,
            CreatePlan(2, LoadPlan.AllMembersTarget),
            1,
            new IdAndLatencyRecorder(1_000_000, 2),
            new TestClock(),
            stop.Token
        );
        await workload.WaitForResponsesAsync(RequestsPerPhase);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.Equal(0, workload.InFlightRequestCount);
    }

    [Fact]
    public async Task Full_recorder_during_warm_up_fails_the_run()
    {
        var workload = new FakeBenchmarkWorkload();
        var running = LoadRun.RunAsync(
            workload,
            CreatePlan(3, LoadPlan.AllMembersTarget),
            1,
            new IdAndLatencyRecorder(RequestsPerPhase, 3),
            new TestClock(),
            TestContext.Current.CancellationToken
        );
        var failure = await Assert.ThrowsAsync<CommandException>(() => running);
        Assert.Contains("--warm-up", failure.Message, StringComparison.Ordinal);
        Assert.InRange(workload.RequestedMemberIndexes.Count, RequestsPerPhase, RequestsPerPhase + 3);
    }

    [Fact]
    public async Task Full_recorder_during_measurement_shortens_the_run_with_a_warning()
    {
        const int capacity = 100_000;
        var workload = new FakeBenchmarkWorkload();
        var clock = new TestClock();
        var running = LoadRun.RunAsync(
            workload,
            CreatePlan(3, LoadPlan.AllMembersTarget),
            1,
            new IdAndLatencyRecorder(capacity, 3),
            clock,
            TestContext.Current.CancellationToken
        );
        await clock.WaitForTimerAsync(OneHour);
        await workload.WaitForResponsesAsync(RequestsPerPhase);
        clock.Advance(OneHour);
        await clock.WaitForTimerAsync(OneHour);
        workload.RequestCountBeforeSlowdown = int.MaxValue; // The measurement has started.
        var result = await running;
        Assert.InRange(result.TotalRequestCount, capacity, capacity + 3);
        Assert.Null(result.IdViolation);
        Assert.Contains(
            "of 3600 s, because it reached the limit of 100000 recorded requests",
            Assert.Single(result.Warnings),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(LoadPlan.LeaderTarget, 1)]
    [InlineData(LoadPlan.AllMembersTarget, 0)]
    public async Task Leader_change_causes_a_warning_only_when_targeting_the_leader(string target, int warningCount)
    {
        var result = await RunLoadThroughBothPhasesAsync(
            new FakeBenchmarkWorkload { ScriptedLeaderIndexes = new([2, 0]) },
            callers: 1,
            target
        );
        Assert.Equal(warningCount, result.Warnings.Count);
        Assert.All(result.Warnings, warning =>
            Assert.Contains("the leader changed", warning, StringComparison.Ordinal)
        );
    }

    private static LoadPlan CreatePlan(int callers, string target) => new(callers, target, OneHour, OneHour);

    /// <summary>
    /// Runs the benchmark's warm-up phase and then its measurement phase. Each phase waits for
    /// <see cref="RequestsPerPhase"/> responses. It also waits until requests have reached <paramref name="members"/>
    /// different members.
    /// </summary>
    private static async Task<LoadResult> RunLoadThroughBothPhasesAsync(
        FakeBenchmarkWorkload workload,
        int callers,
        string target,
        int members = 1
    )
    {
        var clock = new TestClock();
        var running = LoadRun.RunAsync(
            workload,
            CreatePlan(callers, target),
            step: 1,
            new IdAndLatencyRecorder(1_000_000, callers),
            clock,
            TestContext.Current.CancellationToken
        );
        for (var phase = 0; phase < 2; phase++)
        {
            await clock.WaitForTimerAsync(OneHour);
            await workload.WaitForResponsesAsync(RequestsPerPhase);
            while (workload.RequestedMemberIndexes.Distinct().Count() < members)
            {
                await workload.WaitForResponsesAsync(1);
            }

            clock.Advance(OneHour);
        }

        return await running;
    }
}
