using System;

namespace Ordo.StateMachine;

/// <summary>How much memory the replicated state may use. <see cref="Budget"/> explains how a budget fills.</summary>
public static class MemoryBudget
{
    /// <summary>The budget of a new cluster, until its members have adjusted it to their memory.</summary>
    public const long DefaultBytes = 1024 * MiB;

    /// <summary>The largest budget, 1 TiB. Computing a percentage of it cannot overflow.</summary>
    public const long MaxBytes = MiB * MiB;

    private const long MiB = 1024 * 1024;
    private const long MinDerivedBytes = 8 * MiB;

    /// <summary>The memory that a member needs regardless of its state: the runtime, connections and buffers.</summary>
    private const long BaselineHeapBytes = 96 * MiB;

    /// <summary>
    /// A member holds up to three copies of the data: the live state, the log since the last snapshot, and a snapshot
    /// that it is writing or receiving. The fourth part is headroom for the garbage collector.
    /// </summary>
    private const int HeapToBudgetRatio = 4;

    /// <summary>Returns the largest budget that fits in a member's heap. Both sizes are in bytes.</summary>
    public static long FromHeapSize(long heapBytes) =>
        Math.Clamp((heapBytes - BaselineHeapBytes) / HeapToBudgetRatio, MinDerivedBytes, MaxBytes);

    /// <summary>Returns the largest budget whose data fits on a member's volume. Both sizes are in bytes.</summary>
    /// <remarks>
    /// The budget is a third of the volume, which must hold the last snapshot, the log since then, and the snapshot
    /// that replaces both. The result is at least 64 MiB. Only tests use a volume that is too small for that, and they
    /// may want to fill it.
    /// </remarks>
    public static long FromVolumeSize(long volumeBytes) => Math.Max(volumeBytes / 3, 64 * MiB);

    /// <summary>Returns the heap that a member needs for a budget. Both sizes are in bytes.</summary>
    public static long ToHeapSize(long budgetBytes) => BaselineHeapBytes + (budgetBytes * HeapToBudgetRatio);

    public static bool IsValid(long budgetBytes) => budgetBytes is >= 0 and <= MaxBytes;
}
