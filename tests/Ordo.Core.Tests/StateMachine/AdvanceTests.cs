namespace Ordo.StateMachine.Tests;

/// <summary>Tests raising a counter, and the ranges in which a register stores the numbers that it passes.</summary>
public sealed class AdvanceTests
{
    private const string Name = "inv";

    private static readonly DateOnly Date = new(2026, 5, 1);
    private static readonly CreateRegisterCommand Yearly = new(Name, "R-{yyyy}-{id}", new PeriodRule(PeriodKind.Year));

    private readonly ReloadingDriver _driver = new();

    [Theory]
    [InlineData("0", "10", 0)]
    [InlineData("9", "10", 0)]
    [InlineData("10", "20", 1)]
    [InlineData("29", "30", 2)]
    public void Plain_sequence_continues_with_the_next_ID_that_its_step_allows(string after, string next, long skipped)
    {
        var create = new CreateSequenceCommand(Name, StartId: 10, Step: 10);
        _driver.Require(create);
        Assert.Equal(new AdvancedSequence("10", next, skipped), Advance(after));
        _driver.Require(create);
        Assert.Equal(next, _driver.Next(Name));
    }

    [Fact]
    public void Plain_sequence_advances_only_forward_and_at_most_to_its_last_ID()
    {
        _driver.Require(new NextIdsCommand(Name, Count: 10));
        Assert.Equal(new AdvancedSequence("11", "11", 0), Advance("3"));
        Assert.Equal(new AdvancedSequence("11", "16", 5), Advance("15"));

        _driver.Require(new AdvanceSequenceCommand(Name, $"{long.MaxValue}"), CommandStatus.SequenceExhausted);
        Advance($"{long.MaxValue - 1}");
        Assert.Equal($"{long.MaxValue}", _driver.Next(Name));
    }

    [Fact]
    public void Period_without_numbers_skips_any_distance_in_one_row_and_can_still_be_declared()
    {
        var create = Yearly with { StartIdsByPeriodName = new Dictionary<string, long> { ["2026"] = 5 } };
        _driver.Require(create);
        Assert.Equal(
            new AdvancedSequence("R-2026-5", "R-2026-9000000042", 9_000_000_037),
            Advance("R-2026-9000000041")
        );
        Assert.Equal(new AdvancedSequence("R-2026-9000000042", "R-2026-9000000042", 0), Advance("R-2026-7"));
        _driver.Require(create);
        _driver.Next(Name, Date);
        _driver.Next(Name, Date.AddYears(1));
        Assert.Equal(
            [(5L, 9_000_000_041L), (9_000_000_042L, 9_000_000_042L), (1L, 1L)],
            Read(_driver.State).Select(row => (row.Id, row.LastId))
        );
    }

    [Fact]
    public void Period_with_only_skipped_numbers_keeps_its_format()
    {
        // In the new format, ID 141 would get the text that the old system has printed for ID 41.
        _driver.Require(Yearly with { FormatPattern = "R-{yyyy}-1{id}" });
        Advance("R-2026-141");
        _driver.Require(new ChangeFormatCommand(Name, "R-{yyyy}-{id}", "2026"), CommandStatus.FormatImmutable);
        Assert.Equal(new ChangedFormat("2027"), _driver.Require(new ChangeFormatCommand(Name, "R-{yyyy}-{id}")));
    }

    [Fact]
    public void Only_the_series_of_the_number_advances()
    {
        _driver.Require(Yearly with { FormatPattern = "{series}-{yyyy}-{id}", MaxLength = 9 });
        Advance("A-2026-41");
        _driver.Require(new AdvanceSequenceCommand(Name, "a-2026-50"), CommandStatus.SeriesConflict);
        _driver.Require(new AdvanceSequenceCommand(Name, "A-2026-100"), CommandStatus.NumberTooLong);
        Assert.Equal("A-2026-42", _driver.Next(Name, Date, series: "A"));
        Assert.Equal("B-2026-1", _driver.Next(Name, Date, series: "B"));
    }

    [Fact]
    public void Each_series_has_its_own_ranges_and_voids()
    {
        _driver.Require(Yearly with { FormatPattern = "{series}-{yyyy}-{id}" });
        Advance("A-2026-3");
        Advance("B-2026-4");
        _driver.Require(new VoidNumberCommand(Name, "A-2026-1", "unused"));
        _driver.Require(new VoidNumberCommand(Name, "B-2026-2", "unused"));

        var exceptions = RegisterTests.ReadAllNumbers(_driver.State, Name, new() { OnlyExceptions = true });

        Assert.Equal(
            [
                "Void A-2026-1..",
                "Skipped A-2026-2..A-2026-3",
                "Skipped B-2026-1..",
                "Void B-2026-2..",
                "Skipped B-2026-3..B-2026-4",
            ],
            exceptions.Select(row => $"{row.Kind} {row.FormattedNumber}..{row.LastFormattedNumber}")
        );
    }

    [Fact]
    public void Advance_and_request_that_do_not_fit_the_disk_budget_are_rejected()
    {
        _driver.Require(Yearly);
        _driver.Require(new SetBudgetsCommand(_driver.State.Quotas.Memory.Bytes, DiskBytes: 0));

        _driver.Require(new AdvanceSequenceCommand(Name, "R-2026-5"), CommandStatus.QuotaExceeded);
        _driver.Require(new IssueNumbersCommand(Name, Date), CommandStatus.QuotaExceeded);
    }

    [Fact]
    public void Reason_must_be_one_line() =>
        Assert.All("\n\u0085\u2028\u2029", separator =>
            Assert.NotNull(new AdvanceSequenceCommand(Name, "R-2026-1", $"a{separator}b").Validate())
        );

    [Fact]
    public void Only_an_advance_may_raise_an_unused_period_by_any_distance()
    {
        _driver.Require(Yearly);
        var used = new ResumeEvidence.UsedNumbers(["R-2026-15000000"]);
        _driver.Require(new ResumeSequenceCommand(Name, used), CommandStatus.NumberTooFarAhead);
        Advance("R-2026-15000000");
        Advance("R-2026-30000000");
    }

    [Fact]
    public void Distant_number_is_reached_in_steps_that_take_almost_no_memory()
    {
        _driver.Require(Yearly);
        _driver.Next(Name, Date);
        var size = _driver.State.ToSnapshotBytes().Length;
        Assert.Equal(
            new DistantNumber("R-2026-15000000", "R-2026-10000001"),
            _driver.Require(new AdvanceSequenceCommand(Name, "R-2026-15000000"), CommandStatus.NumberTooFarAhead)
        );

        Advance("R-2026-10000001");
        Advance("R-2026-15000000");
        Assert.InRange(_driver.State.ToSnapshotBytes().Length, size, size + 50);
        _driver.Require(new VoidNumberCommand(Name, "R-2026-12345678", "never printed"));
        Assert.Equal("R-2026-15000001", _driver.Next(Name, Date));
        Assert.Equal(7, _driver.State.HistoryCounts.Records); // Each range is stored twice.
    }

    [Fact]
    public void Void_in_a_range_does_not_let_chronological_dates_go_backward()
    {
        _driver.Require(Yearly with { IsChronological = true });
        _driver.Next(Name, Date);
        Advance("R-2026-5");
        _driver.Require(new VoidNumberCommand(Name, "R-2026-3", "never printed"));
        _driver.Next(Name, Date.AddMonths(-2));
        Assert.Equal(Date, Read(_driver.State)[^1].DocumentDate);
    }

    [Fact]
    public void Range_with_an_earlier_date_keeps_its_text_and_does_not_let_chronological_dates_go_backward()
    {
        _driver.Require(Yearly with { FormatPattern = "R-{yyyy}-{MM}-{id}", IsChronological = true });
        _driver.Next(Name, Date);
        Advance("R-2026-02-5");

        var period = Assert.Single(_driver.State.Registers.DescribePeriod(Name, "2026").Report!.Counters);
        Assert.Equal(("R-2026-05-1", "R-2026-02-5"), (period.FirstFormattedNumber, period.LastFormattedNumber));
        Assert.Equal("R-2026-05-6", _driver.Next(Name, Date.AddMonths(-2)));
    }

    [Theory]
    [InlineData(new[] { 2 }, "R-08-5")]
    [InlineData(new[] { 4, 3 }, "R-06-5")]
    [InlineData(new[] { 1, 4 }, "R-07-5")]
    [InlineData(new[] { 2, 3, 4 }, "R-05-5")]
    [InlineData(new[] { 1, 2, 3, 4 }, "R-01-5")]
    public void Chronological_date_follows_the_last_number_that_is_not_void(int[] voidedIds, string next)
    {
        _driver.Require(new CreateRegisterCommand(Name, "R-{MM}-{id}", new(PeriodKind.None), IsChronological: true));
        var numbers = Enumerable.Range(0, 4).Select(months => _driver.Next(Name, Date.AddMonths(months))).ToList();

        Array.ForEach(voidedIds, id => _driver.Require(new VoidNumberCommand(Name, numbers[id - 1], "misdated")));

        Assert.Equal(next, _driver.Next(Name, new DateOnly(2026, 1, 1)));
    }

    [Fact]
    public void Number_in_a_range_is_found_by_the_text_on_its_document()
    {
        _driver.Require(Yearly with { FormatPattern = "R-{yyyy}-{MM}-{id}" });
        _driver.Next(Name, Date);
        Advance("R-2026-07-5");
        _driver.Require(new VoidNumberCommand(Name, "R-2026-06-3", "canceled"));
        _driver.Require(new VoidNumberCommand(Name, "R-2026-06-1", "canceled"), CommandStatus.NumberNotFound);
        Assert.Equal(3, Assert.Single(Read(_driver.State), number => number.VoidedAtMs > 0).Id);
    }

    private static IReadOnlyList<IssuedNumberDescription> Read(OrdoState state) =>
        state.Registers.ReadPage(Name, new RegisterQuery(), default, state.Position, limit: 10_000).Page!.Numbers;

    private ResultPayload? Advance(string number)
    {
        var preview = _driver.State.Sequences.PreviewAdvance(Name, number).Payload;
        Assert.Equal(preview, _driver.Require(new AdvanceSequenceCommand(Name, number)));
        return preview;
    }
}
