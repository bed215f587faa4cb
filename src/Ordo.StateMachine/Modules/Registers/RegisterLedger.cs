using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace Ordo.StateMachine;

/// <summary>
/// Adds the records of one register to the content hash and to the quota usage, and keeps their totals.
/// </summary>
/// <remarks>The totals let a register be removed without reading its periods.</remarks>
internal sealed class RegisterLedger(string registerName, IncrementalStateHash contentHash, QuotaTable quotas)
{
    private readonly Dictionary<(ulong Owner, QuotaResource Resource), QuotaUsage> _usage = [];
    private ulong _hashSum;

    /// <summary>
    /// The seed of the record hashes. It makes equal records of different registers hash differently.
    /// </summary>
    public ulong HashSeed { get; } = IdempotencyKeyTable.ComputeHashSeed(registerName);

    public WorkMeter Work => contentHash.Work;

    /// <param name="seed">The seed of a record that belongs to a period, or null for <see cref="HashSeed"/>.</param>
    public RecordSummary Summarize<TRecord>(in TRecord record, ulong owner, QuotaUsage usage, ulong? seed = null)
        where TRecord : struct, IStateRecord =>
        new(owner, contentHash.ComputeRecordHash(record, seed ?? HashSeed), usage);

    public void Add(in RecordSummary records, QuotaResource resource = QuotaResource.Registers)
    {
        _hashSum += records.HashSum;
        contentHash.Add(records.HashSum);
        Charge(records.OwnerUserId, resource, records.Usage);
    }

    public void Remove(in RecordSummary records, QuotaResource resource = QuotaResource.Registers)
    {
        _hashSum -= records.HashSum;
        contentHash.Remove(records.HashSum);
        Charge(records.OwnerUserId, resource, records.Usage.Times(-1));
    }

    /// <summary>Changes a record whose owner and memory usage stay the same.</summary>
    public void Replace<TRecord>(ref TRecord record, in TRecord next)
        where TRecord : struct, IStateRecord
    {
        var change = contentHash.ComputeRecordHash(next, HashSeed) - contentHash.ComputeRecordHash(record, HashSeed);
        _hashSum += change;
        contentHash.Add(change);
        record = next;
    }

    public void RemoveAll()
    {
        contentHash.Remove(_hashSum);
        foreach (var ((owner, resource), usage) in _usage)
        {
            quotas.SubtractUsage(resource, owner, usage);
        }
    }

    private void Charge(ulong owner, QuotaResource resource, QuotaUsage change)
    {
        quotas.AddUsage(resource, owner, change);
        ref var total = ref CollectionsMarshal.GetValueRefOrAddDefault(_usage, (owner, resource), out _);
        total = total.Plus(change);
        if (total == default)
        {
            _usage.Remove((owner, resource));
        }
    }
}
