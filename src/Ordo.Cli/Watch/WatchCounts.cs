using Ordo.Client;

namespace Ordo.Cli.Watch;

/// <summary>What a watch has seen so far.</summary>
internal sealed class WatchCounts(TimeProvider clock)
{
    /// <summary>
    /// An answer that takes longer than this is a gap: no healthy cluster on one site needs a tenth of a second.
    /// </summary>
    public static readonly TimeSpan GapLimit = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan RateWindow = TimeSpan.FromSeconds(1);

    private readonly long _began = clock.GetTimestamp();
    private readonly Queue<(long At, int Ids)> _recent = new();
    private int _recentIds;
    private TimeSpan _waited;
    private long _answers;

    public long Ids { get; private set; }
    public long? Last { get; private set; }
    public int Gaps { get; private set; }
    public int Failures { get; private set; }
    public int Unknown { get; private set; } // Requests that may have got ids that nobody has seen.

    public TimeSpan Took { get; private set; } // The newest answer.
    public TimeSpan Longest { get; private set; }
    public TimeSpan Mean => _answers == 0 ? TimeSpan.Zero : _waited / _answers;
    public TimeSpan Elapsed => clock.GetElapsedTime(_began);

    /// <summary>Ids a second: of the last second, or of the whole time as long as that is shorter.</summary>
    public double Rate
    {
        get
        {
            DropOld();
            var window = Math.Clamp(Elapsed.TotalSeconds, 0.001, RateWindow.TotalSeconds);
            return _recentIds / window;
        }
    }

    public void Answered(in IdRange ids, TimeSpan took)
    {
        Ids += ids.Count;
        Last = ids.Last;
        Took = took;
        _waited += took;
        _answers++;
        Longest = took > Longest ? took : Longest;
        Gaps += took > GapLimit ? 1 : 0;
        _recent.Enqueue((clock.GetTimestamp(), ids.Count));
        _recentIds += ids.Count;
        DropOld();
    }

    public void Failed() => Failures++;

    public void WasUnknown() => Unknown++;

    private void DropOld()
    {
        while (_recent.TryPeek(out var oldest) && clock.GetElapsedTime(oldest.At) > RateWindow)
        {
            _recentIds -= oldest.Ids;
            _recent.Dequeue();
        }
    }
}
