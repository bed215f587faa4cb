using Ordo.Primitives;
using Ordo.Systems.Labs.Raft.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Simulator.Shared;

namespace Ordo.Systems.Simulator.Labs.Raft;

/// <summary>Runs the election through random faults, and then suspends one leader after another.</summary>
internal sealed class RaftScenario
{
    private const int ForcedElectionCount = 5;

    private static readonly TimeSpan FaultDuration = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(5);

    private readonly int[] _ids;
    private readonly SimulatedCluster<RaftMessage> _cluster;
    private readonly Dictionary<int, RaftNode> _nodes = [];
    private readonly Dictionary<long, int> _leadersByTerm = [];
    private readonly Dictionary<(int Voter, long Term), (RaftNode Incarnation, int Candidate)> _latestVotes = [];
    private readonly HashSet<(int Voter, long Term, int Candidate)> _allVotes = [];

    /// <summary>The terms in which a server restarted and then voted differently. They can have two leaders.</summary>
    private readonly HashSet<long> _termsWithForgottenVote = [];

    private RaftScenario(ulong seed, Recording? recording, Func<RaftNode, INode<RaftMessage>> wrapNode)
    {
        var random = new SeededRandom(seed);
        _ids = [.. Enumerable.Range(0, (int)random.NextInRange(3, 7))];
        _cluster = new(
            random,
            _ids,
            (id, _) => wrapNode(CreateNode(id, random)),
            NetworkChannelKind.Unordered,
            recording
        )
        {
            OnStep = (id, _) =>
            {
                CheckVote(id, _nodes[id]);
                CheckLeader(id, _nodes[id]);
            },
        };
    }

    public static void Run(ulong seed, Recording? recording) =>
        new RaftScenario(seed, recording, node => node).Simulate();

    /// <summary>Runs faulty nodes, to show that the checkers catch them.</summary>
    public static void RunWithBug(ulong seed, Func<RaftNode, INode<RaftMessage>> injectBug) =>
        new RaftScenario(seed, recording: null, injectBug).Simulate();

    private RaftNode CreateNode(int id, SeededRandom random)
    {
        _nodes[id] = new RaftNode(id, _ids, random);
        return _nodes[id];
    }

    private void Simulate()
    {
        _cluster.StartNodesAndRunWithFaults(FaultDuration);
        _cluster.HealAndRunWithoutFaults(RecoveryTime);
        for (var election = 0; election < ForcedElectionCount; election++)
        {
            var suspended = RequireCommonLeader(_ids);
            _cluster.SendRequest(suspended, new Suspend(RecoveryTime), _ => { });
            _cluster.RunFor(RecoveryTime);
            var term = _nodes[RequireCommonLeader([.. _ids.Where(id => id != suspended)])].Term;

            _cluster.RunFor(TimeSpan.FromSeconds(1));
            if (_nodes.Values.Any(node => node.Term != term))
            {
                throw new InvariantViolationException("Stability", $"Not all servers are in the leader's term {term}.");
            }
        }
    }

    private int RequireCommonLeader(int[] ids)
    {
        var leaders = ids.Where(id => _nodes[id].State == RaftState.Leader).ToList();
        return leaders is [var leader] && ids.All(id => _nodes[id].LeaderId == leader)
            ? leader
            : throw new InvariantViolationException("Progress", $"There is no common leader at {_cluster.Now}.");
    }

    private void CheckVote(int id, RaftNode node)
    {
        if (node.VotedFor is not { } candidate)
        {
            return;
        }

        if (_latestVotes.TryGetValue((id, node.Term), out var earlier) && earlier.Candidate != candidate)
        {
            if (earlier.Incarnation == node)
            {
                throw new InvariantViolationException("SingleVote", $"Server {id} voted twice in term {node.Term}.");
            }

            _termsWithForgottenVote.Add(node.Term);
        }

        _latestVotes[(id, node.Term)] = (node, candidate);
        _allVotes.Add((id, node.Term, candidate));
    }

    private void CheckLeader(int id, RaftNode node)
    {
        if (node.State != RaftState.Leader)
        {
            return;
        }

        var term = node.Term;
        var voteCount = _ids.Count(voter => _allVotes.Contains((voter, term, id)));
        if (2 * voteCount <= _ids.Length)
        {
            throw new InvariantViolationException("Majority", $"Server {id} leads term {term} with {voteCount} votes.");
        }

        _leadersByTerm.TryAdd(term, id);
        if (_leadersByTerm[term] != id && !_termsWithForgottenVote.Contains(term))
        {
            throw new InvariantViolationException("ElectionSafety", $"Server {id} is a second leader of term {term}.");
        }
    }
}
