using Ordo.Primitives;

namespace Ordo.Raft;

// Log compaction (paper §7). As in etcd-io/raft, the caller moves the snapshots between members, and this class only
// decides when one is needed. A follower catches up from one of three places:
//
//     snapshot   |   log on the leader's disk   |   log in the leader's memory
//          _logStartIndex                LastCompactedIndex
public sealed partial class RaftMachine
{
    // The caller can read all entries after this index from its disk.
    private LogIndex _logStartIndex;

    private long _appendedBytesAtLastEviction;

    // On a follower, the most recent message of this kind in the current term.
    private LogCompacted? _leaderLog;

    // An index that peers have reported as committed in this term or an earlier one. The log may end before it.
    private LogIndex _peerCommitIndex;

    /// <summary>
    /// The range in which a snapshot must end for this member to continue, or null if it needs none. The caller
    /// fetches such a snapshot, and calls <see cref="TryInstallSnapshot"/>.
    /// </summary>
    /// <remarks>
    /// The upper bound matters for safety. The leader may since have been replaced, and have saved entries that were
    /// committed in a later term. This member would acknowledge them to a leader in between, whose log differs. For the
    /// same reason, the current term must be durable before the snapshot is.
    /// </remarks>
    public (LogIndex Min, LogIndex Max)? NeededSnapshot
    {
        get
        {
            if (_flushedHardStateVersion != _hardStateVersion)
            {
                return null;
            }

            if (_leaderLog is { } log && CommitIndex < log.StartIndex)
            {
                return (log.StartIndex, log.LeaderCommit);
            }

            return ApplyMode == ApplyMode.AwaitingRepair
                ? (LogIndex.Max(_lastApplied, new LogIndex(1)), LogIndex.Max(CommitIndex, _peerCommitIndex))
                : null;
        }
    }

    /// <summary>
    /// Records that a peer had applied an index while it was in a term. A member can then repair its state even if it
    /// receives no more entries.
    /// </summary>
    public void OnPeerApplied(LogIndex index, Term peerTerm)
    {
        if (peerTerm <= Term)
        {
            _peerCommitIndex = LogIndex.Max(_peerCommitIndex, index);
        }
    }

    /// <summary>
    /// Discards the applied entries up to an index, which a durable snapshot must include. The caller may then delete
    /// them from its disk.
    /// </summary>
    public void CompactLog(LogIndex index)
    {
        if (index > _lastApplied)
        {
            throw new RaftInvariantException($"Cannot compact to {index}. The last applied entry is {_lastApplied}.");
        }

        _logStartIndex = LogIndex.Max(_logStartIndex, index);
        _log.CompactTo(index);
    }

    /// <summary>Advances the log to a received snapshot, which must already be durable.</summary>
    /// <param name="members">The membership at that index, or null to use <see cref="RaftOptions.Voters"/>.</param>
    /// <returns>False if the snapshot is too old. The caller must then keep its current state.</returns>
    public bool TryInstallSnapshot(LogIndex index, Term term, Membership? members = null)
    {
        if (index < _lastApplied || (index == _lastApplied && ApplyMode != ApplyMode.AwaitingRepair))
        {
            return false;
        }

        if (Role == RaftRole.Leader && index >= _termStartIndex)
        {
            BecomeFollower(Term, MemberId.None); // A leader's caller relies on applying each entry of the term.
        }

        if (_log.ContainsEntry(index, term))
        {
            _log.CompactTo(index); // Keep the entries after the snapshot (paper figure 13, rule 6).
        }
        else
        {
            _log.ResetToSnapshot(index, term);
        }

        RestoreMembershipFromSnapshot(index, members ?? new Membership(_options.Voters));

        CommitIndex = LogIndex.Max(CommitIndex, index);
        _lastApplied = index;
        _unappliedBytes = _log.MeasureEntries(index + 1, CommitIndex);
        _logStartIndex = index;
        _lastIndexMatchingLeader = LogIndex.Max(_lastIndexMatchingLeader, index);
        _isAppendAckDue = true;
        return true;
    }

    /// <summary>Sends entries that were requested in <see cref="RaftEffects.EntriesToRead"/>.</summary>
    /// <param name="entries">A log that holds the first requested entry, and any number of the others.</param>
    public void OnEntriesRead(MemberId to, RaftLog entries)
    {
        if (Role != RaftRole.Leader || FindFollowerProgress(to) is not { Mode: ReplicationMode.Pipeline } follower)
        {
            return;
        }

        // The follower's position may have changed during the read.
        while (follower.NextIndex > entries.LastCompactedIndex && follower.NextIndex <= entries.LastIndex)
        {
            SendNextEntries(follower, entries);
        }
    }

    /// <summary>Removes the oldest applied entries from memory. They remain on the disk.</summary>
    private void EvictAppliedEntries()
    {
        // Eviction visits every cached entry. Running it rarely keeps the cost per entry constant.
        var halfBytes = _options.MaxCachedLogBytes / 2;
        if (_log.TotalAppendedBytes - _appendedBytesAtLastEviction >= halfBytes)
        {
            _appendedBytesAtLastEviction = _log.TotalAppendedBytes;
            _log.CompactTo(_log.FindCompactionIndex(_lastApplied, retainedBytes: halfBytes));
        }
    }

    private void RequestEntriesFromDisk(FollowerProgress follower)
    {
        if (follower.IndexRequestedFromDisk != follower.NextIndex && HasCapacityToSend(follower))
        {
            follower.IndexRequestedFromDisk = follower.NextIndex;
            _effects.EntriesToRead.Add(new EntriesToRead(follower.Member, follower.NextIndex, _log.LastCompactedIndex));
        }
    }

    /// <summary>
    /// Acknowledges the committed entries, which match every leader's log. The leader continues after them if it can.
    /// Otherwise, <see cref="NeededSnapshot"/> is set.
    /// </summary>
    private void HandleLogCompacted(MemberId from, LogCompacted log)
    {
        OnLeaderContact(from);
        if (
            _leaderLog is null
            || (log.StartIndex >= _leaderLog.StartIndex && log.LeaderCommit >= _leaderLog.LeaderCommit)
        )
        {
            _leaderLog = log; // An older message that arrives late is ignored.
        }

        _lastIndexMatchingLeader = LogIndex.Max(_lastIndexMatchingLeader, LogIndex.Min(CommitIndex, log.LeaderCommit));
        _isAppendAckDue = true;
    }
}
