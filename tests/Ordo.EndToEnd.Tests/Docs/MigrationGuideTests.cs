using System.Text.RegularExpressions;

namespace Ordo.EndToEnd.Tests.Docs;

/// <summary>
/// Tests the commands in docs/guides/migration that lock a counter in the old system, such as PostgreSQL or etcd. The
/// commands run against a real instance of that system. <see cref="DocumentedCommandsTests"/> covers the Ordo commands
/// on those pages.
/// </summary>
public sealed partial class MigrationGuideTests
{
    [Theory]
    [InlineData("START 7; SELECT setval('invoices_number', 41)", false)]
    [InlineData("START 41", true)]
    public async Task Locked_PostgreSQL_sequence_issues_no_more_values(string setupSql, bool isNew)
    {
        await using var postgres = await PostgresServer.StartAsync();
        await postgres.QueryAsync($"CREATE SEQUENCE invoices_number CYCLE {setupSql}");
        await AssertLockedSequenceIssuesNoValuesAsync(
            postgres,
            ReadSqlBlocks("postgresql")[0],
            "invoices_number",
            "41",
            isNew
        );
    }

    [Theory]
    [InlineData("START 100; SELECT setval('\"EntityFrameworkHiLoSequence\"', 4100)", false)]
    [InlineData("START 4100", true)]
    public async Task Locked_Entity_Framework_HiLo_sequence_issues_no_more_blocks(string setupSql, bool isNew)
    {
        await using var postgres = await PostgresServer.StartAsync();
        await postgres.QueryAsync($"CREATE SEQUENCE \"EntityFrameworkHiLoSequence\" INCREMENT 100 {setupSql}");
        await AssertLockedSequenceIssuesNoValuesAsync(
            postgres,
            [.. ReadSqlBlocks("hilo")[0].Skip(1)],
            "\"EntityFrameworkHiLoSequence\"",
            "4100",
            isNew
        );
    }

    [Fact]
    public async Task Deleting_a_counter_row_returns_the_start_value()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await postgres.QueryAsync(
            "CREATE TABLE counters (name text, n bigint); INSERT INTO counters VALUES ('invoices', 41)"
        );
        await postgres.QueryAsync(
            "CREATE TABLE hibernate_unique_key (next_hi int); INSERT INTO hibernate_unique_key VALUES (42)"
        );
        Assert.Equal("42", await postgres.QueryAsync(Assert.Single(ReadSqlBlocks("postgresql")[1])));
        Assert.Equal(
            "",
            await postgres.QueryAsync("UPDATE counters SET n = n + 1 WHERE name = 'invoices' RETURNING n")
        );
        Assert.Equal("4200", await postgres.QueryAsync(ReadSqlBlocks("hilo")[0][0]));
    }

    [Fact]
    public async Task Redis_counter_is_locked_and_read_in_one_command()
    {
        Prerequisite.RequirePrograms("redis-server");
        using var folder = new TemporaryFolder();
        var port = $"{TestPortAllocator.AllocateTcp()}";
        await using var server = TestChildProcess.Start(
            folder.Path,
            "/usr/bin/redis-server",
            ["--port", port, "--bind", "127.0.0.1", "--save", ""]
        );
        await Eventually.TrueAsync("Redis answers", async () => await RunRedisCliAsync("PING") == "PONG");
        await RunRedisCliAsync("SET invoices 41");

        var (documentedCommand, expectedOutput) = ReadDocumentedCommandAndOutput("redis", "redis> ");
        Assert.Equal(expectedOutput, await RunRedisCliAsync(documentedCommand));
        Assert.Contains("not an integer", await RunRedisCliAsync("INCR invoices"), StringComparison.Ordinal);

        async Task<string> RunRedisCliAsync(string command) =>
            string.Join(
                '\n',
                (
                    await TestChildProcess.RunAsync(
                        folder.Path,
                        "/usr/bin/redis-cli",
                        ["-p", port, "--no-raw", .. command.Split(' ')]
                    )
                ).OutputLines
            );
    }

    [Fact]
    public async Task Etcd_counter_is_locked_and_read_in_one_command()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        Assert.Equal("OK", await RunEtcdctlAsync("put counters/invoices 41"));

        var (documentedCommand, expectedOutput) = ReadDocumentedCommandAndOutput("etcd", "$ etcdctl ");
        // This transaction simulates a client that read 41 before the counter was locked.
        var compareAndSwap = "mod(\"counters/invoices\") = \"2\"\n\nput counters/invoices 42\n\n\n";
        Assert.Equal(expectedOutput, await RunEtcdctlAsync(documentedCommand));
        Assert.StartsWith("FAILURE", await RunEtcdctlAsync("txn", compareAndSwap), StringComparison.Ordinal);
        Assert.Equal("moved-to-ordo", await RunEtcdctlAsync("get --print-value-only counters/invoices"));

        async Task<string> RunEtcdctlAsync(string command, string input = "") =>
            string.Join('\n', (await etcd.RunEtcdctlOnceAsync(command.Split(' '), input)).OutputLines);
    }

    /// <summary>Runs the documented read and lock statements, and checks that the sequence is locked.</summary>
    private static async Task AssertLockedSequenceIssuesNoValuesAsync(
        PostgresServer postgres,
        IReadOnlyList<string> statements,
        string sequence,
        string last,
        bool isNew
    )
    {
        var (readSql, lockSql) = (statements[0], statements[1]);
        Assert.Equal($"{last}|{(isNew ? "f" : "t")}", await postgres.QueryAsync(readSql));
        if (isNew)
        {
            // If the sequence has never been used, the guide tells the reader to call nextval once before locking it.
            Assert.Equal(last, await postgres.QueryAsync($"SELECT nextval('{sequence}')"));
            Assert.Equal($"{last}|t", await postgres.QueryAsync(readSql));
        }

        Assert.Equal("", await postgres.QueryAsync(lockSql));
        Assert.Contains(
            "reached maximum value",
            await postgres.QueryAsync($"SELECT nextval('{sequence}')"),
            StringComparison.Ordinal
        );
        var number = NumberRegex().Match(lockSql).Value;
        Assert.Equal(last, number);
        Assert.Contains(
            "cannot be greater",
            await postgres.QueryAsync(lockSql.Replace(number, $"{int.Parse(number) - 1}", StringComparison.Ordinal)),
            StringComparison.Ordinal
        );
    }

    /// <summary>Returns the statements of each <c>sql</c> block, without comments.</summary>
    private static List<IReadOnlyList<string>> ReadSqlBlocks(string page) =>
        [
            .. SqlBlockRegex()
                .Matches(ReadMigrationGuide(page))
                .Select(block =>
                    (IReadOnlyList<string>)
                        [
                            .. block
                                .Groups["body"]
                                .Value.Split('\n')
                                .Select(line => line.Split("--")[0].Trim())
                                .Where(line => line.Length > 0),
                        ]
                ),
        ];

    /// <summary>Returns the command that follows a prompt on a page, and its documented output.</summary>
    private static (string Command, string ExpectedOutput) ReadDocumentedCommandAndOutput(string page, string prompt)
    {
        var block = ReadMigrationGuide(page)
            .Split("```\n")
            .Single(part => part.StartsWith(prompt, StringComparison.Ordinal));
        var lines = block.TrimEnd('\n').Split('\n');
        return (lines[0][prompt.Length..], string.Join('\n', lines[1..]));
    }

    private static string ReadMigrationGuide(string page) =>
        File.ReadAllText(Path.Combine(Repository.Root, "docs", "guides", "migration", $"{page}.md"))
            .ReplaceLineEndings("\n");

    [GeneratedRegex(
        "^```sql\n(?<body>.*?)^```$",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex SqlBlockRegex();

    [GeneratedRegex("[0-9]+", RegexOptions.None, RegexDefaults.TimeoutMs)]
    private static partial Regex NumberRegex();
}
