using System.Text;
using Ordo.Primitives;

namespace Ordo.Systems.Labs.Chord.Core.Keys;

/// <summary>The version of an entry. All nodes order versions in the same way, and a greater one is newer.</summary>
/// <param name="Counter">The previous version's counter plus one, modulo 2^64.</param>
/// <param name="OperationId">
/// The random ID of the write. It breaks the tie if two owners use the same counter concurrently.
/// </param>
internal readonly record struct EntryVersion(ulong Counter, ulong OperationId) : IComparable<EntryVersion>
{
    public static bool operator >(EntryVersion left, EntryVersion right) => left.CompareTo(right) > 0;

    public static bool operator <(EntryVersion left, EntryVersion right) => left.CompareTo(right) < 0;

    public static bool operator >=(EntryVersion left, EntryVersion right) => left.CompareTo(right) >= 0;

    public static bool operator <=(EntryVersion left, EntryVersion right) => left.CompareTo(right) <= 0;

    /// <remarks>
    /// Counters wrap around as in serial number arithmetic (RFC 1982). A peer therefore cannot block further writes to
    /// a key by sending the maximum counter.
    /// </remarks>
    public int CompareTo(EntryVersion other) =>
        unchecked((long)(Counter - other.Counter)) switch
        {
            0 => OperationId.CompareTo(other.OperationId),
            long.MinValue => Counter.CompareTo(other.Counter),
            var difference => difference.CompareTo(0),
        };
}

/// <summary>Identifies an entry by its key and the key's ID.</summary>
internal readonly record struct EntryName(RingId KeyId, string Key);

/// <summary>A key with its value, or the tombstone of a removed key.</summary>
/// <param name="Text">
/// The value, or null for a tombstone. A tombstone prevents a stale replica from restoring the key.
/// </param>
/// <param name="RecentOperationIds">The IDs of the preceding writes, which are used to detect retries.</param>
internal sealed record StoreEntry(
    EntryName Name,
    string? Text,
    EntryVersion Version,
    IReadOnlyList<ulong> RecentOperationIds
)
{
    /// <summary>
    /// How many IDs of earlier writes an entry keeps. A node that takes over the key uses these IDs to recognize
    /// retries of writes that were already applied.
    /// </summary>
    public const int MaxRecentOperationIds = 16;

    /// <summary>The approximate memory use of an entry in bytes, excluding its key and value.</summary>
    private const int OverheadBytes = 160;

    private ulong _cachedHash;

    /// <summary>
    /// The age of a tombstone at the time that it was sent to another node. Sending the age lets all nodes purge the
    /// tombstone at about the same time. The value is zero for a live entry.
    /// </summary>
    public TimeSpan TombstoneAge { get; init; }

    public bool IsTombstone => Text is null;

    /// <summary>The approximate number of bytes that the entry takes in memory or in a message.</summary>
    public int SizeInBytes { get; } = OverheadBytes + GetByteCount(Name.Key) + GetByteCount(Text);

    /// <summary>
    /// Whether <see cref="RecentOperationIds"/> may omit some earlier writes. If so, a write may have been applied even
    /// though its ID is not in the list.
    /// </summary>
    public bool IsOperationHistoryTruncated => Version.Counter != (ulong)RecentOperationIds.Count + 1;

    public bool HasRecentOperationId(ulong operationId)
    {
        if (Version.OperationId == operationId)
        {
            return true;
        }

        foreach (var recentId in RecentOperationIds)
        {
            if (recentId == operationId)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Creates the entry that results from a write.</summary>
    /// <param name="previous">The current entry, or null if the store has no entry for the key.</param>
    /// <param name="text">The new value, or null to remove the key.</param>
    /// <param name="maxPurgedCounter">
    /// The highest counter of any purged tombstone. A new entry starts above it, because that tombstone may have
    /// belonged to this key.
    /// </param>
    public static StoreEntry CreateNextVersion(
        StoreEntry? previous,
        EntryName name,
        string? text,
        ulong operationId,
        ulong maxPurgedCounter
    )
    {
        if (previous is null)
        {
            return new StoreEntry(name, text, new EntryVersion(unchecked(maxPurgedCounter + 1), operationId), []);
        }

        var recentIds = new List<ulong>(MaxRecentOperationIds) { previous.Version.OperationId };
        for (var i = 0; i < previous.RecentOperationIds.Count && recentIds.Count < MaxRecentOperationIds; i++)
        {
            recentIds.Add(previous.RecentOperationIds[i]);
        }

        return new StoreEntry(
            name,
            text,
            new EntryVersion(unchecked(previous.Version.Counter + 1), operationId),
            recentIds
        );
    }

    /// <summary>Returns a hash of the key and the version. The result is cached.</summary>
    public ulong GetKeyAndVersionHash() => _cachedHash != 0 ? _cachedHash : _cachedHash = ComputeKeyAndVersionHash();

    private ulong ComputeKeyAndVersionHash()
    {
        var keyId = Name.KeyId;
        var key = Hash64.Compute(
            Encoding.UTF8.GetBytes(Name.Key),
            (ulong)keyId.HighBits ^ (ulong)(keyId.HighBits >> 64) ^ keyId.LowBits
        );
        return Hash64.Compute(BitConverter.GetBytes(Version.Counter), key ^ Version.OperationId);
    }

    private static int GetByteCount(string? text) => text is null ? 0 : Encoding.UTF8.GetByteCount(text);
}
