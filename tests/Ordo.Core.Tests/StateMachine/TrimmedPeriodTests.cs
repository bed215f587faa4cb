using Ordo.Replication;

namespace Ordo.StateMachine.Tests;

/// <summary>Tests closing many periods, and that a period counts as used once its counters are dropped.</summary>
public sealed class TrimmedPeriodTests
{
    private const string Name = "tills";

    private static readonly DateOnly Day1 = new(2026, 1, 1);

    private static readonly CreateRegisterCommand Create = new(
        Name,
        "{series}/{yyyy}{MM}{dd}-{id}",
        new PeriodRule(PeriodKind.Day),
        StartIdsByPeriodName: new Dictionary<string, long> { ["2026-01-01"] = 5 }
    );

    private StateMachineDriver _driver = new();

    private OrdoState State => _driver.State;

    private long UsedBytes => State.Quotas.Memory.UsedBytes;

    [Fact]
    public void Three_years_of_daily_series_leave_the_memory_use_level() => RunYears(yearCount: 3, seriesCount: 20);

    [Fact]
    [Part(TestPart.Variants)]
    public void Ten_years_of_a_thousand_daily_series_leave_the_memory_use_level() =>
        RunYears(yearCount: 10, seriesCount: 1000);

    [Fact]
    public void Every_number_before_the_trim_counts_as_used_and_closed()
    {
        CreateAndTrimThreeDays();

        foreach (var day in new[] { Day1.AddDays(-1), Day1, Day1.AddDays(1), Day1.AddDays(2) })
        {
            var number = $"NEW/{day:yyyyMMdd}-99";
            var hash = State.ComputeHashExcludingApplyProgress();
            Require(Issue(day, "S0"), CommandStatus.PeriodTrimmed);
            Require(Issue(day, "NEW"), CommandStatus.PeriodTrimmed);
            Require(new ClosePeriodCommand(Name, $"{day:O}", IsClosed: false), CommandStatus.PeriodTrimmed);
            Require(new ClosePeriodCommand(Name, $"{day:O}"));
            Require(new ClosePeriodsCommand(Name, $"{day:O}"));
            Require(
                new ChangeFormatCommand(Name, "B{series}/{yy}{MM}{dd}.{id}", $"{day:O}"),
                CommandStatus.FormatImmutable
            );
            Require(new AdvanceSequenceCommand(Name, number), CommandStatus.PeriodTrimmed);
            Require(new VoidNumberCommand(Name, number, "unused"), CommandStatus.PeriodTrimmed);
            Require(Resume.After(Name, number));
            Require(Create);
            Assert.Equal(hash, State.ComputeHashExcludingApplyProgress());

            var lookup = new RegisterQuery(FormattedNumber: number);
            Assert.Equal(
                CommandStatus.PeriodTrimmed,
                State.Registers.ReadPage(Name, lookup, default, State.Position, 1).Status
            );
            Assert.True(State.Registers.DescribePeriod(Name, $"{day:O}").Report is { IsTrimmed: true, Counters: [] });
        }

        Assert.Equal("S1/20260103-1", State.Registers.Summarize(Name)?.LastNumber);
        Require(Issue(Day1.AddDays(3), "S0"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("2026-01-04")]
    public void A_new_format_begins_after_the_trimmed_periods(string fromPeriod)
    {
        CreateAndTrimThreeDays();

        var result = Require(new ChangeFormatCommand(Name, "{yyyy}{MM}{dd}:{series}:{id}", fromPeriod));
        Assert.Equal(new ChangedFormat("2026-01-04"), result.Payload);
    }

    [Fact]
    public void Trimmed_periods_keep_their_formats_when_an_earlier_format_returns()
    {
        Require(Create);
        Require(Issue(Day1, "A"));
        Require(new ChangeFormatCommand(Name, "{yyyy}{MM}{dd}:{series}:{id}"));
        Require(Issue(Day1.AddDays(1), "A"));
        CloseAndTrim(Day1.AddDays(1));

        Require(new ChangeFormatCommand(Name, Create.FormatPattern, FromPeriod: "2026-01-01"));

        var formats = State.Registers.DescribeRegister(Name)!.Formats;
        Assert.Equal(["", "2026-01-02", "2026-01-03"], formats.Select(format => format.From));
    }

    [Fact]
    public void A_deleted_sequence_whose_counters_were_dropped_cannot_start_over()
    {
        CreateAndTrimThreeDays();

        Require(new DeleteSequenceCommand(Name));

        Require(Create, CommandStatus.SequenceDeleted);
        Require(new CreateSequenceCommand(Name, StartId: 1000), CommandStatus.SequenceDeleted);
        Assert.Equal(default, State.Quotas.GetUsage(QuotaResource.Registers));
    }

    [Fact]
    public void A_restored_sequence_resumes_with_trimmed_numbers_but_not_as_unused()
    {
        CreateAndTrimThreeDays();
        State.PrepareForRestoredCluster([1], 1_800_000_000_000);
        _driver = _driver.Restart();
        var resume = Resume.After(Name, "s0/20260102-99999999");

        Require(new ResumeSequenceCommand(Name, new ResumeEvidence.NoNumbers()), CommandStatus.SequenceAlreadyUsed);
        Assert.Equal(0, Assert.Single(State.Registers.PreviewResume(resume, null, []).Counters).Ahead);
        Require(resume);

        Require(Issue(Day1.AddDays(1), "S0"), CommandStatus.PeriodTrimmed);
        Require(Issue(Day1.AddDays(3), "S0"));
    }

    [Fact]
    public void An_ID_does_not_identify_a_number_because_a_trimmed_period_may_have_had_it()
    {
        Require(Create with { FormatPattern = "{yyyy}{MM}{dd}-{id}" });
        Require(Issue(Day1.AddDays(1), series: ""));
        CloseAndTrim(Day1.AddDays(1));
        var byId = new VoidNumberCommand(Name, "", "unused", Id: 1);

        Require(byId, CommandStatus.PeriodTrimmed);
        Require(Issue(Day1.AddDays(2), series: ""));
        Require(byId, CommandStatus.NumberAmbiguous);
    }

    [Fact]
    public void Repeating_a_trim_of_the_first_feature_level_frees_the_counters_of_all_users()
    {
        _driver = new StateMachineDriver(new OrdoState(TestModules.Unaudited, FeatureLevel.Initial));
        var users = new[] { "a", "b" }
            .Select(name => _driver.CreateOrUpdateUserWithPermission(name, Permission.Admin))
            .ToList();
        Require(Create);
        for (var series = 0; series < 100; series++)
        {
            _driver.ApplyAs(users[series / 25 % 2].CertificatePrincipal, Issue(Day1, $"S{series % 75}"));
        }

        _driver.CloseAndTrim(Name, "2026-01-01");
        Assert.Equal(76, State.Registers.EnumerateCounters(Name).Count());
        Require(new RaiseFeatureLevelCommand(FeatureLevel.Second));

        Assert.Equal(new TrimmedRegister(1), Require(new TrimRegisterCommand(Name, "2026-01-01")).Payload);

        Assert.Empty(State.Registers.EnumerateCounters(Name));
        var loaded = State.Reload();
        Assert.Equal(State.Hash, loaded.Hash);
        Assert.Equal(users.Select(State.Quotas.GetTotalUsage), users.Select(loaded.Quotas.GetTotalUsage));
    }

    [Theory]
    [InlineData("A", "{series}/{yyyy}{MM}{dd}-{id}", "A/20260102-7")]
    [InlineData("", "{yyyy}{MM}{dd}-{id}", "20260102-7")]
    public void Closing_through_a_period_closes_the_unused_ones_too(string series, string format, string skipped)
    {
        Require(Create with { FormatPattern = format });
        Require(Issue(Day1.AddDays(3), series));
        Require(new ClosePeriodsCommand(Name, "2026-01-04"));
        Require(new AdvanceSequenceCommand(Name, skipped));
        Require(new ClosePeriodCommand(Name, "2026-01-03", IsClosed: false));
        _driver = _driver.Restart();

        Assert.All([-400, 0, 1, 3], day => Require(Issue(Day1.AddDays(day), series), CommandStatus.PeriodClosed));
        Assert.All([2, 4], day => Require(Issue(Day1.AddDays(day), series)));
        Require(new TrimRegisterCommand(Name, "2026-01-04"), CommandStatus.PeriodNotClosed);
        CloseAndTrim(Day1.AddDays(3));
    }

    [Fact]
    public void Closing_many_periods_keeps_their_key_retention_and_rejects_a_mistyped_year()
    {
        Require(Create);
        Require(Issue(Day1, "keyed") with { IdempotencyKey = "k" });
        IssueInEachSeries(Day1, seriesCount: 30);
        _driver.WallClockMs = new DateTimeOffset(2026, 3, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

        Require(new ClosePeriodsCommand(Name, "2062-02-28"), CommandStatus.PeriodNotBegun);
        Require(new ClosePeriodsCommand(Name, "2026-02-28"));

        Require(new TrimRegisterCommand(Name, "2026-02-28"), CommandStatus.KeysStillRetained);
    }

    [Fact]
    public void A_permanently_closed_period_cannot_reopen_and_its_unknown_numbers_count_as_trimmed()
    {
        Require(Create with { StartIdsByPeriodName = null });
        Require(Issue(Day1.AddDays(1), "A"));
        Require(new ClosePeriodsCommand(Name, "2026-01-02", IsPermanent: true));
        Require(new ClosePeriodsCommand(Name, "2026-01-01", IsPermanent: true));
        _driver = _driver.Restart();

        Require(new ClosePeriodCommand(Name, "2026-01-02", IsClosed: false), CommandStatus.PeriodTrimmed);
        Require(Issue(Day1, "A"), CommandStatus.PeriodClosed);
        Require(new VoidNumberCommand(Name, "A/20260102-1", "unused"));
        Require(new VoidNumberCommand(Name, "A/20260102-2", "unused"), CommandStatus.PeriodTrimmed);
        Require(Create);
        Require(
            new ChangeFormatCommand(Name, "{yyyy}{MM}{dd}:{series}:{id}", "2026-01-01"),
            CommandStatus.FormatImmutable
        );
        Assert.Equal("2026-01-02", State.Registers.DescribeRegister(Name)!.PermanentlyClosedThrough);
    }

    [Theory]
    [InlineData(1, 6)]
    [InlineData(3, 2)]
    [InlineData(6, 1)]
    public void The_pages_of_a_period_list_each_series_once(int limit, int pageCount)
    {
        Require(Create);
        IssueInEachSeries(Day1, seriesCount: 6);
        List<PeriodReport> pages = [];

        for (var after = ""; after is not null; after = pages[^1].NextAfter)
        {
            pages.Add(State.Registers.DescribePeriod(Name, "2026-01-01", limit, after).Report!);
        }

        Assert.Equal(pageCount, pages.Count);
        Assert.Equal(
            ["", "S0", "S1", "S2", "S3", "S4", "S5"],
            pages.SelectMany(page => page.Counters).Select(row => row.Series)
        );
    }

    [Fact]
    public void The_totals_of_a_period_cover_the_series_beyond_the_limit()
    {
        Require(Create);
        IssueInEachSeries(Day1, seriesCount: 30);
        IssueInEachSeries(Day1, seriesCount: 30);
        Require(new VoidNumberCommand(Name, "S9/20260101-5", "unused"));
        Require(new AdvanceSequenceCommand(Name, "S8/20260101-9"));

        var report = State.Registers.DescribePeriod(Name, "2026-01-01", limit: 2).Report!;

        Assert.Equal((2, 30), (report.Counters.Count(row => row.Series.Length > 0), report.UsedCounterCount));
        Assert.Equal((59, 1, 3), (report.IssuedCount, report.VoidedCount, report.SkippedCount));
    }

    private static IssueNumbersCommand Issue(DateOnly day, string series) => new(Name, day, Series: series);

    private void RunYears(int yearCount, int seriesCount)
    {
        Require(Create);
        List<(long UsedBytes, int SnapshotBytes)> afterTrims = [];
        for (var year = Day1.Year; year < Day1.Year + yearCount; year++)
        {
            for (var day = new DateOnly(year, 1, 1); day.Year == year; day = day.AddDays(1))
            {
                IssueInEachSeries(day, seriesCount);
                _driver.Events.Clear();
            }

            var bytesBeforeTrim = UsedBytes;
            CloseAndTrim(new DateOnly(year, 12, 31));
            State.CompactHistory();
            State.CreateSnapshot().VerifyContentHash();
            Assert.InRange(UsedBytes, 1, bytesBeforeTrim / 50);
            afterTrims.Add((UsedBytes, State.ToSnapshotBytes().Length));
        }

        // The positions in a snapshot get a few more digits.
        var first = afterTrims[0];
        Assert.All(afterTrims, year => Assert.Equal(first.UsedBytes, year.UsedBytes));
        Assert.All(afterTrims, year => Assert.InRange(year.SnapshotBytes, 1, first.SnapshotBytes + 16));
    }

    /// <summary>The second day is unused. The state is loaded from a snapshot afterward.</summary>
    private void CreateAndTrimThreeDays()
    {
        Require(Create);
        IssueInEachSeries(Day1, seriesCount: 40);
        IssueInEachSeries(Day1.AddDays(2), seriesCount: 2);
        CloseAndTrim(Day1.AddDays(2));
        _driver = _driver.Restart();
    }

    private void IssueInEachSeries(DateOnly day, int seriesCount)
    {
        for (var series = 0; series < seriesCount; series++)
        {
            Require(Issue(day, $"S{series}"));
        }
    }

    private void CloseAndTrim(DateOnly through)
    {
        Command[] commands =
        [
            new ClosePeriodsCommand(Name, $"{through:O}"),
            new TrimRegisterCommand(Name, $"{through:O}"),
        ];
        foreach (var command in commands)
        {
            Require(command);
            Assert.InRange(State.WorkDone - State.WorkDoneBeforeLastCommand, 1, MemberOptions.DefaultMaxWorkPerStep);
        }
    }

    private CommandResult Require(Command command, CommandStatus expected = CommandStatus.Ok)
    {
        var result = _driver.Apply(command);
        Assert.Equal(expected, result.Status);
        return result;
    }
}
