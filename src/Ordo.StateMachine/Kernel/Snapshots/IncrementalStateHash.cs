using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The sum of the hashes of all records, modulo 2⁶⁴. The sum does not depend on the order of the records, so a module
/// can update it whenever it adds, changes or removes one.
/// </summary>
/// <remarks>
/// When a single record is changed or removed, its hash is recomputed from memory and subtracted from the sum. If that
/// memory was corrupted, the subtracted hash differs from the hash that was once added. This error stays in the sum.
/// The next full recomputation detects it, even though the record no longer exists.
/// </remarks>
internal sealed class IncrementalStateHash
{
    private readonly ByteWriter _scratch = new();

    public ulong Value { get; private set; }

    /// <summary>The work meter of the state. It belongs here because every change passes through the hash.</summary>
    public WorkMeter Work { get; } = new();

    /// <summary>
    /// Computes the hash of an encoded record. The seed identifies the resource that the record belongs to, so that
    /// equal records of different resources hash differently.
    /// </summary>
    public static ulong ComputeRecordHash(ReadOnlySpan<byte> record, ulong seed) => Hash64.Compute(record, seed);

    public void Add<TRecord>(in TRecord record)
        where TRecord : struct, IStateRecord => Value += ComputeRecordHash(record);

    public void Remove<TRecord>(in TRecord record)
        where TRecord : struct, IStateRecord => Value -= ComputeRecordHash(record);

    public void ReplaceRecordAndUpdateHash<TRecord>(ref TRecord record, in TRecord next)
        where TRecord : struct, IStateRecord
    {
        Value -= ComputeRecordHash(record);
        record = next;
        Value += ComputeRecordHash(record);
    }

    public void Add(ulong hashSum)
    {
        Value += hashSum;
        Work.CountRecords(1);
    }

    public void Remove(ulong hashSum)
    {
        Value -= hashSum;
        Work.CountRecords(1);
    }

    public ulong ComputeRecordHash<TRecord>(in TRecord record, ulong seed = 0)
        where TRecord : struct, IStateRecord
    {
        _scratch.Clear();
        record.WriteTo(_scratch);
        Work.CountRecords(1);
        Work.CountBytes(_scratch.Length);
        return ComputeRecordHash(_scratch.WrittenSpan, seed);
    }
}
