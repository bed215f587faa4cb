using Ordo.Classics.Raft;
using Ordo.Classics.Raft.Wire;
using Ordo.Primitives;

namespace Ordo.Classics.Tests.Raft;

/// <summary>
/// Runs servers with a simulated clock and network. Each message takes 1 to 20 ms, and 2% are lost.
/// </summary>
internal sealed class SimulatedRaftCluster
{
    private readonly RaftClusterConfig _config;
    private readonly List<RaftLabNode> _servers;
    private readonly SeededRandom _random;
    private readonly PriorityQueue<Action, long> _pendingDeliveries = new();
    private readonly Dictionary<int, MemberId> _leaderIdsByTerm = [];
    private Instant _now;

    public SimulatedRaftCluster(int count, ulong seed)
    {
        _random = new SeededRandom(seed);
        _config = RaftClusterConfig.Parse(
            Enumerable.Range(0, count).Select(id => $"{id} 127.0.0.1 {50_000 + id}"),
            "config.conf"
        );
        _servers =
        [
            .. _config.MemberIds.Select(member => new RaftLabNode(
                _config,
                member,
                _ => { },
                Assert.Fail,
                _random.NextUInt64(),
                _now
            )),
        ];
    }

    /// <summary>The server that is partitioned from all others.</summary>
    public MemberId IsolatedMemberId { get; set; }

    /// <summary>The leader of the newest term, even if that server is partitioned from the other servers.</summary>
    public MemberId LatestLeaderId =>
        _leaderIdsByTerm.Count == 0 ? MemberId.None : _leaderIdsByTerm[_leaderIdsByTerm.Keys.Max()];

    public IReadOnlyList<RaftLabNode> Servers => _servers;

    public RaftLabNode this[MemberId member] => _servers[member.Value - 1];

    /// <summary>Runs the next event, which is a message delivery or a timer.</summary>
    public void Step()
    {
        var nextToTick = _config.MemberIds.MinBy(member => this[member].NextTickAt.Microseconds);
        if (
            _pendingDeliveries.TryPeek(out var deliver, out var deliveryTime)
            && deliveryTime <= this[nextToTick].NextTickAt.Microseconds
        )
        {
            _pendingDeliveries.Dequeue();
            _now = Instant.Max(_now, new(deliveryTime));
            deliver();
        }
        else
        {
            _now = Instant.Max(_now, this[nextToTick].NextTickAt);
            this[nextToTick].Tick(_now);
        }

        foreach (var member in _config.MemberIds)
        {
            SendCallsAndAssertOneLeaderPerTerm(member);
        }
    }

    /// <summary>Sends a server's calls, and checks that each term has at most one leader.</summary>
    private void SendCallsAndAssertOneLeaderPerTerm(MemberId member)
    {
        foreach (var call in this[member].DrainOutgoingCalls())
        {
            ScheduleLossyDelivery(member, call.To, () =>
            {
                var response = call.GrpcRequest is RequestVoteRequest vote
                    ? call.ConvertResponseToRaftMessage(this[call.To].HandleRequestVote(vote, _now))
                    : call.ConvertResponseToRaftMessage(
                        this[call.To].HandleAppendEntries((AppendEntriesRequest)call.GrpcRequest, _now)
                    );
                ScheduleLossyDelivery(call.To, member, () => this[member].Receive(call.To, response, _now));
            });
        }

        if (this[member].LeaderId is { IsNone: false } leader && !_leaderIdsByTerm.TryAdd(this[member].Term, leader))
        {
            Assert.Equal(_leaderIdsByTerm[this[member].Term], leader);
        }
    }

    private void ScheduleLossyDelivery(MemberId from, MemberId to, Action deliver)
    {
        if (!_random.NextBool(0.02))
        {
            _pendingDeliveries.Enqueue(
                () => (IsolatedMemberId == from || IsolatedMemberId == to ? () => { } : deliver)(),
                _now.Microseconds + _random.NextInRange(1_000, 20_000)
            );
        }
    }
}
