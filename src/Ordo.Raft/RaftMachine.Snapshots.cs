using System;
using Ordo.Primitives;

namespace Ordo.Raft;

// Snapshot transfer (paper §7). This class decides which followers need a snapshot and sends the chunks. The caller
// reads, writes and installs the files.
public sealed partial class RaftMachine
{
    private LogIndex _latestSnapshotIndex;

    // The index up to which all members have the log. The leader computes it and sends it to the followers.
    private LogIndex _replicatedIndex;

    private long _appendedBytesAtLastLimitCheck;
    private long _lastSentSnapshotBytes;

    // On a leader, the metadata of the snapshot that is being sent.
    private SnapshotPart? _outgoingSnapshot;
    private bool _isSnapshotOpenPending;

    // On a follower, the metadata of the snapshot that is being received. The caller stores its bytes.
    private LogIndex _incomingSnapshotIndex;
    private Term _incomingSnapshotTerm;
    private long _incomingSnapshotTotalBytes;
    private long _snapshotReceivedOffset;
    private long _snapshotWrittenOffset;
    private Instant _incomingSnapshotRetryAt = Instant.DistantPast;

    /// <summary>
    /// Whether a follower needs a newer snapshot than this member has. The caller must then save one and call
    /// <see cref="CompactLog"/>. This happens only after <see cref="DiscardReplicatedEntries"/> or
    /// <see cref="DiscardEntriesOverLimit"/>.
    /// </summary>
    public bool NeedsNewSnapshot => Role == RaftRole.Leader && IsSnapshotBehindLog && IsSendingSnapshot();

    private bool IsSnapshotBehindLog => _latestSnapshotIndex < _log.LastCompactedIndex;

    /// <summary>Removes applied entries from memory if all members have them. They must stay on disk.</summary>
    /// <remarks>
    /// No current member will request these entries again, even from a new leader. A member that joins later needs a
    /// snapshot that includes them. See <see cref="NeedsNewSnapshot"/>.
    /// </remarks>
    public void DiscardReplicatedEntries()
    {
        // Compaction moves the remaining entries. Waiting until half of the log can go keeps the cost per entry
        // constant.
        var index = LogIndex.Min(_replicatedIndex, _lastApplied);
        if (index - _log.LastCompactedIndex >= _log.LastIndex - index)
        {
            _log.CompactTo(index);
        }
    }

    /// <summary>
    /// Removes the oldest applied entries from memory to keep <see cref="RaftOptions.MaxRetainedLogBytes"/>, even if a
    /// follower still needs them. They must stay on disk.
    /// </summary>
    public void DiscardEntriesOverLimit()
    {
        // A transfer starts again if the entries after its snapshot are discarded. A larger snapshot takes longer to
        // send, so under a fixed limit, even slow writes could keep a follower from ever catching up.
        var limitBytes = Math.Max(_options.MaxRetainedLogBytes, _lastSentSnapshotBytes);

        // The check visits every retained entry. Running it rarely keeps the cost per entry constant.
        var intervalBytes = limitBytes / 4;
        if (_log.TotalAppendedBytes - _appendedBytesAtLastLimitCheck < intervalBytes)
        {
            return;
        }

        _appendedBytesAtLastLimitCheck = _log.TotalAppendedBytes;
        var last = LogIndex.Min(_lastApplied, _log.FlushedIndex);
        _log.CompactTo(_log.FindCompactionIndex(last, int.MaxValue, limitBytes - intervalBytes));
    }

    /// <summary>Discards entries that a durable local snapshot includes.</summary>
    /// <remarks>
    /// The newest of those entries are kept, so that a follower that lags slightly can catch up without a snapshot.
    /// <paramref name="retainEntries"/> limits their number, and <paramref name="retainBytes"/> limits their size.
    /// </remarks>
    public void CompactLog(LogIndex snapshotIndex, int retainEntries, long retainBytes)
    {
        _latestSnapshotIndex = LogIndex.Max(_latestSnapshotIndex, snapshotIndex);
        var covered = LogIndex.Min(LogIndex.Min(snapshotIndex, _lastApplied), _log.LastIndex);
        var limit = _log.FindCompactionIndex(covered, retainEntries, retainBytes);
        if (_outgoingSnapshot is { } sending && IsSendingSnapshot())
        {
            // Keep the entries after the snapshot that is being sent. Without them, the follower would immediately need
            // another snapshot.
            limit = LogIndex.Min(limit, sending.Index);
        }

        _log.CompactTo(limit);
    }

    /// <summary>
    /// Receives the metadata of the snapshot to send. The caller opens that snapshot when
    /// <see cref="RaftEffects.ShouldOpenOutgoingSnapshot"/> is true.
    /// </summary>
    public void OnOutgoingSnapshotOpened(SnapshotPart snapshot)
    {
        _isSnapshotOpenPending = false;
        if (Role == RaftRole.Leader && IsSendingSnapshot() && _log.TermAt(snapshot.Index) is not null)
        {
            _outgoingSnapshot = snapshot;
            _lastSentSnapshotBytes = snapshot.TotalBytes;
        }
        else
        {
            _effects.ShouldCloseOutgoingSnapshot = true;
        }
    }

    /// <summary>Restarts all snapshot transfers after a damaged snapshot has been replaced.</summary>
    public void OnOutgoingSnapshotReplaced()
    {
        foreach (var progress in _memberProgress)
        {
            if (progress.Mode == ReplicationMode.Snapshot)
            {
                progress.BecomeSnapshot();
            }
        }

        _isSnapshotOpenPending = false;
        CloseOutgoingSnapshot();
    }

    /// <summary>Accepts a part that was requested in <see cref="RaftEffects.SnapshotPartsToRead"/>.</summary>
    public void OnSnapshotPartRead(MemberId to, SnapshotPart part)
    {
        if (FindFollowerProgress(to) is { IsSnapshotReadPending: true } progress)
        {
            progress.IsSnapshotReadPending = false;
            progress.BufferedSnapshotPart = part;
        }
    }

    /// <summary>Advances the log to a received snapshot, which must already be durable.</summary>
    /// <param name="members">The membership at that index, or null to use <see cref="RaftOptions.Voters"/>.</param>
    /// <returns>False if the index is already applied. The caller must then keep its current state.</returns>
    public bool TryInstallSnapshot(LogIndex index, Term term, Membership? members = null)
    {
        if (index >= _incomingSnapshotIndex)
        {
            _incomingSnapshotIndex = default;
        }

        if (index <= _lastApplied)
        {
            return false;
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
        _latestSnapshotIndex = index;
        _lastIndexMatchingLeader = LogIndex.Max(_lastIndexMatchingLeader, index);
        _isAppendAckDue = true;
        return true;
    }

    /// <summary>
    /// Reports to the leader that the snapshot is written up to <paramref name="endOffset"/>. The leader then sends
    /// more chunks.
    /// </summary>
    public void OnSnapshotPartWritten(LogIndex index, long endOffset)
    {
        if (
            index != _incomingSnapshotIndex
            || endOffset <= _snapshotWrittenOffset
            || endOffset > _snapshotReceivedOffset
        )
        {
            return; // The write belongs to an earlier transfer.
        }

        _snapshotWrittenOffset = endOffset;
        if (!Leader.IsNone)
        {
            SendSnapshotProgress(Leader);
        }
    }

    /// <summary>Abandons an incoming snapshot because the disk is full. The transfer restarts after a delay.</summary>
    public void OnIncomingSnapshotWriteFailed(LogIndex index, Instant now)
    {
        _now = now;
        _incomingSnapshotIndex = index == _incomingSnapshotIndex ? default : _incomingSnapshotIndex;
        _incomingSnapshotRetryAt = now + _options.SnapshotDiskFullRetryDelay;
    }

    /// <summary>
    /// Returns whether a responsive follower needs a snapshot. Unresponsive followers do not count, so they neither
    /// keep the file open nor delay compaction.
    /// </summary>
    private bool IsSendingSnapshot() =>
        Array.Exists(_memberProgress, p =>
            p is { Mode: ReplicationMode.Snapshot, WasActiveInLastTwoQuorumChecks: true }
        );

    /// <summary>Sends chunks until the in-flight limit is reached or the next part must be read from disk.</summary>
    private void SendSnapshotChunks(FollowerProgress follower)
    {
        if (follower.IsSnapshotSendPaused || !follower.WasActiveInLastTwoQuorumChecks)
        {
            return;
        }

        if (_outgoingSnapshot is not { } snapshot || snapshot.Index < _log.LastCompactedIndex)
        {
            _outgoingSnapshot = null;
            if (!_isSnapshotOpenPending && !IsSnapshotBehindLog)
            {
                _effects.ShouldOpenOutgoingSnapshot = true;
                _isSnapshotOpenPending = true;
            }

            follower.BecomeSnapshot();
            return;
        }

        follower.HeartbeatRoundAtLastProbeOrChunk = _heartbeatRound;
        while (!follower.IsSnapshotSendPaused)
        {
            var offset = Math.Min(follower.SnapshotSentOffset, snapshot.TotalBytes);
            var bytes =
                follower.BufferedSnapshotPart is { } part
                && part.Index == snapshot.Index
                && offset >= part.Offset
                && offset < part.EndOffset
                    ? part.Bytes[(int)(offset - part.Offset)..]
                    : default;
            if (bytes.IsEmpty && offset < snapshot.TotalBytes)
            {
                if (!follower.IsSnapshotReadPending)
                {
                    follower.IsSnapshotReadPending = true;
                    _effects.SnapshotPartsToRead.Add((follower.Member, offset));
                }

                return;
            }

            bytes = bytes[..Math.Min(_options.SnapshotChunkBytes, bytes.Length)];
            Send(
                follower.Member,
                new SnapshotChunk(Term, snapshot.Index, snapshot.Term, offset, snapshot.TotalBytes, bytes)
            );
            follower.SnapshotSentOffset = offset + bytes.Length;
            follower.IsSnapshotSendPaused =
                follower.IsSendingOneChunkAtATime
                || follower.SnapshotSentOffset >= snapshot.TotalBytes
                || follower.SnapshotSentOffset - follower.SnapshotAckedOffset
                    >= _options.MaxInflightSnapshotChunks * _options.SnapshotChunkBytes;
        }
    }

    private void UpdateReplicatedIndex()
    {
        _replicatedIndex = _log.FlushedIndex;
        foreach (var progress in _peerProgress)
        {
            _replicatedIndex = LogIndex.Min(_replicatedIndex, progress.MatchIndex);
        }
    }

    private void CloseOutgoingSnapshot()
    {
        _effects.ShouldCloseOutgoingSnapshot |= _outgoingSnapshot is not null;
        _outgoingSnapshot = null;
    }

    private void HandleSnapshotProgress(MemberId from, SnapshotProgress reply)
    {
        if (Role != RaftRole.Leader || FindFollowerProgress(from) is not { } progress)
        {
            return;
        }

        progress.IsRecentlyActive = true;
        if (
            progress.Mode == ReplicationMode.Snapshot
            && _outgoingSnapshot is { } snapshot
            && reply.LastIncludedIndex == snapshot.Index
            && reply.NextOffset != progress.SnapshotAckedOffset
        )
        {
            // The condition above ignores duplicate replies, which have an unchanged offset. Answering a duplicate
            // reply with a chunk would cause another duplicate reply, and so on until the transfer ends.
            progress.SnapshotSentOffset =
                reply.NextOffset < progress.SnapshotAckedOffset
                    ? reply.NextOffset
                    : Math.Max(progress.SnapshotSentOffset, reply.NextOffset);
            progress.SnapshotAckedOffset = reply.NextOffset;
            progress.IsSendingOneChunkAtATime = false;
            // After the last chunk, wait for the follower to install the snapshot and acknowledge it.
            progress.IsSnapshotSendPaused = progress.SnapshotSentOffset >= snapshot.TotalBytes;
        }
    }

    private void HandleSnapshotChunk(MemberId from, SnapshotChunk chunk)
    {
        OnLeaderContact(from);
        if (chunk.LastIncludedIndex <= _lastApplied)
        {
            _lastIndexMatchingLeader = LogIndex.Max(
                _lastIndexMatchingLeader,
                LogIndex.Min(chunk.LastIncludedIndex, CommitIndex)
            );
            _isAppendAckDue = true;
            return;
        }

        // Do not start a transfer on a full disk. A running transfer continues until a write fails. The caller then
        // deletes the partial snapshot file.
        if (
            chunk.TotalBytes < 0
            || (!_hasFreeSpace && chunk.LastIncludedIndex != _incomingSnapshotIndex)
            || _now < _incomingSnapshotRetryAt
        )
        {
            return; // The leader retries with one chunk in each heartbeat round.
        }

        if (
            chunk.LastIncludedIndex != _incomingSnapshotIndex
            || chunk.LastIncludedTerm != _incomingSnapshotTerm
            || chunk.TotalBytes != _incomingSnapshotTotalBytes
        )
        {
            (_incomingSnapshotIndex, _incomingSnapshotTerm, _incomingSnapshotTotalBytes) = (
                chunk.LastIncludedIndex,
                chunk.LastIncludedTerm,
                chunk.TotalBytes
            );
            _snapshotReceivedOffset = 0;
            _snapshotWrittenOffset = 0;
        }

        if (
            chunk.Offset == _snapshotReceivedOffset
            && chunk.Bytes.Length > 0
            && chunk.Bytes.Length <= chunk.TotalBytes - chunk.Offset
        )
        {
            _snapshotReceivedOffset += chunk.Bytes.Length;
            _effects.ReceivedSnapshotParts.Add(
                new SnapshotPart(
                    chunk.LastIncludedIndex,
                    chunk.LastIncludedTerm,
                    chunk.Offset,
                    chunk.TotalBytes,
                    chunk.Bytes
                )
            );
        }
        else
        {
            SendSnapshotProgress(from); // The chunk is a duplicate, or an earlier chunk was lost.
        }
    }

    private void SendSnapshotProgress(MemberId leader) =>
        Send(leader, new SnapshotProgress(Term, _incomingSnapshotIndex, _snapshotWrittenOffset));

    /// <summary>
    /// Discards a partly received snapshot. A new leader cannot resume the transfer, because its snapshot of the same
    /// index may have different bytes.
    /// </summary>
    private void AbortIncomingSnapshot()
    {
        if (_incomingSnapshotIndex > default(LogIndex))
        {
            _effects.ReceivedSnapshotParts.Add(
                new SnapshotPart(_incomingSnapshotIndex, _incomingSnapshotTerm, Offset: 0, TotalBytes: 0, default)
            );
            _incomingSnapshotIndex = default;
        }
    }
}
