using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>Decides whether a member has fallen behind its peers.</summary>
/// <remarks>
/// Lag is measured in time and not in entries, because a healthy member of a busy cluster is always many entries
/// behind. For example, suppose that a peer reports that it has applied entry 1,000. This member is behind if it has
/// still not applied that entry <see cref="MaxLag"/> later. The first report after a start gets no such allowance,
/// because the member cannot know how long ago the peer applied those entries.
/// </remarks>
internal sealed class LagDetector
{
    public static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(5);

    /// <summary>The shortest time between two samples, which limits their number.</summary>
    private static readonly TimeSpan SampleInterval = MaxLag / 20;

    private readonly Queue<(LogIndex Index, Instant DueAt)> _samples = new();
    private Instant _nextSampleAt = Instant.DistantPast;
    private LogIndex _highestIndex;
    private LogIndex? _dueIndex;

    public bool IsBehind(LogIndex appliedIndex) => appliedIndex < _dueIndex;

    public void OnPeerApplied(LogIndex index, Instant now)
    {
        _dueIndex ??= index;
        _highestIndex = LogIndex.Max(_highestIndex, index);
        if (now >= _nextSampleAt)
        {
            _nextSampleAt = now + SampleInterval;
            _samples.Enqueue((_highestIndex, now + MaxLag));
        }

        while (_samples.TryPeek(out var oldest) && oldest.DueAt <= now)
        {
            _dueIndex = _samples.Dequeue().Index;
        }
    }
}
