using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>Decides whether a member has fallen behind its peers.</summary>
/// <remarks>
/// Lag is measured in time, because a healthy member of a busy cluster is always many entries behind. An entry is due
/// <see cref="MaxLag"/> after a peer has reported applying it. The entries of the first report are due at once, because
/// a member that has just started cannot know how old they are.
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
