using System;
using Ordo.Primitives;

namespace Ordo.Raft;

// Log replication (paper §5.3 and §5.4.2), with batching, pipelining and parallel disk writes (thesis §10.2).
public sealed partial class RaftMachine
{
    private Instant _nextHeartbeatAt;
    private Instant _quorumCheckDeadline;
    private LogIndex _commitIndexAtLastHeartbeat;
    private LogIndex _termStartIndex;
    private long _uncommittedBytes;

    // Follower state, which is reset in each term.
    private LogIndex _lastIndexMatchingLeader;
    private LogIndex _leaderCommitIndex;
    private LogIndex _lastIndexAckedToLeader;
    private bool _isAppendAckDue;

    private Instant NextHeartbeatOrQuorumCheckAt => Instant.Min(_nextHeartbeatAt, _quorumCheckDeadline);

    /// <summary>Whether <see cref="TryPropose"/> would take a command now.</summary>
    public bool CanAcceptProposals =>
        Role == RaftRole.Leader
        && _leadershipTransferTarget.IsNone
        && !IsBacklogFull
        && _uncommittedBytes <= _options.MaxUncommittedBytes;

    /// <summary>
    /// Proposes a command. Returns false if this member is not the leader or is busy. The caller may then retry.
    /// </summary>
    /// <param name="notifyAll">
    /// Whether all members are notified as soon as the entry commits. If false, only the member that submitted the
    /// command is notified immediately.
    /// </param>
    public bool TryPropose(MemberId origin, ReadOnlyMemory<byte> command, bool notifyAll = false) =>
        TryAppendProposal(origin, command, EntryKind.Command, notifyAll);

    private bool TryAppendProposal(MemberId origin, ReadOnlyMemory<byte> command, EntryKind kind, bool notifyAll)
    {
        if (!CanAcceptProposals)
        {
            return false;
        }

        var entry = new RaftEntry(_log.LastIndex + 1, Term, kind, command);
        _log.Append(entry);
        TrackMembershipChange(entry);
        _uncommittedBytes += entry.EstimatedBytes;
        foreach (var progress in _memberProgress)
        {
            if (notifyAll || progress.Member == origin)
            {
                progress.CommitIndexAwaitedByClients = entry.Index;
            }
        }

        return true;
    }

    private void SendHeartbeats()
    {
        _heartbeatRound++;
        _nextHeartbeatAt = _now + _options.HeartbeatInterval;
        _commitIndexAtLastHeartbeat = CommitIndex;
        foreach (var progress in _peerProgress)
        {
            progress.OnHeartbeatSent(_heartbeatRound);
            progress.SentCommitIndex = LogIndex.Max(
                progress.SentCommitIndex,
                LogIndex.Min(CommitIndex, progress.MatchIndex)
            );
            Send(progress.Member, new Heartbeat(Term, LogIndex.Min(CommitIndex, progress.MatchIndex), _heartbeatRound));
        }
    }

    /// <summary>
    /// Commits up to the last entry that a quorum has flushed, if that entry is from the current term. An entry from an
    /// earlier term can still be overwritten even when a quorum has it (paper §5.4.2, figure 8).
    /// </summary>
    private void AdvanceCommitIndexByQuorum()
    {
        for (var voterIndex = 0; voterIndex < _voterProgress.Length; voterIndex++)
        {
            _matchIndexBuffer[voterIndex] = (
                _voterProgress[voterIndex].Member == _options.Self
                    ? _log.FlushedIndex
                    : _voterProgress[voterIndex].MatchIndex
            ).Value;
        }

        var quorumIndex = new LogIndex(_voters.ComputeQuorumIndex(_matchIndexBuffer));
        if (quorumIndex <= CommitIndex || _log.TermAt(quorumIndex) != Term)
        {
            return;
        }

        for (var index = CommitIndex + 1; index <= quorumIndex; index += 1)
        {
            _uncommittedBytes -= index > _termStartIndex ? _log[index].EstimatedBytes : 0;
        }

        AdvanceCommit(quorumIndex);
        StepDownIfRemoved();
    }

    private void ReplicateToFollowers()
    {
        foreach (var progress in _peerProgress)
        {
            SendEntries(progress);
            SendCommitNotice(progress);
        }

        SendTimeoutNowIfTargetCaughtUp();
    }

    private void SendEntries(FollowerProgress follower)
    {
        // A follower needs a snapshot if the leader cannot send its next entry. The leader has recent entries in memory
        // and older ones only on disk. It reads from the disk only for a follower whose log is known to match. A probe
        // is still searching for that match, so it can use only the entries in memory.
        var lastUnavailable = follower.Mode == ReplicationMode.Probe ? _log.LastCompactedIndex : _logStartIndex;
        if (follower.Mode != ReplicationMode.Snapshot && follower.NextIndex <= lastUnavailable)
        {
            follower.BecomeSnapshot();
        }

        switch (follower.Mode)
        {
            case ReplicationMode.Snapshot when !follower.IsProbeInFlight:
                Send(follower.Member, new LogCompacted(Term, _logStartIndex, CommitIndex));
                follower.OnProbeSent(_heartbeatRound);
                break;
            case ReplicationMode.Probe when !follower.IsProbeInFlight:
                follower.ProbeLastIndex = SendAppendEntries(follower, _log);
                follower.OnProbeSent(_heartbeatRound);
                break;
            case ReplicationMode.Pipeline when follower.NextIndex <= _log.LastCompactedIndex:
                RequestEntriesFromDisk(follower);
                break;
            case ReplicationMode.Pipeline:
                while (follower.NextIndex <= _log.LastIndex && HasCapacityToSend(follower))
                {
                    SendNextEntries(follower, _log);
                }

                break;
        }
    }

    private bool HasCapacityToSend(FollowerProgress follower) =>
        follower.InflightAppendCount < _options.MaxInflightAppends
        && follower.InflightBytes < _options.MaxInflightBytes;

    private void SendNextEntries(FollowerProgress follower, RaftLog log)
    {
        var last = SendAppendEntries(follower, log);
        follower.OnEntriesSent(last, log.MeasureEntries(follower.NextIndex, last));
    }

    private LogIndex SendAppendEntries(FollowerProgress follower, RaftLog log)
    {
        var previous = follower.NextIndex - 1;
        var previousTerm = log.TermAt(previous) ?? throw new RaftInvariantException($"Entry {previous} is compacted.");
        var entries = log.Slice(follower.NextIndex, _options.MaxAppendBytes);
        var last = previous + entries.Length;
        follower.SentCommitIndex = LogIndex.Max(follower.SentCommitIndex, LogIndex.Min(CommitIndex, last));
        Send(follower.Member, new AppendRequest(Term, previous, previousTerm, CommitIndex, entries));
        return last;
    }

    /// <summary>
    /// Sends a new commit index immediately to a follower whose clients are waiting for it. The follower need not have
    /// flushed the committed entries yet.
    /// </summary>
    private void SendCommitNotice(FollowerProgress follower)
    {
        var commitIndex = LogIndex.Min(
            CommitIndex,
            follower.Mode == ReplicationMode.Pipeline ? follower.NextIndex - 1 : follower.MatchIndex
        );
        if (commitIndex > follower.SentCommitIndex && follower.SentCommitIndex < follower.CommitIndexAwaitedByClients)
        {
            follower.SentCommitIndex = commitIndex;
            Send(follower.Member, new CommitNotice(Term, commitIndex));
        }
    }

    /// <summary>Implements the receiver rules of AppendEntries (paper figure 2).</summary>
    private void HandleAppendEntries(MemberId from, AppendRequest request)
    {
        OnLeaderContact(from);
        var previous = request.PrevLogIndex;
        var entries = request.Entries.Span;
        if (previous <= CommitIndex)
        {
            // Skip committed entries, some of which may already be compacted. The Leader Completeness Property
            // guarantees that they match the leader's log.
            var committedCount = (int)Math.Min(CommitIndex - previous, entries.Length);
            AssertCommittedEntryMatches(from, previous, request.PrevLogTerm);
            if (committedCount > 0)
            {
                AssertCommittedEntryMatches(from, entries[committedCount - 1].Index, entries[committedCount - 1].Term);
            }

            entries = entries[committedCount..];
            previous = CommitIndex;
        }
        else if (!_log.ContainsEntry(previous, request.PrevLogTerm))
        {
            Send(from, CreateAppendRejection(request));
            return;
        }

        AcceptEntries(entries);
        _lastIndexMatchingLeader = LogIndex.Max(_lastIndexMatchingLeader, previous + entries.Length);
        _isAppendAckDue = true;
        AdvanceCommit(LogIndex.Min(LogIndex.Max(request.LeaderCommit, _leaderCommitIndex), _lastIndexMatchingLeader));
    }

    /// <summary>
    /// Throws if the leader's log conflicts with a committed entry. This means that the leader was elected by members
    /// that had lost the entry.
    /// </summary>
    private void AssertCommittedEntryMatches(MemberId leader, LogIndex index, Term term)
    {
        // The term of a compacted entry is unknown, but terms never decrease along a log.
        var conflicts = _log.TermAt(index) is { } localTerm ? localTerm != term : term > _log.LastCompactedTerm;
        if (conflicts)
        {
            throw new RaftInvariantException(
                $"The log of leader {leader} conflicts with committed entry {index}, because data directories "
                    + "were rolled back to older copies. IDs may have been issued twice, so check your own records. "
                    + "Put the newest data directories back, and start all members together."
            );
        }
    }

    private void AcceptEntries(ReadOnlySpan<RaftEntry> entries)
    {
        foreach (var entry in entries)
        {
            if (_log.ContainsEntry(entry.Index, entry.Term))
            {
                continue;
            }

            if (entry.Index <= _log.LastIndex)
            {
                if (entry.Index <= CommitIndex)
                {
                    throw new RaftInvariantException(
                        $"Entry {entry.Index} cannot be replaced, because it is committed."
                    );
                }

                _log.TruncateAfter(entry.Index - 1);
                RevertMembershipAfter(entry.Index - 1);
            }

            _log.Append(entry);
            TrackMembershipChange(entry);
        }
    }

    private AppendRejected CreateAppendRejection(AppendRequest request)
    {
        if (!_options.UseConflictHints)
        {
            return new AppendRejected(Term, request.PrevLogIndex, default, default);
        }

        var hint = _log.FindLastIndexWithTermAtMost(request.PrevLogIndex, request.PrevLogTerm);
        return new AppendRejected(Term, request.PrevLogIndex, hint, _log.TermAt(hint) ?? default);
    }

    /// <summary>
    /// Acknowledges the entries that match the leader's log and are flushed. Unflushed entries are acknowledged in a
    /// later step.
    /// </summary>
    private void AcknowledgeFlushedEntries()
    {
        var flushed = GetIndexToAcknowledge();
        if (
            Leader.IsNone
            || (
                flushed <= _lastIndexAckedToLeader
                && !(_isAppendAckDue && _lastIndexMatchingLeader <= _log.FlushedIndex)
            )
        )
        {
            return;
        }

        _lastIndexAckedToLeader = flushed;
        _isAppendAckDue = false;
        Send(Leader, new AppendAccepted(Term, flushed));
    }

    private LogIndex GetIndexToAcknowledge()
    {
        var index = LogIndex.Min(_lastIndexMatchingLeader, _log.FlushedIndex);

        // Each acknowledgment lets the leader send more entries, so a follower delays it to slow the leader down. A
        // follower that catches up could otherwise receive a long log faster than it applies it, and run out of memory.
        // It therefore acknowledges entries that are already committed only once it has applied them. No client waits
        // for those acknowledgments.
        //
        // It acknowledges at once if an entry is not committed yet, because a commit may be waiting. It also does so
        // while applying is paused or awaits repair, because a quorum may need its log. Both exceptions end when too
        // many entries wait to be applied.
        var wantsMore = (index > CommitIndex || ApplyMode != ApplyMode.Running) && !IsBacklogFull;
        return wantsMore ? index : LogIndex.Max(_lastIndexAckedToLeader, LogIndex.Min(index, _lastApplied));
    }

    private void HandleAppendAccepted(MemberId from, AppendAccepted reply)
    {
        if (Role == RaftRole.Leader && FindFollowerProgress(from) is { } progress)
        {
            var probeArrived = progress.Mode == ReplicationMode.Probe && reply.MatchIndex >= progress.NextIndex - 1;
            UpdateFollowerProgress(
                progress,
                reply.MatchIndex,
                receivedIndex: probeArrived ? LogIndex.Max(reply.MatchIndex, progress.ProbeLastIndex) : reply.MatchIndex
            );
        }
    }

    /// <summary>
    /// Records how far a follower has flushed (<paramref name="matchIndex"/>) and how far it has received entries
    /// (<paramref name="receivedIndex"/>). Received entries are not sent again.
    /// </summary>
    private void UpdateFollowerProgress(FollowerProgress follower, LogIndex matchIndex, LogIndex receivedIndex)
    {
        if (matchIndex > _log.LastIndex)
        {
            throw new RaftInvariantException(
                $"Member {follower.Member} acknowledged index {matchIndex}, but the log ends at {_log.LastIndex}."
            );
        }

        follower.IsRecentlyActive = true;
        var advanced = follower.TryAdvanceMatchIndex(matchIndex);
        var logsMatch = follower.Mode switch
        {
            ReplicationMode.Probe => receivedIndex >= follower.NextIndex - 1 || advanced,
            ReplicationMode.Snapshot => follower.MatchIndex >= _logStartIndex,
            _ => false,
        };
        if (logsMatch)
        {
            follower.BecomePipeline(receivedIndex);
        }
    }

    private void HandleAppendRejected(MemberId from, AppendRejected reply)
    {
        if (Role != RaftRole.Leader || FindFollowerProgress(from) is not { } progress)
        {
            return;
        }

        progress.IsRecentlyActive = true;
        var stale = progress.Mode switch
        {
            ReplicationMode.Probe => reply.RejectedIndex != progress.NextIndex - 1,
            ReplicationMode.Pipeline => reply.RejectedIndex <= progress.MatchIndex,
            _ => true,
        };
        if (stale)
        {
            return;
        }

        var lastPossibleMatch = _options.UseConflictHints
            ? _log.FindLastIndexWithTermAtMost(LogIndex.Min(reply.HintIndex, reply.RejectedIndex - 1), reply.HintTerm)
            : reply.RejectedIndex - 1;
        progress.BecomeProbe(LogIndex.Max(lastPossibleMatch + 1, new LogIndex(1)));
    }

    private void HandleHeartbeat(MemberId from, Heartbeat heartbeat)
    {
        OnLeaderContact(from);
        AdvanceCommit(heartbeat.LeaderCommit);
        Send(from, new HeartbeatReply(Term, heartbeat.Round, _lastIndexMatchingLeader, GetIndexToAcknowledge()));
    }

    private void HandleCommitNotice(MemberId from, CommitNotice notice)
    {
        OnLeaderContact(from);
        _leaderCommitIndex = LogIndex.Max(_leaderCommitIndex, notice.LeaderCommit);
        AdvanceCommit(LogIndex.Min(_leaderCommitIndex, _lastIndexMatchingLeader));
    }

    private void HandleHeartbeatReply(MemberId from, HeartbeatReply reply)
    {
        if (Role != RaftRole.Leader || FindFollowerProgress(from) is not { } progress)
        {
            return;
        }

        progress.AckedHeartbeatRound = Math.Max(progress.AckedHeartbeatRound, reply.Round);
        UpdateFollowerProgress(progress, reply.MatchIndex, reply.ReceivedIndex);
        var lost =
            progress.Mode == ReplicationMode.Pipeline
                ? reply.Round >= progress.LossDetectionHeartbeatRound
                    && reply.ReceivedIndex < progress.LastIndexSentBeforeHeartbeat
                : reply.Round > progress.HeartbeatRoundAtLastProbe;
        if (lost)
        {
            ResendUnacknowledgedData(progress); // Data sent before the acknowledged heartbeat was lost.
        }
    }

    /// <summary>
    /// Rewinds a follower's progress after a possible message loss, so that unacknowledged data is sent again.
    /// </summary>
    private static void ResendUnacknowledgedData(FollowerProgress progress)
    {
        switch (progress.Mode)
        {
            case ReplicationMode.Snapshot or ReplicationMode.Probe:
                progress.IsProbeInFlight = false;
                break;
            case ReplicationMode.Pipeline:
                progress.BecomeProbe(progress.MatchIndex + 1);
                break;
        }
    }
}
