using System;
using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>The sums over the counters of one period.</summary>
internal sealed class PeriodSums
{
    public int RowCount { get; private set; }

    /// <summary>How many counters have numbers.</summary>
    public int UsedCount { get; private set; }

    public long IssuedCount { get; private set; }

    public long VoidedCount { get; private set; }

    /// <remarks>An advance can skip nearly all IDs of each series.</remarks>
    public Int128 SkippedCount { get; private set; }

    public long RestoredCount { get; private set; }

    /// <summary>The latest <see cref="PeriodRow.KeyRetentionEndsAtMs"/>. That time never decreases in a row.</summary>
    public long KeyRetentionEndsAtMs { get; private set; }

    public ulong HashSum { get; private set; }

    /// <remarks>
    /// An item of about 50 bytes is not charged. The history keeps and charges a larger <see cref="UsageBucket"/> for
    /// the same period and user.
    /// </remarks>
    public Dictionary<ulong, QuotaUsage> UsageByOwner { get; } = [];

    /// <param name="factor">1 to add a row, or -1 to take it out before its next version is added.</param>
    public void Add(in PeriodRow row, ulong hash, QuotaUsage usage, int factor)
    {
        RowCount += factor;
        UsedCount += row.HasIssuedNumbers ? factor : 0;
        IssuedCount += factor * row.IssuedCount;
        VoidedCount += factor * row.VoidedCount;
        SkippedCount += factor * row.SkippedCount;
        RestoredCount += factor * row.RestoredCount;
        KeyRetentionEndsAtMs = Math.Max(KeyRetentionEndsAtMs, row.KeyRetentionEndsAtMs);
        HashSum += factor > 0 ? hash : 0 - hash;
        UsageByOwner[row.OwnerUserId] = UsageByOwner.GetValueOrDefault(row.OwnerUserId).Plus(usage.Times(factor));
    }
}
