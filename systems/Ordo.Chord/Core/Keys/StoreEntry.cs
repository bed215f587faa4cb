using System.Text;
using Ordo.Primitives;

namespace Ordo.Chord.Core.Keys;

/// <summary>Which of two states of a key is the newer one, everywhere the same.</summary>
/// <param name="Counter">One more than that of the state before it, modulo 2^64.</param>
/// <param name="OperationId">
/// The operation that made it, a random number; where two owners counted to the same number at once it decides.
/// </param>
internal readonly record struct EntryVersion(ulong Counter, ulong OperationId) : IComparable<EntryVersion>
{
    /// <summary>Whether the left one is the newer one.</summary>
    public static bool operator >(EntryVersion left, EntryVersion right) => left.CompareTo(right) > 0;

    /// <summary>Whether the left one is the older one.</summary>
    public static bool operator <(EntryVersion left, EntryVersion right) => left.CompareTo(right) < 0;

    /// <summary>Whether the left one is not the older one.</summary>
    public static bool operator >=(EntryVersion left, EntryVersion right) => left.CompareTo(right) >= 0;

    /// <summary>Whether the left one is not the newer one.</summary>
    public static bool operator <=(EntryVersion left, EntryVersion right) => left.CompareTo(right) <= 0;

    /// <remarks>
    /// Behind the last number comes 0 (RFC 1982): whoever says a high one cannot make it the last that a key gets.
    /// </remarks>
    public int CompareTo(EntryVersion other) =>
        unchecked((long)(Counter - other.Counter)) switch
        {
            0 => OperationId.CompareTo(other.OperationId),
            long.MinValue => Counter.CompareTo(other.Counter),
            var difference => difference.CompareTo(0),
        };
}

/// <summary>Which key: its place, and its text.</summary>
/// <param name="Key">
/// Null for what a classic node handed over by place (<c>deligate_ids</c>): any key there.
/// </param>
internal readonly record struct EntryName(RingId KeyId, string? Key);

/// <summary>A key with its text, or the fact that it was removed.</summary>
/// <param name="Text">
/// Its text; null when the key was removed: that is kept for a while, so that an old copy does not come back.
/// </param>
/// <param name="RecentOperationIds">The stamps of the last operations before: one of them that comes again was done.</param>
internal sealed record StoreEntry(
    EntryName Name,
    string? Text,
    EntryVersion Version,
    IReadOnlyList<ulong> RecentOperationIds
)
{
    /// <summary>How many operations are recognised when they come again after the key has changed owners.</summary>
    public const int MaxRecentOperationIds = 16;

    /// <summary>What an entry takes in memory beside its key and its text, about.</summary>
    private const int OverheadBytes = 160;

    private ulong _cachedHash;

    /// <summary>
    /// How long ago the key was removed when this was sent, so that all nodes forget it together; else zero.
    /// </summary>
    public TimeSpan TombstoneAge { get; init; }

    public bool IsTombstone => Text is null;

    /// <summary>What it takes in memory and in a message, about, in bytes.</summary>
    public int SizeInBytes { get; } = OverheadBytes + GetByteCount(Name.Key) + GetByteCount(Text);

    /// <summary>
    /// Whether there were more operations than are remembered: any other may have been done all the same.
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

    /// <summary>The state after one more operation.</summary>
    /// <param name="previous">The state before; null when there is none.</param>
    /// <param name="text">Its text from now on; null when it goes.</param>
    /// <param name="maxPurgedCounter">
    /// What was counted to for removed keys that are forgotten: this one may have been one of them.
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

    /// <summary>A number that differs when the key or its version does. It is computed once.</summary>
    public ulong GetKeyAndVersionHash() => _cachedHash != 0 ? _cachedHash : _cachedHash = ComputeKeyAndVersionHash();

    private ulong ComputeKeyAndVersionHash()
    {
        var keyId = Name.KeyId;
        var key = Hash64.Compute(
            Encoding.UTF8.GetBytes(Name.Key ?? ""),
            (ulong)keyId.HighBits ^ (ulong)(keyId.HighBits >> 64) ^ keyId.LowBits
        );
        return Hash64.Compute(BitConverter.GetBytes(Version.Counter), key ^ Version.OperationId);
    }

    private static int GetByteCount(string? text) => text is null ? 0 : Encoding.UTF8.GetByteCount(text);
}
