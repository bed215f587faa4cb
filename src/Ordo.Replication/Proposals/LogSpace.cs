using System.Runtime.InteropServices;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// Shares a log of limited size, such as one in etcd, among the users. Until a backend reports a size, there is no
/// limit.
/// </summary>
/// <remarks>
/// <para>
/// A <see cref="CommandSource"/> may write while its recent usage is below an allowance that shrinks with the free
/// space (compare Choudhury and Hahne, "Dynamic Queue Length Thresholds for Shared-Memory Packet Switches", 1998). The
/// sources that have written the most are thus refused first. One source can fill about 78% of the space. A second one
/// can then fill it to 91%, and a third one to 95%.
/// </para>
/// <para>
/// Each member counts the entries of all members, so a user gains nothing by sending commands to several members.
/// </para>
/// </remarks>
internal sealed class LogSpace
{
    /// <summary>
    /// No source is refused while at least this fraction of the log is free. Below it, the allowance shrinks with the
    /// square of the free space. For example, with an eighth free, a source may use a quarter of the capacity.
    /// </summary>
    private const double ScarceFraction = 1.0 / 4;

    /// <summary>
    /// The fraction of free space at which the allowance stops shrinking. The free space is only an estimate, so light
    /// users continue until the backend itself finds that the log is full.
    /// </summary>
    private const double ExhaustedFraction = 1.0 / 64;

    /// <summary>
    /// Each report multiplies the recorded usage of every source by this factor, so that old writes count less and
    /// less. At one report a second, the usage halves in 12 minutes.
    /// </summary>
    private const double DecayPerReport = 0.999;

    /// <summary>
    /// This is just below two batches of 1 MB. A member writes only one batch to etcd at a time. More bytes in flight
    /// would only wait behind that batch, where other users' commands can no longer overtake them.
    /// </summary>
    private const long MaxUsefulBytesInFlight = 1_800_000;

    private readonly Dictionary<CommandSource, long> _usedBytesBySource = [];
    private long _capacityBytes;
    private int _memberCount;

    // Two estimates of the size of the log. Each is a reported size plus the entries that were applied since that
    // report. The latest report may have been measured before some writes that this member has already applied. The
    // estimate from the previous report includes those, so the larger of the two counts.
    private long _usedBytesByLatestReport;
    private long _usedBytesByPreviousReport;

    public static Failure ShareUsedFailure { get; } =
        new(
            FailureKind.Unavailable,
            "The log backend is nearly full, and this user has used up their share of its space. Retry after the "
                + "backend's next compaction, or write less."
        );

    /// <summary>How many bytes each member may have in flight without risk that together they fill the log.</summary>
    /// <remarks>If the space is limited, this is also at most <see cref="MaxUsefulBytesInFlight"/>.</remarks>
    public long MaxBytesInFlight =>
        IsLimited ? (long)Math.Min(GetFreeBytes(after: 0) / (4 * _memberCount), MaxUsefulBytesInFlight) : int.MaxValue;

    /// <summary>
    /// Returns whether to save a snapshot early, so that the log can be trimmed. This is the case if the log is more
    /// than half full, and the snapshot would free more than an eighth of its capacity.
    /// </summary>
    public bool ShouldSaveSnapshot(long bytesSinceSnapshot) => IsHalfFull && bytesSinceSnapshot > _capacityBytes / 8;

    /// <summary>
    /// How much of the log may be kept for members that lag behind. It is half of the capacity while space is ample. It
    /// drops to 0 once space is so scarce that commands could be refused, because those are more important.
    /// </summary>
    public long MaxRetainedBytes
    {
        get
        {
            if (!IsLimited)
            {
                return long.MaxValue;
            }

            return GetFreeBytes(after: 0) > _capacityBytes * ScarceFraction ? _capacityBytes / 2 : 0;
        }
    }

    public bool IsHalfFull => IsLimited && _usedBytesByLatestReport > _capacityBytes / 2;

    private bool IsLimited => _capacityBytes > 0;

    /// <summary>Records the size of the log, which a backend should measure once a second.</summary>
    public void Report(long usedBytes, long capacityBytes, int memberCount)
    {
        _capacityBytes = capacityBytes;
        _memberCount = memberCount;
        _usedBytesByPreviousReport = _usedBytesByLatestReport;
        _usedBytesByLatestReport = usedBytes;

        // Reduce the recorded usage of each source. A compaction may also have shrunk the log, so scale the usage down
        // until its sum is no more than the space that is now in use.
        var countedBytes = Math.Max(1, _usedBytesBySource.Values.Sum());
        var factor = Math.Min(DecayPerReport, (_capacityBytes - GetFreeBytes(after: 0)) / countedBytes);
        foreach (var (source, bytes) in _usedBytesBySource.ToArray())
        {
            _usedBytesBySource[source] = (long)(bytes * factor);
            if (_usedBytesBySource[source] == 0)
            {
                _usedBytesBySource.Remove(source);
            }
        }
    }

    /// <summary>Counts a valid command in the log, whichever member has proposed it.</summary>
    public void OnApplied(ReadOnlySpan<byte> command, OrdoState state)
    {
        if (IsLimited)
        {
            var source = CommandSource.Of(command, state);
            CollectionsMarshal.GetValueRefOrAddDefault(_usedBytesBySource, source, out _) += command.Length;
            _usedBytesByLatestReport += command.Length;
            _usedBytesByPreviousReport += command.Length;
        }
    }

    public bool HasCapacityFor(CommandSource source, Command command)
    {
        if (!IsLimited || source.Class is not (CommandClass.Ordinary or CommandClass.Renewal))
        {
            return true;
        }

        // The other members may each be proposing a command of this size right now, which this member cannot see yet.
        // Assume that they all are.
        var addedBytes = command.PayloadSizeBytes * _memberCount;
        var abundance = GetFreeBytes(after: addedBytes) / (_capacityBytes * ScarceFraction);
        var allowanceBytes = _capacityBytes * abundance * abundance;
        return abundance >= 1 || _usedBytesBySource.GetValueOrDefault(source) + addedBytes <= allowanceBytes;
    }

    private double GetFreeBytes(long after)
    {
        var usedBytes = Math.Max(_usedBytesByLatestReport, _usedBytesByPreviousReport) + after;
        return Math.Max(_capacityBytes - usedBytes, _capacityBytes * ExhaustedFraction);
    }
}
