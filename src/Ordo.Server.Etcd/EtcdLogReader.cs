using Grpc.Core;

namespace Ordo.Server.Etcd;

/// <summary>Reads the log in the order of its create revisions, with little memory however large the log is.</summary>
/// <remarks>
/// etcd returns batches in the order of their keys, that is, one member after another. The reader first divides the
/// keys into small ranges. It then merges the ranges, and loads each one only when its oldest batch is next. A member's
/// keys sort in the order in which it wrote them, so only a few ranges are loaded at once.
/// </remarks>
internal static class EtcdLogReader
{
    private const int TargetRangeBytes = 1 << 20;

    /// <summary>The memory of a batch apart from its value.</summary>
    private const int BatchOverheadBytes = 256;

    /// <summary>Estimates the memory of a batch from its key.</summary>
    public static long EstimateBytes(EtcdKeyValue batch) =>
        (long)BatchOverheadBytes + (EtcdBatchId.GetValueLength(batch.RelativeKey) ?? TargetRangeBytes);

    /// <summary>Returns the batches that were created at a revision or later, in groups that are never empty.</summary>
    /// <param name="keys">All keys of the log, in key order.</param>
    /// <param name="readRange">Reads values at the same revision at which the keys were listed.</param>
    /// <exception cref="RpcException">The status is <c>OutOfRange</c> if etcd no longer has that revision.</exception>
    public static async IAsyncEnumerable<List<EtcdKeyValue>> ReadAsync(
        long from,
        IAsyncEnumerable<EtcdKeyValue> keys,
        Func<EtcdKeyRange, Task<IEnumerable<EtcdKeyValue>>> readRange
    )
    {
        var ranges = await DivideAsync(from, keys).OrderBy(range => range.OldestRevision).ToListAsync();
        var loaded = new PriorityQueue<EtcdKeyValue, long>();
        for (var i = 0; i < ranges.Count; i++)
        {
            List<EtcdKeyValue> batches = [.. await readRange(ranges[i].Keys)];
            if (!ranges[i].Matches(batches))
            {
                // etcd was restored from a backup, and has reached the same revision again with another history.
                throw new RpcException(new Status(StatusCode.OutOfRange, "The log changed while it was being read."));
            }

            loaded.EnqueueRange(batches.Select(batch => (batch, batch.CreateRevision)));
            var oldestUnloaded = i + 1 < ranges.Count ? ranges[i + 1].OldestRevision : long.MaxValue;
            List<EtcdKeyValue> group = [];
            while (loaded.TryPeek(out _, out var revision) && revision <= oldestUnloaded)
            {
                group.Add(loaded.Dequeue());
            }

            yield return group;
        }
    }

    private static async IAsyncEnumerable<BatchRange> DivideAsync(long from, IAsyncEnumerable<EtcdKeyValue> keys)
    {
        BatchRange? range = null;
        await foreach (var batch in keys)
        {
            var isWanted = batch.CreateRevision >= from;
            if (range is not null && (!isWanted || range.Bytes >= TargetRangeBytes))
            {
                yield return range;
                range = null;
            }

            if (isWanted)
            {
                range ??= new BatchRange(batch.RelativeKey);
                range.Add(batch);
            }
        }

        if (range is not null)
        {
            yield return range;
        }
    }

    private sealed class BatchRange(string firstKey)
    {
        private string _lastKey = "";
        private int _count;
        private long _revisionSum;

        public EtcdKeyRange Keys => new(firstKey, EtcdKeyRange.GetSuccessorKey(_lastKey));

        public long OldestRevision { get; private set; } = long.MaxValue;

        public long Bytes { get; private set; }

        public bool Matches(List<EtcdKeyValue> batches) =>
            batches.Count == _count && batches.Sum(batch => batch.CreateRevision) == _revisionSum;

        public void Add(EtcdKeyValue batch)
        {
            _lastKey = batch.RelativeKey;
            _count++;
            _revisionSum += batch.CreateRevision;
            OldestRevision = Math.Min(OldestRevision, batch.CreateRevision);
            Bytes += EstimateBytes(batch);
        }
    }
}
