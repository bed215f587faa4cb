using Ordo.Classics.Raft;
using Ordo.Classics.Raft.Wire;
using Ordo.Primitives;

namespace Ordo.Classics.Tests.Raft;

/// <summary>
/// Servers without ports in a time of their own: calls and answers take 1 to 20 ms each, and one of fifty is lost.
/// </summary>
internal sealed class SimulatedServers
{
    private readonly RaftConfig _config;
    private readonly List<NodeMachine> _servers;
    private readonly SeededRandom _random;
    private readonly PriorityQueue<Action, long> _arriving = new();
    private readonly Dictionary<int, MemberId> _leaders = [];
    private Instant _now;

    public SimulatedServers(int count, ulong seed)
    {
        _random = new SeededRandom(seed);
        _config = RaftConfig.Parse(
            Enumerable.Range(0, count).Select(id => $"{id} 127.0.0.1 {50_000 + id}"),
            "config.conf"
        );
        _servers =
        [
            .. _config.Members.Select(member => new NodeMachine(
                _config,
                member,
                _ => { },
                Assert.Fail,
                _random.NextBits(),
                _now
            )),
        ];
    }

    /// <summary>The server that hears nobody and is not heard.</summary>
    public MemberId CutOff { get; set; }

    /// <summary>The leader of the newest term, cut off or not.</summary>
    public MemberId Leader => _leaders.Count == 0 ? MemberId.None : _leaders[_leaders.Keys.Max()];

    public IReadOnlyList<NodeMachine> All => _servers;

    public NodeMachine this[MemberId member] => _servers[member.Value - 1];

    /// <summary>Lets the next thing happen: something arrives, or the timer of a server rings.</summary>
    public void Step()
    {
        var timer = _config.Members.MinBy(member => this[member].NextTimer.Microseconds);
        if (_arriving.TryPeek(out var arrives, out var at) && at <= this[timer].NextTimer.Microseconds)
        {
            _arriving.Dequeue();
            _now = Instant.Max(_now, new(at));
            arrives();
        }
        else
        {
            _now = Instant.Max(_now, this[timer].NextTimer);
            this[timer].Tick(_now);
        }

        foreach (var member in _config.Members)
        {
            Look(member);
        }
    }

    /// <summary>Makes the calls of a server, and checks whom it takes for its leader.</summary>
    private void Look(MemberId member)
    {
        foreach (var call in this[member].TakeCalls())
        {
            Send(member, call.To, () =>
            {
                var answer = call.Request is RequestVoteRequest vote
                    ? call.Read(this[call.To].Answer(vote, _now))
                    : call.Read(this[call.To].Answer((AppendEntriesRequest)call.Request, _now));
                Send(call.To, member, () => this[member].Receive(call.To, answer, _now));
            });
        }

        if (this[member].Leader is { IsNone: false } leader && !_leaders.TryAdd(this[member].Term, leader))
        {
            Assert.Equal(_leaders[this[member].Term], leader);
        }
    }

    private void Send(MemberId from, MemberId to, Action arrives)
    {
        if (!_random.Chance(0.02))
        {
            _arriving.Enqueue(
                () => (CutOff == from || CutOff == to ? () => { } : arrives)(),
                _now.Microseconds + _random.Between(1_000, 20_000)
            );
        }
    }
}
