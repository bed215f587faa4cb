using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.Server.Options;
using Ordo.TestKit;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Three ZooKeeper servers. Each batch is one <c>multi</c>, and each batch in flight has a session.</summary>
/// <remarks>Each key is a node. The number of these nodes serves as the counter.</remarks>
internal sealed class ZooKeeperSystem() : ComparedSystem("zookeeper")
{
    private const string Parent = "/p";

    /// <summary>On few cores, the parallel collector and fewer thread switches raise the rate by about half.</summary>
    private static readonly string[] JvmFlags =
    [
        $"-Xms{MemoryMebibytes * 7 / 8}m",
        $"-Xmx{MemoryMebibytes * 7 / 8}m",
        "-Xmn128m",
        "-XX:+UseParallelGC",
        "-XX:+UseTransparentHugePages",
        "-XX:+ExitOnOutOfMemoryError",
        "-Dzookeeper.nio.numWorkerThreads=0",
        "-Dzookeeper.commitProcessor.numWorkerThreads=0",
        "-Dzookeeper.snapCount=1000000",
        "-Dzookeeper.digest.enabled=false",
        "-Dzookeeper.skipACL=yes",
    ];

    private int _leaderPort;

    /// <summary>Three JVMs on two cores compile their code for about 20 seconds.</summary>
    public override TimeSpan WarmUp => TimeSpan.FromSeconds(25);

    public override async Task<string> StartAsync(string directory, CancellationToken stop)
    {
        if (!File.Exists(ApacheZooKeeper.JarPath))
        {
            throw new CommandException(
                "ZooKeeper was not found. Install Debian's package zookeeper, or leave ZooKeeper out of the comparison."
            );
        }

        var ports = ClusterFile
            .Create(ClusterSize, ClusterPorts.FindFreeBasePort(ClusterSize))
            .Members.Select(member => new ZkPorts(member.ZooKeeperPort, member.PeerPort, Election: member.ApiPort))
            .ToList();
        Own(await ApacheZooKeeper.StartAsync(directory, [.. ports], JvmFlags, stop));
        await Eventually.TrueAsync("ZooKeeper has a leader", () => FindLeaderAsync(ports, stop));
        await SendAsync(await OpenAsync(stop), [ZkRequest.Create(Parent)]);

        // The status begins with "Zookeeper version: 3.8.0-COMMIT".
        var status = await ZkConnection.SendCommandAsync(_leaderPort, "srvr", cancellationToken: stop);
        return status.Split(' ', '-')[2];
    }

    public override Task<Execute> ConnectAsync(Workload workload, CancellationToken stop) =>
        Batcher.CreateAsync(workload, maxBatchesInFlight: 2, async () =>
        {
            var session = await OpenAsync(stop);
            return workload.Operation switch
            {
                Operation.KeyedId => keys => NextIdsAsync(session, keys),
                Operation.Publish => keys => PublishAsync(session, keys.Length),
                _ => keys => LockAsync(session, keys),
            };
        });

    private async Task<bool> FindLeaderAsync(List<ZkPorts> servers, CancellationToken stop)
    {
        foreach (var ports in servers)
        {
            var status = await ZkConnection.SendCommandAsync(ports.Client, "srvr", cancellationToken: stop);
            if (status.Contains("Mode: leader", StringComparison.Ordinal))
            {
                _leaderPort = ports.Client;
                return true;
            }
        }

        return false;
    }

    private static async Task<long[]?> NextIdsAsync(ZkConnection session, string[] keys)
    {
        // A multi cannot read, but a write returns the parent's number of children.
        var creates = keys.Select(key => ZkRequest.Create($"{Parent}/{key}"));
        var results = await SendAsync(session, creates.Append(ZkRequest.SetData(Parent, data: null)));
        return GetIdsEndingAt(results[^1].Stat.NumChildren, keys.Length);
    }

    private static async Task<long[]?> PublishAsync(ZkConnection session, int count)
    {
        var creates = CreateMessages(count)
            .Select(message => ZkRequest.Create($"{Parent}/m-", message, CreateMode.PersistentSequential));
        var results = await SendAsync(session, creates);
        return [.. results.Select(result => ParseSuffix(result.Path!) + 1)];
    }

    private static async Task<long[]?> LockAsync(ZkConnection session, string[] names)
    {
        var paths = Array.ConvertAll(names, name => $"{Parent}/{name}");
        await SendAsync(session, paths.Select(path => ZkRequest.Create(path, data: null, CreateMode.Ephemeral)));
        await SendAsync(session, paths.Select(path => ZkRequest.Delete(path)));
        return null;
    }

    private static async Task<IReadOnlyList<ZkReply>> SendAsync(ZkConnection session, IEnumerable<ZkRequest> writes) =>
        (await session.SendAsync(ZkRequest.Multi(writes))).EnsureSuccess().Results;

    public async Task<ZkConnection> OpenAsync(CancellationToken stop) =>
        Own(await ZkConnection.ConnectAsync(_leaderPort, cancellationToken: stop));
}
