using System.Net.Http.Json;
using System.Text.Json;
using Ordo.Benchmarks.Tree;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.Primitives;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Three members of Ordo and one client, all with their default settings.</summary>
/// <param name="executable">The build that the members run, or null for this program.</param>
internal sealed class OrdoSystem(string name, string? executable, bool usesEtcd = false) : ComparedSystem(name)
{
    private EtcdTestCluster? _etcd;
    private TemporaryCluster? _cluster;
    private OrdoWorkload? _monitor;
    private OrdoClient? _client;
    private SessionGroup? _treeSessions;

    public override async Task<string> StartAsync(string directory, CancellationToken stop)
    {
        _etcd = usesEtcd ? EtcdTestCluster.StartForBenchmark(directory, MemberCount) : null;
        _cluster = await TemporaryCluster.StartAsync(
            Path.Combine(directory, "ordo"),
            MemberCount,
            stop,
            _etcd?.CommaSeparatedClientEndpoints,
            executable
        );
        var members = BenchMember.FromCluster(_cluster);
        _monitor = new OrdoWorkload(members, idsPerRequest: 1);
        _client = new OrdoClient(
            new OrdoClientOptions { Endpoints = [.. members.Select(member => member.ApiAddress.Url)] }
        );
        return executable is null ? ProductVersion.InformationalVersion : $"({Path.GetFileName(executable)})";
    }

    public override async Task<SendRequest?> PrepareAsync(
        Workload workload,
        string name,
        int callers,
        CancellationToken stop
    )
    {
        var leader = _cluster!.Members[await _monitor!.FindLeaderIndexAsync(stop)];
        var sequence = _client!.GetSequence(name);
        switch (workload)
        {
            case Workload.Ids:
                return async _ => await sequence.NextAsync(CancellationToken.None);
            case Workload.Keyed:
                return async _ => await sequence.NextAsync(NewKey(), CancellationToken.None);
            case Workload.Http:
                var url = new Uri($"http://{leader.Address}:{leader.ApiPort}/v1/sequences/{name}/next");
                return _ => PostAsync(url);
            case Workload.Messages:
                var topic = _client.GetTopic("messages");
                await topic.DeleteAsync(stop); // Frees the quota that the previous run has used.
                return async _ => await topic.PublishAsync(Payload, cancellationToken: CancellationToken.None);
            case Workload.Locks:
                return WithoutId(async caller =>
                    await (
                        await _client.GetLock($"{name}-{caller}").AcquireAsync(CancellationToken.None)
                    ).DisposeAsync()
                );
            default:
                _treeSessions ??= await SessionGroup.OpenAsync(
                    [leader.ZooKeeperPort],
                    ZooKeeperSystem.SessionCount,
                    stop
                );
                return await ZooKeeperSystem.PrepareTreeAsync(_treeSessions, name, callers);
        }
    }

    public override MemberResourceUsage GetResourceUsage()
    {
        var usage = _monitor!.GetTotalMemberResourceUsage();
        return usage with { CpuTime = usage.CpuTime + MemberResourceUsage.SumProcessCpuTime(_etcd?.ProcessIds ?? []) };
    }

    public override async ValueTask DisposeAsync()
    {
        foreach (var resource in new IAsyncDisposable?[] { _treeSessions, _client, _monitor, _cluster, _etcd })
        {
            await (resource?.DisposeAsync() ?? default);
        }
    }

    private static async ValueTask<long?> PostAsync(Uri url)
    {
        using var response = await Http.PostAsync(url, content: null);
        var body = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
        return body.GetProperty("first").GetInt64();
    }
}
