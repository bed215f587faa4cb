using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Decides when a member saves its next snapshot.</summary>
/// <remarks>
/// <para>
/// A snapshot writes the working state. The log may therefore grow in proportion to that, which keeps the cost per
/// command constant. However, replaying the log after a crash is much slower than loading a snapshot. A snapshot is
/// therefore also due after a fixed number of bytes or a fixed amount of work. For a very large state, those two limits
/// grow with the state too, and so does the time of a restart.
/// </para>
/// <para>
/// A snapshot slows its member down. If only one member is saving, the others still form a fast quorum, so the members
/// take turns. Each has one turn in every <paramref name="minBytes"/> of <see cref="OrdoState.AppliedVolume"/>, and
/// uses it if a limit would be reached before its next turn. All members agree on that volume, so their turns stay
/// apart after a restart, a backup or a snapshot transfer.
/// </para>
/// </remarks>
/// <param name="minBytes">The interval for a small state, in bytes of the log or of the history's tail.</param>
internal sealed class SnapshotSchedule(MemberId self, long minBytes)
{
    private const long QuicklyReplayedBytes = 256L * 1024 * 1024;
    private const long QuicklyReplayedWork = 2_000_000_000;
    private const int StateBytesPerLogByte = 4;
    private const int ReplayWorkPerStateByte = 4;

    /// <summary>The work of reading an entry and passing it to the state, which the state does not count.</summary>
    private const int WorkPerEntry = 2000;

    /// <summary>
    /// Limits the disk bandwidth that the snapshots of <see cref="IsOverdue"/> use on average. For example, a state of
    /// 60 MiB is overdue after about 60 seconds.
    /// </summary>
    private const int OverdueBytesPerSecond = 1024 * 1024;

    private const int MinOverdueSeconds = 10;

    /// <summary>
    /// Converts work into bytes of log, so that a few small but expensive commands also complete the minimum interval.
    /// The default interval of 16 MiB corresponds to about 2 seconds of work.
    /// </summary>
    private const int WorkPerIntervalByte = 120;

    /// <summary>
    /// The tail is the history that was added since the last snapshot and is still in memory. With a large working
    /// state, a snapshot is due when the tail reaches half the size of that state. Applying pauses at twice that limit,
    /// so all tails together need about as much memory as the working state at most.
    /// </summary>
    private const int StateBytesPerTailByte = 2;

    /// <summary>
    /// Applying pauses when this many frozen tails wait to be stored. Each failed snapshot can leave one more in
    /// memory, and every lookup must search them all.
    /// </summary>
    private const int MaxFrozenTails = 4;

    // Deleted history leaves the disk only after a snapshot, so a deletion causes one after 30 seconds. For a large
    // state, the wait is longer, so that these snapshots write no more than 8 MiB per second on average.
    private const int MinReclaimSeconds = 30;
    private const int ReclaimBytesPerSecond = 8 * 1024 * 1024;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private long _replayWork;
    private Instant? _unsavedSince;
    private Instant? _deletedSince;
    private bool _isTurnDue;
    private Instant _lastEndedAt = Instant.DistantPast;

    /// <summary>The size of the entries that were applied since the last snapshot.</summary>
    public long AppliedBytes { get; private set; }

    /// <summary>When to repeat the last snapshot, or null if it has not failed.</summary>
    public Instant? RetryAt { get; private set; }

    public void OnApplied(int entryBytes, Instant now)
    {
        _unsavedSince ??= now;
        AppliedBytes += entryBytes;
        _replayWork += WorkPerEntry;
    }

    /// <summary>Counts an increase of <see cref="OrdoState.WorkDone"/>, which a replay would repeat.</summary>
    public void CountWork(long work) => _replayWork += work;

    public void OnSnapshotEnded(bool succeeded, Instant now)
    {
        _lastEndedAt = now;
        RetryAt = succeeded ? null : now + RetryDelay;
    }

    public void OnHistoryDeleted(Instant now) => _deletedSince ??= now;

    public void Reset()
    {
        _unsavedSince = null;
        _deletedSince = null;
        AppliedBytes = 0;
        _replayWork = 0;
        _isTurnDue = false;
    }

    /// <summary>Makes a snapshot due if this member's turn lies between two values of the applied volume.</summary>
    /// <param name="members">The cluster's members. Their turns are evenly spaced, in this order.</param>
    public void OnVolumeIncreased(
        (ulong Before, ulong After) volume,
        IReadOnlyList<MemberEntry> members,
        long tailBytes,
        long stateBytes
    )
    {
        var rank = 0;
        while (rank < members.Count && members[rank].Id != self)
        {
            rank++;
        }

        var interval = (ulong)minBytes;
        var offset = interval / (ulong)members.Count * (ulong)rank;
        if ((volume.Before + offset) / interval != (volume.After + offset) / interval)
        {
            _isTurnDue |=
                tailBytes + minBytes > GetTailLimit(stateBytes) || AppliedBytes + minBytes > GetLogLimit(stateBytes);
        }
    }

    public bool IsDue(long stateBytes)
    {
        var maxWork = Math.Max(QuicklyReplayedWork, stateBytes * ReplayWorkPerStateByte);
        var hasIntervalPassed =
            AppliedBytes >= AddTurnMargin(minBytes) || _replayWork / WorkPerIntervalByte >= minBytes;
        var hasReachedLimit = AppliedBytes >= GetLogLimit(stateBytes) || _replayWork >= Stagger(maxWork);
        return _isTurnDue || (hasIntervalPassed && hasReachedLimit);
    }

    /// <summary>Returns whether a member with low disk space should save a snapshot ahead of the schedule.</summary>
    /// <remarks>
    /// A snapshot frees the log, the deleted history, and the part of the old state file that holds deleted data. Space
    /// can stay low for a long time, so a small deletion waits a moment instead of causing one snapshot after another.
    /// </remarks>
    /// <param name="deletedStateBytes">How much the working state has shrunk since the last snapshot.</param>
    public bool WouldFreeSpace(long deletedStateBytes, Instant now) =>
        AppliedBytes + Math.Max(0, deletedStateBytes) >= minBytes
        || (_deletedSince is not null && now >= _lastEndedAt + RetryDelay);

    /// <summary>
    /// Returns whether the history needs a snapshot. It does if too much of it is in memory. It also does some time
    /// after a deletion, because the store learns only from a snapshot which items it may remove.
    /// </summary>
    public bool IsDueForHistory(HistoryLayers history, long stateBytes, Instant now) =>
        history.TailBytes >= Math.Max(AddTurnMargin(minBytes), GetTailLimit(stateBytes))
        || IsHistoryFull(history, stateBytes)
        || now - _deletedSince >= TimeSpan.FromSeconds(Math.Max(MinReclaimSeconds, stateBytes / ReclaimBytesPerSecond));

    /// <summary>Returns whether applying must pause until a snapshot has moved history from memory to disk.</summary>
    public bool IsHistoryFull(HistoryLayers history, long stateBytes) =>
        history.FrozenTails.Count >= MaxFrozenTails || MeasureTails(history) / 2 >= GetTailLimit(stateBytes);

    /// <summary>Returns whether new messages should wait, so that applying does not have to pause.</summary>
    /// <remarks>
    /// A pause stops all commands, including those that issue numbers, until the current snapshot is complete. That
    /// takes seconds for a large working state, so it is better to delay only the messages. A small state is saved so
    /// quickly that the pause is shorter than the delay would be, so this method returns false for it.
    /// </remarks>
    public bool IsHistoryNearlyFull(HistoryLayers history, long stateBytes) =>
        GetTailLimit(stateBytes) is var limit && limit > 2 * minBytes && MeasureTails(history) >= limit + (limit / 2);

    /// <summary>
    /// Returns whether an applied entry has waited too long for a snapshot. This matters to a member without a local
    /// log, because only its snapshot remains if the log backend loses its data.
    /// </summary>
    public bool IsOverdue(long stateBytes, Instant now)
    {
        var maxSeconds = Math.Max(MinOverdueSeconds, stateBytes / OverdueBytesPerSecond);
        return _unsavedSince is { } since && now - since >= TimeSpan.FromSeconds(Stagger(maxSeconds));
    }

    private static long MeasureTails(HistoryLayers history)
    {
        var frozen = history.FrozenTails;
        var bytes = history.TailBytes;
        for (var i = 0; i < frozen.Count; i++)
        {
            bytes += frozen[i].Items.SizeBytes;
        }

        return bytes;
    }

    /// <summary>
    /// Raises the interval by a quarter. The applied volume only approximates the sizes of the log and the tail, so
    /// without this margin, they could reach the interval just before the member's turn.
    /// </summary>
    private static long AddTurnMargin(long interval) => interval + (interval / 4);

    private long GetLogLimit(long stateBytes) =>
        Stagger(Math.Clamp(QuicklyReplayedBytes, stateBytes / StateBytesPerLogByte, stateBytes));

    private long GetTailLimit(long stateBytes) => Math.Max(minBytes, Stagger(stateBytes / StateBytesPerTailByte));

    /// <summary>
    /// Gives members with consecutive IDs different fractions of a limit, from 9/16 to 16/16. A large snapshot can take
    /// longer than a turn. With different limits, members still rarely write one at the same time.
    /// </summary>
    private long Stagger(long limit) => limit * (16 - ((self.Value - 1) % 8)) / 16;
}
