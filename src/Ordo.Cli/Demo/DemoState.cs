using System.Diagnostics;
using Ordo.Cli.Bench;

namespace Ordo.Cli.Demo;

/// <summary>One kill of a leader and what came of it.</summary>
internal sealed record DemoKill(int Member, TimeSpan Gap, TimeSpan Wait, int Leader, TimeSpan Ready);

internal sealed record DemoMember(int Id, string Role, int Process);

/// <summary>What callers got so far, and how long they waited for it. Any thread may use it.</summary>
internal sealed class DemoState(Recorder recorder, int callers)
{
    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly Lock _lock = new();
    private readonly long[] _asked = new long[callers];
    private long _lastAt = Stopwatch.GetTimestamp();
    private TimeSpan _longestSilence;
    private TimeSpan _longestWait;
    private long _highest;

    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(_began);
    public TimeSpan Silence => Stopwatch.GetElapsedTime(Volatile.Read(ref _lastAt));
    public int Ids => recorder.Count;
    public long Highest => Volatile.Read(ref _highest);
    public bool IsFull => recorder.IsFull;

    /// <summary>What is wrong with the ids; asked for when no caller takes any more.</summary>
    public string? Fault() => recorder.Fault(step: 1);

    /// <summary>A caller, counted from 0, was given an id. False when there is no room for more.</summary>
    public bool Given(int caller, long id, long asked)
    {
        lock (_lock)
        {
            var now = Stopwatch.GetTimestamp();
            var (silence, wait) = (Stopwatch.GetElapsedTime(_lastAt, now), Stopwatch.GetElapsedTime(asked, now));
            _longestSilence = silence > _longestSilence ? silence : _longestSilence;
            _longestWait = wait > _longestWait ? wait : _longestWait;
            _lastAt = now;
            _asked[caller] = asked;
            _highest = Math.Max(_highest, id);
            return recorder.Add(id, wait);
        }
    }

    /// <summary>
    /// Whether each caller has got an id that it asked for after the timestamp, and so all that it waited for before.
    /// </summary>
    public bool AllWereServedSince(long timestamp)
    {
        lock (_lock)
        {
            return Array.TrueForAll(_asked, asked => asked > timestamp);
        }
    }

    public void ForgetWaits()
    {
        lock (_lock)
        {
            (_longestSilence, _longestWait) = (TimeSpan.Zero, TimeSpan.Zero);
        }
    }

    /// <summary>The longest time without an id since <see cref="ForgetWaits"/>, the present one included.</summary>
    public TimeSpan LongestSilence()
    {
        lock (_lock)
        {
            var present = Stopwatch.GetElapsedTime(_lastAt);
            return present > _longestSilence ? present : _longestSilence;
        }
    }

    /// <summary>
    /// The longest time that a caller waited for an id, of those that came since <see cref="ForgetWaits"/>.
    /// </summary>
    public TimeSpan LongestWait()
    {
        lock (_lock)
        {
            return _longestWait;
        }
    }
}
