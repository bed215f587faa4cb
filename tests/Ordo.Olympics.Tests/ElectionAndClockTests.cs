using Microsoft.Extensions.Time.Testing;
using Ordo.Olympics.Api;
using Ordo.Olympics.Core;
using Ordo.Primitives;

namespace Ordo.Olympics.Tests;

/// <summary>
/// Who leads, and what time it is then: in worlds where any server dies at any message, and some clocks lie.
/// </summary>
public sealed class ElectionAndClockTests
{
    private static readonly double Span = new RingSettings().MaxSpread;

    [Fact]
    public void The_message_goes_round_once_and_the_least_loaded_leads()
    {
        Candidate[] ring = [new("127.0.0.1:10000", 3), new("127.0.0.1:10001", 1), new("127.0.0.1:8000", 1)];
        IReadOnlyList<Candidate> message = [];
        foreach (var server in ring)
        {
            (message, var none) = RingElection.Receive(message, server);
            Assert.Null(none);
        }

        Assert.Equal(ring, message);
        Assert.Equal(ring[1], RingElection.Receive(message, ring[0]).Leader);
    }

    [Fact]
    public void A_clock_that_lies_moves_nobody() => Assert.Equal(1, BerkeleyClocks.Average([0, 1, 2, 1e9], Span));

    [Fact]
    public void Reading_a_clock_during_a_round_does_not_disturb_it()
    {
        var clock = new GamesClock(new FakeTimeProvider(), offset: 70);
        Assert.Equal(60, clock.Report(leaderOffset: 10));
        clock.Report(leaderOffset: 0);
        Assert.Equal(40, clock.Adjust(average: 30, leaderOffset: 10));
    }

    [Fact]
    public void Servers_agree_on_the_leader_and_the_time_despite_crashes()
    {
        foreach (var seed in TestSeed.Range(0, TestRun.Rounds(defaultTier: 500, higherTiers: 2000)))
        {
            new World(seed).Run();
        }
    }

    /// <summary>What all servers know is a list of changes, of which each has applied some beginning.</summary>
    private sealed class World
    {
        private const int Seconds = 60;
        private const int QuietFrom = 30; // Nobody dies or starts any more: an election that was stopped ends within ten seconds, and the next one within six.

        private readonly ulong _seed;
        private readonly SeededRandom _random;
        private readonly List<ServerChange> _changes = [];
        private readonly List<Server> _servers = [];
        private readonly List<(string To, IReadOnlyList<Candidate> Message)> _messages = [];
        private readonly string _liar;

        public World(ulong seed)
        {
            (_seed, _random) = (seed, new SeededRandom(seed));
            var count = 3 + _random.Below(4);
            _servers.AddRange(
                Enumerable
                    .Range(0, count)
                    .Select(port => new Server(
                        $"a:{port}",
                        _random.Below(5),
                        new GamesClock(new FakeTimeProvider(), _random.Below(RingSettings.MaxFrontEndOffset))
                    ))
            );
            _liar = _random.Chance(0.5) ? _servers[_random.Below(count)].Address : "";
        }

        public void Run()
        {
            for (var second = 1; second <= Seconds; second++)
            {
                foreach (var server in _servers.Where(server => server.IsAlive))
                {
                    Tick(server, second);
                    Deliver(second);
                }

                if (second < QuietFrom && _random.Chance(0.2))
                {
                    var any = _servers[_random.Below(_servers.Count)];
                    any.IsAlive = !any.IsAlive || _servers.Count(server => server.IsAlive) <= 1;
                }
            }

            Check();
        }

        /// <summary>A server's second: it says that it is there, and knows then all that was before.</summary>
        private void Tick(Server server, int second)
        {
            Submit(server, new ServerChange.Beat(new ServerEntry(server.Address, Tier.FrontEnd, 1, 0)));
            foreach (var change in server.Watch.Tick(server.Known))
            {
                Submit(server, change);
            }

            if (server.Known.Leader == server.Address)
            {
                SetClocks(server, second);
            }

            if (second % 6 == 0 && Submit(server, new ServerChange.Lock()) is not null)
            {
                Send(server, [new Candidate(server.Address, server.Load)]);
            }
        }

        private void Deliver(int second)
        {
            while (_messages.Count > 0 && _random.Chance(0.7))
            {
                var (to, message) = _messages[0];
                _messages.RemoveAt(0);
                var server = _servers.Single(server => server.Address == to);
                if (!server.IsAlive || (second < QuietFrom && _random.Chance(0.1)))
                {
                    server.IsAlive &= _servers.Count(other => other.IsAlive) == 1; // It has taken the message, and dies with it.
                    continue;
                }

                var (next, leader) = RingElection.Receive(message, new Candidate(to, server.Load));
                if (leader is null)
                {
                    Send(server, next);
                    continue;
                }

                Submit(server, new ServerChange.Elect(leader.Id));
                Submit(server, new ServerChange.Unlock(server.Known.Elections));
            }
        }

        private void Send(Server from, IReadOnlyList<Candidate> message)
        {
            var ring = from.Known.Ring.Select(server => server.Address).ToList();
            _messages.Add(
                (
                    RingElection
                        .Successors(from.Address, ring)
                        .First(next => _servers.Single(server => server.Address == next).IsAlive),
                    message
                )
            );
        }

        private void SetClocks(Server leader, int second)
        {
            var offset = leader.Clock.Offset;
            Server[] heard =
            [
                leader,
                .. _servers.Where(server =>
                    server.IsAlive && server != leader && (second >= QuietFrom || _random.Chance(0.9))
                ),
            ];
            var average = BerkeleyClocks.Average(
                [
                    .. heard.Select(server =>
                        server.Clock.Report(offset) + (server.Address == _liar && server != leader ? 1e6 : 0)
                    ),
                ],
                Span
            );
            Array.ForEach(heard, server => server.Clock.Adjust(average));
        }

        private string? Submit(Server server, ServerChange change)
        {
            _changes.Add(change);
            string? result = null;
            while (server.Applied < _changes.Count)
            {
                result = server.Known.Apply(_changes[server.Applied++]);
            }

            return result;
        }

        private void Check()
        {
            var living = _servers.Where(server => server.IsAlive).ToList();
            var leader = living.Select(server => server.Known.Leader).Distinct().ToList();
            var least = living
                .OrderBy(server => server.Load)
                .ThenBy(server => server.Address, StringComparer.Ordinal)
                .First();
            Assert.True(
                leader is [var one] && one == least.Address,
                $"seed {_seed}: {string.Join(',', leader)} lead, and not {least.Address}"
            );
            Assert.True(
                living.Max(server => server.Clock.Offset) - living.Min(server => server.Clock.Offset) < 0.001,
                $"seed {_seed}: clocks differ"
            );
            Assert.True(
                living.All(server => server.Clock.Offset is >= 0 and < RingSettings.MaxFrontEndOffset),
                $"seed {_seed}: a liar has moved the clocks"
            );
        }

        private sealed class Server(string address, int load, GamesClock clock)
        {
            public string Address => address;

            public int Load => load;

            public GamesClock Clock => clock;

            public Servers Known { get; } = new();

            public Watch Watch { get; } = new();

            public int Applied { get; set; }

            public bool IsAlive { get; set; } = true;
        }
    }
}
