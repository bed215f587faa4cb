using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Decides when a member saves its next snapshot.</summary>
/// <remarks>
/// A snapshot writes the whole state. The log may therefore grow in proportion to the state, which keeps the cost per
/// command constant. However, replaying the log after a crash is much slower than loading a snapshot. A snapshot is
/// therefore also due after a fixed number of bytes or a fixed amount of work. For a very large state, those two limits
/// grow with the state too, and so does the time of a restart.
/// </remarks>
/// <param name="minBytes">How much the log must grow before <see cref="IsDue"/> is true.</param>
internal sealed class SnapshotSchedule(MemberId self, long minBytes)
{
    private const long QuicklyReplayedBytes = 256L * 1024 * 1024;
    private const long QuicklyReplayedWork = 2_000_000_000;
    private const int StateBytesPerLogByte = 4;
    private const int ReplayWorkPerStateByte = 4;

    /// <summary>The work of reading an entry and passing it to the state, which the state does not count.</summary>
    private const int WorkPerEntry = 2000;

    /// <summary>About how much disk bandwidth the snapshots of <see cref="IsOverdue"/> use on average.</summary>
    private const int OverdueBytesPerSecond = 1024 * 1024;

    private const int MinOverdueSeconds = 10;

    private long _replayWork;
    private Instant? _unsavedSince;

    /// <summary>The size of the entries that were applied since the last snapshot.</summary>
    public long AppliedBytes { get; private set; }

    public void OnApplied(int entryBytes, Instant now)
    {
        _unsavedSince ??= now;
        AppliedBytes += entryBytes;
        _replayWork += WorkPerEntry;
    }

    /// <summary>Counts an increase of <see cref="OrdoState.WorkDone"/>, which a replay would repeat.</summary>
    public void CountWork(long work) => _replayWork += work;

    public void OnSnapshotFailed(Instant now) => _unsavedSince ??= now;

    public void Reset()
    {
        _unsavedSince = null;
        AppliedBytes = 0;
        _replayWork = 0;
    }

    public bool IsDue(long stateBytes)
    {
        var maxBytes = Math.Clamp(QuicklyReplayedBytes, stateBytes / StateBytesPerLogByte, stateBytes);
        var maxWork = Math.Max(QuicklyReplayedWork, stateBytes * ReplayWorkPerStateByte);
        return AppliedBytes >= minBytes && (AppliedBytes >= Stagger(maxBytes) || _replayWork >= Stagger(maxWork));
    }

    /// <summary>
    /// Returns whether an applied entry has waited too long for a snapshot. This matters to a member without a local
    /// log, because only its snapshot remains if the log backend loses its data.
    /// </summary>
    public bool IsOverdue(long stateBytes, Instant now)
    {
        var maxSeconds = Math.Max(MinOverdueSeconds, stateBytes / OverdueBytesPerSecond);
        return _unsavedSince is { } since && now - since >= TimeSpan.FromSeconds(Stagger(maxSeconds));
    }

    /// <summary>
    /// Gives members with consecutive IDs different fractions of a limit, from 9/16 to 16/16. They then rarely write a
    /// large snapshot at the same time, which would slow down every quorum.
    /// </summary>
    private long Stagger(long limit) => limit * (16 - ((self.Value - 1) % 8)) / 16;
}
