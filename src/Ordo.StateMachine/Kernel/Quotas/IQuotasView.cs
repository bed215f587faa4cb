namespace Ordo.StateMachine;

/// <summary>
/// Read-only access to the <see cref="MemoryBudget"/>, the limits that follow from it, and the usage.
/// </summary>
/// <remarks>Wherever a user is null, it stands for the clients of a cluster without users.</remarks>
public interface IQuotasView
{
    long BudgetBytes { get; }

    /// <summary>The part of the budget that is in use.</summary>
    long TotalUsedBytes { get; }

    /// <summary>Returns the whole cluster's usage of a resource.</summary>
    QuotaUsage GetUsage(QuotaResource resource);

    /// <summary>Returns one user's usage of a resource.</summary>
    QuotaUsage GetUsage(QuotaResource resource, AccessUser? user);

    /// <summary>Returns the part of the budget that one user's data takes.</summary>
    long GetUsedBytes(AccessUser? user);

    /// <summary>
    /// Returns the value of <see cref="GetUsedBytes"/> up to which a user can now add data of one kind. For the void
    /// reserve, the result limits the user's usage of that resource instead.
    /// </summary>
    long GetMaxBytes(QuotaResource resource, AccessUser? user);

    /// <summary>
    /// Returns how many records of a resource the cluster may have, or null if only memory limits them.
    /// </summary>
    long? GetMaxCount(QuotaResource resource);

    /// <summary>
    /// Returns how many records of a resource a user may now have, or null if only memory limits them.
    /// </summary>
    long? GetMaxCount(QuotaResource resource, AccessUser? user);
}
