using System;

namespace Ordo.StateMachine;

/// <summary>What one or more records of the same owner contribute to the content hash and to the quota usage.</summary>
internal readonly record struct RecordSummary(ulong OwnerUserId, ulong HashSum, QuotaUsage Usage)
{
    public RecordSummary Plus(in RecordSummary other) =>
        new(OwnerUserId, HashSum + other.HashSum, Usage.Plus(other.Usage));
}

/// <summary>Computes the summary of one encoded record.</summary>
internal delegate RecordSummary RecordSummarizer(ReadOnlySpan<byte> record, ulong hashSeed);
