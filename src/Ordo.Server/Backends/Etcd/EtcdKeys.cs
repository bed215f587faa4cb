using System.Globalization;
using Google.Protobuf;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// The keys of one cluster, named without its prefix. Reads are linearizable, and each call goes on until etcd answers.
/// </summary>
internal sealed class EtcdKeys(EtcdConnection etcd, string prefix)
{
    private const int PageBytes = 16 << 20;
    private const int SmallestPage = 16; // Keys, of 1 MiB at most.
    private const int LargestPage = 4096;
    private static readonly TimeSpan PageLimit = TimeSpan.FromSeconds(30); // For each page etcd counts all keys behind it.

    public string Prefix => prefix;

    /// <summary>Reads keys, or all below those that end with a stroke, at one moment.</summary>
    public Task<KeysRead> ReadAsync(params IEnumerable<string> names) => ReadAsync(listed: [], names);

    /// <summary>The same, and the keys of some ranges without their values.</summary>
    public async Task<KeysRead> ReadAsync(List<KeyRange> listed, params IEnumerable<string> names)
    {
        var request = new TxnRequest
        {
            Success =
            {
                listed.Select(range => Get(range, keysOnly: true)),
                names.Select(name => Get(KeyRange.Of(name), keysOnly: false)),
            },
        };
        var answer = await etcd.CallAsync((server, call) => new KV.KVClient(server).TxnAsync(request, call));
        return new KeysRead(
            answer.Header.Revision,
            [.. answer.Responses.SelectMany(part => part.ResponseRange.Kvs).Select(Stored)]
        );
    }

    /// <summary>The log as it was at a revision (0: as it is), page by page in the order of its keys.</summary>
    /// <remarks>Asked to sort or to choose by create revision, etcd would load the whole log for each page. It loads
    /// values also when only keys are asked for, and their size says how long the next page may be.</remarks>
    public async IAsyncEnumerable<List<StoredKey>> LogAsync(long revision)
    {
        var log = KeyRange.Of(BatchName.Log);
        var request = new RangeRequest
        {
            Key = Key(log.From),
            RangeEnd = Key(log.Before),
            Revision = revision,
            Limit = SmallestPage,
        };
        while (true)
        {
            var page = await etcd.CallAsync(
                (server, call) => new KV.KVClient(server).RangeAsync(request, call),
                PageLimit
            );
            yield return [.. page.Kvs.Select(Stored)];
            if (!page.More)
            {
                yield break;
            }

            request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]);
            request.Limit = Math.Clamp(
                request.Limit * PageBytes / page.CalculateSize(),
                SmallestPage,
                Math.Min(2 * request.Limit, LargestPage)
            );
        }
    }

    /// <summary>Asks for what is put into the log from a revision on.</summary>
    public WatchRequest LogFrom(long revision) =>
        new()
        {
            CreateRequest = new()
            {
                Key = Key(BatchName.Log),
                RangeEnd = Key(KeyRange.Of(BatchName.Log).Before),
                StartRevision = revision,
                Filters = { WatchFilter.NoDelete },
            },
        };

    /// <summary>Writes a batch, which is harmless to do again (<see cref="BatchName"/>).</summary>
    /// <remarks>
    /// It does not ask whether the key exists: each server of etcd would copy its write buffer to answer that.
    /// </remarks>
    public Task StoreAsync(string name, ReadOnlyMemory<byte> value) =>
        etcd.CallAsync((server, call) => new KV.KVClient(server).PutAsync(Put(name, value).RequestPut, call));

    public Task WriteAsync(params IEnumerable<RequestOp> changes) =>
        CommitAsync(new TxnRequest { Success = { changes } });

    /// <summary>
    /// False when the condition does not hold, which may be because a try whose answer was lost has written.
    /// </summary>
    public Task<bool> WriteIfAsync(Compare condition, params IEnumerable<RequestOp> changes) =>
        CommitAsync(new TxnRequest { Compare = { condition }, Success = { changes } });

    public Compare Absent(string name) => NotPutSince(KeyRange.Of(name), revision: 0);

    public Compare NotPutSince(KeyRange range, long revision) =>
        new()
        {
            Key = Key(range.From),
            RangeEnd = Key(range.Before),
            Target = CompareTarget.Mod,
            Result = CompareResult.Less,
            ModRevision = revision + 1,
        };

    public Compare Unchanged(StoredKey key) =>
        new()
        {
            Key = Key(key.Name),
            Target = CompareTarget.Mod,
            ModRevision = key.Changed,
        };

    public RequestOp Put(string name, ReadOnlyMemory<byte> value, long lease = 0) =>
        new()
        {
            RequestPut = new()
            {
                Key = Key(name),
                Value = UnsafeByteOperations.UnsafeWrap(value),
                Lease = lease,
            },
        };

    public RequestOp Put(string name, string text, long lease = 0) =>
        Put(name, ByteString.CopyFromUtf8(text).Memory, lease);

    public RequestOp Put(string name, long number) => Put(name, number.ToString(CultureInfo.InvariantCulture));

    public RequestOp Delete(string name) => Delete(KeyRange.Of(name));

    public RequestOp Delete(KeyRange range) =>
        new()
        {
            RequestDeleteRange = new() { Key = Key(range.From), RangeEnd = Key(range.Before) },
        };

    public StoredKey Stored(KeyValue key) =>
        new(key.Key.ToStringUtf8()[prefix.Length..], key.CreateRevision, key.ModRevision, key.Value.Memory, key.Lease);

    private RequestOp Get(KeyRange range, bool keysOnly) =>
        new()
        {
            RequestRange = new()
            {
                Key = Key(range.From),
                RangeEnd = Key(range.Before),
                KeysOnly = keysOnly,
            },
        };

    private async Task<bool> CommitAsync(TxnRequest request) =>
        (await etcd.CallAsync((server, call) => new KV.KVClient(server).TxnAsync(request, call))).Succeeded;

    private ByteString Key(string name) => ByteString.CopyFromUtf8(prefix + name);
}
