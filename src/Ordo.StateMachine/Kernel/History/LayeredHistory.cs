using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>Reads two parts of the history as one. If both have an item with some key, the newer part counts.</summary>
public sealed class LayeredHistory(IHistoryReader newer, IHistoryReader older) : IHistoryReader
{
    public HistoryItem? Find(HistoryTable table, HistoryKey key) => newer.Find(table, key) ?? older.Find(table, key);

    public IEnumerable<HistoryItem> Scan(HistoryKey start, bool isDescending) =>
        Merge(newer.Scan(start, isDescending), older.Scan(start, isDescending), isDescending);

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
