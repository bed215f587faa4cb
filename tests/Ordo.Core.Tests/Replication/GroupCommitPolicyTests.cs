using Ordo.Primitives;

namespace Ordo.Replication.Tests;

/// <summary>
/// Tests how long the leader delays commands to batch them, using simulated clients and simulated time.
/// </summary>
public class GroupCommitPolicyTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(7)]
    public void Commands_are_not_delayed_with_few_clients(int clientCount)
    {
        var model = new ClientLoadSimulation(commitLatencyUs: 500);
        model.AddClosedLoopClients(clientCount, resubmitDelayUs: 300);

        model.RunFor(TimeSpan.FromSeconds(1));

        Assert.Equal(0, model.MaxBatchingDelayUs);
    }

    [Theory]
    [InlineData(16)]
    [InlineData(64)]
    [InlineData(256)]
    public void Closed_loop_clients_share_one_batch(int clientCount)
    {
        var model = new ClientLoadSimulation(commitLatencyUs: 500);
        model.AddClosedLoopClients(clientCount, resubmitDelayUs: 400, jitterUs: 150);
        model.RunFor(TimeSpan.FromSeconds(0.1));

        model.ResetStatistics();
        model.RunFor(TimeSpan.FromSeconds(1));

        Assert.True(model.MeanBatchSize >= 0.8 * clientCount, $"The mean batch size was {model.MeanBatchSize:F1}.");
    }

    [Fact]
    public void Batch_size_adapts_when_more_clients_arrive()
    {
        var model = new ClientLoadSimulation(commitLatencyUs: 500);
        model.AddClosedLoopClients(16, resubmitDelayUs: 400, jitterUs: 150);
        model.RunFor(TimeSpan.FromSeconds(1));

        model.AddClosedLoopClients(112, resubmitDelayUs: 400, jitterUs: 150);
        model.RunFor(TimeSpan.FromSeconds(0.5));
        model.ResetStatistics();
        model.RunFor(TimeSpan.FromSeconds(1));

        Assert.True(model.MeanBatchSize >= 0.8 * 128, $"The mean batch size was {model.MeanBatchSize:F1} of 128.");
    }

    [Fact]
    public void Open_loop_clients_are_barely_delayed()
    {
        var model = new ClientLoadSimulation(commitLatencyUs: 500);
        model.AddOpenLoopArrivals(meanIntervalUs: 20, TimeSpan.FromSeconds(5));

        model.RunFor(TimeSpan.FromSeconds(5));

        Assert.True(model.MeanBatchingDelayUs <= 10, $"The mean delay was {model.MeanBatchingDelayUs:F1} us.");
        Assert.True(
            model.MaxBatchingDelayUs <= GroupCommitPolicy.MaxBatchDelay.TotalMicroseconds,
            $"The longest delay was {model.MaxBatchingDelayUs} us."
        );
    }

    [Theory]
    [InlineData(500, 300, 20_000)]
    [InlineData(500, 300, 1_200)]
    [InlineData(20_000, 300, 300)]
    [InlineData(5_000, 300, 9_000)]
    public void Batching_preserves_throughput_with_high_or_uneven_latency(
        long commitLatencyUs,
        long nearDelayUs,
        long farDelayUs
    )
    {
        double CountCommands(bool useGroupCommit)
        {
            var model = new ClientLoadSimulation(commitLatencyUs, useGroupCommit);
            model.AddClosedLoopClients(32, nearDelayUs, jitterUs: 50);
            model.AddClosedLoopClients(32, farDelayUs, jitterUs: 50);
            model.RunFor(TimeSpan.FromSeconds(TestRun.ChooseCount(usual: 2, exhaustive: 10)));
            return model.SentCommandCount;
        }

        var (withGroupCommit, withoutGroupCommit) = (
            CountCommands(useGroupCommit: true),
            CountCommands(useGroupCommit: false)
        );
        Assert.True(
            withGroupCommit >= 0.9 * withoutGroupCommit,
            $"The leader sent {withGroupCommit} commands with group commit, but {withoutGroupCommit} without it."
        );
    }

    [Fact]
    public void Delay_is_at_most_three_commit_latencies_after_the_load_drops()
    {
        var model = new ClientLoadSimulation(commitLatencyUs: 500);
        model.AddClosedLoopClients(64, resubmitDelayUs: 400, jitterUs: 150);
        model.RunFor(TimeSpan.FromSeconds(1));

        model.StopClients();
        model.ResetStatistics();
        model.AddClosedLoopClients(3, resubmitDelayUs: 300);
        model.RunFor(TimeSpan.FromSeconds(1));

        Assert.InRange(model.MaxBatchingDelayUs, 1, 1_500);
        Assert.True(model.DelayedCommandCount <= 20, $"{model.DelayedCommandCount} commands were delayed.");
    }

    /// <summary>
    /// Simulates clients and a leader with a fixed commit latency. Simultaneous events are handled in one step.
    /// </summary>
    private sealed class ClientLoadSimulation(long commitLatencyUs, bool useGroupCommit = true)
    {
        private readonly GroupCommitPolicy _groupCommitPolicy = new(default);
        private readonly Dictionary<long, List<ArrivalOrCompletionEvent>> _eventsByTime = [];
        private readonly PriorityQueue<long, long> _eventTimes = new();
        private readonly List<(long ArrivedAt, Client? Client)> _queuedCommands = [];
        private ulong _randomState = 1;
        private long _nowUs;
        private long _inFlightCommandCount;
        private long _batchCount;
        private double _totalBatchingDelayUs;

        private sealed record Client(long ResubmitDelayUs, long JitterUs)
        {
            public bool IsStopped { get; set; }
        }

        private readonly List<Client> _clients = [];

        private sealed record ArrivalOrCompletionEvent(
            Client? ArrivingClient,
            IReadOnlyList<Client?>? CompletedClients
        );

        public double MeanBatchSize => (double)SentCommandCount / _batchCount;

        public double MeanBatchingDelayUs => _totalBatchingDelayUs / SentCommandCount;

        public long MaxBatchingDelayUs { get; private set; }

        public long DelayedCommandCount { get; private set; }

        public long SentCommandCount { get; private set; }

        public void AddClosedLoopClients(int clientCount, long resubmitDelayUs, long jitterUs = 0)
        {
            for (var i = 0; i < clientCount; i++)
            {
                var client = new Client(resubmitDelayUs, jitterUs);
                _clients.Add(client);
                Schedule(_nowUs + 1 + (17 * i), new ArrivalOrCompletionEvent(client, null));
            }
        }

        public void AddOpenLoopArrivals(long meanIntervalUs, TimeSpan duration)
        {
            for (
                var timeUs = _nowUs;
                timeUs < _nowUs + duration.TotalMicroseconds;
                timeUs += 1 + NextRandom(2 * meanIntervalUs)
            )
            {
                Schedule(timeUs, new ArrivalOrCompletionEvent(new Client(-1, 0), null));
            }
        }

        public void StopClients() => _clients.ForEach(client => client.IsStopped = true);

        public void ResetStatistics() =>
            (_batchCount, SentCommandCount, _totalBatchingDelayUs, MaxBatchingDelayUs, DelayedCommandCount) = (
                0,
                0,
                0,
                0,
                0
            );

        public void RunFor(TimeSpan duration)
        {
            var end = _nowUs + (long)duration.TotalMicroseconds;
            while (true)
            {
                var next = _eventTimes.Count == 0 ? long.MaxValue : _eventTimes.Peek();
                next = useGroupCommit ? Math.Min(next, _groupCommitPolicy.BatchDeadline.Microseconds) : next;
                if (next > end)
                {
                    _nowUs = end;
                    return;
                }

                _nowUs = Math.Max(_nowUs, next);
                if (_eventsByTime.Remove(_nowUs, out var events))
                {
                    _eventTimes.Dequeue();
                    events.ForEach(HandleEvent);
                }

                SendBatchIfReady();
            }
        }

        private void HandleEvent(ArrivalOrCompletionEvent loadEvent)
        {
            if (loadEvent.ArrivingClient is { IsStopped: false } client)
            {
                _queuedCommands.Add((_nowUs, client));
            }

            foreach (var completed in loadEvent.CompletedClients ?? [])
            {
                _inFlightCommandCount--;
                if (completed is { ResubmitDelayUs: >= 0, IsStopped: false })
                {
                    Schedule(
                        _nowUs + completed.ResubmitDelayUs + NextRandom(completed.JitterUs),
                        new ArrivalOrCompletionEvent(completed, null)
                    );
                }
            }
        }

        private void SendBatchIfReady()
        {
            if (
                (
                    useGroupCommit
                    && _groupCommitPolicy.ShouldHoldBatch(
                        new Instant(_nowUs),
                        _inFlightCommandCount,
                        _queuedCommands.Count
                    )
                )
                || _queuedCommands.Count == 0
            )
            {
                return;
            }

            foreach (var (arrivedAt, _) in _queuedCommands)
            {
                _totalBatchingDelayUs += _nowUs - arrivedAt;
                DelayedCommandCount += _nowUs > arrivedAt ? 1 : 0;
                MaxBatchingDelayUs = Math.Max(MaxBatchingDelayUs, _nowUs - arrivedAt);
            }

            _batchCount++;
            SentCommandCount += _queuedCommands.Count;
            _inFlightCommandCount += _queuedCommands.Count;
            Schedule(
                _nowUs + commitLatencyUs,
                new ArrivalOrCompletionEvent(null, [.. _queuedCommands.Select(queued => queued.Client)])
            );
            _queuedCommands.Clear();
        }

        private void Schedule(long timeUs, ArrivalOrCompletionEvent loadEvent)
        {
            if (!_eventsByTime.TryGetValue(timeUs, out var list))
            {
                _eventsByTime[timeUs] = list = [];
                _eventTimes.Enqueue(timeUs, timeUs);
            }

            list.Add(loadEvent);
        }

        /// <summary>Returns the next number of a pseudorandom sequence that is the same in every run.</summary>
        private long NextRandom(long maxExclusive)
        {
            _randomState = (_randomState * 6364136223846793005) + 1442695040888963407;
            return maxExclusive == 0 ? 0 : (long)((_randomState >> 33) % (ulong)maxExclusive);
        }
    }
}
