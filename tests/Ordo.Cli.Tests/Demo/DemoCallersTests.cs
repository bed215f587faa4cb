using System.Diagnostics;
using Ordo.Cli.Bench;
using Ordo.Cli.Demo;
using Ordo.CommandLine;

namespace Ordo.Cli.Tests.Demo;

/// <summary>Tests the loops that request IDs in <c>ordo demo</c>, and the statistics that they collect.</summary>
public sealed class DemoCallersTests : IDisposable
{
    private const int RecorderCapacity = 30;

    private readonly CancellationTokenSource _stopCallersTokenSource = new();
    private readonly DemoStatistics _statistics = new(
        new IdAndLatencyRecorder(RecorderCapacity, callers: 3),
        callers: 3
    );
    private long _lastId;

    [Fact]
    public async Task Failing_caller_stops_the_other_callers()
    {
        var running = new DemoCallers(_statistics, _stopCallersTokenSource).RunAsync([
            IssueAfterStopAsync,
            IssueAfterStopAsync,
            () => Task.FromException<long>(new CommandException("none")),
        ]);
        Assert.Equal("none", (await Assert.ThrowsAsync<CommandException>(() => running)).Message);
        Assert.True(_stopCallersTokenSource.IsCancellationRequested);
        // A full recorder would also stop the callers, so rule out that cause.
        Assert.False(_statistics.IsRecorderFull);

        async Task<long> IssueAfterStopAsync()
        {
            await Eventually.TrueAsync("the callers are stopped", () =>
                _stopCallersTokenSource.IsCancellationRequested
            );
            return await IssueNextFakeIdAsync();
        }
    }

    [Fact]
    public async Task Callers_stop_when_the_recorder_is_full()
    {
        await new DemoCallers(_statistics, _stopCallersTokenSource).RunAsync([
            IssueNextFakeIdAsync,
            IssueNextFakeIdAsync,
            IssueNextFakeIdAsync,
        ]);
        Assert.True(_stopCallersTokenSource.IsCancellationRequested && _statistics.IsRecorderFull);
        Assert.InRange(_statistics.IdCount, RecorderCapacity, RecorderCapacity + 2);
    }

    [Fact]
    public void AllCallersWereServedSince_requires_a_later_request_from_each()
    {
        var before = Stopwatch.GetTimestamp();
        var killedAt = before + Stopwatch.Frequency;
        var after = killedAt + 1;
        _statistics.RecordId(caller: 0, id: 1, after);
        _statistics.RecordId(caller: 1, id: 2, after);
        _statistics.RecordId(caller: 1, id: 3, after);
        _statistics.RecordId(caller: 2, id: 4, before);
        Assert.False(_statistics.AllCallersWereServedSince(killedAt));
        _statistics.RecordId(caller: 2, id: 5, after);
        Assert.True(_statistics.AllCallersWereServedSince(killedAt));
    }

    [Fact]
    public void Tracks_the_longest_stall_and_wait_until_reset()
    {
        var minute = 60 * Stopwatch.Frequency;
        _statistics.RecordId(caller: 0, id: 1, Stopwatch.GetTimestamp() - minute);
        Assert.True(_statistics.GetLongestCallerWait() >= TimeSpan.FromMinutes(1));
        var stall = _statistics.GetLongestDowntime();
        // The time since the latest ID also counts as a gap.
        Assert.True(_statistics.GetLongestDowntime() >= stall);
        _statistics.RecordId(caller: 1, id: 2, Stopwatch.GetTimestamp());
        Assert.True(_statistics.GetLongestDowntime() >= stall);
        _statistics.ResetWaitTimes();
        Assert.Equal(TimeSpan.Zero, _statistics.GetLongestCallerWait());
        Assert.Equal(2, _statistics.IdCount);
    }

    public void Dispose() => _stopCallersTokenSource.Dispose();

    private Task<long> IssueNextFakeIdAsync() => Task.FromResult(Interlocked.Increment(ref _lastId));
}
