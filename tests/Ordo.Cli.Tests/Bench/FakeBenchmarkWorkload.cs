using Ordo.Cli.Bench;
using Ordo.CommandLine;

namespace Ordo.Cli.Tests.Bench;

/// <summary>Simulates three members that respond immediately. By default, the last one is the leader.</summary>
internal sealed class FakeBenchmarkWorkload : IBenchmarkWorkload
{
    private static readonly TimeSpan SlowRequestDelay = TimeSpan.FromMilliseconds(1);

    private readonly Lock _lock = new();
    private readonly List<int> _requestedMemberIndexes = [];
    private readonly List<(int Count, TaskCompletionSource Reached)> _responseCountWaiters = [];
    private long _lastId;
    private int _resourceUsageCallCount;

    public int MemberCount => 3;

    public long IdToSkip { get; init; }

    public long FailAtId { get; init; }

    /// <summary>
    /// The number of requests that complete immediately. Later requests are delayed. Without the delay, the benchmark's
    /// result buffer could fill up before a slow test ends the run.
    /// </summary>
    public int RequestCountBeforeSlowdown { get; set; } = 1_000;

    /// <summary>No request is answered until this task completes.</summary>
    public Task ResponsesAllowedTask { get; init; } = Task.CompletedTask;

    public int InFlightRequestCount { get; private set; }

    public IReadOnlyList<int> RequestedMemberIndexes
    {
        get
        {
            lock (_lock)
            {
                return [.. _requestedMemberIndexes];
            }
        }
    }

    /// <summary>
    /// The results of successive leader lookups. When the queue is empty, the last member is the leader.
    /// </summary>
    public Queue<int> ScriptedLeaderIndexes { get; init; } = new();

    public Task<int> FindLeaderIndexAsync(CancellationToken stop) =>
        Task.FromResult(ScriptedLeaderIndexes.TryDequeue(out var leader) ? leader : 2);

    public void RestartIdNumberingForNewRun() => _lastId = 0;

    /// <summary>Waits until the given number of additional requests have completed.</summary>
    public Task WaitForResponsesAsync(int additionalCount)
    {
        lock (_lock)
        {
            var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _responseCountWaiters.Add((_requestedMemberIndexes.Count + additionalCount, reached));
            return reached.Task;
        }
    }

    public async ValueTask<long> RequestIdsAsync(int member)
    {
        bool isFast;
        lock (_lock)
        {
            InFlightRequestCount++;
            isFast = _requestedMemberIndexes.Count < RequestCountBeforeSlowdown;
        }

        await ResponsesAllowedTask;
        if (isFast)
        {
            await Task.Yield();
        }
        else
        {
            using var delayTimer = new PeriodicTimer(SlowRequestDelay);
            await delayTimer.WaitForNextTickAsync();
        }

        lock (_lock)
        {
            InFlightRequestCount--;
            _requestedMemberIndexes.Add(member);
            _lastId += _lastId + 1 == IdToSkip ? 2 : 1;
            foreach (var (count, reached) in _responseCountWaiters)
            {
                if (_requestedMemberIndexes.Count >= count)
                {
                    reached.TrySetResult();
                }
            }

            return _lastId == FailAtId ? throw new CommandException("no more") : _lastId;
        }
    }

    public MemberResourceUsage GetTotalMemberResourceUsage() =>
        new(_resourceUsageCallCount, TimeSpan.FromSeconds(_resourceUsageCallCount), _resourceUsageCallCount++);
}
