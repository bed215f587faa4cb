using System;
using System.Diagnostics;

namespace Ordo.StateMachine;

/// <summary>A part of the state that has its own quota, so that exhausting it does not affect the others.</summary>
/// <remarks>Encoded command results contain the numeric values of this enum. Add new resources at the end.</remarks>
public enum QuotaResource
{
    Sequences,

    /// <summary>The idempotency keys of all sequences and topics.</summary>
    Keys,

    /// <summary>
    /// The registers of document numbers. Each issued number counts toward the record limit. Periods, formats and the
    /// details of voided numbers count only toward the byte limit.
    /// </summary>
    Registers,

    Sessions,

    /// <summary>The responses that client sessions store for retries.</summary>
    Responses,

    Topics,

    /// <summary>The consumers of all topics. Skipped messages also count, but only toward the byte limit.</summary>
    Consumers,

    /// <summary>The messages and checkpoints of all topics. Only their bytes are counted.</summary>
    Messages,

    Leases,

    /// <summary>The holders and waiters of all locks.</summary>
    Locks,

    /// <summary>The nodes of the tree. Only their bytes are counted.</summary>
    Tree,
}

/// <summary>Divides the memory of the state among the resources.</summary>
/// <remarks>
/// Of the first GiB of <see cref="Quotas.MaxNonTopicStateBytes"/>, the tree gets three eighths, and the other resources
/// share the rest. That is enough for the tables with a fixed limit in <see cref="StateLimits"/>, so any surplus goes
/// to keys, registers and the tree. Each kind of share must add up to 100 percent, so all are listed here and not in
/// the modules.
/// </remarks>
internal static class QuotaBudget
{
    /// <summary>Returns how much of a resource the whole cluster may use.</summary>
    public static QuotaUsage GetLimit(QuotaResource resource, Quotas quotas, StateLimits limits)
    {
        var baseBytes = Math.Min(quotas.MaxNonTopicStateBytes, Quotas.Default.MaxNonTopicStateBytes);
        var surplusBytes = quotas.MaxNonTopicStateBytes - baseBytes;
        var treeBytes = baseBytes / 8 * 3;
        var remainingBytes = baseBytes - treeBytes;
        return resource switch
        {
            QuotaResource.Sequences => Share(limits.MaxSequences, percent: 16),
            QuotaResource.Keys => Share(limits.MaxIdempotencyKeys, percent: 26, surplusPercent: 55),
            QuotaResource.Registers => Share(limits.MaxRetainedRegisterNumbers, percent: 20, surplusPercent: 20),
            QuotaResource.Sessions => Share(limits.MaxSessions, percent: 3),
            QuotaResource.Responses => Share(limits.MaxStoredResponses, percent: 14),
            QuotaResource.Topics => Share(limits.MaxTopics, percent: 6),
            QuotaResource.Consumers => Share(limits.MaxTopics, percent: 1),
            QuotaResource.Leases => Share(limits.MaxLeases, percent: 8),
            QuotaResource.Locks => Share(limits.MaxLockClaims, percent: 6),
            QuotaResource.Tree => new QuotaUsage(0, treeBytes + (surplusBytes * 25 / 100)),
            QuotaResource.Messages => new QuotaUsage(0, quotas.MaxTotalTopicBytes),
            _ => throw new UnreachableException(),
        };

        QuotaUsage Share(int recordCount, int percent, int surplusPercent = 0) =>
            new(recordCount, ((remainingBytes * percent) + (surplusBytes * surplusPercent)) / 100);
    }
}
