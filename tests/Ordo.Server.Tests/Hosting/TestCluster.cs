using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Hosting;

/// <summary>A bootstrapped cluster on free ports. The test chooses which members to start.</summary>
internal sealed class TestCluster : IAsyncDisposable
{
    private readonly TemporaryFolder _temporaryDataFolder = new();
    private readonly Dictionary<int, OrdoServer> _runningServers = [];
    private readonly List<HttpClient> _createdHttpClients = [];

    public TestCluster(int memberCount, bool opensZooKeeperPorts = false)
    {
        MemberConfigEntries = CreateMemberConfigEntries(_temporaryDataFolder, memberCount, opensZooKeeperPorts);
        DataDirectories.BootstrapCluster(MemberConfigEntries.ToDictionary(member => member.Id, member => member.Data));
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

    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;

    private bool IsSingleMember => MemberConfigEntries.Count == 1;

    public OrdoMemberOptions GetMemberOptions(int id) =>
        ConfigureOptions(
            new OrdoMemberOptions
            {
                MemberId = id,
                Members = [.. MemberConfigEntries],
                DataDirectory = MemberConfigEntries[id - 1].Data,
                // With shorter timeouts, a busy machine causes elections, and a slow flush counts as a failed disk.
                ElectionTimeoutMin = IsSingleMember
                    ? SingleMemberFixture.ElectionTimeoutMin
                    : TimeSpan.FromMilliseconds(1000),
                ElectionTimeoutMax = IsSingleMember
                    ? SingleMemberFixture.ElectionTimeoutMax
                    : TimeSpan.FromMilliseconds(1500),
                HeartbeatInterval = TimeSpan.FromMilliseconds(10),
                RequestDeadline = TimeSpan.FromMinutes(1),
            }
        );

    public OrdoServer BuildUnstartedMember(int id) => OrdoServer.Build(GetMemberOptions(id), LoggerFactory);

    /// <summary>Creates a cluster whose election timeouts outlast the stalls of a busy machine.</summary>
    public static TestCluster CreateWithStableLeader(int memberCount) =>
        new(memberCount)
        {
            ConfigureOptions = options =>
                options with
                {
                    ElectionTimeoutMin = TimeSpan.FromSeconds(4),
                    ElectionTimeoutMax = TimeSpan.FromSeconds(5),
                },
        };

    public async Task<OrdoServer> StartMemberAsync(int id)
    {
        var server = BuildUnstartedMember(id);
        _runningServers.Add(id, server);
        await server.StartAsync();
        await server.MemberStartedTask;
        return server;
    }

    public async Task StopMemberAsync(int id)
    {
        _runningServers.Remove(id, out var server);
        await server!.DisposeAsync();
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
        await Task.WhenAll(_runningServers.Values.Select(server => server.DisposeAsync().AsTask()));
        _createdHttpClients.ForEach(client => client.Dispose());
        _temporaryDataFolder.Dispose();
    }
}
