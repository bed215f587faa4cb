using System;
using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>Reads two parts of the history as one. If both have an item with some key, the newer part counts.</summary>
public sealed class LayeredHistory(IHistoryReader newer, IHistoryReader older) : IHistoryReader
{
    public HistoryItem? Find(HistoryTable table, HistoryKey key) => newer.Find(table, key) ?? older.Find(table, key);

    public ulong FindPresent(HistoryTable table, ReadOnlySpan<HistoryKey> keys) =>
        newer.FindPresent(table, keys) | older.FindPresent(table, keys);

    /// <remarks>
    /// Messages are only appended. If the newer part has the first requested message, it also has all later ones. A
    /// consumer that reads the end of a topic therefore does not touch the disk.
    /// </remarks>
    public IEnumerable<HistoryItem> Scan(HistoryTable table, HistoryKey start, bool isDescending) =>
        table == HistoryTable.Messages && !isDescending && newer.FindPresent(table, [start]) != 0
            ? newer.Scan(table, start, isDescending)
            : Merge(newer.Scan(table, start, isDescending), older.Scan(table, start, isDescending), isDescending);

    public IEnumerable<HistoryItem> ReadAll(HistoryTable table) =>
        Merge(newer.ReadAll(table), older.ReadAll(table), isDescending: false);

    private static IEnumerable<HistoryItem> Merge(
        IEnumerable<HistoryItem> newerItems,
        IEnumerable<HistoryItem> olderItems,
        bool isDescending
    )
    {
        using var old = olderItems.GetEnumerator();
        var hasOld = old.MoveNext();
        foreach (var item in newerItems)
        {
            while (hasOld && (isDescending ? old.Current.Key >= item.Key : old.Current.Key <= item.Key))
            {
                if (old.Current.Key != item.Key)
                {
                    yield return old.Current;
                }

                hasOld = old.MoveNext();
            }

            yield return item;
        }

        while (hasOld)
        {
            yield return old.Current;
            hasOld = old.MoveNext();
        }
    }
}
