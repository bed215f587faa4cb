using Ordo.Benchmarks.Tree;
using Ordo.Cli.Bench;
using Ordo.ZooKeeper.TestKit;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Three ZooKeeper servers and one pipelined session. The version of a node serves as the counter.</summary>
internal sealed class ZooKeeperSystem() : ComparedSystem("zookeeper")
{
    private const int HeapMebibytes = 2048;

    private ApacheEnsemble? _ensemble;
    private ZkConnection? _connection;

    public static async Task<SendRequest> PrepareTreeAsync(ZkConnection connection, string name, int callers)
    {
        var paths = Enumerable.Range(0, callers).Select(caller => $"/{name}-{caller}").ToList();
        await Task.WhenAll(paths.Select(path => connection.SendAsync(ZkRequest.Create(path))));
        var writes = paths.ConvertAll(path => ZkRequest.SetData(path, Payload));
        return WithoutId(async caller => (await connection.SendAsync(writes[caller])).EnsureSuccess());
    }

    public override async Task<string> StartAsync(string directory, CancellationToken stop)
    {
        _ensemble = await ApacheEnsemble.StartAsync(directory, HeapMebibytes, stop);
        var port = _ensemble.Ports[await _ensemble.FindLeaderIndexAsync(stop)];
        _connection = await ZkConnection.ConnectAsync(port, cancellationToken: stop);

        // The status begins with "Zookeeper version: 3.8.0-COMMIT".
        var status = await ZkConnection.SendCommandAsync(port, "srvr", cancellationToken: stop);
        return status.Split(' ', '-')[2];
    }

    public override async Task<SendRequest?> PrepareAsync(
        Workload workload,
        string name,
        int callers,
        CancellationToken stop
    )
    {
        await SendAsync(ZkRequest.Create($"/{name}"));
        var increment = ZkRequest.SetData($"/{name}", data: null);
        var append = ZkRequest.Create($"/{name}/m", Payload, CreateMode.PersistentSequential);
        return workload switch
        {
            Workload.Ids => async _ => (await SendAsync(increment)).Stat.Version,
            Workload.Keyed => async _ =>
                (await SendAsync(ZkRequest.Multi(increment, ZkRequest.Create($"/{name}/{NewKey()}"))))
                    .Results[0]
                    .Stat
                    .Version,
            Workload.Messages => WithoutId(_ => SendAsync(append)),
            Workload.Locks => WithoutId(caller => LockAndUnlockAsync($"/{name}/{caller}")),
            Workload.Tree => await PrepareTreeAsync(_connection!, name, callers),
            _ => null,
        };
    }

    public override MemberResourceUsage GetResourceUsage() => GetCpuUsage(_ensemble!.ProcessIds);

    public override async ValueTask DisposeAsync()
    {
        await (_connection?.DisposeAsync() ?? default);
        await (_ensemble?.DisposeAsync() ?? default);
    }

    private async Task LockAndUnlockAsync(string path)
    {
        await SendAsync(ZkRequest.Create(path, data: null, CreateMode.Ephemeral));
        await SendAsync(ZkRequest.Delete(path));
    }

    private async Task<ZkReply> SendAsync(ZkRequest request) => (await _connection!.SendAsync(request)).EnsureSuccess();
}
