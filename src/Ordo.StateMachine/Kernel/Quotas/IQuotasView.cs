namespace Ordo.StateMachine;

/// <summary>Read-only access to the budgets, the limits on numbers of records, and the usage.</summary>
/// <remarks>Wherever a user is null, it stands for the clients of a cluster without users.</remarks>
public interface IQuotasView
{
    /// <summary>The <see cref="MemoryBudget"/>.</summary>
    IBudgetView Memory { get; }

    /// <summary>The <see cref="DiskBudget"/>.</summary>
    IBudgetView Disk { get; }

    /// <summary>Returns the whole cluster's usage of a resource.</summary>
    QuotaUsage GetUsage(QuotaResource resource);

    /// <summary>Returns one user's usage of a resource.</summary>
    QuotaUsage GetUsage(QuotaResource resource, AccessUser? user);

    /// <summary>Returns how many records the cluster may have, or null if only the budgets limit them.</summary>
    long? GetMaxCount(QuotaResource resource);

    /// <summary>Returns how many records a user may now have, or null if only the budgets limit them.</summary>
    long? GetMaxCount(QuotaResource resource, AccessUser? user);
}

public enum BudgetKind
{
    Memory,
    Disk,
}

/// <summary>Read-only access to one budget.</summary>
public interface IBudgetView
{
    BudgetKind Kind { get; }

    long Bytes { get; }

    /// <summary>The part of the budget that is in use.</summary>
    long UsedBytes { get; }

    /// <summary>Returns the part of the budget that one user's data takes.</summary>
    long GetUsedBytes(AccessUser? user);

    /// <summary>Returns the <see cref="GetUsedBytes"/> up to which a user can now add data of one kind.</summary>
    long GetMaxBytes(QuotaResource resource, AccessUser? user);
}
