namespace Ordo.Replication;

/// <summary>How close a member is to the point at which it could no longer free space on its own disk.</summary>
internal enum DiskSpaceLevel
{
    Ample,

    /// <summary>Less than twice the reserve is free. The member frees space at once, and rejects nothing.</summary>
    Scarce,

    /// <summary>Less than the reserve is free. If the member is a voter, all members reject bulk data.</summary>
    Low,
}

/// <summary>
/// Compares the free space on a member's volume with the space that a cleanup needs. Freeing disk space first takes
/// more space, so a member must not let its volume fill up.
/// </summary>
/// <remarks>
/// <para>
/// The budgets count logical bytes, but the volume also holds garbage: the log, deleted items, and files that only an
/// older snapshot uses. Removing it takes space. A compaction writes the retained history again, and the old files
/// disappear only after a snapshot has written the working state again. The <em>reserve</em> is the space for both.
/// </para>
/// <para>
/// Free space differs between members. It therefore decides only what a member proposes and when it cleans up, and
/// never the result of a command.
/// </para>
/// </remarks>
/// <param name="marginBytes">Extra space for the log, which keeps growing while the member frees space.</param>
internal sealed class DiskSpace(long marginBytes)
{
    /// <summary>
    /// Each entry takes disk space twice. It is written to the log, and its data is later written to a snapshot.
    /// </summary>
    private const int WritesPerEntry = 2;

    /// <summary>The last measurement minus what has probably been written since, or null without one.</summary>
    private long? _freeBytes;

    /// <summary>The reserve as of the last <see cref="OnStateChanged"/>.</summary>
    public long ReserveBytes { get; private set; }

    public DiskSpaceLevel Level
    {
        get
        {
            if (Fits(2 * ReserveBytes))
            {
                return DiskSpaceLevel.Ample;
            }

            return Fits(ReserveBytes) ? DiskSpaceLevel.Scarce : DiskSpaceLevel.Low;
        }
    }

    public void OnMeasured(long? freeBytes) => _freeBytes = freeBytes;

    /// <summary>
    /// Subtracts an applied entry from the estimated free space. The space is measured only periodically, and fast
    /// publishers could use up the whole margin between two measurements.
    /// </summary>
    public void OnApplied(int entryBytes) => _freeBytes -= WritesPerEntry * entryBytes;

    public bool Fits(long bytes) => _freeBytes is null || _freeBytes >= bytes;

    /// <param name="snapshotBytes">What the next snapshot must write, which is the working state and the tail.</param>
    /// <param name="historyBytes">What a compaction of all tables must write.</param>
    public void OnStateChanged(long snapshotBytes, long historyBytes) =>
        ReserveBytes = snapshotBytes + historyBytes + marginBytes;
}
