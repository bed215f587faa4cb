using Ordo.Cli.Bench;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Runs callers that each send their next request as soon as they have a response.</summary>
/// <remarks>It presents each caller to <see cref="LoadRun"/> as a separate member.</remarks>
internal sealed class ClosedLoopRun(SendRequest send, int callers, Func<MemberResourceUsage> getUsage)
    : IBenchmarkWorkload
{
    private long _responsesWithoutId;

    public int MemberCount => callers;

    /// <exception cref="CommandException">An ID was lost or duplicated.</exception>
    public async Task<LoadResult> MeasureAsync(TimeSpan duration, CancellationToken stop)
    {
        var plan = new LoadPlan(callers, LoadPlan.AllMembersTarget, WarmUpDuration: duration / 4, duration);
        var recorder = IdAndLatencyRecorder.ForDuration(
            plan.WarmUpDuration + duration + TimeSpan.FromSeconds(1),
            callers
        );
        var result = await LoadRun.RunAsync(this, plan, step: 1, recorder, TimeProvider.System, stop);
        return result.IdViolation is null
            ? result
            : throw new CommandException($"An ID was lost or duplicated: {result.IdViolation}.");
    }

    public Task<int> FindLeaderIndexAsync(CancellationToken stop) => Task.FromResult(0);

    public void RestartIdNumberingForNewRun() => _responsesWithoutId = 0;

    public async ValueTask<long> RequestIdsAsync(int member) =>
        await send(member) ?? Interlocked.Increment(ref _responsesWithoutId);

    public MemberResourceUsage GetTotalMemberResourceUsage() => getUsage();
}
