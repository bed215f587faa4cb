using Ordo.Server.Tests.Hosting;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.Server.Tests.ZooKeeper.Wire;

/// <summary>One Ordo member and one Apache ZooKeeper server with equal settings. Each starts on first use.</summary>
public sealed class WireServers : IAsyncDisposable
{
    private readonly TemporaryFolder _zooKeeperFolder = new();
    private TestCluster? _ordo;
    private ApacheZooKeeper? _zooKeeper;

    /// <summary>How often the servers remove empty containers and expired TTL nodes.</summary>
    public TimeSpan SweepInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    internal TestClock OrdoClock => _ordo!.Clock;

    public async Task<int> GetOrdoPortAsync()
    {
        if (_ordo is null)
        {
            _ordo = new TestCluster(1, opensZooKeeperPorts: true)
            {
                ConfigureOptions = options =>
                    options with
                    {
                        ZooKeeperSuperUser = ApacheZooKeeper.SuperCredentials,
                        TreeSweepInterval = SweepInterval,
                    },
            };
            await _ordo.StartMemberAsync(1);
        }

        return _ordo.MemberConfigEntries[0].ZooKeeperPort;
    }

    public async Task<int> GetZooKeeperPortAsync()
    {
        Prerequisite.Require(File.Exists(ApacheZooKeeper.JarPath), "the package zookeeper");
        _zooKeeper ??= await ApacheZooKeeper.StartAsync(
            _zooKeeperFolder.Path,
            [new ZkPorts(TestPortAllocator.AllocateTcp())],
            [
                .. ApacheZooKeeper.QuickStartFlags,
                "-Dzookeeper.forceSync=no",
                $"-Dznode.container.checkIntervalMs={SweepInterval.TotalMilliseconds}",
            ]
        );
        return _zooKeeper.Ports[0].Client;
    }

    public async ValueTask DisposeAsync()
    {
        if (_zooKeeper is not null)
            await _zooKeeper.DisposeAsync();
        if (_ordo is not null)
            await _ordo.DisposeAsync();
        _zooKeeperFolder.Dispose();
    }
}

[CollectionDefinition(nameof(WireServers))]
public sealed class WireServersCollection : ICollectionFixture<WireServers>;
