using System.Collections.Concurrent;
using System.Globalization;
using Ordo.Client;
using Ordo.EndToEnd.Tests.Clusters;

namespace Ordo.EndToEnd.Tests;

/// <summary>
/// Invoices are numbered on real servers while a year turns, a leader dies, everything is restarted, and the cluster is
/// lost and restored.
/// </summary>
public sealed class RegisterTests
{
    private const int Callers = 12;
    private const int Documents = 1500;

    private static readonly DateTime Evening = new(2026, 12, 31, 23, 50, 0);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private sealed record Invoice(string Number, string Key, DateOnly Date);

    [Fact]
    public async Task At_the_turn_of_the_year_each_invoice_is_in_the_year_of_its_date_and_neither_year_has_a_hole()
    {
        await using var cluster = await ServedCluster.StartAsync(3);
        var invoices = new ConcurrentBag<Invoice>();
        await using (var client = ClientOf(cluster, 1))
        {
            await client
                .Sequence("invoices")
                .CreateAsync(new NumberFormat("INV-{yyyy}-{id:00000}", NumberPeriod.Year), Cancellation);
        }

        // The time moves with the documents, a second each; the callers' clocks are up to five minutes off.
        var (issued, third) = (0, new TaskCompletionSource());
        var calling = Task.WhenAll(
            Enumerable
                .Range(0, Callers)
                .Select(async caller =>
                {
                    await using var client = ClientOf(cluster, 1 + (caller % 3));
                    var wrongBy = TimeSpan.FromMinutes((caller % 11) - 5);
                    while (Interlocked.Increment(ref issued) is <= Documents and var document)
                    {
                        var date = DateOnly.FromDateTime(Evening.AddSeconds(document) + wrongBy);
                        var given = await client
                            .Sequence("invoices")
                            .NextAsync(date, $"order-{document}", cancellationToken: Cancellation);
                        invoices.Add(new Invoice(given.Texts[0], $"order-{document}", date));
                        if (document == Documents / 3)
                        {
                            third.SetResult();
                        }
                    }
                })
        );
        await third.Task;
        var leader = await cluster.LeaderAsync();
        await cluster.KillAsync(leader);
        cluster.StartMember(leader);
        await calling;

        Assert.All(invoices, invoice =>
            Assert.StartsWith($"INV-{invoice.Date.Year}-", invoice.Number, StringComparison.Ordinal)
        );
        foreach (var year in invoices.GroupBy(invoice => invoice.Date.Year))
        {
            Assert.InRange(year.Count(), 200, Documents - 200);
            Assert.Equal(
                Enumerable.Range(1, year.Count()),
                year.Select(invoice => int.Parse(invoice.Number[9..], CultureInfo.InvariantCulture)).Order()
            );
        }

        await Task.WhenAll(cluster.Members.Select(member => cluster.KillAsync(member.Id)));
        cluster.Members.ToList().ForEach(member => cluster.StartMember(member.Id));
        await cluster.ReadyAsync();
        await CheckAsync(cluster, invoices, cluster.Member(2).Address);
        await using var again = ClientOf(cluster, 3);
        var one = invoices.First();
        Assert.Equal(
            [one.Number],
            (
                await again
                    .Sequence("invoices")
                    .NextAsync(new DateOnly(2028, 1, 1), one.Key, cancellationToken: Cancellation)
            ).Texts
        );
    }

    [Fact]
    public async Task A_restored_cluster_goes_on_above_the_last_invoice_and_accounts_for_those_it_forgot()
    {
        await using var cluster = await UpCluster.StartAsync(members: 1);
        await cluster.PrintedAsync("seq", "create", "invoices", "--format", "INV-{yyyy}-{id:000}", "--period", "year");
        await cluster.PrintedAsync("next", "invoices", "--date", "2026-12-31", "--count", "2");
        await cluster.PrintedAsync("backup", "ordo.backup");
        await cluster.PrintedAsync("next", "invoices", "--date", "2026-12-31", "--count", "2");
        await cluster.PrintedAsync("next", "invoices", "--date", "2027-01-01");

        var port = MemberPorts.Base(1);
        (
            await RunningProgram.RunOrdoAsync(
                cluster.Folder,
                "restore",
                "ordo.backup",
                "--data",
                "restored",
                "--members",
                "1",
                "--base-port",
                $"{port}",
                "--above",
                "invoices=INV-2026-004",
                "--above",
                "invoices=INV-2027-001"
            )
        ).Succeeded();
        await using var up = RunningProgram.Ordo(cluster.Folder, "up", "--data", "restored", "--json");
        await up.LineAsync(line => line.Contains("\"ready\"", StringComparison.Ordinal));
        Assert.Equal(["INV-2026-005"], (await OrdoAsync("next", "invoices", "--date", "2026-12-31")).Succeeded());
        Assert.Equal(["INV-2027-002"], (await OrdoAsync("next", "invoices", "--date", "2027-12-31")).Succeeded());
        var forgotten = (await OrdoAsync("seq", "register", "invoices"))
            .Succeeded()
            .Where(line => line.Contains("forgotten", StringComparison.Ordinal))
            .Select(line => line.Split(' ')[0]);
        Assert.Equal(["INV-2026-003", "INV-2026-004", "INV-2027-001"], forgotten);

        Task<Finished> OrdoAsync(params string[] arguments) =>
            RunningProgram.RunOrdoAsync(cluster.Folder, [.. arguments, "--server", $"127.0.0.1:{port + 10}"]);
    }

    [Fact]
    public async Task An_archive_for_which_there_is_no_room_removes_nothing()
    {
        await using var cluster = await UpCluster.StartAsync(members: 1);
        await cluster.PrintedAsync("seq", "create", "tickets", "--format", "T{id}");
        for (var times = 0; times < 6; times++)
        {
            await cluster.PrintedAsync(
                "next",
                "tickets",
                "--date",
                "2026-12-31",
                "--count",
                "1000",
                "--key",
                new string('k', 199) + times
            );
        }

        var path = Directory.CreateDirectory(Path.Combine(cluster.Folder, "small")).FullName;
        using (SmallDisk.MountAt(path, mebibytes: 1))
        {
            (await cluster.OrdoAsync("seq", "register", "tickets", "--archive", "small/tickets.csv")).SaysOnly(
                1,
                "'small/tickets.csv' was not written, and nothing was removed"
            );
            Assert.Empty(Directory.GetFileSystemEntries(path));
        }

        Assert.Equal(
            ["archived 6000 numbers in tickets.csv"],
            await cluster.PrintedAsync("seq", "register", "tickets", "--archive", "tickets.csv")
        );
        (await cluster.OrdoAsync("seq", "register", "tickets", "--archive", "tickets.csv")).SaysOnly(
            1,
            "'tickets.csv' is there already"
        );
        Assert.Equal(
            6001,
            (await File.ReadAllLinesAsync(Path.Combine(cluster.Folder, "tickets.csv"), Cancellation)).Length
        );
        Assert.Equal(["T6001"], await cluster.PrintedAsync("next", "tickets", "--date", "2026-12-31"));
    }

    [Fact]
    public async Task Two_archives_at_once_have_every_number_between_them()
    {
        await using var cluster = await UpCluster.StartAsync(members: 1);
        await cluster.PrintedAsync("seq", "create", "tickets", "--format", "T{id}");
        await cluster.PrintedAsync("next", "tickets", "--date", "2026-12-31", "--count", "1000");
        var both = await Task.WhenAll(
            Enumerable
                .Range(0, 2)
                .Select(_ => cluster.OrdoAsync("seq", "register", "tickets", "--archive", "tickets.csv"))
        );
        Assert.Contains(both, archive => archive.ExitCode == 0);
        Assert.Equal(
            1001,
            (await File.ReadAllLinesAsync(Path.Combine(cluster.Folder, "tickets.csv"), Cancellation)).Length
        );
        Assert.Empty(Directory.GetFiles(cluster.Folder, "*.partial"));
        await File.WriteAllLinesAsync(
            Path.Combine(cluster.Folder, "issued"),
            Enumerable.Range(1, 1000).Select(id => $"T{id}"),
            Cancellation
        );
        (
            await cluster.OrdoAsync("seq", "check", "tickets", "--issued", "issued", "--archive", "tickets.csv")
        ).Succeeded();
        (await cluster.OrdoAsync("seq", "check", "tickets", "--issued", "issued", "--archive", "issued")).SaysOnly(
            1,
            "'issued' is no archive"
        );
    }

    [Theory]
    [InlineData("--archive is empty", "seq", "register", "tickets", "--archive", "")]
    [InlineData("--period is empty", "seq", "register", "tickets", "--archive", "x", "--period", "")]
    [InlineData("--issued is empty", "seq", "check", "tickets", "--issued", "")]
    [InlineData("FILE|DIR is empty", "backup", "")]
    public async Task An_empty_name_is_one_line(string says, params string[] arguments) =>
        (await RunningProgram.RunOrdoAsync(Path.GetTempPath(), arguments)).SaysOnly(2, says);

    [Fact]
    public async Task Only_a_person_in_a_terminal_may_leave_the_date_to_the_machine()
    {
        await using var cluster = await UpCluster.StartAsync(members: 1);
        await cluster.PrintedAsync("seq", "create", "letters", "--format", "{yyyy}{MM}{dd}/{id}");
        (await cluster.OrdoAsync("next", "letters")).SaysOnly(1, "say what the document is dated", "--date");
        var before = DateTime.Today;
        var typed = await RunningProgram.RunAsync(
            Path.GetTempPath(),
            "script",
            ["-qec", $"'{Repository.Ordo}' next letters --server {cluster.Member(1).Address}", "/dev/null"]
        );
        Assert.Contains(
            typed.Output.Single().Trim(),
            new[] { before, DateTime.Today }.Select(day => $"{day:yyyyMMdd}/1")
        );
    }

    [Fact]
    public async Task A_document_that_must_bear_another_date_than_it_came_with_is_said_to()
    {
        await using var cluster = await UpCluster.StartAsync(members: 1);
        await cluster.PrintedAsync(
            "seq",
            "create",
            "letters",
            "--format",
            "L-{yyyy}-{id}",
            "--period",
            "year",
            "--chronological"
        );
        Assert.Empty((await cluster.OrdoAsync("next", "letters", "--date", "2026-12-31")).Errors);
        var earlier = await cluster.OrdoAsync("next", "letters", "--date", "2026-12-30");
        Assert.Equal(["L-2026-2"], earlier.Succeeded());
        Assert.Equal("ordo: the document must be dated 2026-12-31", Assert.Single(earlier.Errors));
    }

    /// <summary>The register has what was issued, and nothing else.</summary>
    private static async Task CheckAsync(ServedCluster cluster, IEnumerable<Invoice> invoices, string server)
    {
        await File.WriteAllLinesAsync(
            Path.Combine(cluster.Folder, "issued.csv"),
            invoices.Select(invoice => $"{invoice.Number};{invoice.Key}").Prepend("number;order"),
            Cancellation
        );
        (
            await RunningProgram.RunOrdoAsync(
                cluster.Folder,
                "seq",
                "check",
                "invoices",
                "--issued",
                "issued.csv",
                "--server",
                server
            )
        ).Succeeded();
    }

    private static OrdoClient ClientOf(ServedCluster cluster, int first) =>
        new(
            new OrdoClientOptions
            {
                Endpoints =
                {
                    cluster.Member(first).Address,
                    cluster.Member(1 + (first % 3)).Address,
                    cluster.Member(1 + ((first + 1) % 3)).Address,
                },
                Timeout = TimeSpan.FromMinutes(1),
            }
        );
}
