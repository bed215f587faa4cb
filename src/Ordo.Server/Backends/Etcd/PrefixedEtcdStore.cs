using System.Globalization;
using Google.Protobuf;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// The keys of one cluster, named without its prefix. Reads are linearizable, and each call goes on until etcd answers.
/// </summary>
internal sealed class PrefixedEtcdStore(EtcdConnection etcd, string prefix)
{
    private const int TargetPageBytes = 16 << 20;
    private const int MinPageKeys = 16; // Keys, of 1 MiB at most.
    private const int MaxPageKeys = 4096;
    private static readonly TimeSpan PageReadTimeout = TimeSpan.FromSeconds(30); // For each page etcd counts all keys behind it.

    public string KeyPrefix => prefix;

    /// <summary>Reads keys, or all below those that end with a stroke, at one moment.</summary>
    public Task<EtcdReadResult> ReadAsync(params IEnumerable<string> names) => ReadAsync(keysOnlyRanges: [], names);

    /// <summary>The same, and the keys of some ranges without their values.</summary>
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
        );
    }

    /// <summary>The log as it was at a revision (0: as it is), page by page in the order of its keys.</summary>
    /// <remarks>Asked to sort or to choose by create revision, etcd would load the whole log for each page. It loads
    /// values also when only keys are asked for, and their size says how long the next page may be.</remarks>
    public async IAsyncEnumerable<List<EtcdKeyValue>> ReadLogPagesAsync(long revision)
    {
        var log = EtcdKeyRange.ForKeyOrPrefix(EtcdBatchId.LogKeyPrefix);
        var request = new RangeRequest
        {
            Key = ToFullKey(log.Start),
            RangeEnd = ToFullKey(log.End),
            Revision = revision,
            Limit = MinPageKeys,
        };
        while (true)
        {
            var page = await etcd.CallWithRetryAsync(
                (server, call) => new KV.KVClient(server).RangeAsync(request, call),
                PageReadTimeout
            );
            yield return [.. page.Kvs.Select(ToEtcdKeyValue)];
            if (!page.More)
            {
                yield break;
            }

            request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]);
            request.Limit = Math.Clamp(
                request.Limit * TargetPageBytes / page.CalculateSize(),
                MinPageKeys,
                Math.Min(2 * request.Limit, MaxPageKeys)
            );
        }
    }

    /// <summary>Asks for what is put into the log from a revision on.</summary>
    public WatchRequest CreateLogWatchRequest(long revision) =>
        new()
        {
            CreateRequest = new()
            {
                Key = ToFullKey(EtcdBatchId.LogKeyPrefix),
                RangeEnd = ToFullKey(EtcdKeyRange.ForKeyOrPrefix(EtcdBatchId.LogKeyPrefix).End),
                StartRevision = revision,
                Filters = { WatchFilter.NoDelete },
            },
        };

    /// <summary>Writes a batch, which is harmless to do again (<see cref="EtcdBatchId"/>).</summary>
    /// <remarks>
    /// It does not ask whether the key exists: each server of etcd would copy its write buffer to answer that.
    /// </remarks>
    public Task PutAsync(string name, ReadOnlyMemory<byte> value) =>
        etcd.CallWithRetryAsync(
            (server, call) => new KV.KVClient(server).PutAsync(CreatePutOp(name, value).RequestPut, call)
        );

    public Task WriteAsync(params IEnumerable<RequestOp> changes) =>
        CommitTransactionAsync(new TxnRequest { Success = { changes } });

    /// <summary>
    /// False when the condition does not hold, which may be because a try whose answer was lost has written.
    /// </summary>
    public Task<bool> WriteIfAsync(Compare condition, params IEnumerable<RequestOp> changes) =>
        CommitTransactionAsync(new TxnRequest { Compare = { condition }, Success = { changes } });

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

    public RequestOp CreateDeleteOp(string name) => CreateDeleteOp(EtcdKeyRange.ForKeyOrPrefix(name));

    public RequestOp CreateDeleteOp(EtcdKeyRange range) =>
        new()
        {
            RequestDeleteRange = new() { Key = ToFullKey(range.Start), RangeEnd = ToFullKey(range.End) },
        };

    public EtcdKeyValue ToEtcdKeyValue(KeyValue key) =>
        new(key.Key.ToStringUtf8()[prefix.Length..], key.CreateRevision, key.ModRevision, key.Value.Memory, key.Lease);

    private RequestOp CreateRangeOp(EtcdKeyRange range, bool keysOnly) =>
        new()
        {
            RequestRange = new()
            {
                Key = ToFullKey(range.Start),
                RangeEnd = ToFullKey(range.End),
                KeysOnly = keysOnly,
            },
        };

    private async Task<bool> CommitTransactionAsync(TxnRequest request) =>
        (await etcd.CallWithRetryAsync((server, call) => new KV.KVClient(server).TxnAsync(request, call))).Succeeded;

    private ByteString ToFullKey(string name) => ByteString.CopyFromUtf8(prefix + name);
}
