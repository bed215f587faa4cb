namespace Ordo.StateMachine;

/// <summary>Read-only access to the budgets, the limits on numbers of records, and the usage.</summary>
/// <remarks>
/// Pass null as the user to get the usage of the data that has no owner, such as data from before the cluster had
/// users.
/// </remarks>
public interface IQuotasView
{
    /// <summary>The <see cref="MemoryBudget"/>.</summary>
    Budget Memory { get; }

    /// <summary>The <see cref="DiskBudget"/>.</summary>
    Budget Disk { get; }

    /// <summary>Returns the whole cluster's usage of a resource.</summary>
    QuotaUsage GetUsage(QuotaResource resource);

    /// <summary>Returns one user's usage of a resource.</summary>
    QuotaUsage GetUsage(QuotaResource resource, AccessUser? user);

    /// <summary>Returns one user's usage of all resources together.</summary>
    QuotaUsage GetTotalUsage(AccessUser? user);

    /// <summary>Returns how many records the cluster may have, or null if only the budgets limit them.</summary>
    long? GetMaxCount(QuotaResource resource);
}
