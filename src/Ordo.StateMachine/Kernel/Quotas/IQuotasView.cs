namespace Ordo.StateMachine;

/// <summary>Read-only access to the quotas and their usage.</summary>
public interface IQuotasView
{
    Quotas CurrentQuotas { get; }

    /// <summary>The estimated memory that the whole state uses, in bytes.</summary>
    long TotalUsedBytes { get; }

    /// <summary>How full the fullest quota is, where 1 means full. See <see cref="GetFractionUsed"/>.</summary>
    double MaxFractionUsed { get; }

    /// <summary>Returns the whole cluster's usage of a resource.</summary>
    QuotaUsage GetUsage(QuotaResource resource);

    /// <summary>Returns one user's usage of a resource.</summary>
    QuotaUsage GetUsage(QuotaResource resource, AccessUser user);

    /// <summary>Returns the whole cluster's limit for a resource.</summary>
    QuotaUsage GetLimit(QuotaResource resource);

    /// <summary>Returns one user's limit for a resource.</summary>
    QuotaUsage GetLimit(QuotaResource resource, AccessUser user);

    /// <summary>
    /// Returns the used fraction of the cluster's quota, where 1 means full. A quota limits both the record count and
    /// the bytes. The result describes whichever is closer to its limit.
    /// </summary>
    double GetFractionUsed(QuotaResource resource);
}
