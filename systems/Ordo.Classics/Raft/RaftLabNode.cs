using Ordo.Classics.Raft.Wire;
using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Classics.Raft;

/// <summary>
/// One server of the Raft lab, without network or clock. It adapts <see cref="RaftMachine"/> to the lab's calls and
/// applies committed entries to a key-value map.
/// </summary>
/// <remarks>
/// There is no disk, so every write counts as flushed at once. <see cref="RaftMachine"/> trusts its peers, and stops if
/// a message violates the Raft protocol. This class validates each request first, because anyone can call the lab's
/// port and the original course project's servers deviate from Raft.
/// </remarks>
internal sealed class RaftLabNode
{
    /// <summary>
    /// How far one request may raise the term. Terms have 32 bits on the wire, so without this limit one forged request
    /// could raise the term to its maximum and prevent further elections. A server that really is further behind learns
    /// the current term from the responses to its own requests.
    /// </summary>
    private const int MaxTermIncrease = 1_000_000;

    private static readonly TimeSpan ElectionTimeoutMin = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan ElectionTimeoutMax = TimeSpan.FromMilliseconds(300);

    private readonly RaftClusterConfig _config;
    private readonly MemberId _ownMemberId;
    private readonly RaftMachine _raft;
    private readonly SeededRandom _random;
    private readonly StateChangePrinter _statePrinter;
    private readonly Action<string> _warn;
    private readonly Dictionary<string, string> _keyValueStore = [];
    private readonly Dictionary<LogIndex, (Term Term, TaskCompletionSource<bool> Completion)> _pendingWrites = [];
    private List<OutgoingPeerCall> _outgoingCalls = [];
    private MemberId _votedFor;
    private bool _hasWarnedOfLogConflict;

    // In the paper, a candidate whose timer expires starts the next election at once. In the lab, it first becomes a
    // follower for one more timeout. RaftMachine stays a candidate meanwhile, but gets neither ticks nor late votes.
    private Term? _timedOutCandidacyTerm;
    private Instant _nextElectionNotBefore = Instant.DistantPast;

    /// <param name="print">Receives the lab's console lines.</param>
    /// <param name="warn">Receives warnings, which are kept separate from the lab's console output.</param>
    public RaftLabNode(
        RaftClusterConfig config,
        MemberId self,
        Action<string> print,
        Action<string> warn,
        ulong seed,
        Instant now
    )
    {
        _config = config;
        _ownMemberId = self;
        _statePrinter = new StateChangePrinter(print);
        _warn = warn;
        _random = new SeededRandom(seed);
        _raft = new RaftMachine(CreateRaftOptions(config, self), RaftRecoveredState.Empty, _random.NextUInt64(), now);
        EndStep();
    }

    public Instant NextTickAt => Instant.Max(_raft.NextTickAt, _nextElectionNotBefore);

    public int Term => (int)_raft.Term.Value;

    /// <summary>
    /// The known leader, which may be this server, or <see cref="MemberId.None"/> if no leader is known.
    /// </summary>
    public MemberId LeaderId => _raft.Leader;

    /// <summary>
    /// The leader, if it is known. Otherwise, the server that this server voted for. Null if no leader is known and
    /// this server has not voted for another server.
    /// </summary>
    public RaftServerConfig? LeaderOrVotedForServer =>
        !LeaderId.IsNone ? _config[LeaderId]
        : !_votedFor.IsNone && _votedFor != _ownMemberId ? _config[_votedFor]
        : null;

    /// <summary>The committed values that this server has applied.</summary>
    public IReadOnlyDictionary<string, string> KeyValueStore => _keyValueStore;

    private bool HasCandidacyTimedOut => _raft.Role == RaftRole.Candidate && _raft.Term == _timedOutCandidacyTerm;

    private RaftRole Role => HasCandidacyTimedOut ? RaftRole.Follower : _raft.Role;

    public void Tick(Instant now)
    {
        if (now < NextTickAt)
        {
            return;
        }

        if (Role == RaftRole.Candidate)
        {
            _timedOutCandidacyTerm = _raft.Term;
            _nextElectionNotBefore = now + _random.NextInRange(ElectionTimeoutMin, ElectionTimeoutMax);
        }
        else
        {
            _raft.Tick(now);
        }

        EndStep();
    }

    public RequestVoteResponse HandleRequestVote(RequestVoteRequest request, Instant now)
    {
        var candidate = _config.FindMemberId(request.CandidateId);
        var granted =
            IsValidSenderAndTerm(candidate, request.CandidateTerm)
            && Receive(candidate, RaftMessageMapper.ToVoteRequest(request), now) is VoteReply { Granted: true };
        return new RequestVoteResponse { Term = Term, Result = granted };
    }

    public AppendEntriesResponse HandleAppendEntries(AppendEntriesRequest request, Instant now)
    {
        var accepted = TryAppendEntries(request, now);
        return new AppendEntriesResponse { Term = Term, Success = accepted };
    }

    /// <summary>Passes a message to the state machine, and returns its response if there is one.</summary>
    public RaftMessage? Receive(MemberId from, RaftMessage message, Instant now)
    {
        if (HasCandidacyTimedOut && message is VoteReply && message.Term == _raft.Term)
        {
            return null;
        }

        _raft.Receive(from, message, now);
        return EndStep();
    }

    /// <summary>
    /// Proposes a value, which only the leader can do. The task completes when the entry is committed or replaced.
    /// </summary>
    public Task<bool> SetValueAsync(string key, string value)
    {
        if (!_raft.TryPropose(_ownMemberId, RaftMessageMapper.EncodeSetCommand(key, value)))
        {
            return Task.FromResult(false);
        }

        var completion = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _pendingWrites[_raft.LastIndex] = (_raft.Term, completion);
        EndStep();
        return completion.Task;
    }

    /// <summary>Removes and returns the queued calls to other servers.</summary>
    public IReadOnlyList<OutgoingPeerCall> DrainOutgoingCalls()
    {
        var calls = _outgoingCalls;
        _outgoingCalls = [];
        return calls;
    }

    private bool TryAppendEntries(AppendEntriesRequest request, Instant now)
    {
        var leader = _config.FindMemberId(request.LeaderId);
        if (!IsValidSenderAndTerm(leader, request.LeaderTerm) || IsSecondLeaderInTerm(leader, request.LeaderTerm))
        {
            return false;
        }

        var append = RaftMessageMapper.ToAppendRequest(request);
        if (RaftMessageMapper.HasValidEntries(request))
        {
            if (!ConflictsWithCommitted(append))
            {
                return Receive(leader, append, now) is AppendAccepted;
            }

            WarnOfLogConflict(request.LeaderId);
        }

        // The entries are rejected, but the request still counts as a heartbeat. Otherwise this server would time out
        // and depose the leader again and again.
        Receive(leader, new Heartbeat(append.Term, LeaderCommit: default, Round: 0), now);
        return false;
    }

    /// <summary>
    /// Checks that the sender is a configured server, and that the term is neither stale nor too far ahead.
    /// </summary>
    private bool IsValidSenderAndTerm(MemberId sender, int term) =>
        !sender.IsNone && term >= Math.Max(Term, 1) && term - Term <= MaxTermIncrease;

    /// <summary>A term can have a second leader only if a server restarted and then voted again in that term.</summary>
    private bool IsSecondLeaderInTerm(MemberId sender, int term) =>
        term == Term && !LeaderId.IsNone && LeaderId != sender;

    /// <summary>
    /// Checks whether the leader's log conflicts with an entry that this server has committed. That can happen if the
    /// leader's voters lost their logs in a restart, or acknowledged entries without storing them.
    /// </summary>
    private bool ConflictsWithCommitted(AppendRequest append)
    {
        return Conflicts(append.PrevLogIndex, append.PrevLogTerm)
            || append.Entries.ToArray().Any(entry => Conflicts(entry.Index, entry.Term));

        bool Conflicts(LogIndex index, Term term) => index <= _raft.CommitIndex && _raft.TermAt(index) != term;
    }

    private void WarnOfLogConflict(int leaderId)
    {
        if (!_hasWarnedOfLogConflict)
        {
            _hasWarnedOfLogConflict = true;
            _warn(
                $"The log of leader {leaderId} conflicts with entries that this server has committed. This server "
                    + "therefore rejects the leader's log and keeps its own data. Restart this server to make it "
                    + "discard its data and follow the leader."
            );
        }
    }

    /// <summary>
    /// Configures Raft to match the course lab, which has no pre-vote, no conflict hints and no check that the leader
    /// still has a quorum. A new leader appends a no-op entry only if it has uncommitted entries. The lab's original
    /// servers never append no-op entries. They also deny votes to some candidates whose logs Raft considers up to
    /// date.
    /// </summary>
    private static RaftOptions CreateRaftOptions(RaftClusterConfig config, MemberId self) =>
        new()
        {
            Self = self,
            Voters = config.MemberIds,
            ElectionTimeoutMin = ElectionTimeoutMin,
            ElectionTimeoutMax = ElectionTimeoutMax,
            HeartbeatInterval = TimeSpan.FromMilliseconds(50),
            LeaderDisconnectElectionStagger = TimeSpan.Zero,
            PreVote = false,
            CheckQuorum = false,
            UseConflictHints = false,
            AllowFollowerLogLoss = true,
            SkipNoOpWhenLogIsFullyCommitted = true,
            MaxInflightAppends = 1,
        };

    /// <summary>Executes the state machine's effects, and returns its response to the current request.</summary>
    private RaftMessage? EndStep()
    {
        RaftMessage? response = null;
        PersistBatch? batch;
        do
        {
            var effects = _raft.EndStepAndCollectEffects(diskIdle: true);
            foreach (var (to, message) in effects.MessagesToSend)
            {
                if (message is VoteReply or AppendAccepted or AppendRejected)
                {
                    response = (RaftMessage)message;
                }
                else if (
                    RaftMessageMapper.ToPeerCall(to, message, _config[_ownMemberId].Id, index =>
                        _raft.TermAt(index) ?? default
                    ) is
                    { } call
                )
                {
                    _outgoingCalls.Add(call);
                }
            }

            effects.CommittedEntries.ForEach(ApplyEntry);
            batch = effects.BatchToPersist;
            _votedFor = batch?.VotedFor ?? _votedFor;
            _statePrinter.PrintChanges(Role, _raft.Term, _votedFor.IsNone ? null : _config[_votedFor].Id);
            _raft.ClearEffects();
            if (batch is not null)
            {
                _raft.OnPersisted(batch.PersistId);
            }
        } while (batch is not null);
        return response;
    }

    private void ApplyEntry(Ordo.Raft.RaftEntry entry)
    {
        if (RaftMessageMapper.DecodeSetCommand(entry) is var (key, value))
        {
            _keyValueStore[key] = value;
        }

        if (_pendingWrites.Remove(entry.Index, out var write))
        {
            write.Completion.SetResult(write.Term == entry.Term);
        }
    }
}
