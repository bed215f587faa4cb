using Ordo.Classics.Raft.Wire;
using Ordo.Machine;
using Ordo.Ordering;
using Ordo.Ordering.Raft;

namespace Ordo.Classics.Raft;

/// <summary>
/// A server without port and clock: the values, and the product's Raft machine speaking the calls of specs/s09 §3.
/// </summary>
/// <remarks>There is no disk: what is to be flushed counts as flushed at once.</remarks>
internal sealed class NodeMachine
{
    private readonly RaftConfig _config;
    private readonly MemberId _self;
    private readonly RaftMachine _raft;
    private readonly StateLines _lines;
    private readonly Dictionary<string, string> _values = [];
    private readonly Dictionary<LogIndex, (Term Term, TaskCompletionSource<bool> Done)> _writes = [];
    private List<PeerCall> _calls = [];
    private MemberId _vote;

    public NodeMachine(RaftConfig config, MemberId self, Action<string> print, ulong seed, Instant now)
    {
        (_config, _self, _lines) = (config, self, new StateLines(print));
        _raft = new RaftMachine(OptionsOf(config, self), RaftRecovery.Empty, seed, now);
        EndTurn();
    }

    public Instant NextTimer => _raft.NextTimer;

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

    public void Tick(Instant now)
    {
        _raft.Tick(now);
        EndTurn();
    }

    public RequestVoteResponse Answer(RequestVoteRequest request, Instant now) =>
        new()
        {
            Result =
                Receive(_config.MemberOf(request.CandidateId), RaftWire.Read(request), now)
                    is VoteReply { Granted: true },
            Term = Term,
        };

    public AppendEntriesResponse Answer(AppendEntriesRequest request, Instant now) =>
        new()
        {
            Success =
                !IsSecondLeader(request)
                && Receive(_config.MemberOf(request.LeaderId), RaftWire.Read(request), now) is AppendAccepted,
            Term = Term,
        };

    /// <summary>
    /// A term has one leader: whoever else says that he leads is a stranger, or was voted for by servers that forgot
    /// it.
    /// </summary>
    private bool IsSecondLeader(AppendEntriesRequest request) =>
        request.LeaderTerm == Term && !Leader.IsNone && Leader != _config.MemberOf(request.LeaderId);

    /// <summary>Takes a message, and gives the answer to it, if it has one.</summary>
    public RaftMessage? Receive(MemberId from, RaftMessage message, Instant now)
    {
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

    /// <summary>
    /// No pre-vote, no quorum check, no hints: others know none, and a leader without a majority goes on (specs/s09
    /// §5).
    /// </summary>
    private static RaftOptions OptionsOf(RaftConfig config, MemberId self) =>
        new()
        {
            Self = self,
            Voters = config.Members,
            ElectionTimeoutMin = TimeSpan.FromMilliseconds(150),
            ElectionTimeoutMax = TimeSpan.FromMilliseconds(300),
            HeartbeatInterval = TimeSpan.FromMilliseconds(50),
            ClosedLinkStagger = TimeSpan.Zero,
            PreVote = false,
            CheckQuorum = false,
            ConflictHints = false,
            FollowersForget = true,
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
            _lines.Look(_raft.Role, _raft.Term, _vote.IsNone ? null : _config[_vote].Id);
            _raft.Release();
            if (batch is not null)
            {
                _raft.Persisted(batch.Mark);
            }
        } while (batch is not null);
        return answer;
    }

    private void Apply(Ordering.Entry entry)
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
