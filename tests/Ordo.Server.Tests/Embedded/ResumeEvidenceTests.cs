using System.Text;
using Ordo.Client;
using Ordo.Protocol;
using Ordo.StateMachine;
using static Ordo.Server.Tests.Embedded.RestoredMember;

namespace Ordo.Server.Tests.Embedded;

/// <summary>Tests what a resume makes of incomplete exports, of voids, and of rows of deleted sequences.</summary>
[Kind(TestKind.RealTime)]
public sealed class ResumeEvidenceTests : IAsyncDisposable
{
    private static readonly ResumeOptions All = new() { All = true };
    private static readonly DateOnly LastYear = new(2025, 5, 1);
    private static readonly DateOnly ThisYear = new(2026, 5, 1);

    /// <summary>
    /// The last documents are A/2025/2 in a closed year, A/2026/3 before a void and a skip, and B/2026/1.
    /// </summary>
    private static readonly Command[] Backup =
    [
        new CreateRegisterCommand("inv", "{series}/{yyyy}/{id}", new PeriodRule(PeriodKind.Year)),
        new IssueNumbersCommand("inv", LastYear, Count: 2, Series: "A"),
        new ClosePeriodCommand("inv", "2025"),
        new IssueNumbersCommand("inv", ThisYear, Count: 4, Series: "A"),
        new VoidNumberCommand("inv", "A/2026/4", "jam"),
        new AdvanceSequenceCommand("inv", "A/2026/6"),
        new IssueNumbersCommand("inv", ThisYear, Series: "B"),
        new NextIdsCommand("ids", Count: 9),
    ];

    private readonly EmbeddedHostHarness _hosts = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _hosts.DisposeAsync();

    [Fact]
    public async Task Incomplete_export_keeps_its_sequence_suspended_until_it_is_accepted()
    {
        var client = await StartAsync(_hosts, Backup);
        var complete = await PlanAsync(client, All, "ids,2", "inv,A/2026/3", "inv,B/2026/1");
        Assert.Empty(complete.Errors.Concat(complete.Warnings));

        await AssertGapAsync("ends at A/2026/2, although A/2026/3", "inv,A/2026/2", "inv,B/2026/1");
        await AssertGapAsync("ends at A/2025/1", "inv,A/2025/1", "inv,A/2026/3", "inv,B/2026/1");
        await AssertGapAsync("lacks a period or series, although B/2026/1", "inv,A/2026/9");
        await AssertGapAsync("no number of the sequence", "inv");
        await AssertGapAsync("no number of the sequence");

        await Assert.ThrowsAsync<OrdoRejectedException>(() => ResumeAsync(client, All, "ids,2", "inv,A/2026/2"));
        await AssertSuspendedAsync(NextAsync(client, "A"));
        Assert.Equal(10, await client.GetSequence("ids").NextAsync(Token));

        await ResumeAsync(client, All with { AcceptIncomplete = ["other", "inv"] }, "ids,2", "inv");
        Assert.Equal("A/2026/7", await NextAsync(client, "A"));

        async Task AssertGapAsync(string error, params string[] rows)
        {
            var plan = await PlanAsync(client, All, ["ids,2", .. rows]);
            Assert.Contains(error, Assert.Single(plan.Errors), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Periods_beyond_the_description_of_a_register_are_checked_too()
    {
        var series = Enumerable.Range(0, 5001).Select(index => $"S{index}").ToList();
        DateOnly[] dates = [LastYear, ThisYear];
        var issues = dates.SelectMany(_ => series, (date, name) => new IssueNumbersCommand("inv", date, Series: name));
        var client = await StartAsync(_hosts, [Backup[0], .. issues]);
        var rows = dates.SelectMany(_ => series, (date, name) => $"inv,{name}/{date.Year}/1");

        var plan = await PlanAsync(client, All, [.. rows.Skip(1)]);

        Assert.Contains("S0/2025/1", Assert.Single(plan.Errors), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Voids_are_repeated_before_the_sequence_resumes_and_need_no_document()
    {
        var client = await StartAsync(_hosts, Backup, awaitedExport: "old");
        var export = await ReadAsync(
            """
            { "ids": ["old"], "sequences": [
              { "name": "inv", "lastNumbers": ["A/2026/9", "B/2026/1"], "voids": [
                { "number": "A/2026/4", "reason": "jam" },
                { "number": "A/2026/8", "reason": "shredded" },
                { "number": "B/2026/1", "reason": "unpaid" } ] },
              { "name": "later", "lastNumbers": ["L-2"], "voids": [{ "number": "L-2", "reason": "test" }],
                "settings": { "start": 1, "step": 1, "keyRetention": "01:00:00", "format": "L-{id}" } } ] }
            """
        );
        string[] rows = ["ids,9", "inv,A/2026/7"];
        await AssertSuspendedAsync(PlanAsync(client, All, rows));

        var options = All with { Voids = [export] };
        await ResumeAsync(client, options, rows);

        Assert.False((await PlanAsync(client, options, rows)).HasChanges);
        Assert.Equal(["A/2026/4 jam", "A/2026/8 shredded", "B/2026/1 unpaid"], await ListVoidsAsync(client, "inv"));
        Assert.Equal(["L-2 test"], await ListVoidsAsync(client, "later"));
        Assert.Equal("A/2026/10", await NextAsync(client, "A"));
    }

    [Theory]
    [InlineData("dated", "2026/05/1", "2026/05/1")] // The backup has this number.
    [InlineData("dated", "2026/05/3", "2026/05/3")]
    [InlineData("dated", "2026/05/3", "2026/??/3")]
    [InlineData("later", "2026/05/3", "2026/05/3")] // The backup lacks this sequence.
    public async Task Number_in_use_is_never_voided(string name, string used, string voided)
    {
        var dated = new CreateRegisterCommand("dated", "{yyyy}/{MM}/{id}", new PeriodRule(PeriodKind.Year));
        var client = await StartAsync(_hosts, [dated, new IssueNumbersCommand("dated", ThisYear)]);
        var settings = new ExportedSettings(1, 1, TimeSpan.FromHours(1), "{yyyy}/{MM}/{id}", NumberPeriod.Year);
        var exported = new ExportedSequence(name, settings, Voids: [new(voided, "jam"), new("2026/??/2", "jam")]);
        var options = All with { Voids = [new VoidExport([exported], ids: [])] };
        string[] otherRows = ["dated,2026/06/9", $"{name},2026/06/5"];

        var plan = await PlanAsync(client, options, [$"{name},{used}", .. otherRows]);
        await Assert.ThrowsAsync<OrdoRejectedException>(() => plan.ApplyAsync(cancellationToken: Token));

        Assert.Contains($"{used} is in use", Assert.Single(plan.Errors), StringComparison.Ordinal);
        Assert.DoesNotContain("these settings", plan.Errors[0], StringComparison.Ordinal);
        Assert.Empty(await ListVoidsAsync(client, "dated"));
        var sequence = await client.GetSequence(name).GetAsync(cancellationToken: Token);
        Assert.True(sequence is null or { Suspended: true });

        await ResumeAsync(client, options, otherRows);
        Assert.Equal(2, (await ListVoidsAsync(client, name)).Count);
    }

    [Fact]
    public async Task Periods_that_the_old_cluster_trimmed_after_the_backup_issue_no_numbers()
    {
        var client = await StartAsync(_hosts, Backup);
        var export = await ReadAsync(
            """{ "sequences": [{ "name": "inv", "lastNumbers": ["B/2090/4"], "trimmedThrough": "2090" }] }"""
        );

        await ResumeAsync(client, All with { Voids = [export] }, "ids,9", "inv,A/2026/3", "inv,B/2026/1");

        var error = await Assert.ThrowsAsync<OrdoRejectedException>(() => NextAsync(client, "A"));
        Assert.Equal(OrdoErrorCode.PeriodClosed, error.ErrorCode);
        var later = client.GetSequence("inv").WithSeries("A");
        Assert.Equal(1, (await later.NextNumberAsync(new DateOnly(2091, 1, 1), cancellationToken: Token)).Id);
    }

    [Fact]
    public async Task Late_file_closes_trimmed_periods_for_good_and_the_next_export_passes_that_on()
    {
        var dated = new CreateRegisterCommand("dated", "{yyyy}/{MM}/{id}", new PeriodRule(PeriodKind.Year));
        var client = await StartAsync(_hosts, [dated, new IssueNumbersCommand("dated", LastYear)]);
        var sequence = client.GetSequence("dated");
        await ResumeAsync(client, All, "dated,2025/05/1");
        var export = await ReadAsync(
            """
            { "sequences": [{ "name": "dated", "lastNumbers": ["2025/05/1"], "trimmedThrough": "2025",
              "voids": [{ "number": "2024/??/7", "reason": "jam" }] }] }
            """
        );
        var options = All with { Voids = [export] };

        await ResumeAsync(client, options, "dated,2025/05/1");

        Assert.False((await PlanAsync(client, options, "dated,2025/05/1")).HasChanges);
        await Assert.ThrowsAsync<OrdoRejectedException>(() => sequence.ReopenPeriodAsync("2025", Token));
        var error = await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
            await sequence.NextNumberAsync(LastYear, cancellationToken: Token)
        );
        Assert.Equal(OrdoErrorCode.PeriodClosed, error.ErrorCode);
        var details = (await sequence.GetAsync(cancellationToken: Token))!;
        Assert.Equal("2025", ExportedSequence.From(details, counters: [], voids: []).TrimmedThrough);
    }

    [Theory]
    [InlineData("{series}/{yyyy}/{id}", "B/2025/500", "2025", "2025")]
    [InlineData("{series}/{yyyy}/{id}", "B/2025/500", "2099", "2025")]
    [InlineData("{series}/{yyyy}/{id}", "B/2025/500", "2023", "2023")]
    [InlineData("{yyyy}/{id}", "2025/500", "2025", "2024")]
    public async Task Deleted_sequence_is_closed_only_where_its_last_numbers_are_unknown(
        string format,
        string last,
        string trimmed,
        string closed
    )
    {
        var client = await StartAsync(_hosts, [new CreateRegisterCommand("inv", format, new(PeriodKind.Year))]);
        var deleted = new ExportedSequence("inv", LastNumbers: [last], Deleted: true, TrimmedThrough: trimmed);

        await ResumeAsync(client, All with { Voids = [new VoidExport([deleted], ids: [])] });

        var details = (await client.GetSequence("inv").GetAsync(cancellationToken: Token))!;
        Assert.Equal((false, closed), (details.Suspended, details.Register!.PermanentlyClosedThrough));
    }

    [Theory]
    [InlineData("2024/1")]
    [InlineData("2025/3")]
    public async Task Permanent_closing_of_a_deleted_sequence_is_not_limited_by_its_last_number(string last)
    {
        var client = await StartAsync(_hosts, [new CreateRegisterCommand("inv", "{yyyy}/{id}", new(PeriodKind.Year))]);
        var deleted = new ExportedSequence("inv", LastNumbers: [last], Deleted: true, PermanentlyClosedThrough: "2025");

        await ResumeAsync(client, All with { Voids = [new VoidExport([deleted], ids: [])] });

        var details = (await client.GetSequence("inv").GetAsync(cancellationToken: Token))!;
        Assert.Equal((false, "2025"), (details.Suspended, details.Register!.PermanentlyClosedThrough));
    }

    [Fact]
    public async Task Reused_name_needs_no_decision_if_the_later_sequence_was_trimmed_further()
    {
        var client = await StartAsync(_hosts, [Backup[0]]);
        var purged = new ExportedSequence("inv", Deleted: true, TrimmedThrough: "2024", NameReused: true);
        var later = new ExportedSequence("inv", LastNumbers: ["A/2025/3"], TrimmedThrough: "2025");

        var alone = await PlanAsync(client, All with { Voids = [new VoidExport([purged], ids: [])] });
        await ResumeAsync(client, All with { Voids = [new VoidExport([purged, later], ids: [])] });

        Assert.Contains("used its name again", Assert.Single(alone.Errors), StringComparison.Ordinal);
        var details = (await client.GetSequence("inv").GetAsync(cancellationToken: Token))!;
        Assert.Equal((false, "2025"), (details.Suspended, details.Register!.PermanentlyClosedThrough));
    }

    [Theory]
    [InlineData(NumberPeriod.Never, PeriodKind.None)]
    [InlineData(NumberPeriod.Year, PeriodKind.Year)]
    [InlineData(NumberPeriod.Quarter, PeriodKind.Quarter)]
    [InlineData(NumberPeriod.Month, PeriodKind.Month)]
    [InlineData(NumberPeriod.Week, PeriodKind.Week)]
    [InlineData(NumberPeriod.Day, PeriodKind.Day)]
    public void Client_names_the_periods_as_the_cluster_does(NumberPeriod period, PeriodKind kind)
    {
        var rule = new PeriodRule(kind);
        var (firstDay, lastDay) = (new DateOnly(2000, 1, 3), new DateOnly(2028, 3, 1));
        var expected = Enumerable
            .Range(firstDay.DayNumber, lastDay.DayNumber - firstDay.DayNumber + 1)
            .Select(day => rule.GetPeriodName(rule.GetPeriodStartDate(DateOnly.FromDayNumber(day))))
            .Distinct()
            .ToList();

        var names = PeriodNames.ListFromPreviousYear(period, expected[0], expected[^1]);

        Assert.Equal(expected, names.SkipWhile(name => name != expected[0]));
        Assert.True(rule.TryParsePeriodName(names[0], out _));
        Assert.Empty(PeriodNames.ListFromPreviousYear(period, expected[0], "2026-13"));
    }

    [Fact]
    public async Task More_new_series_than_one_preview_takes_are_checked_together_and_resume()
    {
        var client = await StartAsync(_hosts, [Backup[0], new IssueNumbersCommand("inv", ThisYear, Series: "A")]);
        string[] CreateRows(int count) =>
            ["inv,A/2026/1", .. Enumerable.Range(0, count).Select(index => $"inv,S{index}/2026/3")];
        var rows = CreateRows(ProtocolLimits.MaxEarlierSeries + 2000);

        var misspelled = await PlanAsync(client, All, [.. rows, "inv,s10500/2026/9"]);
        var tooMany = await PlanAsync(client, All, CreateRows(SeriesRules.MaxSeriesPerRegister));
        var mostAllowed = await PlanAsync(client, All, CreateRows(SeriesRules.MaxSeriesPerRegister - 1));
        await ResumeAsync(client, All, rows);

        Assert.Contains("'S10500' and 's10500'", Assert.Single(misspelled.Errors), StringComparison.Ordinal);
        Assert.Contains("60,001 series", Assert.Single(tooMany.Errors), StringComparison.Ordinal);
        Assert.False(misspelled.HasChanges || tooMany.HasChanges);
        Assert.Empty(mostAllowed.Errors);
        Assert.Equal("S11999/2026/4", await NextAsync(client, "S11999"));
    }

    [Fact]
    public async Task Late_file_of_voids_does_not_void_a_number_that_was_issued_again()
    {
        var client = await StartAsync(_hosts, Backup);
        string[] rows = ["ids,9", "inv,A/2026/3", "inv,B/2026/1"];
        await ResumeAsync(client, All, rows);
        Assert.Equal("B/2026/2", await NextAsync(client, "B"));
        var export = await ReadAsync(
            """
            { "sequences": [{ "name": "inv", "voids": [
              { "number": "B/2026/2", "reason": "jam" }, { "number": "B/2026/3", "reason": "jam" } ] }] }
            """
        );

        var plan = await PlanAsync(client, All with { Voids = [export] }, rows);
        await plan.ApplyAsync(cancellationToken: Token);

        Assert.Contains("B/2026/2", Assert.Single(plan.Warnings), StringComparison.Ordinal);
        Assert.Equal(["A/2026/4 jam", "B/2026/3 jam"], await ListVoidsAsync(client, "inv"));
    }

    [Fact]
    public async Task Void_beyond_the_last_numbers_raises_its_counter_or_keeps_its_sequence_suspended()
    {
        var dated = new CreateRegisterCommand("dated", "{yyyy}/{MM}/{id}", new PeriodRule(PeriodKind.Year));
        var client = await StartAsync(_hosts, [.. Backup, dated]);
        var export = await ReadAsync(
            """
            { "sequences": [
              { "name": "inv", "lastNumbers": ["B/2026/1"], "voids": [{ "number": "B/2026/3", "reason": "jam" }] },
              { "name": "dated", "lastNumbers": [], "voids": [{ "number": "2026/??/2", "reason": "jam" }] } ] }
            """
        );

        var error = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            ResumeAsync(client, All with { Voids = [export] }, "ids,9", "inv,A/2026/3", "inv,B/2026/1")
        );

        Assert.Equal(["A/2026/4 jam", "B/2026/3 jam"], await ListVoidsAsync(client, "inv"));
        Assert.Equal("B/2026/4", await NextAsync(client, "B"));
        Assert.Contains("2026/??/2 cannot be voided", error.Message, StringComparison.Ordinal);
        Assert.True((await client.GetSequence("dated").GetAsync(cancellationToken: Token))!.Suspended);
    }

    [Theory]
    [InlineData("inv", "inf,A/2026/7")]
    [InlineData("inv", "inf,A/2026/1", "inf,A/2026/7", "inf,A/2026/2")]
    [InlineData("ids", "idz,10")]
    [InlineData(null, "inf,A/2026/2", "idz,9", "other,X-70")]
    public async Task Unknown_name_keeps_a_sequence_suspended_that_would_issue_its_number(
        string? blocked,
        params string[] unknown
    )
    {
        var client = await StartAsync(_hosts, Backup);

        await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            ResumeAsync(client, All, ["ids,9", "inv,A/2026/3", "inv,B/2026/1", .. unknown])
        );

        var sequences = await client.ListSequencesAsync(cancellationToken: Token).ToListAsync(Token);
        Assert.Equal(blocked, sequences.SingleOrDefault(sequence => sequence.Suspended)?.Name);
    }

    [Fact]
    public async Task Void_of_a_later_sequence_of_the_name_spares_the_number_in_the_backup()
    {
        var client = await StartAsync(_hosts, Backup);
        var export = await ReadAsync(
            """
            { "sequences": [
              { "name": "inv", "voids": [
                { "number": "B/2026/1", "reason": "jam", "issuedAfter": "2026-01-01T00:00:00Z" } ] },
              { "name": "later", "lastNumbers": ["2"],
                "settings": { "start": 1, "step": 1, "keyRetention": "01:00:00" } } ] }
            """
        );

        var plan = await PlanAsync(client, All with { Voids = [export] }, "ids,9", "inv,A/2026/3", "inv,B/2026/1");

        Assert.Contains("B/2026/1 is not voided", Assert.Single(plan.Warnings), StringComparison.Ordinal);
        Assert.DoesNotContain("these settings", Assert.Single(plan.Errors), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("""{ "sequences": [{ "name": "a", "settings": { "start": "x" } }] }""")]
    [InlineData("""{ "sequences": [{ "name": "a", "settings": { "start": true } }] }""")]
    [InlineData("null")]
    [InlineData("inv,A/2026/4")]
    [InlineData("""{ "sequences": [{ "name": "inv" }""")]
    [InlineData("""{ "sequences": [null] }""")]
    [InlineData("""{ "sequences": [{ "name": "in v" }] }""")]
    [InlineData("""{ "sequences": [{ "name": "inv", "void": [] }] }""")]
    [InlineData("""{ "sequences": [{ "name": "inv", "voids": [{ "number": "1" }] }] }""")]
    public Task Damaged_file_of_voids_is_rejected(string json) =>
        Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync(json));

    [Fact]
    public async Task Rows_of_deleted_sequences_fail_nothing_and_the_sequences_stay_deleted()
    {
        Command[] backup =
        [
            new NextIdsCommand("past", Count: 5),
            new NextIdsCommand("reused", Count: 5),
            new NextIdsCommand("unnamed", Count: 5),
            new NextIdsCommand("formatted-later"),
            new NextIdsCommand("Past"),
            new CreateRegisterCommand("bills", "B-{id}", new PeriodRule(PeriodKind.None)),
            new IssueNumbersCommand("bills", ThisYear),
            new ClosePeriodCommand("bills", "all"),
            new TrimRegisterCommand("bills", "all"),
            .. "past reused unnamed formatted-later bills".Split(' ').Select(name => new DeleteSequenceCommand(name)),
        ];
        var client = await StartAsync(_hosts, backup);
        string[] rows = ["past,3", "reused,40", "bills,B-1", "formatted-later,1", "formatted-later,F-1", "Past,1"];

        var plan = await PlanAsync(client, All with { DefineMissing = _ => new() }, rows);
        await plan.ApplyAsync(cancellationToken: Token);

        Assert.Contains("Sequences that stay deleted: 4", plan.ToString(), StringComparison.Ordinal);
        Assert.False((await PlanAsync(client, All, rows)).HasChanges);
        Assert.Equal(1, await client.GetSequence("new").NextAsync(Token));
        await AssertDeletedAsync("past", "start 6");
        await AssertDeletedAsync("reused", "start 41");
        await AssertDeletedAsync("unnamed", "may have lost its last IDs");
        await AssertDeletedAsync("formatted-later", "may have lost its last IDs");
        await AssertDeletedAsync("bills", "Use another name");

        async Task AssertDeletedAsync(string name, string advice)
        {
            var error = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
                client.GetSequence(name).NextAsync(Token).AsTask()
            );
            Assert.Equal(OrdoErrorCode.SequenceDeleted, error.ErrorCode);
            Assert.Contains(advice, error.Message, StringComparison.Ordinal);
        }
    }

    private static async Task<string> NextAsync(IOrdoClient client, string series) =>
        (await client.GetSequence("inv").WithSeries(series).NextNumberAsync(ThisYear, cancellationToken: Token)).Number;

    private static ValueTask<List<string>> ListVoidsAsync(IOrdoClient client, string name) =>
        client
            .GetSequence(name)
            .ListEntriesAsync(new RegisterFilter { Voided = true }, cancellationToken: Token)
            .Select(entry => $"{entry.Number} {entry.VoidReason}")
            .ToListAsync(Token);

    private static async Task<VoidExport> ReadAsync(string json)
    {
        using var stream = new MemoryStream(Encoding.UTF8.GetBytes(json));
        return await VoidExport.ReadAsync(stream, Token);
    }
}
