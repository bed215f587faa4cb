using System;
using Ordo.Primitives;

namespace Ordo.Raft;

// Snapshots: paper §7. The machine decides who needs one and moves its pieces; the driver writes, reads and installs
// it.
public sealed partial class RaftMachine
{
    // Leader: the snapshot that is open for others, without its bytes.
    private SnapshotPart? _outgoingSnapshot;
    private bool _isSnapshotOpenPending;

    // Follower: the snapshot that is coming in. Its bytes are with the driver.
    private LogIndex _incomingSnapshotIndex;
    private Term _incomingSnapshotTerm;
    private long _incomingSnapshotTotalBytes;
    private long _snapshotReceivedOffset;
    private long _snapshotWrittenOffset;
    private Instant _incomingSnapshotRetryAt = Instant.DistantPast;

    /// <summary>A snapshot up to this index is durable here, so that entries up to it may go.</summary>
    /// <remarks>The last <paramref name="retainEntries"/> of them stay, as far as they weigh no more than
    /// <paramref name="retainBytes"/>: they spare a member that is a little behind the whole snapshot.</remarks>
    public void CompactLog(LogIndex snapshotIndex, int retainEntries, long retainBytes)
    {
        var covered = LogIndex.Min(LogIndex.Min(snapshotIndex, _lastApplied), _log.LastIndex);
        var limit = _log.FindCompactionIndex(covered, retainEntries, retainBytes);
        if (_outgoingSnapshot is { } sending && IsSendingSnapshot())
        {
            // Whoever gets it would need the next one if what comes behind it were gone by then. That has a limit, too.
            limit = LogIndex.Min(
                limit,
                LogIndex.Max(
                    sending.Index,
                    _log.FindCompactionIndex(covered, int.MaxValue, _options.MaxLogBytesDuringSnapshotTransfer)
                )
            );
        }

        _log.CompactTo(limit);
    }

    /// <summary>
    /// The snapshot asked for by <see cref="RaftEffects.ShouldOpenOutgoingSnapshot"/> is open; this says which one it is.
    /// </summary>
    public void OnOutgoingSnapshotOpened(SnapshotPart snapshot)
    {
        _isSnapshotOpenPending = false;
        if (Role == RaftRole.Leader && IsSendingSnapshot() && _log.TermAt(snapshot.Index) is not null)
        {
            _outgoingSnapshot = snapshot;
        }
        else
        {
            _effects.ShouldCloseOutgoingSnapshot = true;
        }
    }

    /// <summary>
    /// The open snapshot was damaged, and there is another one: whoever takes it begins anew with that.
    /// </summary>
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

    /// <summary>A part asked for by <see cref="RaftEffects.SnapshotPartsToRead"/>.</summary>
    public void OnSnapshotPartRead(MemberId to, SnapshotPart part)
    {
        if (FindFollowerProgress(to) is { IsSnapshotReadPending: true } progress)
        {
            progress.IsSnapshotReadPending = false;
            progress.BufferedSnapshotPart = part;
        }
    }

    /// <summary>
    /// The snapshot to install is durable. False: more was delivered meanwhile, so that it must not become the state.
    /// </summary>
    /// <param name="members">Who took part at that index; null for those of <see cref="RaftOptions.Voters"/>.</param>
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
            _log.CompactTo(index); // The log goes on beyond it (figure 13, rule 6): what follows stays.
        }
        else
        {
            _log.ResetToSnapshot(index, term);
        }

        RestoreMembershipFromSnapshot(index, members ?? new Membership(_options.Voters));

        CommitIndex = LogIndex.Max(CommitIndex, index);
        _lastApplied = index;
        _lastIndexMatchingLeader = LogIndex.Max(_lastIndexMatchingLeader, index);
        _isAppendAckDue = true;
        return true;
    }

    /// <summary>
    /// The disk has taken the parts of that snapshot up to <paramref name="endOffset"/>: the leader may send more.
    /// </summary>
    public void OnSnapshotPartWritten(LogIndex index, long endOffset)
    {
        if (
            index != _incomingSnapshotIndex
            || endOffset <= _snapshotWrittenOffset
            || endOffset > _snapshotReceivedOffset
        )
        {
            return; // It belongs to another leader's.
        }

        _snapshotWrittenOffset = endOffset;
        if (!Leader.IsNone)
        {
            SendSnapshotProgress(Leader);
        }
    }

    /// <summary>
    /// That snapshot could not be written for want of room: nothing changed, and after a while it is asked for again.
    /// </summary>
    public void OnIncomingSnapshotWriteFailed(LogIndex index, Instant now)
    {
        _now = now;
        _incomingSnapshotIndex = index == _incomingSnapshotIndex ? default : _incomingSnapshotIndex;
        _incomingSnapshotRetryAt = now + _options.SnapshotDiskFullRetryDelay;
    }

    /// <summary>A follower that does not answer takes nothing: neither an open file nor log is kept for it.</summary>
    private bool IsSendingSnapshot() =>
        Array.Exists(_memberProgress, p =>
            p is { Mode: ReplicationMode.Snapshot, WasActiveInLastTwoQuorumChecks: true }
        );

    /// <summary>Sends pieces until so many are under way that the follower always has one to take in.</summary>
    private void SendSnapshotChunks(FollowerProgress follower)
    {
        if (follower.IsSnapshotSendPaused || !follower.WasActiveInLastTwoQuorumChecks)
        {
            return;
        }

        if (_outgoingSnapshot is not { } snapshot || snapshot.Index < _log.LastCompactedIndex)
        {
            _outgoingSnapshot = null;
            _effects.ShouldOpenOutgoingSnapshot |= !_isSnapshotOpenPending;
            _isSnapshotOpenPending = true;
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
            // An answer that moves nothing is a second one to the same piece: answered by another piece, it would
            // double all that follow.
            progress.SnapshotSentOffset =
                reply.NextOffset < progress.SnapshotAckedOffset
                    ? reply.NextOffset
                    : Math.Max(progress.SnapshotSentOffset, reply.NextOffset);
            progress.SnapshotAckedOffset = reply.NextOffset;
            progress.IsSendingOneChunkAtATime = false;
            progress.IsSnapshotSendPaused = progress.SnapshotSentOffset >= snapshot.TotalBytes; // All under way: the acknowledgement comes after the install.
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

        // Without room none is begun; one under way ends when its file finds none, and then makes room again.
        if (
            chunk.TotalBytes < 0
            || (!_hasFreeSpace && chunk.LastIncludedIndex != _incomingSnapshotIndex)
            || _now < _incomingSnapshotRetryAt
        )
        {
            return; // The leader asks again with each round of heartbeats, with one piece.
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
            SendSnapshotProgress(from); // It came before, or one before it is lost.
        }
    }

    private void SendSnapshotProgress(MemberId leader) =>
        Send(leader, new SnapshotProgress(Term, _incomingSnapshotIndex, _snapshotWrittenOffset));

    /// <summary>
    /// Another leader's snapshot of the same index may have other bytes: its pieces do not go with these.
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
