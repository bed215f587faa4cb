using System;

namespace Ordo.StateMachine;

/// <summary>How large the history may become. It counts logical bytes, which are equal on all members.</summary>
public static class DiskBudget
{
    /// <summary>The largest budget, 1 TiB. A new cluster has it until its members have lowered it.</summary>
    /// <remarks>A larger history could have more files than the manifest of a snapshot can list.</remarks>
    public const long MaxBytes = 1L << 40;

    /// <summary>Returns the default budget for a volume. Both sizes are in bytes.</summary>
    /// <remarks>
    /// The budget is a quarter of the volume. A compaction and a snapshot transfer can each need another copy of the
    /// history, which takes two more quarters. The last quarter is for the log.
    /// </remarks>
    public static long FromVolumeSize(long volumeBytes) => Math.Min(volumeBytes / 4, MaxBytes);

    /// <summary>Returns the smallest volume for a budget that an operator sets. Both sizes are in bytes.</summary>
    /// <remarks>
    /// The volume holds the history, its copy during a compaction, and the log with the working state.
    /// </remarks>
    public static long ToMinVolumeSize(long budgetBytes) => 3 * budgetBytes;

    public static bool IsValid(long budgetBytes) => budgetBytes is >= 0 and <= MaxBytes;
}
