using System;
using System.Diagnostics;

namespace Ordo.StateMachine;

/// <summary>Which requests are rejected first when memory runs out.</summary>
internal enum QuotaPriority
{
    /// <summary>Topics, the tree and the idempotency keys of plain sequences.</summary>
    Low,

    /// <summary>The checkpoints of replicas. Saving one lets a full topic be trimmed.</summary>
    Checkpoint,

    /// <summary>Document numbers, sequences, leases and locks.</summary>
    Normal,

    /// <summary>What a client needs to send any command, including one that frees memory.</summary>
    Session,
}

/// <summary>How much memory the replicated state may use, and how much of that one user may take.</summary>
/// <remarks>
/// All kinds of data and all users share one budget. A user's limit is a fraction of the memory that the other users
/// leave free. A single user can therefore use most of the budget, but always leaves something for the next one. This
/// is the dynamic threshold of Choudhury and Hahne, "Dynamic Queue Length Thresholds for Shared-Memory Packet
/// Switches", IEEE/ACM Transactions on Networking, 1998.
/// </remarks>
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

    public static bool IsValid(long budgetBytes) => budgetBytes is >= 0 and <= MaxBytes;

    /// <summary>Returns the size of <see cref="QuotaResource.VoidReserve"/>, which is outside the budget.</summary>
    internal static long GetVoidReserveBytes(long budgetBytes) => budgetBytes / 32;

    /// <summary>Returns how much one user may take of what the other users leave. This is 95 percent.</summary>
    internal static long GetFairShare(long available) => available - (available / 20);

    /// <summary>Returns the total size of a user's data, of all kinds, up to which a request is accepted.</summary>
    /// <param name="availableBytes">The part of the budget that other users do not use.</param>
    internal static long GetLimit(QuotaPriority priority, long budgetBytes, long availableBytes)
    {
        var normal = GetFairShare(availableBytes);

        // Low-priority data stops 15 percent of the budget earlier. Where that would leave nothing, it still gets a
        // fifth of what is available. Otherwise, one user's document numbers would block everyone else's topics.
        var low = Math.Max(normal - (budgetBytes * 15 / 100), availableBytes / 5);
        return priority switch
        {
            QuotaPriority.Low => low,
            QuotaPriority.Checkpoint => (low + normal) / 2,
            QuotaPriority.Normal => normal,
            QuotaPriority.Session => (normal + availableBytes) / 2,
            _ => throw new UnreachableException(),
        };
    }

    internal static QuotaPriority GetPriority(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Keys
            or QuotaResource.Topics
            or QuotaResource.Consumers
            or QuotaResource.Messages
            or QuotaResource.Tree => QuotaPriority.Low,
            QuotaResource.Sessions => QuotaPriority.Session,
            _ => QuotaPriority.Normal,
        };
}
