using Ordo.Primitives;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Olympics.Ring;

namespace Ordo.Systems.Tests.Olympics;

/// <summary>Tests leader election and clock synchronization, including simulated crashes and faulty clocks.</summary>
public sealed class ElectionAndClockTests
{
    private static readonly double MaxClockSpreadSeconds = new ElectionAndClockSettings().MaxClockSpreadSeconds;

    [Fact]
    public void Election_circles_the_ring_once_and_picks_the_least_loaded_server()
    {
        ElectionCandidate[] ring = [new("127.0.0.1:10000", 3), new("127.0.0.1:10001", 1), new("127.0.0.1:8000", 1)];
        IReadOnlyList<ElectionCandidate> message = [];
        foreach (var server in ring)
        {
            (message, var leader) = RingElection.Receive(message, server);
            Assert.Null(leader);
        }

        Assert.Equal(ring, message);
        Assert.Equal(ring[1], RingElection.Receive(message, ring[0]).Leader);
    }

    [Fact]
    public void Faulty_clock_is_excluded_from_the_average() =>
        Assert.Equal(1, BerkeleyClocks.ComputeFaultTolerantAverage([0, 1, 2, 1e9], MaxClockSpreadSeconds));

    [Fact]
    public void Servers_agree_on_the_leader_and_the_time_despite_crashes()
    {
        foreach (var seed in TestSeed.GetSeeds(0, TestRun.ChooseCount(usual: 500, exhaustive: 2000)))
        {
            new ElectionAndClockSimulation(seed).Run();
        }
    }

    /// <summary>
    /// Simulates servers that elect a leader and synchronize their clocks. All changes to the server registry go into
    /// one shared log. Each server applies the log at its own pace, so its copy of the registry can lag.
    /// </summary>
    private sealed class ElectionAndClockSimulation
    {
        private const int DurationSeconds = 60;

        // Faults stop early, so that the servers have time to recover. A stalled election times out after ten seconds,
        // and the next election starts within six seconds.
        private const int FaultsEndAtSecond = 30;

        private readonly ulong _seed;
        private readonly SeededRandom _random;
        private readonly List<RegistryChange> _registryChangeLog = [];
        private readonly List<SimulatedServer> _servers = [];
        private readonly List<(string To, IReadOnlyList<ElectionCandidate> Message)> _inFlightElectionMessages = [];
        private readonly string _faultyClockServerAddress;

        public ElectionAndClockSimulation(ulong seed)
        {
            (_seed, _random) = (seed, new SeededRandom(seed));
            var count = 3 + _random.Next(4);
            _servers.AddRange(
                Enumerable
                    .Range(0, count)
                    .Select(port => new SimulatedServer(
                        $"a:{port}",
                        _random.Next(5),
                        new OffsetClock(
                            new TestClock(),
                            _random.Next(ElectionAndClockSettings.MaxFrontEndClockOffsetSeconds)
                        )
                    ))
            );
            _faultyClockServerAddress = _random.NextBool(0.5) ? _servers[_random.Next(count)].Address : "";
        }

        public void Run()
        {
            for (var second = 1; second <= DurationSeconds; second++)
            {
                foreach (var server in _servers.Where(server => server.IsAlive))
                {
                    TickServer(server, second);
                    DeliverElectionMessages(second);
                }

                if (second < FaultsEndAtSecond && _random.NextBool(0.2))
                {
                    var target = _servers[_random.Next(_servers.Count)];
                    target.IsAlive = !target.IsAlive || _servers.Count(server => server.IsAlive) <= 1;
                }
            }

            AssertInvariants();
        }

        /// <summary>
        /// Simulates one second on a server. This includes a heartbeat, which updates the server's copy of the
        /// registry.
        /// </summary>
        private void TickServer(SimulatedServer server, int second)
        {
            AppendAndApplyRegistryChange(
                server,
                new RegistryChange.Heartbeat(new ServerEntry(server.Address, ServerTier.FrontEnd, 1, 0))
            );
            foreach (var change in server.FailureDetector.TickAndDetectTimeouts(server.RegistryState))
            {
                AppendAndApplyRegistryChange(server, change);
            }

            if (server.RegistryState.Leader == server.Address)
            {
                SynchronizeClocks(server, second);
            }

            if (
                second % 6 == 0
                && AppendAndApplyRegistryChange(server, new RegistryChange.AcquireElectionLock()) is not null
            )
            {
                SendElectionMessageToSuccessor(server, [new ElectionCandidate(server.Address, server.Load)]);
            }
        }

        private void DeliverElectionMessages(int second)
        {
            while (_inFlightElectionMessages.Count > 0 && _random.NextBool(0.7))
            {
                var (to, message) = _inFlightElectionMessages[0];
                _inFlightElectionMessages.RemoveAt(0);
                var server = _servers.Single(server => server.Address == to);
                if (!server.IsAlive || (second < FaultsEndAtSecond && _random.NextBool(0.1)))
                {
                    // Drop the message. Also crash the receiving server, unless it is the last live server.
                    server.IsAlive &= _servers.Count(other => other.IsAlive) == 1;
                    continue;
                }

                var (next, leader) = RingElection.Receive(message, new ElectionCandidate(to, server.Load));
                if (leader is null)
                {
                    SendElectionMessageToSuccessor(server, next);
                    continue;
                }

                AppendAndApplyRegistryChange(server, new RegistryChange.SetLeader(leader.Id));
                AppendAndApplyRegistryChange(
                    server,
                    new RegistryChange.ReleaseElectionLock(server.RegistryState.ElectionCount)
                );
            }
        }

        private void SendElectionMessageToSuccessor(SimulatedServer from, IReadOnlyList<ElectionCandidate> message)
        {
            var ring = from.RegistryState.Ring.Select(server => server.Address).ToList();
            _inFlightElectionMessages.Add(
                (
                    RingElection
                        .GetSuccessors(from.Address, ring)
                        .First(next => _servers.Single(server => server.Address == next).IsAlive),
                    message
                )
            );
        }

        private void SynchronizeClocks(SimulatedServer leader, int second)
        {
            var offset = leader.Clock.OffsetSeconds;
            SimulatedServer[] participants =
            [
                leader,
                .. _servers.Where(server =>
                    server.IsAlive && server != leader && (second >= FaultsEndAtSecond || _random.NextBool(0.9))
                ),
            ];
            var average = BerkeleyClocks.ComputeFaultTolerantAverage(
                [
                    .. participants.Select(server =>
                        server.Clock.MeasureDifferenceToLeader(offset)
                        + (server.Address == _faultyClockServerAddress && server != leader ? 1e6 : 0)
                    ),
                ],
                MaxClockSpreadSeconds
            );
            Array.ForEach(participants, server => server.Clock.AdjustToBerkeleyAverage(average, offset));
        }

        private string? AppendAndApplyRegistryChange(SimulatedServer server, RegistryChange change)
        {
            _registryChangeLog.Add(change);
            string? result = null;
            while (server.AppliedRegistryChangeCount < _registryChangeLog.Count)
            {
                result = server.RegistryState.Apply(_registryChangeLog[server.AppliedRegistryChangeCount++]);
            }

            return result;
        }

        private void AssertInvariants()
        {
            var liveServers = _servers.Where(server => server.IsAlive).ToList();
            var leaders = liveServers.Select(server => server.RegistryState.Leader).Distinct().ToList();
            var leastLoaded = liveServers
                .OrderBy(server => server.Load)
                .ThenBy(server => server.Address, StringComparer.Ordinal)
                .First();
            Assert.True(
                leaders is [var onlyLeader] && onlyLeader == leastLoaded.Address,
                $"seed {_seed}: expected leader {leastLoaded.Address}, but found {string.Join(',', leaders)}"
            );
            Assert.True(
                liveServers.Max(server => server.Clock.OffsetSeconds)
                    - liveServers.Min(server => server.Clock.OffsetSeconds)
                    < 0.001,
                $"seed {_seed}: clocks differ"
            );
            Assert.True(
                liveServers.All(server =>
                    server.Clock.OffsetSeconds is >= 0 and < ElectionAndClockSettings.MaxFrontEndClockOffsetSeconds
                ),
                $"seed {_seed}: the faulty clock affected the average"
            );
        }

        private sealed class SimulatedServer(string address, int load, OffsetClock clock)
        {
            public string Address => address;

            public int Load => load;

            public OffsetClock Clock => clock;

            public RegistryState RegistryState { get; } = new();

            public FailureDetector FailureDetector { get; } = new();

            public int AppliedRegistryChangeCount { get; set; }

            public bool IsAlive { get; set; } = true;
        }
    }
}
