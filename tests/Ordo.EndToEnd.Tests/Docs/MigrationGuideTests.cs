using System.Buffers.Binary;
using Ordo.EndToEnd.Tests.ZooKeeper;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.EndToEnd.Tests.Docs;

/// <summary>
/// Runs the scripts of docs/guides/migration.md against real servers, and pipes them into <c>ordo seq import</c>.
/// <see cref="DocumentedCommandsTests"/> covers the other commands of that page.
/// </summary>
public sealed class MigrationGuideTests(SharedMember shared) : IDisposable
{
    private const long AboveDoubles = (1L << 53) + 1;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Redis_script_locks_only_counters_that_Ordo_accepts()
    {
        Prerequisite.RequirePrograms("redis-server", "redis-cli");
        var port = $"{TestPortAllocator.AllocateTcp()}";
        await using var server = TestChildProcess.Start(
            _folder.Path,
            "redis-server",
            ["--port", port, "--bind", "127.0.0.1", "--save", ""]
        );
        await Eventually.TrueAsync("Redis answers", async () => await RedisAsync("PING") == "PONG");
        await RedisAsync(
            $"""
            MSET ids:a 41 ids:large {AboveDoubles} ids:top {long.MaxValue - 1} ids:new moved:0 other 7
            MSET ids:full {long.MaxValue} ids:negative -1 ids:text abc ids:float 1.5 ids:padded " 5"
            MSET "ids:a b" 1 "ids:x\nother" 1 "ids:\xff\"," 1 ids:{new string('n', 200)} 1
            SET ids:daily 3 EX 1000
            HSET ids:hash field 1
            """
        );
        Dictionary<string, long> expected = new()
        {
            ["ids:a"] = 42,
            ["ids:large"] = AboveDoubles + 1,
            ["ids:top"] = long.MaxValue,
            ["ids:new"] = 1,
        };

        await CheckAsync("redis.sh", $"-p {port}", expected.Count, failed: 11);
        Assert.Equal("41", await RedisAsync("GET ids:a"));
        await MoveAsync("redis.sh", $"-p {port}", expected, failed: 11);

        Assert.Contains("not an integer", await RedisAsync("INCR ids:a"), StringComparison.Ordinal);
        Assert.Equal(
            "2\n2\n4\n8\n0",
            await RedisAsync("INCR \"ids:a b\"\nINCR \"ids:x\\nother\"\nINCR ids:daily\nINCR other\nINCR ids:negative")
        );

        async Task<string> RedisAsync(string commands)
        {
            var result = await TestChildProcess.RunAsync(_folder.Path, "redis-cli", ["-p", port], input: commands);
            return string.Join('\n', result.OutputLines);
        }
    }

    [Fact]
    public async Task PostgreSQL_script_locks_idle_unused_and_cached_sequences()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await ExecuteAsync(
            postgres,
            $"""
            CREATE SEQUENCE unused_number;
            CREATE SEQUENCE new_number MINVALUE -1 MAXVALUE 0 START 0; SELECT setval('new_number', 0);
            CREATE SEQUENCE zero_number MINVALUE 0;
            CREATE SEQUENCE once_number AS smallint; SELECT nextval('once_number');
            CREATE SEQUENCE lowered_number START 900; SELECT setval('lowered_number', 70);
            CREATE SEQUENCE "HiLo_number" INCREMENT 100;
            CREATE SEQUENCE stepped_number INCREMENT 10; SELECT setval('stepped_number', {AboveDoubles});
            CREATE SEQUENCE top_number; SELECT setval('top_number', {long.MaxValue - 1});
            CREATE SEQUENCE cached_number CACHE 20;
            CREATE SEQUENCE full_number; SELECT setval('full_number', {long.MaxValue});
            CREATE SEQUENCE down_number INCREMENT -1;
            CREATE SEQUENCE negative_number MINVALUE -9;
            CREATE SEQUENCE cycle_number CYCLE;
            CREATE SEQUENCE "odd, 'é' number"
            """
        );
        Dictionary<string, long> expected = new()
        {
            ["unused_number"] = 1,
            ["new_number"] = 1,
            ["zero_number"] = 0,
            ["once_number"] = 2,
            ["lowered_number"] = 71,
            ["HiLo_number"] = 1,
            ["stepped_number"] = AboveDoubles + 10,
            ["top_number"] = long.MaxValue,
            ["cached_number"] = 21,
        };
        await using var session = TestChildProcess.Start(_folder.Path, "psql", ["-XAt", .. postgres.PsqlArguments]);
        await session.WriteInputLineAsync("SELECT nextval('cached_number');");
        await session.WaitForOutputLineAsync(line => line == "1");
        var arguments = string.Join(' ', postgres.PsqlArguments);

        await CheckAsync("postgresql.sh", arguments, expected.Count, failed: 5);
        await MoveAsync("postgresql.sh", arguments, expected, failed: 5);

        await session.WriteInputLineAsync("SELECT nextval('cached_number');");
        await session.WaitForErrorLineAsync(line => line.Contains("reached maximum", StringComparison.Ordinal));
        foreach (var name in expected.Keys)
        {
            var error = await postgres.QueryAsync($"SELECT nextval('\"{name}\"')");
            Assert.Contains("reached maximum", error, StringComparison.Ordinal);
        }

        Assert.Equal(
            "-1|-9|1|1",
            await postgres.QueryAsync(
                "SELECT nextval('down_number'), nextval('negative_number'), nextval('cycle_number'), "
                    + "nextval('\"odd, ''é'' number\"')"
            )
        );
    }

    [Fact]
    public async Task Scripts_for_counter_rows_keep_the_last_ID_and_reject_updates()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await ExecuteAsync(
            postgres,
            $"""
            CREATE TABLE counters (name text, n bigint);
            INSERT INTO counters VALUES ('row-a', 41), ('row-unused', 0), ('row-top', {long.MaxValue - 1}),
                ('row-full', {long.MaxValue}), ('row-negative', -5), ('row-null', NULL), (E'row\nodd', 1), (NULL, 1);
            CREATE TABLE hibernate_unique_key (next_hi int);
            INSERT INTO hibernate_unique_key VALUES (2000000000)
            """
        );
        var arguments = string.Join(' ', postgres.PsqlArguments);
        Dictionary<string, long> expected = new()
        {
            ["row-a"] = 42,
            ["row-unused"] = 1,
            ["row-top"] = long.MaxValue,
        };

        await CheckAsync("rows.sh", arguments, expected.Count, failed: 5);
        await MoveAsync("rows.sh", arguments, expected, failed: 5);
        await CheckAsync("nhibernate.sh", arguments, created: 1, failed: 0);
        await MoveAsync("nhibernate.sh", arguments, new() { ["entities"] = 200_000_000_000 }, failed: 0);

        string[] updates = ["counters SET n = n + 1 WHERE name = 'row-a'", "hibernate_unique_key SET next_hi = 7"];
        foreach (var update in updates)
        {
            Assert.Contains("violates check", await postgres.QueryAsync($"UPDATE {update}"), StringComparison.Ordinal);
        }

        Assert.Equal("2", await postgres.QueryAsync("UPDATE counters SET n = 2 WHERE name LIKE '%odd' RETURNING n"));
    }

    [Fact]
    public async Task Etcd_script_locks_only_counters_that_Ordo_accepts()
    {
        Prerequisite.RequirePrograms("jq");
        await using var etcd = await EtcdTestCluster.StartAsync();
        var lease = (await etcd.RunEtcdctlWithRetryAsync("lease", "grant", "1000"))[0].Split(' ')[1];
        await etcd.RunEtcdctlWithRetryAsync("put", "--lease", lease, "counters/etcd-leased", "1");
        var puts = $"""

            put counters/etcd-a 41
            put counters/etcd-top {long.MaxValue - 1}
            put counters/etcd-full {long.MaxValue}
            put -- counters/etcd-negative -1
            put counters/etcd-text abc
            put "counters/etcd/a b" 1



            """;
        (await etcd.RunEtcdctlOnceAsync(["txn"], puts)).AssertSuccess();
        var arguments = $"--endpoints {etcd.CommaSeparatedClientEndpoints}";

        await CheckAsync("etcd.sh", arguments, created: 2, failed: 5);
        await MoveAsync("etcd.sh", arguments, new() { ["etcd-a"] = 42, ["etcd-top"] = long.MaxValue }, failed: 5);

        Assert.Equal(
            ["moved:41", $"{long.MaxValue}", "1", "-1", "abc", $"moved:{long.MaxValue - 1}", "1"],
            await etcd.RunEtcdctlWithRetryAsync("get", "--prefix", "counters/", "--print-value-only")
        );
    }

    [Theory]
    [Part(TestPart.ThirdParty)]
    [InlineData("sequential", 3, 0)]
    [InlineData("version", 3, 1)]
    [InlineData("curator", AboveDoubles + 1, 1)]
    public async Task ZooKeeper_script_reads_each_kind_of_counter(string source, long nextOfUsed, long nextOfUnused)
    {
        Python.RequirePackages("kazoo");
        Prerequisite.Require(File.Exists(ApacheZooKeeper.JarPath), "the package zookeeper");
        var port = TestPortAllocator.AllocateTcp();
        await using var zooKeeper = await ApacheZooKeeper.StartAsync(
            _folder.Path,
            [new(port)],
            ApacheZooKeeper.QuickStartFlags,
            TestContext.Current.CancellationToken
        );
        await using var client = await ZooKeeperTesting.ConnectAsync(port);
        var used = $"/counters/{source}-used";
        var createChild = ZkRequest.Create($"{used}/", mode: CreateMode.PersistentSequential);
        await client.ExecuteAsync(
            ZkRequest.Create("/counters"),
            ZkRequest.Create("/counters/odd name", ToBytes(1)),
            ZkRequest.Create($"/counters/{source}-unused", ToBytes(0)),
            ZkRequest.Create(used),
            createChild,
            createChild,
            createChild,
            ZkRequest.Delete($"{used}/0000000002"),
            ZkRequest.SetData(used, ToBytes(1)),
            ZkRequest.SetData(used, ToBytes(AboveDoubles))
        );
        var arguments = $"127.0.0.1:{port} {source}";
        Dictionary<string, long> expected = new()
        {
            [$"{source}-used"] = nextOfUsed,
            [$"{source}-unused"] = nextOfUnused,
        };

        await CheckAsync("zookeeper.py", arguments, expected.Count, failed: 1);
        await MoveAsync("zookeeper.py", arguments, expected, failed: 1);

        Assert.Equal(ZkError.NoAuth, (await client.SendAsync(createChild)).Error);
        Assert.Equal(ZkError.NoAuth, (await client.SendAsync(ZkRequest.SetData(used, ToBytes(1)))).Error);
        await client.ExecuteAsync(ZkRequest.SetData("/counters/odd name", ToBytes(2)));

        static byte[] ToBytes(long value)
        {
            var bytes = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64BigEndian(bytes, value);
            return bytes;
        }
    }

    private static async Task ExecuteAsync(PostgresServer postgres, string statements) =>
        Assert.DoesNotContain("ERROR", await postgres.QueryAsync(statements), StringComparison.Ordinal);

    private async Task CheckAsync(string script, string arguments, int created, int failed) =>
        AssertSummary(
            $"dry run: {created} created, 0 raised, 0 unchanged, {failed} failed",
            await RunScriptAsync(script, $"check {arguments} | ./ordo seq import - --dry-run")
        );

    /// <summary>Locks the counters in a run whose output is lost, and then moves them.</summary>
    private async Task MoveAsync(string script, string arguments, Dictionary<string, long> nextIds, int failed)
    {
        (await RunScriptAsync(script, $"lock {arguments}")).AssertSuccess();
        AssertSummary(
            $"{nextIds.Count} created, 0 raised, 0 unchanged, {failed} failed",
            await RunScriptAsync(script, $"lock {arguments} | ./ordo seq import -")
        );
        var member = (await shared.GetClusterAsync()).GetMemberClient(1);
        foreach (var (name, id) in nextIds)
        {
            var response = await member.SendAsync(HttpMethod.Post, $"v1/sequences/{name}/next?mustExist=true");
            Assert.Equal((name, $"{id}"), (name, response.BodyJson.GetProperty("first").ToString()));
        }
    }

    private static void AssertSummary(string expected, ProcessResult result) =>
        Assert.True(result.OutputLines.SequenceEqual([expected]), $"Expected '{expected}'. {result}");

    /// <summary>Saves the block of the guide that starts with a comment with this file name, and runs it.</summary>
    private async Task<ProcessResult> RunScriptAsync(string script, string rest)
    {
        var lines = (await File.ReadAllLinesAsync(Repository.GetFullPath("docs/guides/migration.md")))
            .SkipWhile(line => !line.StartsWith($"# {script} ", StringComparison.Ordinal))
            .TakeWhile(line => line != "```");
        await File.WriteAllLinesAsync(_folder[script], lines);
        var interpreter = script.EndsWith(".py", StringComparison.Ordinal) ? Python.InterpreterPath : "bash";
        var cluster = await shared.GetClusterAsync();
        await using var shell = TestChildProcess.StartShellCommand(
            _folder.Path,
            $"{interpreter} {script} {rest}",
            cluster.ClientEnvironmentVariables
        );
        return await shell.WaitForResultAsync();
    }
}
