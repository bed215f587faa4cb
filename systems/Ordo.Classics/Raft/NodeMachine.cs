using Ordo.Classics.Raft.Wire;
using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Classics.Raft;

/// <summary>
/// One server of the Raft lab, without network or clock. It adapts <see cref="RaftMachine"/> to the lab's calls and
/// applies committed entries to a key-value map.
/// </summary>
/// <remarks>
/// There is no disk, so every write counts as flushed at once. <see cref="RaftMachine"/> trusts its peers and stops on
/// a message that Raft cannot produce. Here anyone can call, and foreign servers deviate from Raft, so each request is
/// validated first.
/// </remarks>
internal sealed class NodeMachine
{
    /// <summary>
    /// How far a request may raise the term. Terms have 32 bits on the wire, so one absurd value could otherwise use
    /// them all up. A server that really is further behind learns the term from the responses to its own requests.
    /// </summary>
    private const int MaxTermIncrease = 1_000_000;

    private static readonly TimeSpan ElectionTimeoutMin = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan ElectionTimeoutMax = TimeSpan.FromMilliseconds(300);

    private readonly RaftConfig _config;
    private readonly MemberId _self;
    private readonly RaftMachine _raft;
    private readonly SeededRandom _random;
    private readonly StateLines _lines;
    private readonly Action<string> _warn;
    private readonly Dictionary<string, string> _values = [];
    private readonly Dictionary<LogIndex, (Term Term, TaskCompletionSource<bool> Done)> _writes = [];
    private List<PeerCall> _calls = [];
    private MemberId _vote;
    private bool _hasWarnedOfConflict;

    // In the paper, a candidate whose timer expires starts the next election at once. In the lab, it first becomes a
    // follower for one more timeout. RaftMachine stays a candidate meanwhile, but gets neither ticks nor late votes.
    private Term? _lostElectionTerm;
    private Instant _nextElectionNotBefore = Instant.Never;

    /// <param name="print">Receives the lab's console lines.</param>
    /// <param name="warn">Receives warnings, which are not among those lines.</param>
    public NodeMachine(
        RaftConfig config,
        MemberId self,
        Action<string> print,
        Action<string> warn,
        ulong seed,
        Instant now
    )
    {
        _config = config;
        _self = self;
        _lines = new StateLines(print);
        _warn = warn;
        _random = new SeededRandom(seed);
        _raft = new RaftMachine(OptionsOf(config, self), RaftRecovery.Empty, _random.NextBits(), now);
        EndTurn();
    }

    public Instant NextTimer => Instant.Max(_raft.NextTimer, _nextElectionNotBefore);

    public int Term => (int)_raft.Term.Value;

    /// <summary>
    /// Who leads as far as known here, maybe this server; <see cref="MemberId.None"/> while nobody does.
    /// </summary>
    public MemberId Leader => _raft.Leader;

    /// <summary>
    /// The leader, or while one is elected whom this server voted for; null when that is nobody else.
    /// </summary>
    public RaftServer? LeaderToTell =>
        !Leader.IsNone ? _config[Leader]
        : !_vote.IsNone && _vote != _self ? _config[_vote]
        : null;

    /// <summary>What is committed and applied here.</summary>
    public IReadOnlyDictionary<string, string> Values => _values;

    private bool HasLostElection => _raft.Role == RaftRole.Candidate && _raft.Term == _lostElectionTerm;

    private RaftRole Role => HasLostElection ? RaftRole.Follower : _raft.Role;

    public void Tick(Instant now)
    {
        if (now < NextTimer)
        {
            return;
        }

        if (Role == RaftRole.Candidate)
        {
            _lostElectionTerm = _raft.Term;
            _nextElectionNotBefore = now + _random.Between(ElectionTimeoutMin, ElectionTimeoutMax);
        }
        else
        {
            _raft.Tick(now);
        }

        EndTurn();
    }

    public RequestVoteResponse Answer(RequestVoteRequest request, Instant now)
    {
        var candidate = _config.MemberOf(request.CandidateId);
        var granted =
            IsPlausible(candidate, request.CandidateTerm)
            && Receive(candidate, RaftWire.Read(request), now) is VoteReply { Granted: true };
        return new RequestVoteResponse { Term = Term, Result = granted };
    }

    public AppendEntriesResponse Answer(AppendEntriesRequest request, Instant now)
    {
        var accepted = TryAppend(request, now);
        return new AppendEntriesResponse { Term = Term, Success = accepted };
    }

    /// <summary>Passes a message to the state machine, and returns its response if there is one.</summary>
    public RaftMessage? Receive(MemberId from, RaftMessage message, Instant now)
    {
        if (HasLostElection && message is VoteReply && message.Term == _raft.Term)
        {
            return null;
        }

        _raft.Receive(from, message, now);
        return EndTurn();
    }

    /// <summary>
    /// Sets a value; only a leader can. The task tells once it is committed, or another entry is in its place.
    /// </summary>
    public Task<bool> SetAsync(string key, string value)
    {
        if (!_raft.TrySubmit(_self, RaftWire.SetCommand(key, value)))
        {
            return Task.FromResult(false);
        }

        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _writes[_raft.LastIndex] = (_raft.Term, done);
        EndTurn();
        return done.Task;
    }

    /// <summary>The calls to be made since the last time.</summary>
    public IReadOnlyList<PeerCall> TakeCalls()
    {
        var calls = _calls;
        _calls = [];
        return calls;
    }

    private bool TryAppend(AppendEntriesRequest request, Instant now)
    {
        var leader = _config.MemberOf(request.LeaderId);
        if (!IsPlausible(leader, request.LeaderTerm) || IsSecondLeader(leader, request.LeaderTerm))
        {
            return false;
        }

        var append = RaftWire.Read(request);
        if (RaftWire.HasValidEntries(request))
        {
            if (!ConflictsWithCommitted(append))
            {
                return Receive(leader, append, now) is AppendAccepted;
            }

            WarnOfConflict(request.LeaderId);
        }

        // The entries are rejected, but the request still counts as a heartbeat. Otherwise this server would time out
        // and depose the leader again and again.
        Receive(leader, new Heartbeat(append.Term, Commit: default, Round: 0), now);
        return false;
    }

    /// <summary>Checks that the sender is a configured server and the term is neither stale nor absurd.</summary>
    private bool IsPlausible(MemberId sender, int term) =>
        !sender.IsNone && term >= Math.Max(Term, 1) && term - Term <= MaxTermIncrease;

    /// <summary>A term can have a second leader only if a server restarted and then voted again in that term.</summary>
    private bool IsSecondLeader(MemberId sender, int term) => term == Term && !Leader.IsNone && Leader != sender;

    /// <summary>
    /// Checks whether the leader has another entry in the place of one that is committed here. This happens when it was
    /// elected by servers that restarted empty, or that acknowledged entries without storing them.
    /// </summary>
    private bool ConflictsWithCommitted(AppendRequest append)
    {
        return Conflicts(append.Previous, append.PreviousTerm)
            || append.Entries.ToArray().Any(entry => Conflicts(entry.Index, entry.Term));

        bool Conflicts(LogIndex index, Term term) => index <= _raft.CommitIndex && _raft.TermAt(index) != term;
    }

    private void WarnOfConflict(int leaderId)
    {
        if (!_hasWarnedOfConflict)
        {
            _hasWarnedOfConflict = true;
            _warn(
                $"The log of leader {leaderId} conflicts with entries that are committed here, so this server rejects "
                    + "it and keeps its own values. Restart this server to discard them."
            );
        }
    }

    /// <summary>
    /// The lab has no pre-vote and no conflict hints, and its leader keeps its role without a quorum. It has no no-op
    /// entries either, and its vote rule rejects some logs that Raft accepts, so a no-op is appended only when needed.
    /// </summary>
    private static RaftOptions OptionsOf(RaftConfig config, MemberId self) =>
        new()
        {
            Self = self,
            Voters = config.Members,
            ElectionTimeoutMin = ElectionTimeoutMin,
            ElectionTimeoutMax = ElectionTimeoutMax,
            HeartbeatInterval = TimeSpan.FromMilliseconds(50),
            ClosedLinkStagger = TimeSpan.Zero,
            PreVote = false,
            CheckQuorum = false,
            ConflictHints = false,
            FollowersForget = true,
            SkipNoOpWhenCommitted = true,
            MaxInflightAppends = 1,
        };

    /// <summary>Has everything done that the machine wants; gives its answer to whoever asked in this turn.</summary>
    private RaftMessage? EndTurn()
    {
        RaftMessage? answer = null;
        PersistBatch? batch;
        do
        {
            var effects = _raft.Collect(diskIdle: true);
            foreach (var (to, message) in effects.Messages)
            {
                if (message is VoteReply or AppendAccepted or AppendRejected)
                {
                    answer = (RaftMessage)message;
                }
                else if (
                    RaftWire.Call(to, message, _config[_self].Id, index => _raft.TermAt(index) ?? default) is { } call
                )
                {
                    _calls.Add(call);
                }
            }

            effects.Delivered.ForEach(Apply);
            batch = effects.Persist;
            _vote = batch?.Vote ?? _vote;
            _lines.Look(Role, _raft.Term, _vote.IsNone ? null : _config[_vote].Id);
            _raft.Release();
            if (batch is not null)
            {
                _raft.Persisted(batch.Mark);
            }
        } while (batch is not null);
        return answer;
    }

    private void Apply(Ordo.Raft.Entry entry)
    {
        if (RaftWire.ReadSet(entry) is var (key, value))
        {
            _values[key] = value;
        }

        if (_writes.Remove(entry.Index, out var write))
        {
            write.Done.SetResult(write.Term == entry.Term);
        }
    }
}
