using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>How the leader sends to one follower.</summary>
internal enum ReplicationMode
{
    /// <summary>One message, then wait for its answer: where the logs agree is not known yet.</summary>
    Probe,

    /// <summary>Messages follow each other without waiting, up to the window.</summary>
    Pipeline,

    /// <summary>The follower needs entries that are cut off; it gets a snapshot.</summary>
    Snapshot,
}

/// <summary>
/// What a leader knows of one follower (nextIndex and matchIndex of figure 2, and the window of messages under way).
/// </summary>
internal sealed class FollowerProgress(MemberId member)
{
    private readonly Queue<LogIndex> _inflightAppendLastIndexes = new();
    private bool _wasActiveInPreviousQuorumCheck;

    public MemberId Member { get; } = member;

    public ReplicationMode Mode { get; private set; }

    /// <summary>The log is known to agree and to be flushed there up to here.</summary>
    public LogIndex MatchIndex { get; private set; }

    /// <summary>The next entry to send.</summary>
    public LogIndex NextIndex { get; private set; }

    /// <summary>In <see cref="ReplicationMode.Probe"/>: the one message is under way.</summary>
    public bool IsProbeInFlight { get; set; }

    /// <summary>In <see cref="ReplicationMode.Probe"/>: the last entry that the message carried.</summary>
    public LogIndex ProbeLastIndex { get; set; }

    /// <summary>Heard from since the last quorum check.</summary>
    public bool IsRecentlyActive { get; set; }

    /// <summary>
    /// Heard from since the check before the last one: a silence right after a check gives nothing up.
    /// </summary>
    public bool WasActiveInLastTwoQuorumChecks => IsRecentlyActive || _wasActiveInPreviousQuorumCheck;

    /// <summary>The newest read round it confirmed.</summary>
    public long AckedHeartbeatRound { get; set; }

    /// <summary>
    /// The last entry sent before the heartbeat of <see cref="LossDetectionHeartbeatRound"/>: the answer must show it as received.
    /// </summary>
    public LogIndex LastIndexSentBeforeHeartbeat { get; private set; }

    /// <summary>The heartbeat whose answer is awaited to find what is lost.</summary>
    public long LossDetectionHeartbeatRound { get; private set; }

    /// <summary>The commit index that this follower was told.</summary>
    public LogIndex SentCommitIndex { get; set; }

    /// <summary>Clients of this follower wait until this index is committed.</summary>
    public LogIndex CommitIndexAwaitedByClients { get; set; }

    /// <summary>In <see cref="ReplicationMode.Snapshot"/>: so much of it is on the follower's disk.</summary>
    public long SnapshotAckedOffset { get; set; }

    /// <summary>So much of it is there or under way, and whether no more is sent for now.</summary>
    public long SnapshotSentOffset { get; set; }

    public bool IsSnapshotSendPaused { get; set; }

    /// <summary>The part of it that was read last, and whether the next one is being read.</summary>
    public SnapshotPart? BufferedSnapshotPart { get; set; }

    public bool IsSnapshotReadPending { get; set; }

    /// <summary>
    /// What was sent is lost, or the follower takes nothing for now: one piece is sent, and more once it has moved on.
    /// </summary>
    public bool IsSendingOneChunkAtATime { get; set; }

    /// <summary>
    /// The round of heartbeats behind which the probe or piece was sent: the answer to a later one shows a loss.
    /// </summary>
    public long HeartbeatRoundAtLastProbeOrChunk { get; set; }

    public int InflightAppendCount => _inflightAppendLastIndexes.Count;

    /// <summary>A new term: nothing is known but that the follower may have everything.</summary>
    public void ResetForNewTerm(LogIndex lastIndex)
    {
        MatchIndex = default;
        AckedHeartbeatRound = 0;
        IsRecentlyActive = true;
        _wasActiveInPreviousQuorumCheck = false;
        SentCommitIndex = default;
        CommitIndexAwaitedByClients = default;
        LastIndexSentBeforeHeartbeat = default;
        LossDetectionHeartbeatRound = 0;
        BecomeProbe(lastIndex + 1);
    }

    /// <summary>The follower has lost entries that it acknowledged: nothing is known to be there.</summary>
    public void ResetMatchIndexAndProbe()
    {
        MatchIndex = default;
        BecomeProbe(new LogIndex(1));
    }

    /// <summary>A quorum check begins to listen anew.</summary>
    public void StartNewQuorumCheckPeriod()
    {
        _wasActiveInPreviousQuorumCheck = IsRecentlyActive;
        IsRecentlyActive = false;
    }

    /// <summary>A heartbeat leaves behind everything sent so far.</summary>
    public void OnHeartbeatSent(long round)
    {
        if (AckedHeartbeatRound >= LossDetectionHeartbeatRound) // Rounds of reads may follow each other faster than a farther member answers.
        {
            LossDetectionHeartbeatRound = round;
            LastIndexSentBeforeHeartbeat = NextIndex - 1;
        }
    }

    public void BecomeProbe(LogIndex nextIndex)
    {
        Mode = ReplicationMode.Probe;
        NextIndex = LogIndex.Max(nextIndex, MatchIndex + 1);
        IsProbeInFlight = false;
        ProbeLastIndex = default;
        ClearSnapshotBuffer();
        _inflightAppendLastIndexes.Clear();
    }

    public void BecomeSnapshot()
    {
        Mode = ReplicationMode.Snapshot;
        SnapshotAckedOffset = 0;
        SnapshotSentOffset = 0;
        IsSnapshotSendPaused = false;
        IsSendingOneChunkAtATime = false;
        ClearSnapshotBuffer();
        _inflightAppendLastIndexes.Clear();
    }

    /// <summary>A message that ends at <paramref name="lastIndex"/> is on its way.</summary>
    public void OnEntriesSent(LogIndex lastIndex)
    {
        NextIndex = lastIndex + 1;
        _inflightAppendLastIndexes.Enqueue(lastIndex);
    }

    /// <summary>The follower has everything up to <paramref name="matchIndex"/>. True when that is news.</summary>
    public bool TryAdvanceMatchIndex(LogIndex matchIndex)
    {
        while (_inflightAppendLastIndexes.TryPeek(out var sent) && sent <= matchIndex)
        {
            _inflightAppendLastIndexes.Dequeue();
        }

        if (matchIndex <= MatchIndex)
        {
            return false;
        }

        MatchIndex = matchIndex;
        NextIndex = LogIndex.Max(NextIndex, matchIndex + 1);
        return true;
    }

    /// <summary>
    /// The logs agree up to <paramref name="receivedIndex"/>, flushed there or not: from now on messages follow each other.
    /// </summary>
    public void BecomePipeline(LogIndex receivedIndex)
    {
        Mode = ReplicationMode.Pipeline;
        NextIndex = LogIndex.Max(MatchIndex, receivedIndex) + 1;
        ClearSnapshotBuffer();
        _inflightAppendLastIndexes.Clear();
    }

    private void ClearSnapshotBuffer()
    {
        BufferedSnapshotPart = null;
        IsSnapshotReadPending = false;
    }
}
