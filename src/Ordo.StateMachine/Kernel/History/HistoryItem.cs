using System;
using System.Runtime.InteropServices;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The tables of the history. A store tunes each one for its access pattern.</summary>
public enum HistoryTable : byte
{
    /// <summary>Records that are read in order, such as the entries and voids of registers.</summary>
    Records,

    /// <summary>An index from the digest of an idempotency key to a record. It lasts as long as the record.</summary>
    PermanentKeys,

    /// <summary>The idempotency keys of plain sequences and topics, by their digests.</summary>
    ExpiringKeys,

    /// <summary>
    /// The messages of topics. All messages of a topic are in partition 0, at consecutive offsets. A topic is trimmed
    /// from its start, so the deleted messages are exactly those below one offset, the watermark. A store can therefore
    /// drop them as one range.
    /// </summary>
    Messages,
}

/// <summary>Identifies an item within its table. Keys are ordered by their three fields.</summary>
/// <param name="Scope">
/// The ID of the resource that the item belongs to, such as a sequence or a topic. IDs are never reused. If a resource
/// is deleted and created again with the same name, it therefore cannot see the old items that are still on disk.
/// </param>
/// <param name="Partition">
/// For a record, the list within the scope that it belongs to. For example, a register has separate lists for the
/// entries and the voids of each period. For an idempotency key, the upper half of the key's digest.
/// </param>
/// <param name="Offset">The position of a record in its list, or the lower half of a digest.</param>
public readonly record struct HistoryKey(ulong Scope, ulong Partition, ulong Offset) : IComparable<HistoryKey>
{
    public static bool operator <(HistoryKey left, HistoryKey right) => left.CompareTo(right) < 0;

    public static bool operator >(HistoryKey left, HistoryKey right) => left.CompareTo(right) > 0;

    public static bool operator <=(HistoryKey left, HistoryKey right) => left.CompareTo(right) <= 0;

    public static bool operator >=(HistoryKey left, HistoryKey right) => left.CompareTo(right) >= 0;

    public int CompareTo(HistoryKey other)
    {
        if (Scope != other.Scope)
        {
            return Scope.CompareTo(other.Scope);
        }

        return Partition != other.Partition ? Partition.CompareTo(other.Partition) : Offset.CompareTo(other.Offset);
    }

    /// <remarks>
    /// Clients choose the idempotency keys. With a predictable hash code, a client could pick many keys that fall into
    /// one bucket of a hash table, and make every lookup slow. The runtime's string hash prevents that, because each
    /// process seeds it randomly. The hash code therefore differs between members, and must not affect any result.
    /// </remarks>
    public override int GetHashCode()
    {
        ReadOnlySpan<ulong> fields = [Scope, Partition, Offset];
        return string.GetHashCode(MemoryMarshal.Cast<ulong, char>(fields), StringComparison.Ordinal);
    }
}

/// <summary>One record or key of the history.</summary>
/// <param name="Stamp">
/// The value that decides when the item is deleted. It is never negative. For an expiring key, it is the cluster time
/// at which the key expires. Any other item is deleted when the watermark of its scope rises above the stamp. See
/// <see cref="HistoryRetention"/>.
/// </param>
/// <param name="Value">The bytes that the item's module has stored. They never change.</param>
public readonly record struct HistoryItem(HistoryKey Key, long Stamp, ReadOnlyMemory<byte> Value)
{
    internal ulong ComputeHash()
    {
        ReadOnlySpan<ulong> header = [Key.Scope, Key.Partition, Key.Offset, (ulong)Stamp];
        return Hash64.Compute(Value.Span, Hash64.Compute(MemoryMarshal.AsBytes(header)));
    }
}
