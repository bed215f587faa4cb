using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The sum, modulo 2⁶⁴, of the hashes of all records. It knows no order, so each feature keeps it up to date.
/// </summary>
/// <remarks>What is taken off is always hashed from memory and never from a remembered value: when memory changed by
/// itself, the sum no longer fits, and the next full recomputation shows it (INVARIANTS 3).</remarks>
internal sealed class IncrementalStateHash
{
    private readonly ByteWriter _scratch = new();

    public ulong Value { get; private set; }

    /// <summary>
    /// The hash of a record kept as bytes. The seed says whose it is: equal keys of two sequences hash differently.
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

    public void Add(ulong hashSum) => Value += hashSum;

    public void Remove(ulong hashSum) => Value -= hashSum;

    private ulong ComputeRecordHash<TRecord>(in TRecord record)
        where TRecord : struct, IStateRecord
    {
        _scratch.Clear();
        record.WriteTo(_scratch);
        return ComputeRecordHash(_scratch.WrittenSpan, seed: 0);
    }
}
