using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>
/// Describes which items of the history had been deleted at one log position. A store uses it to decide which items it
/// may remove from its files. Any thread may use it.
/// </summary>
/// <remarks>
/// An item is deleted with its scope, or when the scope's watermark rises above the item's stamp. An expiring key is
/// also deleted when the cluster time reaches its stamp. A deletion is never undone. An outdated instance is therefore
/// safe to use, because it can only keep too much.
/// </remarks>
public sealed class HistoryRetention
{
    /// <summary>Retains everything.</summary>
    public static HistoryRetention All { get; } = new();

    /// <summary>The lowest retained stamp of each scope that exists.</summary>
    public IReadOnlyDictionary<ulong, long> WatermarksByScope { get; init; } = new Dictionary<ulong, long>();

    /// <summary>
    /// The ID of the newest scope. A scope that is missing from <see cref="WatermarksByScope"/> was deleted if its ID
    /// is at most this value. A higher ID belongs to a scope that was created later, so its items are retained.
    /// </summary>
    public ulong LastScope { get; init; }

    public long ClusterTimeMs { get; init; }

    /// <summary>What the retained <see cref="HistoryTable.Messages"/> take of the disk budget.</summary>
    public long MessageBytes { get; init; }

    /// <summary>Returns the ranges in which all messages are deleted. Each range includes both of its ends.</summary>
    public IEnumerable<(HistoryKey First, HistoryKey Last)> GetDeletedMessageRanges()
    {
        var previous = 0UL;
        foreach (var scope in WatermarksByScope.Keys.Order().Append(LastScope + 1))
        {
            var first = new HistoryKey(previous + 1, Partition: 0, Offset: 0);
            var last = WatermarksByScope.GetValueOrDefault(scope) is > 0 and var watermark
                ? new HistoryKey(scope, Partition: 0, (ulong)watermark - 1)
                : new HistoryKey(scope - 1, Partition: 0, ulong.MaxValue);
            if (first <= last)
            {
                yield return (first, last);
            }

            previous = scope;
        }
    }

    public bool IsRetained(HistoryTable table, ulong scope, long stamp)
    {
        if (table == HistoryTable.ExpiringKeys && stamp <= ClusterTimeMs)
        {
            return false;
        }

        return WatermarksByScope.TryGetValue(scope, out var watermark) ? stamp >= watermark : scope > LastScope;
    }
}

/// <summary>Numbers of items in the tables of the history.</summary>
public readonly record struct HistoryCounts(long Records, long PermanentKeys, long ExpiringKeys, long Messages = 0)
{
    public long Get(HistoryTable table) =>
        table switch
        {
            HistoryTable.Records => Records,
            HistoryTable.PermanentKeys => PermanentKeys,
            HistoryTable.ExpiringKeys => ExpiringKeys,
            _ => Messages,
        };

    internal static HistoryCounts One(HistoryTable table) =>
        table switch
        {
            HistoryTable.Records => new() { Records = 1 },
            HistoryTable.PermanentKeys => new() { PermanentKeys = 1 },
            HistoryTable.ExpiringKeys => new() { ExpiringKeys = 1 },
            _ => new() { Messages = 1 },
        };

    internal HistoryCounts Plus(HistoryCounts other) =>
        new(
            Records + other.Records,
            PermanentKeys + other.PermanentKeys,
            ExpiringKeys + other.ExpiringKeys,
            Messages + other.Messages
        );

    internal HistoryCounts Minus(HistoryCounts other) =>
        new(
            Records - other.Records,
            PermanentKeys - other.PermanentKeys,
            ExpiringKeys - other.ExpiringKeys,
            Messages - other.Messages
        );
}
