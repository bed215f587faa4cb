using System.Text.Json.Nodes;
using Microsoft.Data.Sqlite;
using Ordo.Client;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests what an operator sees and does between a restore and the next number.</summary>
[Part(TestPart.Variants)]
public sealed class ResumeTests
{
    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Thousand_sequences_continue_after_one_query_and_two_commands()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        var tenants = Enumerable.Range(0, 1000).ToList();
        var format = new SequenceOptions { Format = "R-{yyyy}-{id:00000}", Period = NumberPeriod.Year };
        await using var database = new SqliteConnection("Data Source=:memory:");
        await database.OpenAsync(TestCancellationToken);
        await using var create = new SqliteCommand(
            "CREATE TABLE invoices (tenant, number, UNIQUE (tenant, number))",
            database
        );
        await create.ExecuteNonQueryAsync(TestCancellationToken);

        await ForEachAsync(tenants, sequence => sequence.CreateAsync(format));
        await IssueAsync(tenants, 2026);
        await cluster.RunOrdoAndGetOutputAsync("backup", "ordo.backup");
        await IssueAsync(tenants.FindAll(tenant => tenant % 2 == 0), 2026);
        await IssueAsync(tenants.FindAll(tenant => tenant % 3 == 0), 2027);

        await using var query = new SqliteCommand(
            "SELECT group_concat('tenant-' || tenant || ',' || number || char(10), '') FROM invoices",
            database
        );
        var csv = (string?)await query.ExecuteScalarAsync(TestCancellationToken);
        await File.WriteAllTextAsync(Path.Combine(cluster.WorkingDirectory, "used.csv"), csv, TestCancellationToken);
        await cluster.ReplaceWithBackupAsync("ordo.backup");
        await cluster.RunOrdoAndGetOutputAsync("seq", "resume", "--used", "used.csv", "--all", "--yes");

        Assert.Equal(
            tenants.Select(tenant => tenant % 2 == 0 ? "R-2026-00003" : "R-2026-00002"),
            await IssueAsync(tenants, 2026)
        );
        Assert.Equal(
            tenants.Select(tenant => tenant % 3 == 0 ? "R-2027-00002" : "R-2027-00001"),
            await IssueAsync(tenants, 2027)
        );
        Assert.Equal(tenants.Select(_ => "R-2028-00001"), await IssueAsync(tenants, 2028));

        async Task<T[]> ForEachAsync<T>(List<int> selected, Func<ISequence, Task<T>> call)
        {
            await using var client = TestClient.Create(cluster.GetMemberClient(1).ApiAddress);
            List<T> results = [];
            foreach (var batch in selected.Chunk(50))
            {
                results.AddRange(
                    await Task.WhenAll(batch.Select(tenant => call(client.GetSequence($"tenant-{tenant}"))))
                );
            }

            return [.. results];
        }

        async Task<string[]> IssueAsync(List<int> selected, int year)
        {
            var numbers = await ForEachAsync(selected, async sequence =>
                (await sequence.NextNumberAsync(new DateOnly(year, 1, 1))).Number
            );
            foreach (var (tenant, number) in selected.Zip(numbers))
            {
                await using var insert = new SqliteCommand("INSERT INTO invoices VALUES ($tenant, $number)", database);
                insert.Parameters.AddWithValue("$tenant", tenant);
                insert.Parameters.AddWithValue("$number", number);
                await insert.ExecuteNonQueryAsync(TestCancellationToken);
            }

            return numbers;
        }
    }

    [Fact]
    public async Task A_damaged_file_changes_nothing_and_a_bad_row_blocks_only_its_sequence()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        var member = cluster.GetMemberClient(1);
        await member.NextIdsAsync("good");
        await member.NextIdsAsync("omitted");
        await member.NextIdsAsync("rejected");
        await cluster.RunOrdoAndGetOutputAsync("backup", "ordo.backup");
        await cluster.ReplaceWithBackupAsync("ordo.backup");

        string[] options = ["--all", "--skip=10", "--create-like=good"];
        foreach (var damaged in new[] { "", "good,5\nomit\n", "good,5\nomitted,", "good,5\n,7\n" })
        {
            var result = await cluster.RunOrdoWithInputAsync(
                damaged,
                ["seq", "resume", "--used=-", "--yes", .. options]
            );
            Assert.Equal(1, result.ExitCode);
        }

        string[] rows = ["good,5", "rejected,none", "later,7"];
        Assert.Equal(1, (await member.ResumeAsync(rows, [.. options, "--dry-run"])).ExitCode);
        Assert.Equal(["good", "omitted", "rejected"], await ListSuspendedAsync());

        Assert.Equal(1, (await member.ResumeAsync(rows, options)).ExitCode);
        Assert.Equal(["rejected"], await ListSuspendedAsync());
        Assert.Equal(8, (await member.NextIdsAsync("later")).FirstIssuedId);

        async Task<IEnumerable<string>> ListSuspendedAsync() =>
            (await cluster.RunOrdoAndGetOutputAsync("seq", "ls"))
                .Where(line => line.Contains("suspended", StringComparison.Ordinal))
                .Select(line => line.Split(' ')[0]);
    }

    [Fact]
    public async Task Common_error_is_printed_once_and_the_last_line_has_each_remedy()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        var member = cluster.GetMemberClient(1);
        await Task.WhenAll(Enumerable.Range(10, 20).Select(index => member.NextIdsAsync($"till-{index}")));
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", "bills", "--format", "R-{id}");
        await cluster.RunOrdoAndGetOutputAsync("next", "bills", "--date", "2026-12-31", "--count", "2");
        await cluster.RunOrdoAndGetOutputAsync("backup", "ordo.backup");
        await cluster.ReplaceWithBackupAsync("ordo.backup");

        var result = await member.ResumeAsync(["bills,R-1"], "--all");

        Assert.Collection(
            result.ErrorLines,
            line => Assert.StartsWith("ordo: till-10: 'till-10' cannot resume", line, StringComparison.Ordinal),
            line => Assert.Contains("19 more sequences have the same error", line, StringComparison.Ordinal),
            line => Assert.StartsWith("ordo: bills: The export ends at R-1", line, StringComparison.Ordinal),
            line => Assert.Matches("21 sequences failed.* 20 sequences .*--skip N.* 1 sequence .*--accept-inc", line)
        );
        var json = await member.ResumeAsync(["bills,R-1"], "--all", "--json");
        Assert.Equal(21, JsonNode.Parse(json.OutputLines[0])!["errors"]!.AsObject().Count);
    }

    [Fact]
    public async Task Several_files_resume_together_and_one_needs_no_sequence_column()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        var member = cluster.GetMemberClient(1);
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", "bills", "--format", "R-{id}");
        await member.NextIdsAsync("orders");
        await cluster.RunOrdoAndGetOutputAsync("backup", "ordo.backup");
        await cluster.ReplaceWithBackupAsync("ordo.backup");
        var export = Path.Combine(cluster.WorkingDirectory, "export.csv");
        await File.WriteAllTextAsync(export, "Sales 2026\nNet;Invoice\n99;R-7\n5;\n", TestCancellationToken);
        string[] options = ["--used", export, "--sequence", "bills", "--all"];

        var damaged = await member.ResumeAsync(["orders,12,345"], options);
        Assert.Equal(1, damaged.ExitCode);
        string[] rows = ["sequence,number,tenant", "orders,\"17\",\"\"", "bills,\"R-5\",\"\""];
        (await member.ResumeAsync(rows, options)).AssertSuccess();

        Assert.Equal(18, (await member.NextIdsAsync("orders")).FirstIssuedId);
        Assert.Equal(["R-8"], await cluster.RunOrdoAndGetOutputAsync("next", "bills", "--date", "2026-12-31"));
    }

    [Fact]
    public async Task Number_in_another_column_stops_a_resume_only_if_it_could_repeat()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        var member = cluster.GetMemberClient(1);
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", "bills", "--format", "R{yy}-{id}");
        await cluster.RunOrdoAndGetOutputAsync("next", "bills", "--date", "2025-12-31");
        await cluster.RunOrdoAndGetOutputAsync("seq", "void", "bills", "R25-1", "--reason", "Jam");
        await cluster.RunOrdoAndGetOutputAsync("next", "bills", "--date", "2026-12-31");
        await cluster.RunOrdoAndGetOutputAsync("backup", "ordo.backup");
        await cluster.ReplaceWithBackupAsync("ordo.backup");
        string[] rows = ["number,related", "R26-1,R25-1", "R26-2,R26-3"];

        var stopped = await member.ResumeAsync(rows, "--sequence", "bills");
        Assert.Equal(1, stopped.ExitCode);
        (await member.ResumeAsync([.. rows, "R26-3,"], "--sequence", "bills")).AssertSuccess();

        Assert.Equal(["R26-4"], await cluster.RunOrdoAndGetOutputAsync("next", "bills", "--date", "2026-12-31"));
    }

    [Fact]
    public async Task Number_of_another_sequence_stops_a_resume_only_if_that_sequence_resumes()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        var member = cluster.GetMemberClient(1);
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", "bills", "--format", "R-{id}");
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", "credits", "--format", "CN-{id}");
        await cluster.RunOrdoAndGetOutputAsync("backup", "ordo.backup");
        await cluster.ReplaceWithBackupAsync("ordo.backup");
        string[] rows = ["sequence,number,credit", "bills,R-1,CN-2"];

        Assert.Equal(1, (await member.ResumeAsync(rows, "--all")).ExitCode);
        Assert.Equal(1, (await member.ResumeAsync([.. rows, "credits,CN-1,"])).ExitCode);
        (await member.ResumeAsync(rows)).AssertSuccess();
        (await member.ResumeAsync([.. rows, "credits,CN-2,"], "--all")).AssertSuccess();

        Assert.Equal(["CN-3"], await cluster.RunOrdoAndGetOutputAsync("next", "credits", "--date", "2026-12-31"));
    }

    [Fact]
    public async Task Suspension_is_reported_until_everything_has_resumed_and_the_member_stays_ready()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        var member = cluster.GetMemberClient(1);
        await member.NextIdsAsync("a");
        await member.NextIdsAsync("b");
        await cluster.RunOrdoAndGetOutputAsync("backup", "ordo.backup");
        await cluster.ReplaceWithBackupAsync("ordo.backup");
        await AssertReportedAsync(sequences: 2, newNames: true, "2 sequences", "New sequence names");

        (await member.ResumeAsync(["a,1", "b,1"])).AssertSuccess();
        await AssertReportedAsync(sequences: 0, newNames: true, "New sequence names");

        (await member.ResumeAsync(["a,1", "b,1"], "--all")).AssertSuccess();
        await AssertReportedAsync(sequences: 0, newNames: false);

        async Task AssertReportedAsync(int sequences, bool newNames, params string[] warningSubjects)
        {
            Assert.True(await member.IsReadyAsync());
            var status = (await member.SendAsync(HttpMethod.Get, "v1/cluster")).BodyJson;
            Assert.Equal(sequences, status.GetProperty("suspendedSequenceCount").GetInt32());
            Assert.Equal(newNames, status.GetProperty("newNamesSuspended").GetBoolean());

            var metrics = (await member.SendAsync(HttpMethod.Get, "metrics")).Body;
            Assert.Matches($@"\nordo_sequences_suspended\S* {sequences}\s", metrics);
            Assert.Matches($@"\nordo_new_names_suspended\S* {(newNames ? 1 : 0)}\s", metrics);

            foreach (var command in new[] { "health", "status" })
            {
                var lines = await cluster.RunOrdoAndGetOutputAsync("cluster", command);
                var warnings = lines.Where(line => line.StartsWith("warning", StringComparison.Ordinal));
                Assert.Equal(
                    warningSubjects.Select(subject => $"warning: {subject}"),
                    warnings.Select(line => line.Split(" are suspended")[0])
                );
            }
        }
    }
}
