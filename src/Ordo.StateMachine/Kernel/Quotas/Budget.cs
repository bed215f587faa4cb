using System;

namespace Ordo.StateMachine;

public enum BudgetKind
{
    Memory,
    Disk,
}

/// <summary>The size of the <see cref="MemoryBudget"/> or the <see cref="DiskBudget"/>, and how full it is.</summary>
/// <remarks>
/// <para>All users and all kinds of data share a budget. As it fills, Ordo stops the less important data first:</para>
/// <list type="number">
/// <item>At 80 percent, it stops the data that a faulty application can produce quickly, such as messages.</item>
/// <item>At 90 percent, it stops adding client sessions and their responses. Clients need them to request numbers, so
/// messages must leave space for them. But a client can also leak them, which must not stop the numbers.</item>
/// <item>At 95 percent, it stops document numbers and locks.</item>
/// <item>The rest is the <em>margin</em>, which is for voids and for the audit records of freeing space.</item>
/// </list>
/// </remarks>
public readonly record struct Budget(BudgetKind Kind, long Bytes, long UsedBytes)
{
    /// <summary>How full a budget or a limit is when the members begin to warn about it.</summary>
    public const int WarningPercent = 70;

    /// <summary>How full a budget is when messages, nodes and the keys of plain IDs are rejected.</summary>
    public const int EarlyLimitPercent = 80;

    /// <summary>
    /// How full a budget is when new sessions and stored responses no longer fit. A new one then evicts an old session,
    /// or its request is rejected until there is space.
    /// </summary>
    public const int SessionLimitPercent = 90;

    /// <summary>
    /// How full a budget is when new sequences, document numbers, leases and locks are rejected. Only the margin is
    /// left then.
    /// </summary>
    public const int LimitPercent = 95;

    /// <summary>
    /// How full a budget is when even the records that may use the margin, such as voids, are rejected.
    /// </summary>
    public const int MarginLimitPercent = 100;

    /// <summary>The smallest budget that a new member must support, in bytes.</summary>
    /// <remarks>
    /// <para>
    /// A new voter that supports less than the current budget lowers the budget for the whole cluster. That is allowed
    /// if the existing data stays within <see cref="WarningPercent"/> of the lower budget. For example, 700 MiB of data
    /// require 1,000 MiB.
    /// </para>
    /// <para>
    /// The requirement never exceeds 99% of the current budget, so a member that is as large as the others can always
    /// join. The missing percent allows for equal machines that report slightly different sizes.
    /// </para>
    /// </remarks>
    public long RequiredBytes => Math.Min(UsedBytes * 100 / WarningPercent, Bytes * 99 / 100);

    /// <summary>Returns how full a budget is when a kind of data is normally rejected.</summary>
    public static int GetLimitPercent(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Sequences or QuotaResource.Registers => LimitPercent,
            QuotaResource.Leases or QuotaResource.Locks => LimitPercent,
            QuotaResource.Sessions or QuotaResource.Responses => SessionLimitPercent,
            _ => EarlyLimitPercent,
        };
}
