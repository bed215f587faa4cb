using Google.Protobuf;
using Grpc.Net.Client;
using Ordo.Benchmarks.Locks;
using Ordo.Cli.Bench;
using Ordo.Server.Backends.Etcd;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Three etcd servers with their default settings.</summary>
/// <remarks>
/// The revision of a put serves as the ID. That is etcd's fastest counter, although it is gap-free only while nothing
/// else writes to the cluster.
/// </remarks>
internal sealed class EtcdSystem() : ComparedSystem("etcd")
{
    private static readonly ByteString Value = ByteString.CopyFrom(Payload);

    private EtcdTestCluster? _cluster;
    private GrpcChannel? _channel;
    private EtcdLockService? _locks;

    public override async Task<string> StartAsync(string directory, CancellationToken stop)
    {
        _cluster = EtcdTestCluster.StartForBenchmark(directory, MemberCount);
        var leader = await _cluster.WaitForLeaderAsync(stop);
        _channel = GrpcChannel.ForAddress(leader.ClientUrl);
        _locks = new EtcdLockService([leader]);
        return (await new Maintenance.MaintenanceClient(_channel).StatusAsync(new(), cancellationToken: stop)).Version;
    }

    public override async Task<SendRequest?> PrepareAsync(
        Workload workload,
        string name,
        int callers,
        CancellationToken stop
    )
    {
        var store = new KV.KVClient(_channel);
        var increment = new PutRequest { Key = ByteString.CopyFromUtf8(name) };
        var startRevision = (await store.PutAsync(increment, cancellationToken: stop)).Header.Revision;
        long messageCount = 0;
        switch (workload)
        {
            case Workload.Ids:
                return _ => PutAsync(increment);
            case Workload.Keyed:
                return async _ => (await store.TxnAsync(PutIfAbsent(NewKey()))).Header.Revision - startRevision;
            case Workload.Messages:
                return _ => PutAsync(CreatePut($"{name}/{Interlocked.Increment(ref messageCount):D10}"));
            case Workload.Locks:
                var locks = await Task.WhenAll(
                    Enumerable
                        .Range(0, callers)
                        .Select(caller => _locks!.PrepareCallerAsync(caller, $"{name}-{caller}"))
                );
                return WithoutId(async caller => await (await locks[caller]()).DisposeAsync());
            case Workload.Tree:
                return caller => PutAsync(CreatePut($"{name}/{caller}"));
            default:
                return null;
        }

        async ValueTask<long?> PutAsync(PutRequest put) =>
            (await store.PutAsync(put, cancellationToken: CancellationToken.None)).Header.Revision - startRevision;
    }

    public override Task<LoadTool?> PrepareToolAsync(Workload workload, string name, CancellationToken stop)
    {
        var body = $$"""{"key":"{{ByteString.CopyFromUtf8(name).ToBase64()}}"}""";
        var put = new Wrk(HttpMethod.Post, $"http://{_channel!.Target}/v3/kv/put", body);
        return Task.FromResult<LoadTool?>(workload == Workload.Http ? put : null);
    }

    public override MemberResourceUsage GetResourceUsage() => GetCpuUsage(_cluster!.ProcessIds);

    public override ValueTask DisposeAsync()
    {
        _locks?.Dispose();
        _channel?.Dispose();
        return _cluster?.DisposeAsync() ?? default;
    }

    private static PutRequest CreatePut(string key) => new() { Key = ByteString.CopyFromUtf8(key), Value = Value };

    private static TxnRequest PutIfAbsent(string key)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8(key) };
        var isAbsent = new Compare
        {
            Key = put.Key,
            Target = CompareTarget.Mod,
            ModRevision = 0,
        };
        return new TxnRequest { Compare = { isAbsent }, Success = { new RequestOp { RequestPut = put } } };
    }
}
