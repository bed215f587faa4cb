using System.Text.Json;
using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>The usage and the limit of one quota. A maximum of 0 means that there is no such limit.</summary>
/// <param name="User">The name of the user, or null for a quota of the whole cluster.</param>
internal sealed record QuotaStatus(string? User, QuotaKind Kind, long Count, long MaxCount, long Bytes, long MaxBytes)
{
    private const int WarningPercent = 80;

    // A request is rejected if it does not fit, so the used bytes stop slightly below their limit.
    private const double FullPercent = 99.9;
    private const int MinFreeBytes = 2048;

    /// <summary>The name in messages and metrics, such as <c>low-priority-memory</c>.</summary>
    public string Name => JsonNamingPolicy.KebabCaseLower.ConvertName(Kind.ToString());

    /// <summary>The <see cref="AccessUser.Id"/> of the user, or 0 if there is none.</summary>
    public ulong UserId { get; init; }

    /// <summary>The kind of data that this quota counts, or null if it is not about one kind.</summary>
    public QuotaResource? Resource { get; init; }

    /// <summary>For a memory or disk quota, the kind of data that takes the most of it.</summary>
    public QuotaResource? LargestResource { get; init; }

    /// <summary>For a quota of the cluster, the user or the sequence that uses the most of it.</summary>
    public string? LargestOwner { get; init; }

    /// <summary>For a disk warning, the result of <see cref="OrdoState.FindScopeWithMostExpiringKeys"/>.</summary>
    public (string Scope, long Count)? MostKeys { get; init; }

    /// <summary>Whether this is a total of all users, each of whom is stopped at its share of the limit.</summary>
    public bool IsSharedByUsers { get; init; }

    /// <summary>Whether an admin has set the limit for the user, or the limit follows from the cluster's.</summary>
    public QuotaScope Scope { get; init; } = QuotaScope.Cluster;

    /// <summary>The budget against which <see cref="Bytes"/> counts.</summary>
    public BudgetKind Budget => GetBudget(Kind);

    public bool HasLimit => MaxCount > 0 || MaxBytes > 0;

    /// <summary>The usage relative to the limit. It can exceed 100 after the limit was lowered.</summary>
    public double UsedPercent => Math.Max(GetPercent(Count, MaxCount), GetPercent(Bytes, MaxBytes));

    public bool NeedsWarning => UsedPercent >= WarningPercent;

    /// <summary>Whether so little is left that even small requests are rejected.</summary>
    public bool IsFull => NeedsWarning && (UsedPercent >= 100 || HasNoFreeBytes);

    private bool HasNoFreeBytes =>
        MaxBytes > 0 && (GetPercent(Bytes, MaxBytes) >= FullPercent || MaxBytes - Bytes < MinFreeBytes);

    /// <remarks>Data on disk also takes a little memory, which only the memory quotas include.</remarks>
    public static BudgetKind GetBudget(QuotaKind kind) =>
        kind
            is QuotaKind.Disk
                or QuotaKind.LowPriorityDisk
                or QuotaKind.Keys
                or QuotaKind.Registers
                or QuotaKind.Messages
                or QuotaKind.Audit
            ? BudgetKind.Disk
            : BudgetKind.Memory;

    private static double GetPercent(long used, long max) => max == 0 ? 0 : Math.Round(100.0 * used / max, 4);
}
