using System;
using Ordo.Primitives;

namespace Ordo.Raft;

// Snapshots: paper §7. The machine decides who needs one and moves its pieces; the driver writes, reads and installs
// it.
public sealed partial class RaftMachine
{
    // Leader: the snapshot that is open for others, without its bytes.
    private SnapshotPart? _snapshot;
    private bool _snapshotAsked;

    // Follower: the snapshot that is coming in. Its bytes are with the driver.
    private LogIndex _incomingIndex;
    private Term _incomingTerm;
    private long _incomingTotal;
    private long _incomingEnd;
    private long _takenEnd;
    private Instant _noSnapshotBefore = Instant.Never;

    /// <summary>A snapshot up to this index is durable here, so that entries up to it may go.</summary>
    /// <remarks>The last <paramref name="keep"/> of them stay, as far as they weigh no more than
    /// <paramref name="keepBytes"/>: they spare a member that is a little behind the whole snapshot.</remarks>
    public void Compact(LogIndex snapshotIndex, int keep, long keepBytes)
    {
        var covered = LogIndex.Min(LogIndex.Min(snapshotIndex, _delivered), _log.Last);
        var limit = _log.StepBack(covered, keep, keepBytes);
        if (_snapshot is { } sending && AnyoneTakesSnapshot())
        {
            // Whoever gets it would need the next one if what comes behind it were gone by then. That has a limit, too.
            limit = LogIndex.Min(
                limit,
                LogIndex.Max(sending.Index, _log.StepBack(covered, int.MaxValue, _options.MaxKeptForSnapshot))
            );
        }

        _log.CompactTo(limit);
    }

    /// <summary>
    /// The snapshot asked for by <see cref="OrderEffects.WantSnapshot"/> is open; this says which one it is.
    /// </summary>
    public void SnapshotOpened(SnapshotPart snapshot)
    {
        _snapshotAsked = false;
        if (Role == RaftRole.Leader && AnyoneTakesSnapshot() && _log.TermAt(snapshot.Index) is not null)
        {
            _snapshot = snapshot;
        }
        else
        {
            _effects.SnapshotDone = true;
        }
    }

    /// <summary>
    /// The open snapshot was damaged, and there is another one: whoever takes it begins anew with that.
    /// </summary>
    public void SnapshotReplaced()
    {
        foreach (var progress in _progress)
        {
            if (progress.Mode == SendMode.Snapshot)
            {
                progress.StartSnapshot();
            }
        }

        _snapshotAsked = false;
        ForgetSnapshot();
    }

    /// <summary>A part asked for by <see cref="OrderEffects.SnapshotReads"/>.</summary>
    public void PartRead(MemberId to, SnapshotPart part)
    {
        if (ProgressOf(to) is { ReadPending: true } progress)
        {
            progress.ReadPending = false;
            progress.Part = part;
        }
    }

    /// <summary>
    /// The snapshot to install is durable. False: more was delivered meanwhile, so that it must not become the state.
    /// </summary>
    /// <param name="members">Who took part at that index; null for those of <see cref="RaftOptions.Voters"/>.</param>
    public bool SnapshotInstalled(LogIndex index, Term term, Membership? members = null)
    {
        if (index >= _incomingIndex)
        {
            _incomingIndex = default;
        }

        if (index <= _delivered)
        {
            return false;
        }

        if (_log.Matches(index, term))
        {
            _log.CompactTo(index); // The log goes on beyond it (figure 13, rule 6): what follows stays.
        }
        else
        {
            _log.Reset(index, term);
        }

        RestartMembersAt(index, members ?? new Membership(_options.Voters));

        CommitIndex = LogIndex.Max(CommitIndex, index);
        _delivered = index;
        _matched = LogIndex.Max(_matched, index);
        _acknowledgeDue = true;
        return true;
    }

    /// <summary>
    /// The disk has taken the parts of that snapshot up to <paramref name="end"/>: the leader may send more.
    /// </summary>
    public void PartTaken(LogIndex index, long end)
    {
        if (index != _incomingIndex || end <= _takenEnd || end > _incomingEnd)
        {
            return; // It belongs to another leader's.
        }

        _takenEnd = end;
        if (!Leader.IsNone)
        {
            AnswerChunks(Leader);
        }
    }

    /// <summary>
    /// That snapshot could not be written for want of room: nothing changed, and after a while it is asked for again.
    /// </summary>
    public void SnapshotRefused(LogIndex index, Instant now)
    {
        _now = now;
        _incomingIndex = index == _incomingIndex ? default : _incomingIndex;
        _noSnapshotBefore = now + _options.SnapshotRetryAfter;
    }

    /// <summary>A follower that does not answer takes nothing: neither an open file nor log is kept for it.</summary>
    private bool AnyoneTakesSnapshot() => Array.Exists(_progress, p => p is { Mode: SendMode.Snapshot, Answers: true });

    /// <summary>Sends pieces until so many are under way that the follower always has one to take in.</summary>
    private void SendChunks(Progress to)
    {
        if (to.ChunksSent || !to.Answers)
        {
            return;
        }

        if (_snapshot is not { } snapshot || snapshot.Index < _log.Base)
        {
            _snapshot = null;
            _effects.WantSnapshot |= !_snapshotAsked;
            _snapshotAsked = true;
            to.StartSnapshot();
            return;
        }

        to.SentInRound = _round;
        while (!to.ChunksSent)
        {
            var offset = Math.Min(to.SnapshotSent, snapshot.Total);
            var bytes =
                to.Part is { } part && part.Index == snapshot.Index && offset >= part.Offset && offset < part.End
                    ? part.Bytes[(int)(offset - part.Offset)..]
                    : default;
            if (bytes.IsEmpty && offset < snapshot.Total)
            {
                if (!to.ReadPending)
                {
                    to.ReadPending = true;
                    _effects.SnapshotReads.Add((to.Member, offset));
                }

                return;
            }

            bytes = bytes[..Math.Min(_options.SnapshotChunkBytes, bytes.Length)];
            Send(to.Member, new SnapshotChunk(Term, snapshot.Index, snapshot.Term, offset, snapshot.Total, bytes));
            to.SnapshotSent = offset + bytes.Length;
            to.ChunksSent =
                to.AsksWithOneChunk
                || to.SnapshotSent >= snapshot.Total
                || to.SnapshotSent - to.SnapshotOffset >= _options.SnapshotChunksUnderWay * _options.SnapshotChunkBytes;
        }
    }

    private void ForgetSnapshot()
    {
        _effects.SnapshotDone |= _snapshot is not null;
        _snapshot = null;
    }

    private void ChunkAnswered(MemberId from, SnapshotProgress reply)
    {
        if (Role != RaftRole.Leader || ProgressOf(from) is not { } progress)
        {
            return;
        }

        progress.Active = true;
        if (
            progress.Mode == SendMode.Snapshot
            && _snapshot is { } snapshot
            && reply.Index == snapshot.Index
            && reply.NextOffset != progress.SnapshotOffset
        )
        {
            // An answer that moves nothing is a second one to the same piece: answered by another piece, it would
            // double all that follow.
            progress.SnapshotSent =
                reply.NextOffset < progress.SnapshotOffset
                    ? reply.NextOffset
                    : Math.Max(progress.SnapshotSent, reply.NextOffset);
            progress.SnapshotOffset = reply.NextOffset;
            progress.AsksWithOneChunk = false;
            progress.ChunksSent = progress.SnapshotSent >= snapshot.Total; // All under way: the acknowledgement comes after the install.
        }
    }

    private void TakeChunk(MemberId from, SnapshotChunk chunk)
    {
        FollowLeader(from);
        if (chunk.Index <= _delivered)
        {
            _matched = LogIndex.Max(_matched, LogIndex.Min(chunk.Index, CommitIndex));
            _acknowledgeDue = true;
            return;
        }

        // Without room none is begun; one under way ends when its file finds none, and then makes room again.
        if (chunk.Total < 0 || (!_hasRoom && chunk.Index != _incomingIndex) || _now < _noSnapshotBefore)
        {
            return; // The leader asks again with each round of heartbeats, with one piece.
        }

        if (chunk.Index != _incomingIndex || chunk.IndexTerm != _incomingTerm || chunk.Total != _incomingTotal)
        {
            (_incomingIndex, _incomingTerm, _incomingTotal) = (chunk.Index, chunk.IndexTerm, chunk.Total);
            _incomingEnd = 0;
            _takenEnd = 0;
        }

        if (chunk.Offset == _incomingEnd && chunk.Bytes.Length > 0 && chunk.Bytes.Length <= chunk.Total - chunk.Offset)
        {
            _incomingEnd += chunk.Bytes.Length;
            _effects.Parts.Add(new SnapshotPart(chunk.Index, chunk.IndexTerm, chunk.Offset, chunk.Total, chunk.Bytes));
        }
        else
        {
            AnswerChunks(from); // It came before, or one before it is lost.
        }
    }

    private void AnswerChunks(MemberId leader) => Send(leader, new SnapshotProgress(Term, _incomingIndex, _takenEnd));

    /// <summary>
    /// Another leader's snapshot of the same index may have other bytes: its pieces do not go with these.
    /// </summary>
    private void ForgetIncoming()
    {
        if (_incomingIndex > default(LogIndex))
        {
            _effects.Parts.Add(new SnapshotPart(_incomingIndex, _incomingTerm, Offset: 0, Total: 0, default));
            _incomingIndex = default;
        }
    }
}
