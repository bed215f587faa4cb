using System;
using Ordo.Primitives;

namespace Ordo.Raft;

// Log replication: paper §5.3 and §5.4.2; batching, pipelining and writing in parallel to the disk: thesis §10.2.
public sealed partial class RaftMachine
{
    private Instant _heartbeatDue;
    private Instant _quorumDeadline;
    private LogIndex _committedAtHeartbeat;
    private LogIndex _termStart;
    private long _uncommittedBytes;

    // Follower: how far the log is known to equal the leader's, how far that is committed as told, and what of it was
    // acknowledged.
    private LogIndex _matched;
    private LogIndex _told;
    private LogIndex _acknowledged;
    private bool _acknowledgeDue;

    private Instant LeaderTimer => Instant.Min(_heartbeatDue, _quorumDeadline);

    /// <summary>Whether <see cref="TrySubmit"/> would take a command now.</summary>
    public bool AcceptsCommands =>
        Role == RaftRole.Leader && _transferTo.IsNone && _uncommittedBytes <= _options.MaxUncommittedBytes;

    /// <summary>
    /// Offers a command of a member. False when this one does not order or is too busy: it may be offered again.
    /// </summary>
    /// <param name="isNews">
    /// Whether somebody at any member may wait for it: then all hear at once that it is ordered.
    /// </param>
    public bool TrySubmit(MemberId origin, ReadOnlyMemory<byte> command, bool isNews = false) =>
        TryAppend(origin, command, EntryKind.Command, isNews);

    private bool TryAppend(MemberId origin, ReadOnlyMemory<byte> command, EntryKind kind, bool isNews)
    {
        if (!AcceptsCommands)
        {
            return false;
        }

        var entry = new Entry(_log.Last + 1, Term, kind, command);
        _log.Append(entry);
        Follow(entry);
        _uncommittedBytes += entry.Weight;
        foreach (var progress in _progress)
        {
            if (isNews || progress.Member == origin)
            {
                progress.CommitWanted = entry.Index;
            }
        }

        return true;
    }

    private void SendHeartbeats()
    {
        _round++;
        _heartbeatDue = _now + _options.HeartbeatInterval;
        _committedAtHeartbeat = CommitIndex;
        foreach (var progress in _others)
        {
            progress.MarkSent(_round);
            progress.CommitTold = LogIndex.Max(progress.CommitTold, LogIndex.Min(CommitIndex, progress.Match));
            Send(progress.Member, new Heartbeat(Term, LogIndex.Min(CommitIndex, progress.Match), _round));
        }
    }

    /// <summary>
    /// Commits what a majority has flushed, if it is of the own term (figure 8: never an older one by counting).
    /// </summary>
    private void AdvanceLeaderCommit()
    {
        for (var place = 0; place < _voting.Length; place++)
        {
            _matches[place] = (_voting[place].Member == _options.Self ? _log.Flushed : _voting[place].Match).Value;
        }

        var reached = new LogIndex(_voters.ReachedByMajority(_matches));
        if (reached <= CommitIndex || _log.TermAt(reached) != Term)
        {
            return;
        }

        for (var index = CommitIndex + 1; index <= reached; index += 1)
        {
            _uncommittedBytes -= index > _termStart ? _log[index].Weight : 0;
        }

        AdvanceCommit(reached);
        ResignIfRemoved();
    }

    private void SendToFollowers()
    {
        foreach (var progress in _others)
        {
            SendEntries(progress);
            TellCommit(progress);
        }

        ContinueTransfer();
        if (_snapshot is not null && !AnyoneTakesSnapshot())
        {
            ForgetSnapshot();
        }
    }

    private void SendEntries(Progress to)
    {
        if (to.Mode != SendMode.Snapshot && to.Next <= _log.Base)
        {
            to.StartSnapshot();
        }

        switch (to.Mode)
        {
            case SendMode.Snapshot:
                SendChunks(to);
                break;
            case SendMode.Probe when !to.ProbeSent:
                to.ProbeEnd = SendAppend(to);
                to.ProbeSent = true;
                to.SentInRound = _round;
                break;
            case SendMode.Pipeline:
                while (to.Next <= _log.Last && to.InflightCount < _options.MaxInflightAppends)
                {
                    to.Sent(SendAppend(to));
                }

                break;
        }
    }

    private LogIndex SendAppend(Progress to)
    {
        var previous = to.Next - 1;
        var previousTerm = _log.TermAt(previous) ?? throw new OrderInvariantException($"Entry {previous} is cut off.");
        var entries = _log.Slice(to.Next, _options.MaxAppendBytes);
        var last = previous + entries.Length;
        to.CommitTold = LogIndex.Max(to.CommitTold, LogIndex.Min(CommitIndex, last));
        Send(to.Member, new AppendRequest(Term, previous, previousTerm, CommitIndex, entries));
        return last;
    }

    /// <summary>
    /// Members with waiting clients hear of a new commit index at once, even before they have flushed so far.
    /// </summary>
    private void TellCommit(Progress to)
    {
        var known = LogIndex.Min(CommitIndex, to.Mode == SendMode.Pipeline ? to.Next - 1 : to.Match);
        if (known > to.CommitTold && to.CommitTold < to.CommitWanted)
        {
            to.CommitTold = known;
            Send(to.Member, new CommitNotice(Term, known));
        }
    }

    /// <summary>The AppendEntries receiver of figure 2.</summary>
    private void TakeEntries(MemberId from, AppendRequest request)
    {
        FollowLeader(from);
        var previous = request.Previous;
        var entries = request.Entries.Span;
        if (previous <= CommitIndex)
        {
            // What is committed agrees by the Leader Completeness Property, and some of it may be cut off here.
            var known = (int)Math.Min(CommitIndex - previous, entries.Length);
            ExpectOwnHistory(from, previous, request.PreviousTerm);
            if (known > 0)
            {
                ExpectOwnHistory(from, entries[known - 1].Index, entries[known - 1].Term);
            }

            entries = entries[known..];
            previous = CommitIndex;
        }
        else if (!_log.Matches(previous, request.PreviousTerm))
        {
            Send(from, Reject(request));
            return;
        }

        AppendNew(entries);
        _matched = LogIndex.Max(_matched, previous + entries.Length);
        _acknowledgeDue = true;
        AdvanceCommit(LogIndex.Min(LogIndex.Max(request.Commit, _told), _matched));
    }

    /// <summary>
    /// A leader with another entry in the place of a committed one has won by the votes of members that forgot it.
    /// </summary>
    private void ExpectOwnHistory(MemberId leader, LogIndex index, Term term)
    {
        if (_log.TermAt(index) is { } own && own != term)
        {
            throw new OrderInvariantException(
                $"Entry {index} is ordered for ever, and member {leader} leads with another one in its place: members were set back to older copies of their directories, and ids were given twice. "
                    + "See docs/OPERATIONS.md, \"Never restore a directory\"."
            );
        }
    }

    private void AppendNew(ReadOnlySpan<Entry> entries)
    {
        foreach (var entry in entries)
        {
            if (_log.Matches(entry.Index, entry.Term))
            {
                continue;
            }

            if (entry.Index <= _log.Last)
            {
                if (entry.Index <= CommitIndex)
                {
                    throw new OrderInvariantException($"Entry {entry.Index} is committed and would be replaced.");
                }

                _log.TruncateAfter(entry.Index - 1);
                ForgetMembersBehind(entry.Index - 1);
            }

            _log.Append(entry);
            Follow(entry);
        }
    }

    private AppendRejected Reject(AppendRequest request)
    {
        if (!_options.ConflictHints)
        {
            return new AppendRejected(Term, request.Previous, default, default);
        }

        var hint = _log.LastWithTermAtMost(request.Previous, request.PreviousTerm);
        return new AppendRejected(Term, request.Previous, hint, _log.TermAt(hint) ?? default);
    }

    /// <summary>
    /// Acknowledges what of the leader's log is flushed; with a flush still to come, it waits for that.
    /// </summary>
    private void AcknowledgeEntries()
    {
        var flushed = LogIndex.Min(_matched, _log.Flushed);
        if (Leader.IsNone || (flushed <= _acknowledged && !(_acknowledgeDue && _matched <= _log.Flushed)))
        {
            return;
        }

        _acknowledged = flushed;
        _acknowledgeDue = false;
        Send(Leader, new AppendAccepted(Term, flushed));
    }

    private void EntriesAccepted(MemberId from, AppendAccepted reply)
    {
        if (Role == RaftRole.Leader && ProgressOf(from) is { } progress)
        {
            var probeArrived = progress.Mode == SendMode.Probe && reply.Match >= progress.Next - 1;
            Acknowledged(
                progress,
                reply.Match,
                received: probeArrived ? LogIndex.Max(reply.Match, progress.ProbeEnd) : reply.Match
            );
        }
    }

    /// <summary>
    /// The follower has flushed up to one index and has up to another in memory: what it has need not be sent again.
    /// </summary>
    private void Acknowledged(Progress from, LogIndex match, LogIndex received)
    {
        if (match > _log.Last)
        {
            throw new OrderInvariantException(
                $"Member {from.Member} acknowledges {match}, the log ends at {_log.Last}."
            );
        }

        from.Active = true;
        var news = from.Acknowledge(match);
        var agrees = from.Mode switch
        {
            SendMode.Probe => received >= from.Next - 1 || news,
            SendMode.Snapshot => from.Match >= _log.Base,
            _ => false,
        };
        if (agrees)
        {
            from.StartPipeline(received);
        }
    }

    private void EntriesRejected(MemberId from, AppendRejected reply)
    {
        if (Role != RaftRole.Leader || ProgressOf(from) is not { } progress)
        {
            return;
        }

        progress.Active = true;
        if (_options.FollowersForget && reply.Rejected <= progress.Match)
        {
            progress.StartOver();
            return;
        }

        var stale = progress.Mode switch
        {
            SendMode.Probe => reply.Rejected != progress.Next - 1,
            SendMode.Pipeline => reply.Rejected <= progress.Match,
            _ => true,
        };
        if (stale)
        {
            return;
        }

        var agreed = _options.ConflictHints
            ? _log.LastWithTermAtMost(LogIndex.Min(reply.HintIndex, reply.Rejected - 1), reply.HintTerm)
            : reply.Rejected - 1;
        progress.StartProbe(LogIndex.Max(agreed + 1, new LogIndex(1)));
    }

    private void TakeHeartbeat(MemberId from, Heartbeat beat)
    {
        FollowLeader(from);
        AdvanceCommit(beat.Commit);
        Send(from, new HeartbeatReply(Term, beat.Round, _matched, LogIndex.Min(_matched, _log.Flushed)));
    }

    private void TakeCommit(MemberId from, CommitNotice notice)
    {
        FollowLeader(from);
        _told = LogIndex.Max(_told, notice.Commit);
        AdvanceCommit(LogIndex.Min(_told, _matched));
    }

    private void HeartbeatAnswered(MemberId from, HeartbeatReply reply)
    {
        if (Role != RaftRole.Leader || ProgressOf(from) is not { } progress)
        {
            return;
        }

        progress.Round = Math.Max(progress.Round, reply.Round);
        Acknowledged(progress, reply.Match, reply.Received);
        var lost =
            progress.Mode == SendMode.Pipeline
                ? reply.Round >= progress.MarkedRound && reply.Received < progress.SentAtMark
                : reply.Round > progress.SentInRound;
        if (lost)
        {
            RestartSending(progress); // What was sent before that heartbeat has not arrived.
        }
    }

    /// <summary>
    /// What is under way may be lost: a pipeline goes back to the match, and a probe asks for its own again.
    /// </summary>
    private static void RestartSending(Progress progress)
    {
        switch (progress.Mode)
        {
            case SendMode.Snapshot:
                progress.SnapshotSent = progress.SnapshotOffset;
                progress.ChunksSent = false;
                progress.AsksWithOneChunk = true;
                break;
            case SendMode.Probe:
                progress.ProbeSent = false;
                break;
            case SendMode.Pipeline:
                progress.StartProbe(progress.Match + 1);
                break;
        }
    }
}
