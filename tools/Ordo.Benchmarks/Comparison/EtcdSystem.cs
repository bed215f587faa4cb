using Google.Protobuf;
using Grpc.Net.Client;
using Ordo.Server.Etcd;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Three etcd servers. Each batch is one transaction.</summary>
/// <remarks>
/// etcd has no increment, and clients that compare and swap one counter would mostly retry. A transaction instead puts
/// one counter key for each set bit of its batch size. The versions of these keys, weighted by their bits, add up to
/// the last ID. Each stored key holds its place in the batch, so its ID follows from the counter keys at its revision.
/// </remarks>
internal sealed class EtcdSystem() : ComparedSystem("etcd")
{
    private const int CounterBits = 9;
    private const byte CounterPrefix = (byte)'#';
    private const long LeaseTtlSeconds = 24 * 60 * 60;

    private string _leaderUrl = "";
    private long _messageCount;

    /// <summary>Starts servers that accept large batches, and keep fewer of them in memory than by default.</summary>
    public static EtcdTestCluster StartServers(string directory, params string[] otherOptions)
    {
        string[] options = ["--max-txn-ops=1024", "--snapshot-count=5000", $"--quota-backend-bytes={8L << 30}"];
        return EtcdTestCluster.StartForBenchmark(directory, ClusterSize, [.. options, .. otherOptions], GoEnvironment);
    }

    public override async Task<string> StartAsync(string directory, CancellationToken stop)
    {
        _leaderUrl = (await Own(StartServers(directory)).WaitForLeaderAsync(stop)).ClientUrl;
        var maintenance = new Maintenance.MaintenanceClient(Own(GrpcChannel.ForAddress(_leaderUrl)));
        return (await maintenance.StatusAsync(new(), cancellationToken: stop)).Version;
    }

    public override async Task<Execute> ConnectAsync(Workload workload, CancellationToken stop)
    {
        var channel = Own(GrpcChannel.ForAddress(_leaderUrl));
        var store = new KV.KVClient(channel);
        var leases = new Lease.LeaseClient(channel);
        var lease = await leases.LeaseGrantAsync(new() { TTL = LeaseTtlSeconds }, cancellationToken: stop);
        ExecuteBatch execute = workload.Operation switch
        {
            Operation.KeyedId => keys => NextIdsAsync(store, keys),
            Operation.Publish => keys => PublishAsync(store, keys.Length),
            _ => keys => LockAsync(store, keys, lease.ID),
        };

        // Under full load, etcd is limited by its CPU time, and is fastest with the largest batches.
        var maxBatchesInFlight = workload.FixedRate is null ? 1 : 2;
        return await Batcher.CreateAsync(workload, maxBatchesInFlight, () => Task.FromResult(execute));
    }

    private static Task<long[]?> NextIdsAsync(KV.KVClient store, string[] keys)
    {
        var transaction = new TxnRequest();
        foreach (var (place, key) in keys.Select(ByteString.CopyFromUtf8).Index())
        {
            transaction.Compare.Add(HasRevision(key, 0));
            transaction.Success.Add(Put(key, ByteString.CopyFromUtf8($"{place}")));
        }

        return CountAndCommitAsync(store, transaction);
    }

    private static async Task<long[]?> LockAsync(KV.KVClient store, string[] names, long lease)
    {
        var keys = Array.ConvertAll(names, ByteString.CopyFromUtf8);
        var acquire = new TxnRequest
        {
            Compare = { keys.Select(key => HasRevision(key, 0)) },
            Success = { keys.Select(key => Put(key, ByteString.Empty, lease)) },
        };
        var revision = (await CommitAsync(store, acquire)).Header.Revision;
        var release = new TxnRequest
        {
            Compare = { keys.Select(key => HasRevision(key, revision)) },
            Success = { keys.Select(key => new RequestOp { RequestDeleteRange = new() { Key = key } }) },
        };
        await CommitAsync(store, release);
        return null;
    }

    /// <summary>Adds the number of puts to the counter in the same transaction, and returns their IDs.</summary>
    private static async Task<long[]?> CountAndCommitAsync(KV.KVClient store, TxnRequest transaction)
    {
        var count = transaction.Success.Count;
        foreach (var bit in Enumerable.Range(0, CounterBits).Where(bit => int.IsOddInteger(count >> bit)))
        {
            transaction.Success.Add(Put(GetCounterKey(bit), ByteString.Empty));
        }

        var counterKeys = new RangeRequest { Key = GetCounterKey(0), RangeEnd = GetCounterKey(CounterBits) };
        transaction.Success.Add(new RequestOp { RequestRange = counterKeys });
        var counters = (await CommitAsync(store, transaction)).Responses[^1].ResponseRange.Kvs;
        return GetIdsEndingAt(counters.Sum(counter => counter.Version << counter.Key[1]), count);
    }

    private static async Task<TxnResponse> CommitAsync(KV.KVClient store, TxnRequest transaction)
    {
        var response = await store.TxnAsync(transaction);
        Ensure(response.Succeeded, "A key is repeated, or a lock has another holder.");
        return response;
    }

    private static ByteString GetCounterKey(int bit) => ByteString.CopyFrom(CounterPrefix, (byte)bit);

    /// <summary>A missing key has revision 0.</summary>
    private static Compare HasRevision(ByteString key, long revision) =>
        new()
        {
            Key = key,
            Target = CompareTarget.Mod,
            ModRevision = revision,
        };

    private static RequestOp Put(ByteString key, ByteString value, long lease = 0) =>
        new()
        {
            RequestPut = new()
            {
                Key = key,
                Value = value,
                Lease = lease,
            },
        };

    private Task<long[]?> PublishAsync(KV.KVClient store, int count)
    {
        var puts = GetIdsEndingAt(Interlocked.Add(ref _messageCount, count), count)
            .Select(number => Put(ByteString.CopyFromUtf8($"{number:D10}"), ByteString.CopyFrom(CreateMessage())));
        return CountAndCommitAsync(store, new TxnRequest { Success = { puts } });
    }
}
