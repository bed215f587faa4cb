using System;
using System.Collections.Generic;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>
/// Compares idempotency records by the text of their keys, so that a hash set can find a record by key.
/// </summary>
internal sealed class IdempotencyKeyComparer
    : IEqualityComparer<IdempotencyRecord>,
        IAlternateEqualityComparer<ReadOnlySpan<byte>, IdempotencyRecord>
{
    public static IdempotencyKeyComparer Instance { get; } = new();

    public bool Equals(IdempotencyRecord x, IdempotencyRecord y) => x.Key.SequenceEqual(y.Key);

    public int GetHashCode(IdempotencyRecord obj) => GetHashCode(obj.Key);

    public bool Equals(ReadOnlySpan<byte> alternate, IdempotencyRecord other) => alternate.SequenceEqual(other.Key);

    public int GetHashCode(ReadOnlySpan<byte> alternate)
    {
        // The runtime seeds its string hash randomly in each process, so a client cannot choose keys that collide. The
        // hash differs between members, and must therefore be used only for lookups.
        Span<char> text = stackalloc char[IdempotencyKeyRules.MaxLength];
        return string.GetHashCode(text[..Encoding.ASCII.GetChars(alternate, text)], StringComparison.Ordinal);
    }

    public IdempotencyRecord Create(ReadOnlySpan<byte> alternate) =>
        throw new NotSupportedException("An idempotency record cannot be created from a key alone.");
}
