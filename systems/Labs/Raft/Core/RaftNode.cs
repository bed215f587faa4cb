using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Labs.Raft.Core;

internal enum RaftState
{
    Follower,
    Candidate,
    Leader,
}

/// <summary>One server of Raft's leader election (Ongaro and Ousterhout, 2014, §5.2), with the lab's rules.</summary>
/// <param name="id">The ID of this server.</param>
/// <param name="serverIds">The IDs of all servers, including this one.</param>
/// <param name="random">The source of the election timeouts.</param>
internal sealed class RaftNode(int id, IReadOnlyList<int> serverIds, SeededRandom random) : INode<RaftMessage>
{
    private static readonly TimeSpan MinElectionTimeout = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan MaxElectionTimeout = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMilliseconds(50);

    private readonly HashSet<Address> _votesReceived = [];
    private TimeSpan _electionTimeout;
    private Instant _suspendedUntil = Instant.DistantPast;
    private (RaftState State, long Term)? _lastPrinted;

    public RaftState State { get; private set; }

    public long Term { get; private set; }

    /// <summary>The candidate that has this server's vote in the current term.</summary>
    public int? VotedFor { get; private set; }

    /// <summary>The leader of the current term, if it is known.</summary>
    public int? LeaderId { get; private set; }

    /// <summary>When the election timer expires. For a leader, it is the time of the next heartbeat.</summary>
    public Instant NextTickAt { get; private set; }

    public void Start(Instant now, Effects<RaftMessage> effects)
    {
        ChooseElectionTimeout();
        ResetTimer(now);
        PrintStateIfChanged(effects);
    }

    public void Tick(Instant now, Effects<RaftMessage> effects)
    {
        switch (State)
        {
            case RaftState.Follower:
                effects.Print("The leader is dead");
                BecomeCandidate(now, effects);
                break;
            case RaftState.Candidate:
                // Only an election that times out changes the timeout. This separates candidates that split the vote.
                ChooseElectionTimeout();
                BecomeFollower(now, effects);
                break;
            case RaftState.Leader:
                SendHeartbeats(now, effects);
                break;
        }

        PrintStateIfChanged(effects);
    }

    public void Receive(Address from, RaftMessage message, Instant now, Effects<RaftMessage> effects)
    {
        if (now < _suspendedUntil)
        {
            if (message is RequestVote or AppendEntries or GetLeader or Suspend)
            {
                effects.Send(from, new Unavailable());
            }

            return;
        }

        if (message is ServerMessage serverMessage && serverMessage.Term > Term)
        {
            EnterTerm(serverMessage.Term);
            BecomeFollower(now, effects);
        }

        switch (message)
        {
            case RequestVote request:
                effects.Send(from, HandleRequestVote(request, effects));
                break;
            case RequestVoteResult { VoteGranted: true } vote when vote.Term == Term:
                CountVote(from, now, effects);
                break;
            case AppendEntries heartbeat:
                effects.Send(from, HandleAppendEntries(heartbeat, now, effects));
                break;
            case GetLeader:
                effects.Send(from, HandleGetLeader());
                break;
            case Suspend suspend:
                _suspendedUntil = now + suspend.Period;
                NextTickAt = Instant.Max(NextTickAt, now) + suspend.Period;
                effects.Send(from, new SuspendResult());
                break;
        }

        PrintStateIfChanged(effects);
    }

    public void OnDisconnected(Address peer, Instant now, Effects<RaftMessage> effects)
    {
        // The election timer is the only failure detector.
    }

    public IReadOnlyList<string> DescribeState() =>
        [
            $"{State}",
            $"term {Term}",
            VotedFor is null ? "no vote" : $"voted for {VotedFor}",
            LeaderId is null ? "no leader" : $"leader is {LeaderId}",
        ];

    private RequestVoteResult HandleRequestVote(RequestVote request, Effects<RaftMessage> effects)
    {
        if (request.Term != Term || VotedFor is not null)
        {
            return new RequestVoteResult(Term, VoteGranted: false);
        }

        // In the paper, granting a vote also resets the election timer. The lab has no such rule.
        VoteFor(request.CandidateId, effects);
        return new RequestVoteResult(Term, VoteGranted: true);
    }

    private AppendEntriesResult HandleAppendEntries(AppendEntries heartbeat, Instant now, Effects<RaftMessage> effects)
    {
        if (heartbeat.Term != Term)
        {
            return new AppendEntriesResult(Term, Success: false);
        }

        // In the paper, a candidate becomes a follower here. In the lab, its election continues.
        LeaderId = heartbeat.LeaderId;
        if (State == RaftState.Follower)
        {
            ResetTimer(now);
        }
        else if (State == RaftState.Leader)
        {
            // A term can have two leaders if a server restarts and votes again. Both would otherwise lead forever.
            BecomeFollower(now, effects);
        }

        return new AppendEntriesResult(Term, Success: true);
    }

    /// <summary>During an election, a server names its candidate. Only a leader names itself.</summary>
    private GetLeaderResult HandleGetLeader()
    {
        var otherCandidate = VotedFor == id ? null : VotedFor;
        return new GetLeaderResult(LeaderId ?? otherCandidate);
    }

    private void BecomeFollower(Instant now, Effects<RaftMessage> effects)
    {
        if (State == RaftState.Follower)
        {
            return;
        }

        if (State == RaftState.Candidate)
        {
            effects.Print("Votes received");
        }

        State = RaftState.Follower;
        ResetTimer(now);
    }

    private void BecomeCandidate(Instant now, Effects<RaftMessage> effects)
    {
        State = RaftState.Candidate;
        EnterTerm(Term + 1);
        ResetTimer(now);
        PrintStateIfChanged(effects);
        SendToOthers(new RequestVote(Term, id), effects);
        VoteFor(id, effects);
        CountVote(Address.ForNode(id), now, effects);
    }

    private void CountVote(Address voter, Instant now, Effects<RaftMessage> effects)
    {
        if (State != RaftState.Candidate || now >= NextTickAt)
        {
            return;
        }

        _votesReceived.Add(voter);
        if (_votesReceived.Count > serverIds.Count / 2)
        {
            BecomeLeader(now, effects);
        }
    }

    private void BecomeLeader(Instant now, Effects<RaftMessage> effects)
    {
        effects.Print("Votes received");
        State = RaftState.Leader;
        LeaderId = id;
        SendHeartbeats(now, effects);
    }

    private void EnterTerm(long term)
    {
        Term = term;
        VotedFor = null;
        LeaderId = null;
        _votesReceived.Clear();
    }

    private void VoteFor(int candidateId, Effects<RaftMessage> effects)
    {
        VotedFor = candidateId;
        effects.Print($"Voted for node {candidateId}");
    }

    private void SendHeartbeats(Instant now, Effects<RaftMessage> effects)
    {
        SendToOthers(new AppendEntries(Term, id), effects);
        NextTickAt = now + HeartbeatInterval;
    }

    private void SendToOthers(RaftMessage message, Effects<RaftMessage> effects)
    {
        foreach (var peer in serverIds.Where(server => server != id))
        {
            effects.Send(Address.ForNode(peer), message);
        }
    }

    private void ChooseElectionTimeout() =>
        _electionTimeout = random.NextInRange(MinElectionTimeout, MaxElectionTimeout);

    /// <summary>Restarts the timer with the same timeout.</summary>
    private void ResetTimer(Instant now) => NextTickAt = now + _electionTimeout;

    private void PrintStateIfChanged(Effects<RaftMessage> effects)
    {
        if (_lastPrinted != (State, Term))
        {
            _lastPrinted = (State, Term);
            effects.Print($"I am a {State.ToString().ToLowerInvariant()}. Term: {Term}");
        }
    }
}
