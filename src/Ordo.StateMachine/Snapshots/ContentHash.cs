using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The sum, modulo 2⁶⁴, of the hashes of all records. It knows no order, so each feature keeps it up to date.
/// </summary>
/// <remarks>What is taken off is always hashed from memory and never from a remembered value: when memory changed by
/// itself, the sum no longer fits, and the next full recomputation shows it (PROMISES 3).</remarks>
internal sealed class ContentHash
{
    private readonly ByteWriter _scratch = new();

    public ulong Value { get; private set; }

    /// <summary>
    /// The hash of a record kept as bytes. The seed says whose it is: equal keys of two sequences hash differently.
    /// </summary>
    public static ulong Of(ReadOnlySpan<byte> record, ulong seed) => Hash64.Of(record, seed);

    public void Add<TRecord>(in TRecord record)
        where TRecord : struct, IRecord => Value += Of(record);

    public void Remove<TRecord>(in TRecord record)
        where TRecord : struct, IRecord => Value -= Of(record);

    public void Replace<TRecord>(ref TRecord record, in TRecord next)
        where TRecord : struct, IRecord
    {
        Value -= Of(record);
        record = next;
        Value += Of(record);
    }

    public void Add(ulong hashes) => Value += hashes;

    public void Remove(ulong hashes) => Value -= hashes;

    private ulong Of<TRecord>(in TRecord record)
        where TRecord : struct, IRecord
    {
        _scratch.Clear();
        record.WriteTo(_scratch);
        return Of(_scratch.Written, seed: 0);
    }
}
