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
        await WaitUntilWritableAsync();

        for (var block = 0; block < Blocks; block++)
        {
            var insert = $"INSERT INTO events SELECT number + {block * RowsPerBlock} FROM numbers({RowsPerBlock})";
            await first.ExecuteAsync(insert);
            if (block == Blocks / 2)
            {
                await cluster.KillMemberAsync(await cluster.WaitForLeaderIdAsync());
                await cluster.WaitForLeaderIdAsync();

                // A replica rejects writes while it replaces a lost connection, as it does with ZooKeeper.
                await WaitUntilWritableAsync();
            }

            await second.ExecuteAsync(insert);
        }

        await ExpectOnBothAsync("SELECT count(), uniqExact(id) FROM events", $"{Rows}\t{Rows}");
        await ExpectOnBothAsync("SELECT queue_size FROM system.replicas", "0");
        await Eventually.TrueAsync("a replica can assign merges", async () =>
            await first.IsLeaderAsync() || await second.IsLeaderAsync()
        );
        var leader = await first.IsLeaderAsync() ? first : second;
        await leader.ExecuteAsync("SET optimize_throw_if_noop = 1; OPTIMIZE TABLE events PARTITION tuple() FINAL");
        await ExpectOnBothAsync("SELECT rows FROM system.parts WHERE table = 'events' AND active", $"{Rows}");

        Task WaitUntilWritableAsync() =>
            ExpectOnBothAsync(
                "SELECT is_readonly, is_session_expired, active_replicas FROM system.replicas",
                "0\t0\t2"
            );

        Task ExpectOnBothAsync(string query, string row) =>
            Task.WhenAll(first.WaitForRowAsync(query, row), second.WaitForRowAsync(query, row));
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

        /// <summary>Creates the table without background merges, which would compete with the test's merge.</summary>
        public async Task CreateTableAsync()
        {
            await WaitForRowAsync("SELECT 1", "1");
            await ExecuteAsync(
                $"CREATE TABLE events (id UInt64) ENGINE = ReplicatedMergeTree('/events', '{_port}') ORDER BY id "
                    + "SETTINGS max_replicated_merges_in_queue = 0"
            );
        }

        public async Task<bool> IsLeaderAsync() => await ExecuteAsync("SELECT is_leader FROM system.replicas") is ["1"];

        public async Task<IReadOnlyList<string>> ExecuteAsync(string query) =>
            (await RunClientAsync(query)).AssertSuccess();

        /// <summary>Polls a read-only query until it returns only the given row.</summary>
        public Task WaitForRowAsync(string query, string row)
        {
            ProcessResult? result = null;
            return Eventually.TrueAsync(
                () => string.Join('\n', [query, $"{result}", .. _server.ErrorLines.TakeLast(20)]),
                async () =>
                {
                    result = await RunClientAsync(query);
                    return result.ExitCode == 0 && result.OutputLines.SequenceEqual([row]);
                }
            );
        }

        public async ValueTask DisposeAsync()
        {
            await _server.DisposeAsync();
            _folder.Dispose();
        }

        private Task<ProcessResult> RunClientAsync(string query) =>
            TestChildProcess.RunAsync(
                "/",
                "clickhouse-client",
                ["--host=127.0.0.1", $"--port={_port}", "--multiquery", "--query", query]
            );
    }
}
