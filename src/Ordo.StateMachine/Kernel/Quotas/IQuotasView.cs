namespace Ordo.StateMachine;

/// <summary>Read-only access to the quotas and their usage.</summary>
public interface IQuotasView
{
    Quotas CurrentQuotas { get; }

    /// <summary>The estimated memory that the whole state uses.</summary>
    long TotalUsedBytes { get; }

    /// <summary>The largest <see cref="GetFractionUsed"/> among all resources.</summary>
    double MaxFractionUsed { get; }

    /// <summary>Returns what the whole cluster uses.</summary>
    QuotaUsage GetUsage(QuotaResource resource);

    /// <summary>Returns what the records of one user use.</summary>
    QuotaUsage GetUsage(QuotaResource resource, AccessUser user);

    /// <summary>Returns what the whole cluster may use.</summary>
    QuotaUsage GetLimit(QuotaResource resource);

    /// <summary>Returns what one user may use.</summary>
    QuotaUsage GetLimit(QuotaResource resource, AccessUser user);

    /// <summary>
    /// Returns the used fraction of the cluster's quota, where 1 means full. The result is the larger of the fractions
    /// for the record count and for the bytes.
    /// </summary>
    double GetFractionUsed(QuotaResource resource);
}
