using System.Runtime.InteropServices;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Shares a log of limited size among the users. Until a backend reports a size, there is no limit.</summary>
/// <remarks>
/// <para>
/// A <see cref="CommandSource"/> may write while its recent usage is below an allowance that shrinks with the free
/// space (compare Choudhury and Hahne, "Dynamic Queue Length Thresholds for Shared-Memory Packet Switches", 1998). The
/// sources that have written the most are thus refused first. One source can fill about 78% of the space. A second
/// one can then fill it to 91%, and a third one to 95%.
/// </para>
/// <para>Each member counts the entries of all members, so a user gains nothing by writing through several.</para>
/// </remarks>
internal sealed class LogSpace
{
    /// <summary>The fraction of free space at which the allowance equals the whole capacity.</summary>
    private const double ScarceFraction = 1.0 / 4;

    /// <summary>
    /// The fraction of free space at which the allowance stops shrinking. The free space is only an estimate, so light
    /// users continue until the backend itself finds that the log is full.
    /// </summary>
    private const double ExhaustedFraction = 1.0 / 64;

    /// <summary>How much of the usage each report keeps. At one report a second, usage halves in 12 minutes.</summary>
    private const double DecayPerReport = 0.999;

    /// <summary>Less than two batches of 1 MB. A member puts one into etcd at a time, and more would queue.</summary>
    private const long MaxUsefulBytesInFlight = 1_800_000;

    private readonly Dictionary<CommandSource, long> _usedBytesBySource = [];
    private long _capacityBytes;
    private int _memberCount;

    // Each of these is a reported size plus the entries applied since. A report can miss the latest writes, so the
    // larger value counts.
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

    /// <summary>Whether more than half of the space is used, and a snapshot would release a good part of it.</summary>
    public bool ShouldSaveSnapshot(long bytesSinceSnapshot) => IsHalfFull && bytesSinceSnapshot > _capacityBytes / 8;

    /// <summary>
    /// How much of the log may be retained for members that lag behind. Nothing is, once users could be refused.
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

        // After a compaction, the sources together cannot use more than what is left.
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

        // Every member may be proposing such a command at this moment.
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
