using Ordo.TestKit.ZooKeeper;
using static Ordo.EndToEnd.Tests.ZooKeeper.ZooKeeperTesting;

namespace Ordo.EndToEnd.Tests.ZooKeeper;

/// <summary>Runs two PostgreSQL servers under Patroni, which elects the primary through Ordo.</summary>
[Part(TestPart.ThirdParty)]
public sealed class PatroniTests
{
    [Fact]
    public async Task Primary_outlives_the_Ordo_leader_and_the_standby_takes_over_when_the_primary_crashes()
    {
        PostgresServer.RequireInstallation();
        Prerequisite.RequirePrograms("patroni");
        Python.RequirePackages("kazoo");
        using var folder = new TemporaryFolder();
        await PostgresServer.GrantAccessAsync(folder.Path);
        await using var cluster = await StartClusterAsync();
        await using var primary = new Node(folder, "first", cluster.GetConnectionString());
        await primary.WaitForLogAsync("the leader with the lock");
        await using var standby = new Node(folder, "second", cluster.GetConnectionString());
        await primary.WaitForLogAsync("Synchronous standby status assigned");
        await primary.QueryAsync("CREATE TABLE orders AS SELECT generate_series(1, 500)");
        var leaderLock = await ReadLeaderLockAsync();

        await cluster.KillAndFailOverAsync(await cluster.WaitForLeaderIdAsync());

        await primary.WaitForLogAsync("the leader with the lock", skip: primary.Log.Count);
        await primary.QueryAsync("INSERT INTO orders SELECT generate_series(501, 1000)");
        Assert.Equal(leaderLock, await ReadLeaderLockAsync());
        Assert.DoesNotContain(primary.Log, line => line.Contains("demot", StringComparison.OrdinalIgnoreCase));

        await primary.CrashAsync();

        await standby.WaitForLogAsync("the leader with the lock");
        await Eventually.TrueAsync("the standby is promoted", async () =>
            await standby.QueryAsync("SELECT pg_is_in_recovery()") is ["f"]
        );
        Assert.Equal(["1000"], await standby.QueryAsync("SELECT count(*) FROM orders"));

        async Task<Stat> ReadLeaderLockAsync()
        {
            var member = cluster.GetMemberClient(await cluster.WaitForLeaderIdAsync());
            await using var client = await ConnectAsync(member.ZooKeeperPort);
            return (await client.ExecuteAsync(ZkRequest.Exists("/service/shop/leader"))).Stat;
        }
    }

    /// <summary>A Patroni process and the PostgreSQL server that it manages.</summary>
    private sealed class Node : IAsyncDisposable
    {
        private readonly int _port = TestPortAllocator.AllocateTcp();
        private readonly string _dataDirectory;
        private readonly TestChildProcess _patroni;

        public Node(TemporaryFolder folder, string name, string connectionString)
        {
            _dataDirectory = folder[name];
            var apiPort = TestPortAllocator.AllocateTcp();
            var configuration = $"""
                scope: shop
                name: {name}
                zookeeper:
                  hosts: {connectionString}
                restapi:
                  listen: 127.0.0.1:{apiPort}
                  connect_address: 127.0.0.1:{apiPort}
                bootstrap:
                  dcs:
                    ttl: 30
                    loop_wait: 2
                    retry_timeout: 14
                    synchronous_mode: true
                  initdb: [no-sync, auth: trust]
                postgresql:
                  listen: 127.0.0.1:{_port}
                  connect_address: 127.0.0.1:{_port}
                  bin_dir: {PostgresServer.BinDirectory}
                  data_dir: {_dataDirectory}
                  pgpass: {_dataDirectory}.pgpass
                  basebackup: [no-sync, checkpoint: fast]
                  authentication:
                    superuser:
                      username: postgres
                    replication:
                      username: replicator
                      password: secret
                  parameters:
                    unix_socket_directories: {folder.Path}
                    fsync: "off"
                watchdog:
                  mode: "off"
                """;
            File.WriteAllText(folder[$"{name}.yml"], configuration);
            var command = PostgresServer.WrapAsPostgresUser("patroni", $"{name}.yml");
            _patroni = TestChildProcess.Start(folder.Path, "env", [$"HOME={folder.Path}", .. command]);
        }

        public IReadOnlyList<string> Log => _patroni.ErrorLines;

        public Task WaitForLogAsync(string text, int skip = 0) =>
            Eventually.TrueAsync(
                () => string.Join('\n', [$"Patroni logs '{text}'", .. Log.TakeLast(20)]),
                () => Task.FromResult(Log.Skip(skip).Any(line => line.Contains(text, StringComparison.Ordinal)))
            );

        public async Task<IReadOnlyList<string>> QueryAsync(string statement) =>
            (
                await RunToolAsync("psql", $"postgresql://postgres@127.0.0.1:{_port}", "-XAtqc", statement)
            ).AssertSuccess();

        /// <summary>Stops both processes abruptly, so that the session in Ordo must expire.</summary>
        public async Task CrashAsync()
        {
            UnixProcess.Kill(_patroni.ProcessId);

            // PostgreSQL outlives Patroni and keeps its output open. It cannot be stopped until it has started.
            await Eventually.TrueAsync("PostgreSQL has stopped", async () =>
            {
                await RunToolAsync("pg_ctl", "stop", "--mode=immediate", "-D", _dataDirectory);
                return _patroni.ExitCodeTask.IsCompleted;
            });
        }

        public async ValueTask DisposeAsync()
        {
            if (!_patroni.ExitCodeTask.IsCompleted)
            {
                await CrashAsync();
            }

            await _patroni.DisposeAsync();
        }

        private static Task<ProcessResult> RunToolAsync(string tool, params string[] arguments)
        {
            var path = Path.Combine(PostgresServer.BinDirectory!, tool);
            return TestChildProcess.RunAsync("/", "env", PostgresServer.WrapAsPostgresUser([path, .. arguments]));
        }
    }
}
