using Ordo.Benchmarks.Tree;
using Ordo.Cli.Bench;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Three ZooKeeper servers, called at the leader. The version of a node serves as the counter.</summary>
internal sealed class ZooKeeperSystem() : ComparedSystem("zookeeper")
{
    /// <summary>The callers share this many sessions, because a single session limits ZooKeeper's rate.</summary>
    public const int SessionCount = 15;

    private const int HeapMebibytes = 2048;

    private ApacheEnsemble? _ensemble;
    private SessionGroup? _sessions;

    public static async Task<SendRequest> PrepareTreeAsync(SessionGroup sessions, string name, int callers)
    {
        var paths = Enumerable.Range(0, callers).Select(caller => $"/{name}-{caller}").ToList();
        await Task.WhenAll(paths.Select(path => sessions.SendForCallerAsync(caller: 0, ZkRequest.Create(path))));
        var writes = paths.ConvertAll(path => ZkRequest.SetData(path, Payload));
        return WithoutId(caller => sessions.SendForCallerAsync(caller, writes[caller]));
    }

    public override async Task<string> StartAsync(string directory, CancellationToken stop)
    {
        _ensemble = await ApacheEnsemble.StartAsync(directory, HeapMebibytes, stop);
        var port = _ensemble.Ports[await _ensemble.FindLeaderIndexAsync(stop)];
        _sessions = await SessionGroup.OpenAsync([port], SessionCount, stop);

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
        await _sessions!.SendAsync(ZkRequest.Create($"/{name}"), stop);
        var increment = ZkRequest.SetData($"/{name}", data: null);
        var append = ZkRequest.Create($"/{name}/m", Payload, CreateMode.PersistentSequential);
        return workload switch
        {
            Workload.Ids => async caller => (await SendAsync(caller, increment)).Stat.Version,
            Workload.Keyed => async caller =>
                (await SendAsync(caller, ZkRequest.Multi(increment, ZkRequest.Create($"/{name}/{NewKey()}"))))
                    .Results[0]
                    .Stat
                    .Version,
            Workload.Messages => WithoutId(caller => SendAsync(caller, append)),
            Workload.Locks => WithoutId(caller => LockAndUnlockAsync(caller, $"/{name}/{caller}")),
            Workload.Tree => await PrepareTreeAsync(_sessions, name, callers),
            _ => null,
        };
    }

    public override MemberResourceUsage GetResourceUsage() => GetCpuUsage(_ensemble!.ProcessIds);

    public override async ValueTask DisposeAsync()
    {
        await (_sessions?.DisposeAsync() ?? default);
        await (_ensemble?.DisposeAsync() ?? default);
    }

    private async Task LockAndUnlockAsync(int caller, string path)
    {
        await SendAsync(caller, ZkRequest.Create(path, data: null, CreateMode.Ephemeral));
        await SendAsync(caller, ZkRequest.Delete(path));
    }

    private Task<ZkReply> SendAsync(int caller, ZkRequest request) => _sessions!.SendForCallerAsync(caller, request);
}
