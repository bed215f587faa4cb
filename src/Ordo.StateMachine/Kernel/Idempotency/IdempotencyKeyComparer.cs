using System;
using System.Collections.Generic;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>Finds key records by the characters of their key.</summary>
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
        // The runtime's string hash is seeded per process: no client can choose keys that collide, and only the lookup
        // may depend on it.
        Span<char> text = stackalloc char[IdempotencyKeyRules.MaxLength];
        return string.GetHashCode(text[..Encoding.ASCII.GetChars(alternate, text)], StringComparison.Ordinal);
    }

    public IdempotencyRecord Create(ReadOnlySpan<byte> alternate) =>
        throw new NotSupportedException("A key alone makes no record.");
}
