using System.Collections.Concurrent;
using System.Globalization;
using Ordo.Client;

namespace Ordo.EndToEnd.Tests;

/// <summary>
/// Tests invoice numbering on real servers across a year boundary, a leader failure, a restart and a restore.
/// </summary>
public sealed class InvoiceNumberRegisterTests(SharedMember shared)
{
    private const int CallerCount = 12;
    private const int InvoiceCount = 1500;

    private static readonly DateTime NewYearsEve = new(2026, 12, 31, 23, 50, 0);

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    private sealed record Invoice(string Number, string IdempotencyKey, DateOnly Date);

    [Fact]
    [Part(TestPart.Variants)]
    [Kind(TestKind.Exclusive)]
    public async Task Invoices_are_numbered_by_year_without_gaps_across_the_new_year()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3);
        var invoices = new ConcurrentBag<Invoice>();
        await using (var client = CreateClient(cluster, 1))
        {
            await client
                .GetSequence("invoices")
                .CreateAsync(
                    new SequenceOptions { Format = "INV-{yyyy}-{id:00000}", Period = NumberPeriod.Year },
                    TestCancellationToken
                );
        }

        // Time advances by one second per document. The callers' clocks are skewed by up to five minutes.
        var (issued, oneThirdIssued) = (0, new TaskCompletionSource());
        var callerTasks = Task.WhenAll(
            Enumerable
                .Range(0, CallerCount)
                .Select(async caller =>
                {
                    await using var client = CreateClient(cluster, 1 + (caller % 3));
                    var clockSkew = TimeSpan.FromMinutes((caller % 11) - 5);
                    while (Interlocked.Increment(ref issued) is <= InvoiceCount and var document)
                    {
                        var date = DateOnly.FromDateTime(NewYearsEve.AddSeconds(document) + clockSkew);
                        var allocation = await client
                            .GetSequence("invoices")
                            .NextNumberAsync(date, $"order-{document}", cancellationToken: TestCancellationToken);
                        invoices.Add(new Invoice(allocation.Number, $"order-{document}", date));
                        if (document == InvoiceCount / 3)
                        {
                            oneThirdIssued.SetResult();
                        }
                    }
                })
        );
        await oneThirdIssued.Task;
        var leader = await cluster.WaitForLeaderIdAsync();
        await cluster.KillMemberAsync(leader);
        cluster.StartMember(leader);
        await callerTasks;

        Assert.All(invoices, invoice =>
            Assert.StartsWith($"INV-{invoice.Date.Year}-", invoice.Number, StringComparison.Ordinal)
        );
        foreach (var year in invoices.GroupBy(invoice => invoice.Date.Year))
        {
            Assert.InRange(year.Count(), 200, InvoiceCount - 200);
            Assert.Equal(
                Enumerable.Range(1, year.Count()),
                year.Select(invoice => int.Parse(invoice.Number[9..], CultureInfo.InvariantCulture)).Order()
            );
        }

        await Task.WhenAll(cluster.MemberClients.Select(member => cluster.KillMemberAsync(member.MemberId)));
        cluster.MemberClients.ToList().ForEach(member => cluster.StartMember(member.MemberId));
        await cluster.WaitUntilReadyAsync();
        await AssertRegisterMatchesInvoicesAsync(cluster, invoices, cluster.GetMemberClient(2).ApiAddress);
        await using var retryClient = CreateClient(cluster, 3);
        var firstInvoice = invoices.First();
        Assert.Equal(
            firstInvoice.Number,
            (
                await retryClient
                    .GetSequence("invoices")
                    .NextNumberAsync(
                        new DateOnly(2028, 1, 1),
                        firstInvoice.IdempotencyKey,
                        cancellationToken: TestCancellationToken
                    )
            ).Number
        );
    }

    [Fact]
    public async Task Series_can_be_exported_for_Excel_archived_and_checked()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        await RunAsync($"seq create {sequence} --format {{series}}-{{id}}");
        await RunAsync($"next {sequence} --series A --date 2026-12-31 --count 2");
        await RunAsync($"next {sequence} --series B --date 2026-12-31");
        Assert.Matches(
            @"number;period;.*\nB-1;all;1;[^\n]*$",
            await RunAsync($"seq register {sequence} --series B --csv --semicolons")
        );
        await RunAsync($"seq register {sequence} --archive {sequence}.csv");

        // Both IDs of series A are archived, but series B has never issued the ID 2.
        await File.WriteAllTextAsync(
            Path.Combine(cluster.WorkingDirectory, $"{sequence}-issued.csv"),
            "A-2\nB-1\nB-2\n",
            TestCancellationToken
        );
        var check = await cluster.RunOrdoAsync("seq", "check", sequence, "--issued", $"{sequence}-issued.csv");
        Assert.Matches(@"description\nB-2 +issued, but not in the register$", string.Join('\n', check.OutputLines));

        async Task<string> RunAsync(string command) =>
            string.Join('\n', await cluster.RunOrdoAndGetOutputAsync(command.Split(' ')));
    }

    [Fact]
    public async Task Restored_cluster_resumes_above_the_last_invoice_and_lists_lost_numbers()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync(
            "seq",
            "create",
            "invoices",
            "--format",
            "INV-{yyyy}-{id:000}",
            "--period",
            "year"
        );
        await cluster.RunOrdoAndGetOutputAsync("next", "invoices", "--date", "2026-12-31", "--count", "2");
        await cluster.RunOrdoAndGetOutputAsync("backup", "ordo.backup");
        await cluster.RunOrdoAndGetOutputAsync("next", "invoices", "--date", "2026-12-31", "--count", "2");
        await cluster.RunOrdoAndGetOutputAsync("next", "invoices", "--date", "2027-01-01");

        await cluster.ReplaceWithBackupAsync("ordo.backup");
        string[] used = ["invoices,INV-2026-004", "invoices,INV-2027-001"];
        (await cluster.GetMemberClient(1).ResumeAsync(used)).AssertSuccess();
        Assert.Equal(
            ["INV-2026-005"],
            await cluster.RunOrdoAndGetOutputAsync("next", "invoices", "--date", "2026-12-31")
        );
        Assert.Equal(
            ["INV-2027-002"],
            await cluster.RunOrdoAndGetOutputAsync("next", "invoices", "--date", "2027-12-31")
        );
        var lost = (await cluster.RunOrdoAndGetOutputAsync("seq", "register", "invoices"))
            .Where(line => line.Contains("unknown", StringComparison.Ordinal))
            .Select(line => line.Split(' ')[0]);
        Assert.Equal(["INV-2026-003", "INV-2026-004", "INV-2027-001"], lost);
    }

    [Fact]
    public async Task Archiving_to_a_full_disk_removes_nothing()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", sequence, "--format", "T{id}");
        for (var i = 0; i < 6; i++)
        {
            await cluster.RunOrdoAndGetOutputAsync(
                "next",
                sequence,
                "--date",
                "2026-12-31",
                "--count",
                "1000",
                "--key",
                new string('k', 199) + i
            );
        }

        var path = Directory.CreateDirectory(Path.Combine(cluster.WorkingDirectory, "small")).FullName;
        using (TmpfsDisk.MountAt(path, mebibytes: 1))
        {
            (
                await cluster.RunOrdoAsync("seq", "register", sequence, "--archive", $"small/{sequence}.csv")
            ).AssertFailedWithOneErrorLine(1, $"'small/{sequence}.csv' was not written, and nothing was deleted");
            Assert.Empty(Directory.GetFileSystemEntries(path));
        }

        Assert.Equal(
            [$"archived 6000 numbers in {sequence}.csv"],
            await cluster.RunOrdoAndGetOutputAsync("seq", "register", sequence, "--archive", $"{sequence}.csv")
        );
        (
            await cluster.RunOrdoAsync("seq", "register", sequence, "--archive", $"{sequence}.csv")
        ).AssertFailedWithOneErrorLine(1, $"'{sequence}.csv' already exists");
        Assert.Equal(
            6001,
            (
                await File.ReadAllLinesAsync(
                    Path.Combine(cluster.WorkingDirectory, $"{sequence}.csv"),
                    TestCancellationToken
                )
            ).Length
        );
        Assert.Equal(["T6001"], await cluster.RunOrdoAndGetOutputAsync("next", sequence, "--date", "2026-12-31"));
    }

    [Fact]
    public async Task Concurrent_archive_commands_lose_no_number()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", sequence, "--format", "T{id}");
        await cluster.RunOrdoAndGetOutputAsync("next", sequence, "--date", "2026-12-31", "--count", "1000");
        var results = await Task.WhenAll(
            Enumerable
                .Range(0, 2)
                .Select(_ => cluster.RunOrdoAsync("seq", "register", sequence, "--archive", $"{sequence}.csv"))
        );
        Assert.Contains(results, archive => archive.ExitCode == 0);
        Assert.Equal(
            1001,
            (
                await File.ReadAllLinesAsync(
                    Path.Combine(cluster.WorkingDirectory, $"{sequence}.csv"),
                    TestCancellationToken
                )
            ).Length
        );
        Assert.Empty(Directory.GetFiles(cluster.WorkingDirectory, $"*{sequence}*.partial"));
        await File.WriteAllLinesAsync(
            Path.Combine(cluster.WorkingDirectory, $"{sequence}.txt"),
            Enumerable.Range(1, 1000).Select(id => $"T{id}"),
            TestCancellationToken
        );
        (
            await cluster.RunOrdoAsync(
                "seq",
                "check",
                sequence,
                "--issued",
                $"{sequence}.txt",
                "--archive",
                $"{sequence}.csv"
            )
        ).AssertSuccess();
        (
            await cluster.RunOrdoAsync(
                "seq",
                "check",
                sequence,
                "--issued",
                $"{sequence}.txt",
                "--archive",
                $"{sequence}.txt"
            )
        ).AssertFailedWithOneErrorLine(1, $"'{sequence}.txt' is not a register archive");
    }

    [Fact]
    public async Task Date_defaults_to_today_only_in_a_terminal()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        await cluster.RunOrdoAndGetOutputAsync(
            "seq",
            "create",
            sequence,
            "--format",
            "{yyyy}{MM}{dd}/{id}",
            "--period=never"
        );
        (await cluster.RunOrdoAsync("next", sequence)).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "need the date of the document",
            "--date"
        );
        var before = DateTime.Today;
        var result = await TestChildProcess.RunAsync(
            Path.GetTempPath(),
            "script",
            [
                "-qec",
                $"'{Repository.OrdoExecutablePath}' next {sequence} --server {cluster.GetMemberClient(1).ApiAddress}",
                "/dev/null",
            ]
        );
        Assert.Contains(
            result.OutputLines.Single().Trim(),
            new[] { before, DateTime.Today }.Select(day => $"{day:yyyyMMdd}/1")
        );
    }

    [Fact]
    public async Task Warns_when_a_chronological_sequence_adjusts_the_date()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        await cluster.RunOrdoAndGetOutputAsync(
            "seq",
            "create",
            sequence,
            "--format",
            "L-{yyyy}-{id}",
            "--period",
            "year",
            "--chronological"
        );
        Assert.Empty((await cluster.RunOrdoAsync("next", sequence, "--date", "2026-12-31")).ErrorLines);
        var earlier = await cluster.RunOrdoAsync("next", sequence, "--date", "2026-12-30");
        Assert.Equal(["L-2026-2"], earlier.AssertSuccess());
        Assert.Equal(
            "ordo: the document must be dated 2026-12-31, because its number was recorded with that date",
            Assert.Single(earlier.ErrorLines)
        );

        await cluster.RunOrdoAndGetOutputAsync("next", sequence, "--date", "2026-12-31", "--key", "order-1");
        var replay = await cluster.RunOrdoAsync("next", sequence, "--date", "2026-12-30", "--key", "order-1");
        Assert.Contains("used for another document", Assert.Single(replay.ErrorLines), StringComparison.Ordinal);
    }

    /// <summary>Asserts that the register contains exactly the issued invoices.</summary>
    private static async Task AssertRegisterMatchesInvoicesAsync(
        OrdoServeCluster cluster,
        IEnumerable<Invoice> invoices,
        string server
    )
    {
        await File.WriteAllLinesAsync(
            Path.Combine(cluster.WorkingDirectory, "issued.csv"),
            invoices.Select(invoice => $"{invoice.Number};{invoice.IdempotencyKey}").Prepend("number;order"),
            TestCancellationToken
        );
        (
            await TestChildProcess.RunOrdoAsync(
                cluster.WorkingDirectory,
                "seq",
                "check",
                "invoices",
                "--issued",
                "issued.csv",
                "--server",
                server
            )
        ).AssertSuccess();
    }

    private static OrdoClient CreateClient(OrdoServeCluster cluster, int firstMember) =>
        new(
            new OrdoClientOptions
            {
                Endpoints =
                {
                    cluster.GetMemberClient(firstMember).ApiAddress,
                    cluster.GetMemberClient(1 + (firstMember % 3)).ApiAddress,
                    cluster.GetMemberClient(1 + ((firstMember + 1) % 3)).ApiAddress,
                },
                Timeout = TimeSpan.FromMinutes(1),
            }
        );
}
