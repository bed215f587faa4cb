using System.Text.Json;
using System.Text.Json.Nodes;
using Ordo.Benchmarks.Tree;
using Ordo.Cli.Bench;
using Ordo.Cli.Clients;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.Server.Options;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Three members of Ordo with their default settings, and their clients.</summary>
/// <remarks>A secured cluster also uses TLS between its members, but not for etcd.</remarks>
/// <param name="executable">The build that the members run, or null for this program.</param>
internal sealed class OrdoSystem(string name, string? executable, bool usesEtcd = false) : ComparedSystem(name)
{
    private static readonly DateOnly DocumentDate = new(2026, 12, 24);

    private readonly string _adminToken = OrdoToken.Generate();
    private readonly string _userToken = OrdoToken.Generate();
    private readonly List<OrdoClient> _independentClients = [];
    private IReadOnlyList<BenchMember> _members = [];
    private TlsFiles? _tls;
    private EtcdTestCluster? _etcd;
    private TemporaryCluster? _cluster;
    private OrdoWorkload? _monitor;
    private OrdoClient? _admin;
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
        _members = BenchMember.FromCluster(_cluster);
        if (IsSecured)
        {
            await CreateUsersAsync(stop);
            await RestartWithTlsAsync(Path.Combine(directory, "ordo"), stop);
        }

        _monitor = new OrdoWorkload(_members, idsPerRequest: 1);
        _admin = CreateClient(_adminToken);
        _client = CreateClient(_userToken);
        return await ReportHeader.GetOrdoVersionAsync(executable);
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
            case Workload.Keyed or Workload.Secured:
                return async _ => await sequence.NextAsync(NewKey(), CancellationToken.None);
            case Workload.Numbers:
                await sequence.CreateAsync(
                    new() { Format = "INV-{yyyy}-{id:0000000}", Period = NumberPeriod.Year },
                    stop
                );
                return async _ => (await sequence.NextNumberAsync(DocumentDate, NewKey(), CancellationToken.None)).Id;
            case Workload.Clients:
                return await PrepareClientsAsync(name, callers, stop);
            case Workload.Messages:
                var topic = _client.GetTopic(name);
                return async _ => await topic.PublishAsync(Payload, cancellationToken: CancellationToken.None);
            case Workload.Locks:
                return WithoutId(async caller =>
                    await (
                        await _client.GetLock($"{name}-{caller}").AcquireAsync(CancellationToken.None)
                    ).DisposeAsync()
                );
            case Workload.Tree:
                _treeSessions ??= await SessionGroup.OpenAsync(
                    [leader.ZooKeeperPort],
                    ZooKeeperSystem.SessionCount,
                    stop
                );
                return await ZooKeeperSystem.PrepareTreeAsync(_treeSessions, name, callers);
            default:
                return null;
        }
    }

    public override async Task<LoadTool?> PrepareToolAsync(Workload workload, string name, CancellationToken stop)
    {
        var leader = _members[await _monitor!.FindLeaderIndexAsync(stop)].ApiAddress.Url;
        return workload == Workload.Http
            ? new Wrk(HttpMethod.Post, $"{leader}/v1/sequences/{name}/next")
            : new Wrk(HttpMethod.Get, $"{leader}/health/live");
    }

    public override async Task CleanUpAsync(Workload workload, string name, CancellationToken stop)
    {
        var sequence = _admin!.GetSequence(name);
        if (workload == Workload.Numbers)
        {
            await sequence.ArchiveAllEntriesAsync(position: long.MaxValue, stop);
        }

        await sequence.PurgeAsync(stop);
        await _admin.GetTopic(name).DeleteAsync(stop);
    }

    public override MemberResourceUsage GetResourceUsage()
    {
        var usage = _monitor!.GetTotalMemberResourceUsage();
        return usage with { CpuTime = usage.CpuTime + MemberResourceUsage.SumProcessCpuTime(_etcd?.ProcessIds ?? []) };
    }

    public override async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_independentClients.Select(client => client.DisposeAsync().AsTask()));
        foreach (var resource in new IAsyncDisposable?[] { _treeSessions, _client, _admin, _monitor, _cluster, _etcd })
        {
            await (resource?.DisposeAsync() ?? default);
        }
    }

    private OrdoClient CreateClient(string token, IReadOnlyList<BenchMember>? members = null) =>
        new(
            new OrdoClientOptions
            {
                Endpoints = [.. (members ?? _members).Select(member => member.ApiAddress.Url)],
                Token = IsSecured ? token : null,
                CaCertificate = _tls?.Ca,
                Timeout = Eventually.DefaultTimeout,
            }
        );

    private async Task<SendRequest> PrepareClientsAsync(string name, int callers, CancellationToken stop)
    {
        while (_independentClients.Count < callers)
        {
            _independentClients.Add(CreateClient(_userToken));
        }

        await Task.WhenAll(
            _independentClients.Select(client => client.GetSequence("warm-up").NextAsync(stop).AsTask())
        );
        var sequences = _independentClients.ConvertAll(client => client.GetSequence(name));
        return async caller => await sequences[caller].NextAsync(NewKey(), CancellationToken.None);
    }

    private async Task CreateUsersAsync(CancellationToken stop)
    {
        var admin = new UserOptions
        {
            Token = _adminToken,
            Permissions = new() { Admin = [""] },
        };
        var user = new UserOptions
        {
            Token = _userToken,
            Permissions = new() { Write = [CompareBench.RunNamePrefix] },
        };
        await using var client = CreateClient(_adminToken);
        await client.Admin.CreateUserAsync("admin", admin, stop);
        await client.Admin.CreateUserAsync("application", user, stop);
    }

    /// <summary>Enables TLS afterward, because <see cref="TemporaryCluster"/> starts a cluster without it.</summary>
    private async Task RestartWithTlsAsync(string directory, CancellationToken stop)
    {
        await Task.WhenAll(_cluster!.Members.Select(_cluster.StopMemberAsync));
        _tls = await TlsFiles.CreateAsync(directory);
        var path = Path.Combine(directory, ClusterFile.FileName);
        var configuration = JsonNode.Parse(
            File.ReadAllText(path),
            documentOptions: new() { CommentHandling = JsonCommentHandling.Skip }
        )!;
        configuration["tls"] = JsonSerializer.SerializeToNode(_tls, JsonSerializerOptions.Web);
        File.WriteAllText(path, configuration.ToJsonString());

        var members = new List<BenchMember>();
        foreach (var member in _cluster.Members)
        {
            _cluster.StartMember(member);
            var address = new ApiServerAddress(member.Address, member.ApiPort, UsesTls: true);
            var connection = new ConnectionSettings([address]) { Token = _adminToken, CaPath = _tls.Ca };
            members.Add(new BenchMember(address, _cluster.GetProcessId(member)) { Connection = connection });
        }

        _members = members;
        foreach (var member in members)
        {
            await using var client = CreateClient(_adminToken, [member]);
            await client.GetClusterAsync(stop); // Retries until the member has started.
        }
    }
}
