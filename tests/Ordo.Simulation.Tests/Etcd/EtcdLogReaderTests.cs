using Grpc.Core;
using Ordo.Primitives;

namespace Ordo.Server.Etcd.Tests;

public sealed class EtcdLogReaderTests
{
    private const int BatchCount = 6000;
    private const int LargeBytes = 1_000_000;

    [Theory]
    [InlineData(1)]
    [InlineData(5500)]
    [InlineData(BatchCount + 1)]
    public async Task Large_batches_after_many_small_ones_arrive_in_order_with_little_memory(int from)
    {
        var large = new byte[LargeBytes];
        var log = Enumerable
            .Range(1, BatchCount)
            .Select(revision => CreateBatch(revision, large.AsMemory(0, revision > 5800 ? LargeBytes : 20)))
            .OrderBy(batch => batch.RelativeKey, StringComparer.Ordinal)
            .ToList();
        var keys = log.Select(batch => batch with { Value = default }).ToAsyncEnumerable();
        long heldBytes = 0;
        List<int> revisions = [];

        await foreach (var group in EtcdLogReader.ReadAsync(from, keys, ReadRangeAsync))
        {
            Assert.InRange(heldBytes, 0, 8 * LargeBytes);
            heldBytes -= group.Sum(batch => batch.Value.Length);
            revisions.AddRange(group.Select(batch => (int)batch.CreateRevision));
        }

        Assert.Equal(Enumerable.Range(from, BatchCount + 1 - from), revisions);

        Task<IEnumerable<EtcdKeyValue>> ReadRangeAsync(EtcdKeyRange range)
        {
            var batches = log.FindAll(batch =>
                string.CompareOrdinal(batch.RelativeKey, range.Start) >= 0
                && string.CompareOrdinal(batch.RelativeKey, range.End) < 0
            );
            heldBytes += batches.Sum(batch => batch.Value.Length);
            return Task.FromResult<IEnumerable<EtcdKeyValue>>(batches);
        }
    }

    [Fact]
    public async Task No_batch_is_delivered_past_one_that_has_disappeared_since_the_listing()
    {
        EtcdKeyValue[] log = [CreateBatch(3, default), CreateBatch(6, default)];

        var groups = EtcdLogReader.ReadAsync(1, log.ToAsyncEnumerable(), _ => Task.FromResult(log.Skip(1)));

        await Assert.ThrowsAsync<RpcException>(() => groups.FirstAsync(TestContext.Current.CancellationToken).AsTask());
    }

    /// <summary>Three members take turns. A few batches are delayed puts of an earlier incarnation.</summary>
    private static EtcdKeyValue CreateBatch(int revision, ReadOnlyMemory<byte> value)
    {
        var incarnation = revision % 701 == 0 ? 1UL : 2UL;
        var id = new EtcdBatchId(new MemberId(1 + (revision % 3)), incarnation, (ulong)revision);
        return new EtcdKeyValue(id.ToKey(value), revision, revision, value);
    }
}
