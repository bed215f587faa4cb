using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Ordo.Client;
using Ordo.Replication;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests what a restore does if it can see a state with numbers that its backup lacks.</summary>
public sealed class NewerDataTests
{
    private const string Refusal = "Nothing was restored";
    private const string CreateWithSeries = "seq create inv --format {series}/{yyyy}-{id} --period year";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Restore_refuses_newer_retired_data_or_keeps_the_sequences_suspended_for_its_export()
    {
        await using var member = await StartWithInvoicesAsync();
        var backup = await member.BackUpAsync();
        await NextAsync(member, "order-2");
        await NextAsync(member, "order-3");
        await VoidAsync(member, "2026/10/3");
        var retired = await member.RetireAsync();

        (await member.RestoreAsync(backup)).AssertFailedWithOneErrorLine(1, Refusal, $"cluster recover {retired}");
        Assert.False(Directory.Exists(member.Data));
        (await member.RestoreAsync($"{backup} --export-newer newer.json")).AssertSuccess();
        await member.StartMemberAsync();

        (await member.ResumeAsync(["inv,2026/10/2"])).AssertFailedWithOneErrorLine(ExitCodes.Rejected, "--voids");
        using var body = new StringContent("""{"omitted":{}}""", Encoding.UTF8, "application/json");
        var direct = await member.Http.TrySendAsync(HttpMethod.Post, "v1/sequences/inv/resume", body);
        Assert.Equal(HttpStatusCode.Conflict, direct?.StatusCode);
        (await member.ResumeAsync(["inv,2026/10/2"], "--voids newer.json")).AssertSuccess();

        Assert.Equal("2026/10/4", await NextAsync(member, "order-4"));
        var report = (await member.RunAsync("seq report inv --period 2026")).AssertSuccess();
        Assert.Matches(
            "^2026/10/3 +void .* jam$",
            Assert.Single(report, line => line.StartsWith("2026/10/3", StringComparison.Ordinal))
        );
        Assert.Single(report, line => line.StartsWith("2026/??/2 ", StringComparison.Ordinal));
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Later_backup_of_the_first_cluster_is_refused_once_a_second_cluster_has_issued_numbers()
    {
        await using var member = await StartWithInvoicesAsync();
        var first = await member.BackUpAsync();
        await NextAsync(member, "order-2");
        var second = await member.BackUpAsync();
        Directory.Delete(await member.RetireAsync(), recursive: true);

        (await member.RestoreAsync(first)).AssertFailedWithOneErrorLine(1, Refusal, Path.GetFileName(second));
        (await member.RestoreAsync($"{first} --export-newer a.json")).AssertSuccess();
        await member.StartMemberAsync();
        (await member.ResumeAsync(["inv,2026/10/1"], "--voids a.json")).AssertSuccess();
        await NextAsync(member, "order-3");
        await member.BackUpAsync();
        var retired = await member.RetireAsync();

        (await member.RestoreAsync(first)).AssertFailedWithOneErrorLine(1, Refusal, "is newer");
        (await member.RestoreAsync($"{second} --export-newer b.json")).AssertFailedWithOneErrorLine(
            1,
            Refusal,
            "idempotency keys"
        );
        Directory.Delete(retired, recursive: true);
        (await member.RestoreAsync(second)).AssertFailedWithOneErrorLine(1, Refusal, "idempotency keys");
        (
            await member.RestoreAsync($"{second} --export-newer a.json --accept-key-conflicts")
        ).AssertFailedWithOneErrorLine(1, "'a.json' exists");
        (await member.RestoreAsync($"{second} --export-newer b.json --accept-key-conflicts")).AssertSuccess();
        await member.StartMemberAsync();
        (await member.ResumeAsync(["inv,2026/10/3"], "--voids b.json")).AssertSuccess();

        Assert.Equal("2026/10/2", await NextAsync(member, "order-2"));
        Assert.Equal("2026/10/4", await NextAsync(member, "order-4"));
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Recovery_checks_other_data_too_but_damaged_or_unused_data_never_blocks()
    {
        await using var member = await StartWithInvoicesAsync();
        var backup = await member.BackUpAsync();
        await NextAsync(member, "order-2");
        var original = await member.RetireAsync();
        var recover = $"cluster recover {original} --accept-data-loss --config ordo.json";

        // A cluster that never resumed has issued nothing.
        (await member.RunAsync(recover)).AssertSuccess();
        await member.StartMemberAsync();
        await member.RetireAsync();
        (await member.RunAsync(recover)).AssertSuccess();
        await member.StartMemberAsync();
        (await member.ResumeAsync(["inv,2026/10/2"])).AssertSuccess();
        await NextAsync(member, "order-3");
        var used = await member.RetireAsync();
        (await member.RunAsync(recover)).AssertFailedWithOneErrorLine(1, Refusal, used);

        foreach (var retired in Directory.GetDirectories(member.GetPath(""), "retired-*"))
        {
            await File.WriteAllTextAsync(Path.Combine(retired, MemberDirectory.IdentityFileName), "damage", Token);
        }

        var report = (await member.RestoreAsync(backup)).AssertSuccess();
        Assert.Equal(3, report.Count(line => line.Contains("cannot be read", StringComparison.Ordinal)));
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Voids_of_a_running_cluster_are_repeated_and_a_protected_cluster_is_not_called_open()
    {
        await using var member = await StartWithInvoicesAsync();
        var backup = await member.BackUpAsync();
        await VoidAsync(member, "2026/10/1");
        await VoidAsync(member, await NextAsync(member, "order-2"));
        (await member.RunAsync("seq export-voids voids.json")).AssertSuccess();
        Directory.Delete(await member.RetireAsync(), recursive: true);
        (await member.RestoreAsync(backup)).AssertSuccess();
        await member.StartMemberAsync();

        Assert.Equal(1, (await member.RunAsync("seq export-voids voids.json")).ExitCode);
        Assert.Equal(1, (await member.RunAsync("seq resume --used voids.json --all --yes")).ExitCode);
        (await member.ResumeAsync(["inv,none"], "--voids voids.json")).AssertSuccess();
        Assert.Equal("2026/10/3", await NextAsync(member, "order-3"));

        var config = JsonNode.Parse(await File.ReadAllTextAsync(member.GetPath("ordo.json"), Token))!;
        config["access"] = new JsonObject { ["adminToken"] = OrdoToken.Generate() };
        await File.WriteAllTextAsync(member.GetPath("ordo.json"), config.ToJsonString(), Token);
        var restore = $"{backup} --data protected";
        (await member.RestoreAsync(restore)).AssertFailedWithOneErrorLine(1, Refusal, "Stop that member");
        Directory.Delete(await member.RetireAsync(), recursive: true);
        var report = string.Join('\n', (await member.RestoreAsync(restore)).AssertSuccess());
        Assert.Contains("accept only the token", report, StringComparison.Ordinal);
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Cluster_that_was_initialized_by_mistake_is_not_recommended_and_hides_no_numbers()
    {
        await using var member = await StartWithInvoicesAsync();
        var backup = await member.BackUpAsync();
        await VoidAsync(member, await NextAsync(member, "order-2"));
        var recoverReal = $"cluster recover {await member.RetireAsync()} --accept-data-loss";
        await member.InitializeAsync();
        await RunAllAsync(member, "next stray");
        var recoverMistaken = $"cluster recover {await member.RetireAsync()} --accept-data-loss";

        (await member.RestoreAsync(backup)).AssertFailedWithOneErrorLine(1, "is newer", recoverReal);
        (await member.RunAsync($"{recoverMistaken} --config ordo.json")).AssertFailedWithOneErrorLine(
            1,
            "by mistake",
            recoverReal
        );
        (await member.RunAsync($"{recoverReal} --config ordo.json")).AssertFailedWithOneErrorLine(
            1,
            "by mistake. If the chosen directory has the real cluster, add --export-newer"
        );
        await RunAllAsync(member, $"{recoverReal} --config ordo.json --export-newer a.json --accept-key-conflicts");
        await member.StartMemberAsync();
        (await member.ResumeAsync(["inv,2026/10/1"], "--voids a.json --skip 0")).AssertSuccess();

        Assert.Equal("2026/10/3", await NextAsync(member, "order-3"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Part(TestPart.Variants)]
    public async Task Voids_and_last_numbers_outlast_a_trim_a_deletion_and_a_purge(bool exportsWhileRunning)
    {
        string[] names = ["trimmed", "deleted", "purged", "later"];
        await using var member = await RetiringMember.StartAsync();
        await using (var client = TestClient.Create(member.Http.ApiAddress))
        {
            // This void belongs to an earlier sequence of the name, and must not hit the later N-1.
            await IssueAsync(await CreateAsync(client, "purged"), voids: true);
            await client.GetSequence("purged").ClosePeriodAsync("all", Token);
            await RunAllAsync(member, "seq delete purged --purge --yes", "next ids --count 3");
            foreach (var name in names[..^1])
            {
                await IssueAsync(await CreateAsync(client, name), voids: false);
            }

            await member.BackUpAsync();
            await IssueAsync(await CreateAsync(client, "later"), voids: false);
            await IssueAsync(await CreateAsync(client, "unwanted"), voids: true);
            await client.GetSequence("unwanted").ClosePeriodAsync("all", Token);
            await client.GetSequence("ids").NextAsync(Token);
            await client.GetSequence("ids").DeleteAsync(Token);
            foreach (var sequence in names.Select(name => client.GetSequence(name)))
            {
                await IssueAsync(sequence, voids: true);
                await IssueAsync(sequence, voids: false);
                await sequence.ClosePeriodAsync("all", Token);
                await sequence.TrimAsync("all", Token);
            }

            await client.GetSequence("deleted").DeleteAsync(Token);
        }

        await RunAllAsync(
            member,
            [.. names[2..].Append("unwanted").Select(name => $"seq delete {name} --purge --yes")]
        );
        await ExportAndRestoreAsync(member, "backups", exportsWhileRunning);
        var rows = names.Select(name => $"{name},N-1").Append("ids,3");
        (await member.ResumeAsync(rows, "--voids newer.json --create-like purged")).AssertSuccess();

        await using var restored = TestClient.Create(member.Http.ApiAddress);
        Assert.Equal(5, await restored.GetSequence("ids").NextAsync(Token));
        Assert.Null(await restored.GetSequence("unwanted").GetAsync(cancellationToken: Token));

        // The resume has closed the period that the old cluster trimmed.
        var closed = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            IssueAsync(restored.GetSequence("trimmed"), voids: false)
        );
        Assert.Equal(OrdoErrorCode.PeriodClosed, closed.ErrorCode);
        foreach (var sequence in names.Select(name => restored.GetSequence(name)))
        {
            var voids = sequence.ListEntriesAsync(new RegisterFilter { Voided = true }, cancellationToken: Token);
            Assert.Equal(
                "N-2 jam",
                await voids.Select(entry => $"{entry.Number} {entry.VoidReason}").SingleAsync(Token)
            );
        }

        foreach (var name in names[1..])
        {
            Assert.Equal("N-4", await IssueAsync(restored.GetSequence(name), voids: false));
        }

        static async Task<ISequence> CreateAsync(OrdoClient client, string name)
        {
            await client.GetSequence(name).CreateAsync(new() { Format = "N-{id}" }, Token);
            return client.GetSequence(name);
        }

        static async Task<string> IssueAsync(ISequence sequence, bool voids)
        {
            var issued = await sequence.NextNumberAsync(new DateOnly(2026, 10, 1), cancellationToken: Token);
            if (voids)
            {
                await sequence.VoidNumberAsync(issued.Number, "jam", Token);
            }

            return issued.Number;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Part(TestPart.Variants)]
    public async Task Series_of_a_trimmed_and_deleted_sequence_repeat_no_number(bool exportsWhileRunning)
    {
        const string Next = "next inv --date 2025-05-01 --series";
        await using var member = await RetiringMember.StartAsync();
        await RunAllAsync(member, CreateWithSeries, $"{Next} A", $"{Next} B");
        var backup = await member.BackUpAsync();
        await RunAllAsync(
            member,
            $"{Next} A --count 4",
            $"{Next} B --count 4",
            "seq close inv 2025",
            "seq trim inv --through 2030 --yes",
            "seq delete inv --yes"
        );
        await ExportAndRestoreAsync(member, backup, exportsWhileRunning);
        (await member.ResumeAsync(["inv,A/2025-1", "inv,B/2025-1"], "--voids newer.json")).AssertSuccess();

        (await member.RunAsync($"{Next} A")).AssertFailedWithOneErrorLine(ExitCodes.Rejected, "closed");
        Assert.Equal(["A/2026-1"], (await member.RunAsync("next inv --date 2026-05-01 --series A")).AssertSuccess());
        Assert.Equal(
            (true, true, false),
            (await HasNoteAsync(2024), await HasNoteAsync(2025), await HasNoteAsync(2026))
        );

        var archived = Enumerable.Range(1, 5).SelectMany(id => new[] { $"A/2025-{id}", $"B/2025-{id}" });
        await File.WriteAllLinesAsync(member.GetPath("archive.csv"), archived, Token);
        var check = await member.RunAsync("seq check inv --used archive.csv --period 2025");
        Assert.Equal(0, check.ExitCode);
        Assert.Contains("4 numbers in use were trimmed", check.ErrorLines[^1], StringComparison.Ordinal);

        async Task<bool> HasNoteAsync(int year) =>
            (await member.RunAsync($"seq report inv --period {year}"))
                .AssertSuccess()
                .Any(line => line.Contains("can be too low", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Part(TestPart.Variants)]
    public async Task Permanent_closing_outlasts_a_purge_and_a_second_restore(bool exportsWhileRunning)
    {
        await using var member = await RetiringMember.StartAsync();
        await RunAllAsync(member, "seq create inv --format {yyyy}-{id} --period year", "next inv --date 2024-05-01");
        var backup = await member.BackUpAsync();
        Directory.Delete(await member.RetireAsync(), recursive: true);
        (await member.RestoreAsync(backup)).AssertSuccess();
        await member.StartMemberAsync();
        const string FirstExport = """{ "sequences": [{ "name": "inv", "trimmedThrough": "2025" }] }""";
        await File.WriteAllTextAsync(member.GetPath("first.json"), FirstExport, Token);
        (await member.ResumeAsync(["inv,2024-1"], "--voids first.json")).AssertSuccess();
        await RunAllAsync(member, "seq delete inv --purge --yes");

        await ExportAndRestoreAsync(member, backup, exportsWhileRunning);
        (await member.ResumeAsync(["inv,2024-1"], "--voids newer.json")).AssertSuccess();

        (await member.RunAsync("next inv --date 2025-05-01")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "closed"
        );
        Assert.Equal(["2026-1"], (await member.RunAsync("next inv --date 2026-05-01")).AssertSuccess());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Part(TestPart.Variants)]
    public async Task Period_that_was_first_used_after_a_trim_stays_open(bool exportsWhileRunning)
    {
        const string Next = "next inv --series A --date";
        await using var member = await RetiringMember.StartAsync();
        await RunAllAsync(member, CreateWithSeries, $"{Next} 2025-05-01", "seq close inv 2025");
        var backup = await member.BackUpAsync();
        await RunAllAsync(
            member,
            "seq trim inv --through 2030 --yes",
            $"{Next} 2026-05-01 --count 2",
            "seq close inv 2026",
            "seq delete inv --purge --yes"
        );

        await ExportAndRestoreAsync(member, backup, exportsWhileRunning);
        var plan = (await member.ResumeAsync(["inv,A/2025-1", "inv,A/2026-1"], "--voids newer.json")).AssertSuccess();

        Assert.Contains(plan, line => line.Contains("through 2025 will be closed", StringComparison.Ordinal));
        Assert.Equal(["A/2026-3"], (await member.RunAsync($"{Next} 2026-05-01")).AssertSuccess());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Part(TestPart.Variants)]
    public async Task Trim_of_a_purged_sequence_does_not_close_the_year_of_its_successor(bool purgesSuccessor)
    {
        const string Next = "next inv --series A --date 2026-05-01";
        const string Close = "seq close inv 2026";
        const string Purge = "seq delete inv --purge --yes";
        await using var member = await RetiringMember.StartAsync();
        await RunAllAsync(member, CreateWithSeries, Next);
        var backup = await member.BackUpAsync();
        await RunAllAsync(member, Close, "seq trim inv --through 2026 --yes", Purge);
        await RunAllAsync(member, CreateWithSeries, $"{Next} --count 3");
        await RunAllAsync(member, purgesSuccessor ? [Close, Purge] : []);
        await ExportAndRestoreAsync(member, backup, exportsWhileRunning: false);

        var undecided = await member.ResumeAsync(["inv,A/2026-3"], "--voids newer.json");

        Assert.Contains("remove the deleted one", undecided.ErrorLines[0], StringComparison.Ordinal);
        (await member.RunAsync(Next)).AssertFailedWithOneErrorLine(ExitCodes.Rejected, "suspended");
        var export = JsonNode.Parse(await File.ReadAllTextAsync(member.GetPath("newer.json"), Token))!;
        export["sequences"]!.AsArray().RemoveAll(item => item!["deleted"] is not null);
        await File.WriteAllTextAsync(member.GetPath("newer.json"), export.ToJsonString(), Token);
        (await member.ResumeAsync(["inv,A/2026-3"], "--voids newer.json")).AssertSuccess();
        Assert.Equal(["A/2026-4"], (await member.RunAsync(Next)).AssertSuccess());
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Huge_IDs_are_exported_as_strings_and_an_exhausted_sequence_resumes_exhausted()
    {
        await using var member = await StartWithInvoicesAsync();
        var backup = await member.BackUpAsync();
        await RunAllAsync(
            member,
            $"seq create max --start {long.MaxValue}",
            "next max",
            "seq create big --start 9007199254740993",
            "next big --count 4"
        );
        await member.RetireAsync();
        (await member.RestoreAsync($"{backup} --export-newer newer.json")).AssertSuccess();
        await member.StartMemberAsync();

        var plan = (await member.ResumeAsync(["inv,2026/10/1"], "--voids newer.json --skip 100")).AssertSuccess();

        var export = await File.ReadAllTextAsync(member.GetPath("newer.json"), Token);
        Assert.Contains("\"start\": \"9007199254740993\"", export, StringComparison.Ordinal);
        Assert.Contains("  big: raised to 9007199254740996, skips 100, continues at 9007199254741097", plan);
        Assert.Contains($"  max: raised to {long.MaxValue}, skips 0, has no IDs left", plan);
        Assert.Equal(["9007199254741097"], (await member.RunAsync("next big")).AssertSuccess());
        (await member.RunAsync("next max")).AssertFailedWithOneErrorLine(ExitCodes.Rejected, "without exceeding");
        (await member.ResumeAsync(["inv,2026/10/1", $"max,{long.MaxValue}"], "--skip 100")).AssertSuccess();
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Resume_names_the_remedy_for_a_format_that_the_backup_lacks()
    {
        await using var member = await StartWithInvoicesAsync();
        await RunAllAsync(member, "next reused");
        var backup = await member.BackUpAsync();
        const string Update = "seq update inv --format R{yyyy}-{id} --from-period 2027";
        await RunAllAsync(
            member,
            Update,
            "next inv --date 2027-01-02",
            "seq delete reused --purge --yes",
            "seq create reused --format N-{id}",
            "next reused --date 2027-01-02"
        );
        await member.RetireAsync();
        (await member.RestoreAsync($"{backup} --export-newer newer.json")).AssertSuccess();
        await member.StartMemberAsync();
        string[] rows = ["inv,2026/10/1", "reused,N-1"];

        var errors = string.Join('\n', (await member.ResumeAsync(rows, "--voids newer.json")).ErrorLines);

        Assert.Contains("--format 'R{yyyy}-{id}' and --from-period 2027", errors, StringComparison.Ordinal);
        Assert.Contains("'ordo seq delete reused --purge'", errors, StringComparison.Ordinal);
        await RunAllAsync(member, Update, "seq delete reused --purge --yes");
        (await member.ResumeAsync(rows, "--voids newer.json")).AssertSuccess();
        (await member.ResumeAsync(rows, "--voids newer.json")).AssertSuccess();
        Assert.Equal(["R2027-2"], (await member.RunAsync("next inv --date 2027-01-02")).AssertSuccess());
        Assert.Equal(["N-2"], (await member.RunAsync("next reused --date 2027-01-02")).AssertSuccess());
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Up_creates_no_cluster_over_retired_data()
    {
        await using var member = await StartWithInvoicesAsync();
        Directory.CreateDirectory(member.GetPath("local/retired"));
        Directory.Move(await member.RetireAsync(), member.GetPath("local/retired/member-1"));

        var result = await member.RunAsync(
            $"up --data local --members 1 --base-port {MemberPorts.AllocateBasePort(1)}"
        );

        result.AssertFailedWithOneErrorLine(1, "retired/member-1", "ordo restore");
    }

    /// <summary>Writes <c>newer.json</c> in one of the two ways, and starts the member from the backup.</summary>
    private static async Task ExportAndRestoreAsync(RetiringMember member, string backup, bool exportsWhileRunning)
    {
        if (exportsWhileRunning)
        {
            await RunAllAsync(member, "seq export-voids newer.json");
            Directory.Delete(await member.RetireAsync(), recursive: true);
            (await member.RestoreAsync(backup)).AssertSuccess();
        }
        else
        {
            await member.RetireAsync();
            (await member.RestoreAsync($"{backup} --export-newer newer.json")).AssertSuccess();
        }

        await member.StartMemberAsync();
    }

    private static async Task RunAllAsync(RetiringMember member, params string[] commands)
    {
        foreach (var command in commands)
        {
            (await member.RunAsync(command)).AssertSuccess();
        }
    }

    private static async Task<RetiringMember> StartWithInvoicesAsync()
    {
        var member = await RetiringMember.StartAsync();
        await using var client = TestClient.Create(member.Http.ApiAddress);
        await client
            .GetSequence("inv")
            .CreateAsync(new() { Format = "{yyyy}/{MM}/{id}", Period = NumberPeriod.Year }, Token);
        await NextAsync(member, "order-1");
        return member;
    }

    private static async Task<string> NextAsync(RetiringMember member, string key)
    {
        await using var client = TestClient.Create(member.Http.ApiAddress);
        return (
            await client.GetSequence("inv").NextNumberAsync(new DateOnly(2026, 10, 1), key, cancellationToken: Token)
        ).Number;
    }

    private static async Task VoidAsync(RetiringMember member, string number)
    {
        await using var client = TestClient.Create(member.Http.ApiAddress);
        await client.GetSequence("inv").VoidNumberAsync(number, "jam", Token);
    }
}
