using static Ordo.EndToEnd.Tests.ZooKeeper.ZooKeeperTesting;

namespace Ordo.EndToEnd.Tests.ZooKeeper;

/// <summary>Runs two ClickHouse replicas that coordinate through Ordo.</summary>
[Part(TestPart.ThirdParty)]
public sealed class ClickHouseTests
{
    private const string ServerPath = "/usr/sbin/clickhouse-server";
    private const int Blocks = 20;
    private const int RowsPerBlock = 1000;
    private const int Rows = Blocks * RowsPerBlock;

    [Fact]
    public async Task Replicas_store_each_block_once_although_the_Ordo_leader_is_killed()
    {
        Prerequisite.Require(File.Exists(ServerPath), "the package clickhouse-server");
        Prerequisite.RequirePrograms("clickhouse-client");
        await using var cluster = await StartClusterAsync();
        await using var first = new Replica(cluster);
        await using var second = new Replica(cluster);
        await first.CreateTableAsync();
        await second.CreateTableAsync();

        for (var block = 0; block < Blocks; block++)
        {
            var insert = $"INSERT INTO events SELECT number + {block * RowsPerBlock} FROM numbers({RowsPerBlock})";
            await first.QueryUntilAsync(insert);
            if (block == Blocks / 2)
            {
                await cluster.KillMemberAsync(await cluster.WaitForLeaderIdAsync());
            }

            await second.QueryUntilAsync(insert);
        }

        await ExpectOnBothAsync("SELECT count(), uniqExact(id) FROM events", $"{Rows}\t{Rows}");
        await first.QueryUntilAsync("SET optimize_throw_if_noop = 1; OPTIMIZE TABLE events PARTITION tuple() FINAL");
        await ExpectOnBothAsync("SELECT rows FROM system.parts WHERE table = 'events' AND active", $"{Rows}");

        Task ExpectOnBothAsync(string query, string row) =>
            Task.WhenAll(first.QueryUntilAsync(query, row), second.QueryUntilAsync(query, row));
    }

    private sealed class Replica : IAsyncDisposable
    {
        private readonly TemporaryFolder _folder = new();
        private readonly int _port = TestPortAllocator.AllocateTcp();
        private readonly TestChildProcess _server;

        public Replica(OrdoServeCluster cluster)
        {
            var nodes = cluster.MemberClients.Select(member =>
                $"<node><host>127.0.0.1</host><port>{member.ZooKeeperPort}</port></node>"
            );
            var configuration = $"""
                <yandex>
                  <zookeeper>{string.Concat(nodes)}</zookeeper>
                  <listen_host>127.0.0.1</listen_host>
                  <tcp_port>{_port}</tcp_port>
                  <interserver_http_host>127.0.0.1</interserver_http_host>
                  <interserver_http_port>{TestPortAllocator.AllocateTcp()}</interserver_http_port>
                  <path>{_folder.Path}/</path>
                  <logger><console>true</console><level>warning</level></logger>
                  <timezone>UTC</timezone>
                  <mark_cache_size>5368709120</mark_cache_size>
                  <profiles><default/></profiles>
                  <quotas><default/></quotas>
                  <users>
                    <default>
                      <password/>
                      <networks><ip>127.0.0.1</ip></networks>
                      <profile>default</profile>
                      <quota>default</quota>
                    </default>
                  </users>
                </yandex>
                """;
            File.WriteAllText(_folder["config.xml"], configuration);
            _server = TestChildProcess.Start(_folder.Path, ServerPath, [$"--config-file={_folder["config.xml"]}"]);
        }

        public Task CreateTableAsync() =>
            QueryUntilAsync(
                $"CREATE TABLE events (id UInt64) ENGINE = ReplicatedMergeTree('/events', '{_port}') ORDER BY id"
            );

        /// <summary>
        /// Repeats a query until it succeeds with the given rows. A replica rejects writes while it replaces a lost
        /// connection, as it does with ZooKeeper.
        /// </summary>
        public Task QueryUntilAsync(string query, params string[] rows)
        {
            string[] arguments = ["--host=127.0.0.1", $"--port={_port}", "--multiquery", "--query", query];
            string[] lastOutput = [];
            return Eventually.TrueAsync(
                () => string.Join('\n', [query, .. lastOutput, .. _server.ErrorLines.TakeLast(20)]),
                async () =>
                {
                    var result = await TestChildProcess.RunAsync("/", "clickhouse-client", arguments);
                    lastOutput = [.. result.OutputLines, .. result.ErrorLines];
                    return result.ExitCode == 0 && result.OutputLines.SequenceEqual(rows);
                }
            );
        }

        public async ValueTask DisposeAsync()
        {
            await _server.DisposeAsync();
            _folder.Dispose();
        }
    }
}
