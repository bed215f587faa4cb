using System.Globalization;
using Google.Protobuf;

namespace Ordo.Server.Etcd;

/// <summary>
/// Reads and writes the keys of one cluster, using names relative to its prefix. Reads are linearizable, and every call
/// except <see cref="TryWriteIfEmptyAsync"/> is retried until etcd responds.
/// </summary>
internal sealed class PrefixedEtcdStore(EtcdConnection etcd, string prefix)
{
    private const int TargetPageBytes = 16 << 20;
    private const int MinPageKeys = 16; // A value can be about 1 MiB, so 16 keys can already fill a page.
    private const int MaxPageKeys = 4096;

    /// <summary>
    /// The timeout for reading one page of the log. It is long because etcd counts all remaining keys of the range for
    /// every page.
    /// </summary>
    private static readonly TimeSpan PageReadTimeout = TimeSpan.FromSeconds(30);

    public string KeyPrefix => prefix;

    private ByteString PrefixEnd => ByteString.CopyFromUtf8(EtcdKeyRange.ForKeyOrPrefix(prefix).End);

    /// <summary>Returns the first key under the prefix, if any, and the ID of the etcd cluster that answered.</summary>
    public async Task<(EtcdKeyValue? Key, ulong EtcdClusterId)> FindFirstKeyAsync()
    {
        var request = new RangeRequest
        {
            Key = ToFullKey(""),
            RangeEnd = PrefixEnd,
            Limit = 1,
            KeysOnly = true,
        };
        var page = await etcd.CallWithRetryAsync((server, call) => new KV.KVClient(server).RangeAsync(request, call));
        return (page.Kvs.Select(ToEtcdKeyValue).FirstOrDefault(), page.Header.ClusterId);
    }

    /// <summary>Reads keys at a single revision. A name that ends with a slash selects all keys below it.</summary>
    public Task<EtcdReadResult> ReadAsync(params IEnumerable<string> names) => ReadAsync(keysOnlyRanges: [], names);

    /// <summary>
    /// Reads the keys and values for <paramref name="names"/>, and only the keys for <paramref name="keysOnlyRanges"/>.
    /// All results come from the same revision. Each of those ranges is limited to one page.
    /// </summary>
    public async Task<EtcdReadResult> ReadAsync(List<EtcdKeyRange> keysOnlyRanges, params IEnumerable<string> names)
    {
        var request = new TxnRequest
        {
            Success =
            {
                keysOnlyRanges.Select(range => CreateRangeOp(range, keysOnly: true)),
                names.Select(name => CreateRangeOp(EtcdKeyRange.ForKeyOrPrefix(name), keysOnly: false)),
            },
        };
        var response = await etcd.CallWithRetryAsync((server, call) => new KV.KVClient(server).TxnAsync(request, call));
        return new EtcdReadResult(
            response.Header.Revision,
            [.. response.Responses.SelectMany(part => part.ResponseRange.Kvs).Select(ToEtcdKeyValue)]
        )
        {
            IsTruncated = response.Responses.Any(part => part.ResponseRange.More),
        };
    }

    /// <summary>Reads a range with its values, as it was at a revision.</summary>
    public async Task<IEnumerable<EtcdKeyValue>> ReadRangeAsync(EtcdKeyRange range, long revision)
    {
        var request = CreateRangeOp(range, keysOnly: false).RequestRange;
        request.Revision = revision;
        return (await ReadPageAsync(request)).Kvs.Select(ToEtcdKeyValue);
    }

    /// <summary>Lists the log in pages, in key order and without values. Revision 0 selects the current one.</summary>
    /// <remarks>
    /// The caller must sort and filter by create revision. If etcd did that, it would load the whole log for each page.
    /// etcd loads values even for a keys-only request. The number of keys per page therefore adapts, so that it usually
    /// loads about <see cref="TargetPageBytes"/> bytes.
    /// </remarks>
    public async IAsyncEnumerable<List<EtcdKeyValue>> ListLogKeysAsync(long revision)
    {
        var log = EtcdKeyRange.ForKeyOrPrefix(EtcdBatchId.LogKeyPrefix);
        var request = CreateRangeOp(log, keysOnly: true).RequestRange;
        request.Revision = revision;
        request.Limit = MinPageKeys;
        while (true)
        {
            var page = await ReadPageAsync(request);
            var batches = page.Kvs.Select(ToEtcdKeyValue).ToList();
            yield return batches;
            if (!page.More)
            {
                yield break;
            }

            request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]);
            request.Limit = Math.Clamp(
                request.Limit * TargetPageBytes / batches.Sum(EtcdLogReader.EstimateBytes),
                MinPageKeys,
                Math.Min(2 * request.Limit, MaxPageKeys)
            );
        }
    }

    /// <summary>Creates a request that watches puts to the log, starting at a revision.</summary>
    public WatchRequest CreateLogWatchRequest(long revision) =>
        new()
        {
            CreateRequest = new()
            {
                Key = ToFullKey(EtcdBatchId.LogKeyPrefix),
                RangeEnd = ToFullKey(EtcdKeyRange.ForKeyOrPrefix(EtcdBatchId.LogKeyPrefix).End),
                StartRevision = revision,
                Filters = { WatchFilter.NoDelete },

                // Fragments need no reassembly, because each revision holds only one batch.
                Fragment = true,
            },
        };

    /// <summary>Writes a batch. The write is idempotent, as <see cref="EtcdBatchId"/> explains.</summary>
    /// <remarks>
    /// The put has no condition, because conditions are slow. Every etcd server copies its write buffer to evaluate
    /// one.
    /// </remarks>
    public Task PutAsync(string name, ReadOnlyMemory<byte> value) =>
        etcd.CallWithRetryAsync(
            (server, call) => new KV.KVClient(server).PutAsync(CreatePutOp(name, value).RequestPut, call)
        );

    public Task WriteAsync(params IEnumerable<RequestOp> changes) =>
        CommitTransactionAsync(new TxnRequest { Success = { changes } });

    /// <summary>Applies changes if a condition holds, and returns whether it held.</summary>
    /// <remarks>
    /// False does not prove that nothing was written. An earlier attempt may have succeeded and lost its response.
    /// </remarks>
    public Task<bool> WriteIfAsync(Compare condition, params IEnumerable<RequestOp> changes) =>
        CommitTransactionAsync(new TxnRequest { Compare = { condition }, Success = { changes } });

    /// <summary>Makes one attempt to apply changes on the condition that the prefix holds no key.</summary>
    /// <remarks>A retry after a long outage could recreate keys that were used and then lost in the meantime.</remarks>
    public Task TryWriteIfEmptyAsync(IEnumerable<RequestOp> changes)
    {
        var isEmpty = CreateAbsentCondition("");
        isEmpty.RangeEnd = PrefixEnd;
        var request = new TxnRequest { Compare = { isEmpty }, Success = { changes } };
        return etcd.TryCallAsync((server, call) => new KV.KVClient(server).TxnAsync(request, call));
    }

    public Compare CreateAbsentCondition(string name) =>
        CreateNotModifiedSinceCondition(EtcdKeyRange.ForKeyOrPrefix(name), revision: 0);

    public Compare CreateNotModifiedSinceCondition(EtcdKeyRange range, long revision) =>
        new()
        {
            Key = ToFullKey(range.Start),
            RangeEnd = ToFullKey(range.End),
            Target = CompareTarget.Mod,
            Result = CompareResult.Less,
            ModRevision = revision + 1,
        };

    public Compare CreateUnchangedCondition(EtcdKeyValue key) =>
        new()
        {
            Key = ToFullKey(key.RelativeKey),
            Target = CompareTarget.Mod,
            ModRevision = key.ModRevision,
        };

    public RequestOp CreatePutOp(string name, ReadOnlyMemory<byte> value, long lease = 0) =>
        new()
        {
            RequestPut = new()
            {
                Key = ToFullKey(name),
                Value = UnsafeByteOperations.UnsafeWrap(value),
                Lease = lease,
            },
        };

    public RequestOp CreatePutOp(string name, string text, long lease = 0) =>
        CreatePutOp(name, ByteString.CopyFromUtf8(text).Memory, lease);

    public RequestOp CreatePutOp(string name, long number) =>
        CreatePutOp(name, number.ToString(CultureInfo.InvariantCulture));

    public RequestOp CreateDeleteOp(EtcdKeyRange range) =>
        new()
        {
            RequestDeleteRange = new() { Key = ToFullKey(range.Start), RangeEnd = ToFullKey(range.End) },
        };

    public EtcdKeyValue ToEtcdKeyValue(KeyValue key) =>
        new(key.Key.ToStringUtf8()[prefix.Length..], key.CreateRevision, key.ModRevision, key.Value.Memory, key.Lease);

    private Task<RangeResponse> ReadPageAsync(RangeRequest request) =>
        etcd.CallWithRetryAsync((server, call) => new KV.KVClient(server).RangeAsync(request, call), PageReadTimeout);

    private RequestOp CreateRangeOp(EtcdKeyRange range, bool keysOnly) =>
        new()
        {
            RequestRange = new()
            {
                Key = ToFullKey(range.Start),
                RangeEnd = ToFullKey(range.End),
                KeysOnly = keysOnly,
                Limit = keysOnly ? MaxPageKeys : 0,
            },
        };

    private async Task<bool> CommitTransactionAsync(TxnRequest request) =>
        (await etcd.CallWithRetryAsync((server, call) => new KV.KVClient(server).TxnAsync(request, call))).Succeeded;

    private ByteString ToFullKey(string name) => ByteString.CopyFromUtf8(prefix + name);
}
