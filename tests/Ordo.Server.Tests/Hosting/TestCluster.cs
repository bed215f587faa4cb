using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Client;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Hosting;

/// <summary>A cluster on free ports. The test chooses which members to start.</summary>
/// <remarks>
/// The members share a clock that stands still, so nothing times out and the leader stays until the test advances it.
/// </remarks>
internal sealed class TestCluster : IAsyncDisposable
{
    private static readonly TimeSpan ElectionStep = TimeSpan.FromMilliseconds(50);

    private readonly TemporaryFolder _temporaryDataFolder = new();
    private readonly Dictionary<int, OrdoServer> _runningServers = [];
    private readonly List<HttpClient> _createdHttpClients = [];

    public TestCluster(
        int memberCount,
        bool opensZooKeeperPorts = false,
        bool isInitialized = true,
        string adminToken = ""
    )
    {
        MemberConfigEntries = CreateMemberConfigEntries(_temporaryDataFolder, memberCount, opensZooKeeperPorts);
        if (isInitialized)
        {
            DataDirectories.InitializeCluster(
                MemberConfigEntries.ToDictionary(member => member.Id, member => member.Data),
                adminTokenHash: AdminTokenSetting.GetHash(adminToken)
            );
        }
    }

    public IReadOnlyList<ClusterFileMember> MemberConfigEntries { get; }

    /// <summary>
    /// Creates the configuration of members 1 to <paramref name="count"/>. Each member gets free ports and a data
    /// directory in <paramref name="folder"/>.
    /// </summary>
    public static IReadOnlyList<ClusterFileMember> CreateMemberConfigEntries(
        TemporaryFolder folder,
        int count,
        bool opensZooKeeperPorts = false
    ) =>
        [
            .. Enumerable
                .Range(1, count)
                .Select(id => new ClusterFileMember(
                    id,
                    "127.0.0.1",
                    TestPortAllocator.AllocateTcp(),
                    TestPortAllocator.AllocateTcp(),
                    folder[$"member-{id}"]
                )
                {
                    ZooKeeperPort = opensZooKeeperPorts ? TestPortAllocator.AllocateTcp() : 0,
                }),
        ];

    /// <summary>Customizes the options of every member that is started afterward.</summary>
    public Func<OrdoMemberOptions, OrdoMemberOptions> ConfigureOptions { get; set; } = options => options;

    /// <summary>Starts at the real date, because TLS checks certificates against the system clock.</summary>
    public TestClock Clock { get; } = new(DateTimeOffset.UtcNow);

    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;

    private bool IsSingleMember => MemberConfigEntries.Count == 1;

    public OrdoMemberOptions GetMemberOptions(int id) =>
        ConfigureOptions(
            new OrdoMemberOptions
            {
                MemberId = id,
                Members = [.. MemberConfigEntries],
                DataDirectory = MemberConfigEntries[id - 1].Data,
                Clock = Clock,
                VolumeBytes = long.MaxValue, // The member then adds no command to the log to lower the disk budget.
                DiscoveryPeriod = TimeSpan.Zero,
                ElectionTimeoutMin = IsSingleMember
                    ? SingleMemberFixture.ElectionTimeoutMin
                    : TimeSpan.FromMilliseconds(1000),
                ElectionTimeoutMax = IsSingleMember
                    ? SingleMemberFixture.ElectionTimeoutMax
                    : TimeSpan.FromMilliseconds(1500),
                HeartbeatInterval = TimeSpan.FromMilliseconds(10),
                RequestDeadline = TimeSpan.FromMinutes(1),
            }.AddZooKeeperFrontEnd()
        );

    public OrdoServer BuildUnstartedMember(int id) => OrdoServer.Build(GetMemberOptions(id), LoggerFactory);

    /// <summary>Starts a member. The only member of a cluster elects itself, and is ready afterward.</summary>
    public async Task<OrdoServer> StartMemberAsync(int id)
    {
        var server = await OpenPortsAsync(id);
        if (IsSingleMember)
        {
            await server.MemberStartedTask;
            await WaitUntilReadyAsync(server);
        }
        else
        {
            // A starting member waits for the handshakes of its peers, but no longer than an election timeout.
            await Clock.AdvanceUntilAsync(server.MemberStartedTask, ElectionStep);
        }

        return server;
    }

    public static Task WaitUntilReadyAsync(OrdoServer server) =>
        Eventually.TrueAsync("the member is ready", async () =>
            await server.MemberHost.GetNotReadyReasonAsync() is null
        );

    /// <summary>Reports too little free space. The member measures again only when the clock advances.</summary>
    public static Task ReportLowDiskSpaceAsync(OrdoServer server)
    {
        server.MemberHost.ReportStatus(new(FreeDiskBytes: 1 << 20, BackupConfirmedAt: 0, CertificateExpiresAt: 0));
        return Eventually.TrueAsync("the member rejects messages", () => server.MemberHost.RejectsBulkData);
    }

    /// <summary>Starts all members that are not running, and returns the leader.</summary>
    public async Task<int> StartAllAsync()
    {
        var stopped = MemberConfigEntries.Select(member => member.Id).Except(_runningServers.Keys).ToList();
        var servers = await Task.WhenAll(stopped.Select(OpenPortsAsync));
        await Clock.RunUntilAsync(Task.WhenAll(servers.Select(server => server.MemberStartedTask)));
        await WaitForLeaderAsync();
        await Clock.RunUntilAsync(Task.WhenAll(_runningServers.Values.Select(WaitUntilReadyAsync)));
        return await WaitForLeaderAsync();
    }

    /// <summary>Advances the clock until the running members are connected and agree on a leader.</summary>
    public async Task<int> WaitForLeaderAsync()
    {
        Assert.True(
            TestRun.CurrentKind != TestKind.Deterministic,
            "An election advances the clock while the members use real sockets and files, so a member that gets no "
                + "CPU time can miss a timeout. Add [Kind(TestKind.RealTime)] to the test."
        );
        int? leader = null;
        await Clock.AdvanceUntilAsync(
            "a leader",
            async () => (leader = await FindAgreedLeaderAsync()) is not null,
            ElectionStep
        );
        return leader!.Value;
    }

    /// <summary>Stops a member, and advances the clock meanwhile in case the shutdown waits for a timeout.</summary>
    public Task StopMemberAsync(int id) => StopMemberAsync(id, TestClockExtensions.ShortStep);

    /// <summary>Stops a follower without clients. No time passes, so the leader cannot notice a lost quorum.</summary>
    public Task StopFollowerAsync(int id) => StopMemberAsync(id, step: TimeSpan.Zero);

    public MemberHost GetHost(int id) => _runningServers[id].MemberHost;

    public long CountPendingCommands(int id) => GetHost(id).Metrics.Statistics!.Value.PendingCommandCount;

    /// <summary>Creates a .NET client that connects to one member and uses the cluster's clock.</summary>
    public OrdoClient CreateClient(int id, string? token = null, bool useSessions = true)
    {
        var options = new OrdoClientOptions
        {
            Endpoints = { $"127.0.0.1:{MemberConfigEntries[id - 1].ApiPort}" },
            Token = token,
            UseSessions = useSessions,
            Timeout = Eventually.DefaultTimeout,
            StallTimeout = Eventually.DefaultTimeout,
        };

        var settings = ClientSettings.FromOptions(options, Clock, Random.Shared) with
        {
            ConnectTimeout = Eventually.DefaultTimeout,
        };
        return new OrdoClient(settings);
    }

    /// <summary>Creates a client for the API port of a member.</summary>
    public TestApiClient CreateApiClient(int id)
    {
        var client = new HttpClient
        {
            BaseAddress = new Uri(
                $"http://{MemberConfigEntries[id - 1].Address}:{MemberConfigEntries[id - 1].ApiPort}"
            ),
        };
        _createdHttpClients.Add(client);
        return new TestApiClient(client);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(
            _runningServers.Keys.ToList().Select(id => StopMemberAsync(id, TestClockExtensions.LongStep))
        );
        _createdHttpClients.ForEach(client => client.Dispose());
        _temporaryDataFolder.Dispose();
    }

    /// <summary>Starts a member, and does not wait until it accepts requests.</summary>
    public async Task<OrdoServer> OpenPortsAsync(int id)
    {
        var server = BuildUnstartedMember(id);
        _runningServers.Add(id, server);
        await server.StartAsync();
        return server;
    }

    private async Task StopMemberAsync(int id, TimeSpan step)
    {
        _runningServers.Remove(id, out var server);
        await Clock.AdvanceUntilAsync(server!.DisposeAsync().AsTask(), step);

        // If the clock has outrun the disk, the member has taken it for hung, and closes its files in the background.
        await server.MemberHost.DirectoryReleasedTask;
    }

    /// <summary>Returns the leader, if all running members follow it and have received each other's status.</summary>
    private async Task<int?> FindAgreedLeaderAsync()
    {
        var running = _runningServers.Keys;
        var statuses = await Task.WhenAll(running.Select(id => GetHost(id).GetClusterStatusAsync()));
        var leader = statuses[0].LeaderId ?? 0;
        var agree = statuses.All(status => status.LeaderId == leader && status.Term == statuses[0].Term);
        var areConnected = statuses
            .SelectMany(status => status.Members)
            .Where(member => running.Contains(member.Id))
            .All(member => member.Role is Protocol.V1.MemberRole.Leader or Protocol.V1.MemberRole.Follower);
        return agree && areConnected && running.Contains(leader) ? leader : null;
    }
}
