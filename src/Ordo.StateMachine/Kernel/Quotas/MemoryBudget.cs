using System;
using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Ordo.StateMachine;

/// <summary>Which requests are rejected first when a budget runs out.</summary>
internal enum QuotaPriority
{
    /// <summary>Topics, the tree and the idempotency keys of plain sequences.</summary>
    Low,

    /// <summary>The checkpoints of replicas. Saving one lets a full topic be trimmed.</summary>
    Checkpoint,

    /// <summary>Document numbers, sequences, leases and locks.</summary>
    Normal,

    /// <summary>Sessions and audit records, which freeing space needs, and voids, which explain gaps.</summary>
    Essential,
}

/// <summary>How much memory the replicated state may use, and how much of that one user may take.</summary>
/// <remarks>
/// <para>All kinds of data and all users share one budget. Its first 70 percent go to whoever needs them. The rest is
/// the <em>reserve</em>, of which each user may take only a fraction of what the others leave. A single user can
/// therefore use most of the budget, but always leaves something for the next one. This is the dynamic threshold of
/// Choudhury and Hahne, "Dynamic Queue Length Thresholds for Shared-Memory Packet Switches", IEEE/ACM Transactions on
/// Networking, 1998.</para>
/// <para>The threshold applies to what a user has taken from the reserve, and not to all of the user's data. Otherwise,
/// a user who fills the cluster would push every larger user above the threshold.</para>
/// <para>The <see cref="DiskBudget"/> is shared by the same rules.</para>
/// </remarks>
public static class MemoryBudget
{
    /// <summary>The budget of a new cluster, until its members have adjusted it to their memory.</summary>
    public const long DefaultBytes = 1024 * MiB;

    /// <summary>The largest budget, 1 TiB. Computing a percentage of it cannot overflow.</summary>
    public const long MaxBytes = MiB * MiB;

    private const long MiB = 1024 * 1024;
    private const long MinDerivedBytes = 8 * MiB;
    private const int UnreservedPercent = 70;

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

    /// <summary>Returns the heap that a member needs for a budget. Both sizes are in bytes.</summary>
    public static long ToHeapSize(long budgetBytes) => BaselineHeapBytes + (budgetBytes * HeapToBudgetRatio);

    /// <summary>Returns the smallest budget that a new member must support.</summary>
    /// <remarks>
    /// A new voter may lower the budget as long as the data stays below the reserve. A member that is as large as the
    /// others can always join. The last percent is ignored, because equal machines report slightly different sizes.
    /// </remarks>
    public static long GetRequiredBytes(IBudgetView budget) =>
        Math.Min(budget.UsedBytes * 100 / UnreservedPercent, budget.Bytes * 99 / 100);

    public static bool IsValid(long budgetBytes) => budgetBytes is >= 0 and <= MaxBytes;

    /// <summary>Returns the part of the budget that lies below the reserve.</summary>
    internal static long GetUnreservedBytes(long budgetBytes) => budgetBytes * UnreservedPercent / 100;

    /// <summary>Returns how much one user may take of the reserve that the other users leave.</summary>
    /// <remarks>For a single user, the limits are 80, 90, 95 and 97.5 percent of the budget.</remarks>
    internal static long GetShareOfReserve(QuotaPriority priority, long availableBytes) =>
        priority switch
        {
            QuotaPriority.Low => availableBytes / 3,
            QuotaPriority.Checkpoint => availableBytes * 2 / 3,
            QuotaPriority.Normal => availableBytes * 5 / 6,
            QuotaPriority.Essential => availableBytes * 11 / 12,
            _ => throw new UnreachableException(),
        };

    /// <summary>Returns the limit of a user who has a budget alone.</summary>
    internal static long GetSingleUserLimit(QuotaPriority priority, long budgetBytes)
    {
        var unreservedBytes = GetUnreservedBytes(budgetBytes);
        return unreservedBytes + GetShareOfReserve(priority, budgetBytes - unreservedBytes);
    }

    /// <summary>Returns whether a resource is among the first to be rejected when a budget runs out.</summary>
    public static bool HasLowPriority(QuotaResource resource) => GetPriority(resource) == QuotaPriority.Low;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static QuotaPriority GetPriority(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Keys
            or QuotaResource.Topics
            or QuotaResource.Consumers
            or QuotaResource.Messages
            or QuotaResource.Tree => QuotaPriority.Low,
            QuotaResource.Sessions or QuotaResource.Audit => QuotaPriority.Essential,
            _ => QuotaPriority.Normal,
        };
}
