using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>Finds out from the peers' statuses whether one of them is far behind this member and catching up.</summary>
/// <remarks>
/// The distance is measured in counted work, which includes the size of the entries. The detector sets a mark in the
/// log after each fixed amount of work. A peer lags if it has more than a few marks still to pass.
/// </remarks>
internal sealed class LagDetector
{
    /// <summary>About 50 milliseconds, or at most 6 MB of entries.</summary>
    private const long WorkPerMark = 50_000_000;

    private const int ToleratedMarks = 2;

    /// <summary>A peer that sends no status for this long counts as dead or frozen.</summary>
    private static readonly TimeSpan StatusLifetime = TimeSpan.FromSeconds(2);

    /// <summary>
    /// A peer that applies nothing for this long counts as stuck, for example on a full disk. Until then, it may be
    /// receiving a snapshot.
    /// </summary>
    private static readonly TimeSpan ProgressTimeout = TimeSpan.FromMinutes(2);

    private readonly Queue<(LogIndex Index, Instant DueAt)> _marks = new();
    private readonly Dictionary<MemberId, Peer> _peers = [];
    private LogIndex _requiredIndex;
    private long _workSinceMark;

    private sealed record Peer(LogIndex AppliedIndex, Instant BehindSince, Instant LagsUntil);

    /// <summary>The time until which some peer counts as lagging, unless a newer status says otherwise.</summary>
    public Instant LagsUntil { get; private set; } = Instant.DistantPast;

    /// <summary>Counts the work of one step. Returns whether that has set a mark.</summary>
    /// <param name="statusDelay">See <see cref="ILogBackend.StatusDelay"/>.</param>
    public bool CountWork(long work, LogIndex appliedIndex, Instant now, TimeSpan statusDelay)
    {
        _workSinceMark += work;
        var isMarkDue = _workSinceMark >= WorkPerMark;
        if (isMarkDue)
        {
            _workSinceMark = 0;
            _marks.Enqueue((appliedIndex, now + statusDelay));
        }

        while (_marks.Count > ToleratedMarks && _marks.Peek().DueAt <= now)
        {
            _requiredIndex = _marks.Dequeue().Index;
        }

        return isMarkDue;
    }

    public void OnPeerStatus(MemberId from, LogIndex appliedIndex, Instant now)
    {
        if (appliedIndex >= _requiredIndex)
        {
            RemovePeer(from);
            return;
        }

        var known = _peers.GetValueOrDefault(from);
        var since = known is not null && known.AppliedIndex == appliedIndex ? known.BehindSince : now;
        _peers[from] = new Peer(appliedIndex, since, Instant.Min(now + StatusLifetime, since + ProgressTimeout));
        LagsUntil = Instant.Max(LagsUntil, _peers[from].LagsUntil);
    }

    public void RemovePeer(MemberId member)
    {
        if (_peers.Remove(member))
        {
            LagsUntil = _peers.Values.Select(peer => peer.LagsUntil).Aggregate(Instant.DistantPast, Instant.Max);
        }
    }
}
