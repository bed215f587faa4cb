using System.Collections.Concurrent;
using System.Globalization;
using Ordo.Client;

namespace Ordo.EndToEnd.Tests;

/// <summary>
/// Tests invoice numbering on real servers across a year boundary, a leader failure, a restart and a restore.
/// </summary>
[Part(TestPart.Variants)]
public sealed class InvoiceNumberRegisterTests(SharedMember shared)
{
    private const int CallerCount = 12;
    private const int InvoiceCount = 1500;

    private static readonly DateTime NewYearsEve = new(2026, 12, 31, 23, 50, 0);

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    private sealed record Invoice(string Number, string IdempotencyKey, DateOnly Date);

    [Fact]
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
                        firstInvoice.Date,
                        firstInvoice.IdempotencyKey,
                        cancellationToken: TestCancellationToken
                    )
            ).Number
        );
    }

    [Fact]
    public async Task Series_can_be_exported_for_Excel_trimmed_and_checked()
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
        await RunAsync($"seq close {sequence} all");
        await RunAsync($"seq trim {sequence} --through all --yes");

        // Every number of a trimmed period counts as used, although series B has never issued the ID 2.
        await File.WriteAllTextAsync(
            Path.Combine(cluster.WorkingDirectory, $"{sequence}-issued.csv"),
            "A-2\nB-1\nB-2\n",
            TestCancellationToken
        );
        Assert.Contains(
            "\"trimmedCount\":3",
            await RunAsync($"seq check {sequence} --used {sequence}-issued.csv --json"),
            StringComparison.Ordinal
        );

        async Task<string> RunAsync(string command) =>
            string.Join('\n', await cluster.RunOrdoAndGetOutputAsync(command.Split(' ')));
    }

    [Fact]
    public async Task Many_series_stay_short_and_a_year_of_days_closes_at_once()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        await RunAsync($"seq create {sequence} --format {{series}}/{{yyyy}}{{MM}}{{dd}}-{{id}} --period day");
        await using var client = TestClient.Create(cluster.MemberClients[0].ApiAddress);
        var tills = Enumerable.Range(0, 200).Select(till => client.GetSequence(sequence).WithSeries($"T{till}"));
        var date = new DateOnly(2025, 3, 1);
        await Task.WhenAll(
            tills.Select(async till => await till.NextNumberAsync(date, cancellationToken: TestCancellationToken))
        );

        var report = await RunAsync($"seq report {sequence} --period 2025-03-01");
        Assert.InRange(report.Count, 50, 70);
        Assert.Contains(report, line => line.Contains("Only the first 50 are listed.", StringComparison.Ordinal));
        Assert.Contains(report, line => line.StartsWith("All 200 series: 200 issued", StringComparison.Ordinal));
        Assert.InRange((await RunAsync($"seq report {sequence} --period 2025-03-01 --all")).Count, 200, 220);
        Assert.InRange((await RunAsync($"seq get {sequence}")).Count, 20, 35);

        var wrongName = await cluster.RunOrdoAsync("seq", "close", sequence, "2025");
        wrongName.AssertFailedWithOneErrorLine(ExitCodes.Rejected, "each day, so use a name such as 2026-12-31");
        await RunAsync($"seq close {sequence} --through 2025-12-31");
        Assert.EndsWith(
            "is closed.",
            (await RunAsync($"seq report {sequence} --period 2025-07-01"))[0],
            StringComparison.Ordinal
        );
        await RunAsync($"seq trim {sequence} --through 2025-12-31 --yes");
        Assert.StartsWith(
            "trimmed through: 2025-03-01",
            (await RunAsync($"seq get {sequence}"))[^1],
            StringComparison.Ordinal
        );

        async Task<List<string>> RunAsync(string command) =>
            [.. await cluster.RunOrdoAndGetOutputAsync(command.Split(' '))];
    }

    [Fact]
    public async Task Report_lists_a_purge_and_changes_after_closing_in_plain_words()
    {
        var cluster = await shared.GetClusterAsync();
        var name = SharedMember.CreateUniqueName();
        var create = $"seq create {name} --format N-{{yy}}-{{id}} --period year --key-retention 1d";
        var issue = $"next {name} --date 2026-12-31";
        string[] commands =
        [
            create,
            issue,
            $"seq close {name} 2026",
            $"seq delete {name} --purge --yes",
            create,
            issue,
            $"seq close {name} 2026",
            $"seq void {name} N-26-1 --reason la\u202Ete",
            $"seq reopen {name} 2026",
        ];
        foreach (var command in commands)
        {
            await cluster.RunOrdoAndGetOutputAsync(command.Split(' '));
        }

        var report = string.Join(
            '\n',
            await cluster.RunOrdoAndGetOutputAsync("seq", "report", name, "--period", "2026")
        );
        var json = await cluster.RunOrdoAndGetOutputAsync("seq", "report", name, "--period", "2026", "--json");

        Assert.Matches(
            @"(?s)Exceptions in all periods.*Purged.*Voided N-26-1.*already closed.*Reopened.*Changes to the sequence",
            report
        );
        Assert.DoesNotMatch("(?i)retention|keys are kept|yearStart|chronological|sequence[.][a-z]", report);
        Assert.All([report, json[0]], text =>
        {
            Assert.Contains(@"la\u202ete", text, StringComparison.OrdinalIgnoreCase);
            Assert.DoesNotContain('\u202E', text);
        });
    }

    [Fact]
    public async Task Advance_needs_confirmation_and_remains_visible_after_a_trim_and_a_purge()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        await RunAsync($"seq create {sequence} --format N-{{id}}");

        var unconfirmed = await cluster.RunOrdoWithInputAsync("y", "seq", "advance", sequence, "--after", "N-9");
        Assert.Matches("will skip 9 numbers.*add --yes", string.Concat(unconfirmed.ErrorLines));
        Assert.Equal("N-1", await RunAsync($"next {sequence} --date 2026-12-31"));

        await RunAsync($"seq advance {sequence} --after N-4 --reason import --yes");
        Assert.Matches(
            @"(?s)which is open.*starts with the creation.*N-1 +N-4 +1 +0 +3 +0\n.*\nN-2 to N-4 +skipped [^\n]* import\n",
            await RunAsync($"seq report {sequence}")
        );

        await RunAsync($"seq close {sequence} all");
        await RunAsync($"seq trim {sequence} --through all --yes");
        Assert.Matches(
            @"(?s)which is trimmed.*counters were trimmed.*Skipped the numbers N-2 to N-4. The reason was ""import""",
            await RunAsync($"seq report {sequence}")
        );

        await RunAsync($"seq delete {sequence} --purge --yes");
        Assert.Matches(@"(?s)reason=import.*sequence\.purge", await RunAsync($"audit --name {sequence} --since 1d"));

        async Task<string> RunAsync(string command) =>
            string.Join('\n', await cluster.RunOrdoAndGetOutputAsync(command.Split(' ')));
    }

    [Fact]
    [Tier(TestTier.Integration)]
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
            .Where(line => line.Contains("  restored  ", StringComparison.Ordinal))
            .Select(line => line.Split(' ')[0]);
        Assert.Equal(["INV-2026-003", "INV-2026-004", "INV-2027-001"], lost);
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
        Assert.Equal(["L-2026-3"], replay.AssertSuccess());
        Assert.Equal(earlier.ErrorLines, replay.ErrorLines);

        var reused = await cluster.RunOrdoAsync("next", sequence, "--date", "2027-01-01", "--key", "order-1", "--json");
        Assert.EndsWith(
            ""","number":"L-2026-3","date":"2026-12-31"}""",
            Assert.Single(reused.ErrorLines),
            StringComparison.Ordinal
        );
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
                "--used",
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
