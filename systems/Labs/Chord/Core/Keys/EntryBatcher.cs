namespace Ordo.Systems.Labs.Chord.Core.Keys;

/// <summary>Splits entries into batches that each fit into one message.</summary>
internal static class EntryBatcher
{
    public static IEnumerable<List<StoreEntry>> Split(IEnumerable<StoreEntry> entries)
    {
        var batch = new List<StoreEntry>();
        var bytes = 0;
        foreach (var entry in entries)
        {
            if (
                batch.Count > 0
                && (
                    batch.Count == RangeSync.MaxEntriesPerMessage
                    || bytes + entry.SizeInBytes > RangeSync.MaxBytesPerMessage
                )
            )
            {
                yield return batch;
                batch = [];
                bytes = 0;
            }

            batch.Add(entry);
            bytes += entry.SizeInBytes;
        }

        if (batch.Count > 0)
        {
            yield return batch;
        }
    }

    public static List<StoreEntry> GetFirstBatch(IEnumerable<StoreEntry> entries, out bool hasMore)
    {
        hasMore = false;
        List<StoreEntry> first = [];
        foreach (var batch in Split(entries))
        {
            if (first.Count > 0)
            {
                hasMore = true;
                break;
            }

            first = batch;
        }

        return first;
    }
}
