using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>How the leader replicates its log to one follower.</summary>
internal enum ReplicationMode
{
    /// <summary>
    /// The leader searches for the last index at which the two logs match. It sends one append message, called a probe,
    /// and waits for the reply before it sends the next.
    /// </summary>
    Probe,

    /// <summary>The leader sends messages without waiting for replies, up to the in-flight limit.</summary>
    Pipeline,

    /// <summary>
    /// The follower may need compacted entries. The leader probes with <see cref="LogCompacted"/> until the follower
    /// acknowledges an index from which the leader's log continues, if necessary after installing a snapshot.
    /// </summary>
    Snapshot,
}

/// <summary>
/// The leader's state for one follower: nextIndex and matchIndex (paper figure 2), and the messages in flight.
/// </summary>
internal sealed class FollowerProgress(MemberId member)
{
    private readonly Queue<(LogIndex LastIndex, long Bytes)> _inflightAppends = new();

    public MemberId Member { get; } = member;

    public ReplicationMode Mode { get; private set; }

    /// <summary>The highest index that the follower has flushed and that is known to match the leader's log.</summary>
    public LogIndex MatchIndex { get; private set; }

    /// <summary>The next entry to send.</summary>
    public LogIndex NextIndex { get; private set; }

    /// <summary>
    /// Whether the leader awaits the reply to a probe. A probe is a message that tests where the logs match.
    /// </summary>
    public bool IsProbeInFlight { get; set; }

    /// <summary>The index of the last entry in the most recent probe.</summary>
    public LogIndex ProbeLastIndex { get; set; }

    /// <summary>Whether the follower has replied or forwarded commands since the last quorum check.</summary>
    public bool IsRecentlyActive { get; set; }

    /// <summary>
    /// The latest heartbeat round that the follower has acknowledged. The leader numbers its heartbeat broadcasts, and
    /// each broadcast is one round.
    /// </summary>
    public long AckedHeartbeatRound { get; set; }

    /// <summary>
    /// The last entry sent before heartbeat <see cref="LossDetectionHeartbeatRound"/>. If the reply to that heartbeat
    /// reports a lower index, the leader assumes that a message was lost.
    /// </summary>
    public LogIndex LastIndexSentBeforeHeartbeat { get; private set; }

    /// <summary>The heartbeat round whose reply is used to detect lost messages.</summary>
    public long LossDetectionHeartbeatRound { get; private set; }

    /// <summary>The highest commit index sent to the follower.</summary>
    public LogIndex SentCommitIndex { get; set; }

    /// <summary>
    /// The index that must be committed before this follower can answer its clients. The leader uses the index to
    /// decide whether to send the follower a new commit index immediately.
    /// </summary>
    public LogIndex CommitIndexAwaitedByClients { get; set; }

    /// <summary>The first entry of the latest read from the disk for this follower, or 0.</summary>
    public LogIndex IndexRequestedFromDisk { get; set; }

    /// <summary>
    /// The heartbeat round in which the last probe was sent. If the follower answers a later heartbeat before it
    /// answers that probe, the leader assumes that the probe was lost.
    /// </summary>
    public long HeartbeatRoundAtLastProbe { get; private set; }

    public int InflightAppendCount => _inflightAppends.Count;

    /// <summary>The total size of the entries in the unacknowledged append messages.</summary>
    public long InflightBytes { get; private set; }

    /// <summary>Resets the state, and starts probing at the end of the leader's log.</summary>
    public void ResetForNewTerm(LogIndex lastIndex)
    {
        MatchIndex = default;
        AckedHeartbeatRound = 0;
        IsRecentlyActive = true;
        SentCommitIndex = default;
        CommitIndexAwaitedByClients = default;
        LossDetectionHeartbeatRound = 0;
        BecomeProbe(lastIndex + 1);
    }

    public void OnProbeSent(long heartbeatRound)
    {
        IsProbeInFlight = true;
        HeartbeatRoundAtLastProbe = heartbeatRound;
    }

    /// <summary>
    /// Records the last entry sent before a heartbeat, so that the heartbeat's reply can reveal lost entries.
    /// </summary>
    public void OnHeartbeatSent(long round)
    {
        // The leader tracks one heartbeat round at a time to detect lost messages. Keep that round until the follower
        // has answered it. Reads can start rounds faster than a distant member replies. A leader that always tracked
        // the newest round might never detect a loss.
        if (AckedHeartbeatRound >= LossDetectionHeartbeatRound)
        {
            LossDetectionHeartbeatRound = round;
            LastIndexSentBeforeHeartbeat = NextIndex - 1;
        }
    }

    public void BecomeProbe(LogIndex nextIndex)
    {
        Mode = ReplicationMode.Probe;
        NextIndex = LogIndex.Max(nextIndex, MatchIndex + 1);
        LastIndexSentBeforeHeartbeat = default; // Otherwise, later replies would report the same loss again.
        IsProbeInFlight = false;
        ProbeLastIndex = default;
        ClearInflightAppends();
    }

    public void BecomeSnapshot()
    {
        Mode = ReplicationMode.Snapshot;
        IsProbeInFlight = false;
        ClearInflightAppends();
    }

    /// <summary>Records an in-flight message whose last entry is <paramref name="lastIndex"/>.</summary>
    public void OnEntriesSent(LogIndex lastIndex, long bytes)
    {
        NextIndex = lastIndex + 1;
        _inflightAppends.Enqueue((lastIndex, bytes));
        InflightBytes += bytes;
    }

    /// <summary>Records an acknowledgment, and returns whether the match index advanced.</summary>
    public bool TryAdvanceMatchIndex(LogIndex matchIndex)
    {
        while (_inflightAppends.TryPeek(out var sent) && sent.LastIndex <= matchIndex)
        {
            InflightBytes -= _inflightAppends.Dequeue().Bytes;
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
    /// Starts pipelining. The logs must match up to <paramref name="receivedIndex"/>, but the follower need not have
    /// flushed that far.
    /// </summary>
    public void BecomePipeline(LogIndex receivedIndex)
    {
        Mode = ReplicationMode.Pipeline;
        NextIndex = LogIndex.Max(MatchIndex, receivedIndex) + 1;
        ClearInflightAppends();
    }

    private void ClearInflightAppends()
    {
        _inflightAppends.Clear();
        InflightBytes = 0;
        IndexRequestedFromDisk = default;
    }
}
