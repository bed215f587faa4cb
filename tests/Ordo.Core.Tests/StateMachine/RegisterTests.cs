namespace Ordo.StateMachine.Tests;

/// <summary>
/// Tests that a register issues each number in the period of its date, and accounts for every number.
/// </summary>
public sealed class RegisterTests
{
    private static readonly DateOnly NewYearsEve = new(2026, 12, 31);
    private static readonly DateOnly NewYearsDay = new(2027, 1, 1);

    private readonly StateMachineDriver _driver = new();

    public RegisterTests()
    {
        CreateRegister();
    }

    [Fact]
    public void Each_year_is_numbered_independently_of_request_order()
    {
        Assert.Equal(
            ["INV-2026-00001", "INV-2027-00001", "INV-2026-00002", "INV-2027-00002"],
            new[] { NewYearsEve, NewYearsDay, NewYearsEve, NewYearsDay }.Select(date =>
                FormatFirstIssuedNumber(IssueNumbers(date))
            )
        );
        Assert.Equal(["INV-2026-00003", "INV-2026-00004"], FormatIssuedNumbers(IssueNumbers(NewYearsEve, count: 2)));
    }

    [Fact]
    public void Clocks_do_not_affect_the_period()
    {
        var laterYear = new DateTimeOffset(2030, 6, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        IssueNumbers(NewYearsEve);

        (_driver.ClusterTimeMs, _driver.WallClockMs) = (laterYear, laterYear);

        Assert.Equal("INV-2026-00002", FormatFirstIssuedNumber(IssueNumbers(NewYearsEve)));
    }

    [Fact]
    public void Retry_with_the_same_key_returns_the_first_result()
    {
        var first = IssueNumbers(NewYearsEve, key: "order-1");
        var retry = IssueNumbers(NewYearsEve, key: "order-1");
        Assert.Equal(first, retry with { Replay = ReplaySource.None });
        Assert.True(retry.IsReplayedByIdempotencyKey);
        Assert.Equal(CommandStatus.IdempotencyKeyReused, IssueNumbers(NewYearsEve, key: "order-1", count: 2).Status);
    }

    [Theory]
    [InlineData("order 1", "order 1", CommandStatus.Ok)]
    [InlineData("order 1", null, CommandStatus.Ok)]
    [InlineData(null, "order 1", CommandStatus.Ok)]
    [InlineData("order 1", "order 2", CommandStatus.IdempotencyKeyReused)]
    public void Retry_cannot_change_the_reference(string? first, string? second, CommandStatus status)
    {
        var request = new IssueNumbersCommand("invoices", NewYearsEve, IdempotencyKey: "k", Reference: first);
        var retry = request with { Reference = second };
        _driver.Apply(request);

        var isStored = _driver.State.TryFindStoredResult(null, retry, Principal.System, out _);
        Assert.Equal((status, status == CommandStatus.Ok), (_driver.Apply(retry).Status, isStored));
        Assert.Equal(first ?? "", Assert.Single(ReadInvoiceNumbers()).Reference);
    }

    [Fact]
    public void Chronological_numbers_are_never_dated_before_their_predecessor()
    {
        CreateRegister("receipts", chronological: true);
        Assert.Equal(NewYearsEve, IssueNumbers(NewYearsEve, "receipts").Ids.Template!.DocumentDate);
        Assert.Equal(NewYearsEve, IssueNumbers(NewYearsEve.AddDays(-3), "receipts").Ids.Template!.DocumentDate);
        Assert.Equal(NewYearsDay, IssueNumbers(NewYearsDay, "receipts").Ids.Template!.DocumentDate);
        // Dates must be in order only within one year, so the number issued for 2027 does not affect the next number
        // for 2026.
        Assert.Equal("INV-2026-00003", FormatFirstIssuedNumber(IssueNumbers(NewYearsEve.AddDays(-3), "receipts")));
        Assert.Equal(NewYearsEve.AddDays(-3), IssueNumbers(NewYearsEve.AddDays(-3)).Ids.Template!.DocumentDate);
    }

    [Fact]
    public void Closed_period_rejects_new_numbers_and_reports_when_it_was_closed()
    {
        IssueNumbers(NewYearsEve, key: "before");
        _driver.WallClockMs = 5000;
        Assert.Equal(CommandStatus.Ok, _driver.Apply(new ClosePeriodCommand("invoices", "2026")).Status);
        var rejected = IssueNumbers(NewYearsEve);
        Assert.Equal(
            (CommandStatus.PeriodClosed, 5000),
            (rejected.Status, rejected.GetPayload<ClosedPeriod>().ClosedAtMs)
        );
        Assert.Equal(CommandStatus.Ok, IssueNumbers(NewYearsEve, key: "before").Status); // A retry still succeeds.
        Assert.Equal("INV-2027-00001", FormatFirstIssuedNumber(IssueNumbers(NewYearsDay)));
        _driver.Apply(new ClosePeriodCommand("invoices", "2026", IsClosed: false));
        Assert.Equal("INV-2026-00002", FormatFirstIssuedNumber(IssueNumbers(NewYearsEve)));
        Assert.Equal(CommandStatus.PeriodNotFound, _driver.Apply(new ClosePeriodCommand("invoices", "2026-12")).Status);
    }

    [Fact]
    public void Changed_format_applies_from_the_next_period()
    {
        IssueNumbers(NewYearsEve);
        Assert.Equal(CommandStatus.Ok, _driver.Apply(new ChangeFormatCommand("invoices", "RE-{yyyy}-{id}")).Status);
        Assert.Equal(
            ["INV-2026-00002", "RE-2027-1"],
            new[] { NewYearsEve, NewYearsDay }.Select(date => FormatFirstIssuedNumber(IssueNumbers(date)))
        );
        Assert.Equal(
            CommandStatus.FormatConflict,
            _driver.Apply(new ChangeFormatCommand("invoices", "RE-{id}-{yyyy}")).Status
        );
        Assert.Equal(CommandStatus.InvalidFormat, _driver.Apply(new ChangeFormatCommand("invoices", "RE-{id}")).Status);
        Assert.Equal(
            ["", "2027"],
            _driver.State.Registers.DescribeRegister("invoices")!.Formats.Select(format => format.From)
        );
    }

    [Fact]
    public void Changed_format_applies_immediately_to_an_empty_register()
    {
        _driver.Apply(new ChangeFormatCommand("invoices", "RE-{yyyy}-{id}"));
        Assert.Equal("RE-2026-1", FormatFirstIssuedNumber(IssueNumbers(NewYearsEve)));
    }

    [Fact]
    public void Period_can_start_at_a_custom_ID()
    {
        _driver.Apply(
            new CreateRegisterCommand(
                "moved",
                "INV-{yyyy}-{id:00000}",
                new PeriodRule(PeriodKind.Year),
                StartIdsByPeriodName: new Dictionary<string, long> { ["2026"] = 1236 }
            )
        );
        Assert.Equal(
            ["INV-2026-01236", "INV-2027-00001"],
            new[] { NewYearsEve, NewYearsDay }.Select(date => FormatFirstIssuedNumber(IssueNumbers(date, "moved")))
        );
    }

    [Fact]
    public void Voided_number_is_never_reissued_even_to_a_retry()
    {
        IssueNumbers(NewYearsEve, key: "order-1");
        var session = _driver.OpenSession();
        var command = new IssueNumbersCommand("invoices", NewYearsEve);
        _driver.Apply(command, new SessionRequestId(session, 1, 1));
        var voided = VoidNumber("INV-2026-00001").GetPayload<VoidedNumber>();
        Assert.Equal("INV-2026-00001", voided.Template.Format(voided.Id));
        Assert.Equal(
            (CommandStatus.NumberAlreadyVoided, 1),
            (VoidNumber("INV-2026-00001").Status, VoidNumber("INV-2026-00001").GetPayload<VoidedNumber>().Id)
        );
        var rejected = IssueNumbers(NewYearsEve, key: "order-1");
        Assert.Equal(
            (CommandStatus.NumberVoided, "INV-2026-00001"),
            (rejected.Status, FormatFirstIssuedNumber(rejected))
        );

        VoidNumber("INV-2026-00002");
        Assert.Equal(CommandStatus.NumberVoided, _driver.Apply(command, new SessionRequestId(session, 1, 1)).Status);
        Assert.Equal("INV-2026-00003", FormatFirstIssuedNumber(IssueNumbers(NewYearsEve)));
        Assert.Equal(["paper jam", "paper jam", null], ReadInvoiceNumbers().Select(number => number.VoidReason));
    }

    [Fact]
    public void Voided_misdated_number_does_not_affect_later_dates_or_formats()
    {
        CreateRegister("receipts", chronological: true);
        IssueNumbers(new DateOnly(2026, 1, 5), "receipts");
        IssueNumbers(NewYearsEve, "receipts");
        IssueNumbers(new DateOnly(2062, 1, 6), "receipts");
        foreach (var mistyped in new[] { "INV-2026-00002", "INV-2062-00001" })
        {
            _driver.Apply(new VoidNumberCommand("receipts", mistyped, "a wrong date"));
        }

        Assert.Equal(
            new DateOnly(2026, 1, 6),
            IssueNumbers(new DateOnly(2026, 1, 6), "receipts").Ids.Template!.DocumentDate
        );
        _driver.Apply(new ChangeFormatCommand("receipts", "R{yyyy}-{id}"));
        Assert.Equal("R2027-1", FormatFirstIssuedNumber(IssueNumbers(NewYearsDay, "receipts")));
    }

    [Theory]
    [InlineData("INV-2026-00003", CommandStatus.NumberNotFound)]
    [InlineData("INV-2026-1", CommandStatus.NumberNotFound)]
    [InlineData("INV-2028-00001", CommandStatus.NumberNotFound)]
    [InlineData("INV-2026-00002", CommandStatus.Ok)]
    [InlineData("2", CommandStatus.NumberNotFound)]
    [InlineData("invoice", CommandStatus.NumberNotFound)]
    public void Only_an_issued_number_can_be_voided(string number, CommandStatus status)
    {
        IssueNumbers(NewYearsEve, count: 2);
        IssueNumbers(NewYearsDay);
        Assert.Equal(status, VoidNumber(number).Status);
    }

    [Fact]
    public void Exhausted_period_can_be_read_and_loaded_from_a_snapshot()
    {
        _driver.Apply(
            new CreateRegisterCommand("last", "{id}", new PeriodRule(PeriodKind.None), StartId: long.MaxValue - 2)
        );
        Assert.Equal(CommandStatus.SequenceExhausted, IssueNumbers(NewYearsEve, "last", count: 3).Status);
        Assert.Equal(long.MaxValue - 1, IssueNumbers(NewYearsEve, "last", count: 2).Ids.LastId);
        Assert.Equal(CommandStatus.SequenceExhausted, IssueNumbers(NewYearsEve, "last").Status);
        Assert.Equal(2, ReadAllNumbers(_driver.State, "last").Count);
        Assert.Equal(_driver.State.Hash, _driver.State.Reload().Hash);
    }

    [Fact]
    public void Recreating_with_different_start_IDs_reports_a_mismatch()
    {
        var command = new CreateRegisterCommand(
            "invoices",
            "INV-{yyyy}-{id:00000}",
            new PeriodRule(PeriodKind.Year),
            StartIdsByPeriodName: new Dictionary<string, long> { ["2026"] = 1236 }
        );
        Assert.Equal(CommandStatus.ConfigurationMismatch, _driver.Apply(command).Status);
        Assert.Equal(CommandStatus.Ok, _driver.Apply(command with { RegisterName = "moved" }).Status);
        Assert.Equal(
            (CommandStatus.Ok, true),
            (
                _driver.Apply(command with { RegisterName = "moved" }).Status,
                _driver.Apply(command with { RegisterName = "moved" }).Settings.AlreadyExisted
            )
        );
    }

    [Fact]
    public void Sequence_and_register_commands_are_not_interchangeable()
    {
        _driver.NextIds("plain");
        Assert.Equal(CommandStatus.RegisterNotFound, IssueNumbers(NewYearsEve, "plain").Status);
        Assert.Equal(CommandStatus.DateRequired, _driver.NextIds("invoices").Status);
        Assert.Equal(CommandStatus.SequenceNotFound, IssueNumbers(NewYearsEve, "unknown").Status);
        Assert.Equal(CommandStatus.ConfigurationMismatch, _driver.Apply(new CreateSequenceCommand("invoices")).Status);
        Assert.Equal(CommandStatus.Ok, CreateRegister().Status);
        Assert.Equal(CommandStatus.ConfigurationMismatch, CreateRegister(chronological: true).Status);
    }

    [Fact]
    public void Restored_register_resumes_after_used_numbers_and_lists_the_lost_ones()
    {
        IssueNumbers(NewYearsEve, count: 2);
        var state = _driver.State.Reload();
        state.PrepareForRestoredCluster([1, 2, 3], 1_800_000_000_000);
        var restored = new StateMachineDriver(state);
        Assert.Equal(
            CommandStatus.SequenceSuspended,
            restored.Apply(new IssueNumbersCommand("invoices", NewYearsEve)).Status
        );

        Assert.Equal(
            CommandStatus.Ok,
            restored.Apply(Resume.After("invoices", "INV-2026-00004", "INV-2027-00001")).Status
        );
        Assert.Equal(
            "INV-2026-00005",
            FormatFirstIssuedNumber(restored.Apply(new IssueNumbersCommand("invoices", NewYearsEve)))
        );
        Assert.Equal(
            "INV-2027-00002",
            FormatFirstIssuedNumber(restored.Apply(new IssueNumbersCommand("invoices", NewYearsDay)))
        );
        Assert.Equal(
            [
                ("INV-2026-00002", true),
                ("INV-2026-00003", false),
                ("INV-2026-00004", false),
                ("INV-2026-00005", true),
                ("INV-2027-00001", false),
                ("INV-2027-00002", true),
            ],
            ReadInvoiceNumbers(restored)
                .Skip(1)
                .Select(number => (number.FormattedNumber, number.DocumentDate is not null))
        );
        restored.State.CreateSnapshot().VerifyContentHash();
    }

    [Fact]
    public void Paging_fails_if_numbers_are_trimmed_between_pages()
    {
        IssueNumbers(NewYearsEve, count: 5);
        var first = _driver
            .State.Registers.ReadPage("invoices", new RegisterQuery(), default, _driver.State.Position, limit: 3)
            .Page!;
        _driver.CloseAndTrim("invoices", "2026");
        Assert.Equal(
            CommandStatus.RegisterChanged,
            _driver
                .State.Registers.ReadPage(
                    "invoices",
                    new RegisterQuery(),
                    first.NextCursor,
                    _driver.State.Position,
                    limit: 3
                )
                .Status
        );
    }

    [Fact]
    public void Pages_reflect_the_register_as_of_the_first_page()
    {
        IssueNumbers(NewYearsEve, count: 5);
        var first = _driver
            .State.Registers.ReadPage("invoices", new RegisterQuery(), default, _driver.State.Position, limit: 3)
            .Page!;
        IssueNumbers(NewYearsEve);
        IssueNumbers(NewYearsDay);
        VoidNumber("INV-2026-00005");
        var rest = _driver
            .State.Registers.ReadPage(
                "invoices",
                new RegisterQuery(),
                first.NextCursor,
                _driver.State.Position,
                limit: 100
            )
            .Page!;
        Assert.Equal([1, 2, 3, 4, 5], first.Numbers.Concat(rest.Numbers).Select(number => number.Id));
        Assert.Null(rest.Numbers[^1].VoidReason);
        Assert.Equal(
            [3, 4],
            ReadInvoiceNumbers(query: new RegisterQuery("2026", FromId: 3, ToId: 4)).Select(number => number.Id)
        );
        Assert.Equal(
            ["INV-2027-00001"],
            ReadInvoiceNumbers(query: new RegisterQuery(FromDate: NewYearsDay)).Select(number => number.FormattedNumber)
        );
    }

    internal static List<IssuedNumberDescription> ReadAllNumbers(
        OrdoState state,
        string name,
        RegisterQuery? query = null,
        int limit = 7
    )
    {
        var (numbers, cursor) = (new List<IssuedNumberDescription>(), default(RegisterCursor));
        while (
            state.Registers.ReadPage(name, query ?? new RegisterQuery(), cursor, state.Position, limit).Page is { } page
        )
        {
            numbers.AddRange(page.Numbers);
            cursor = page.NextCursor;
            if (page.IsLastPage)
            {
                break;
            }
        }

        return numbers;
    }

    private List<IssuedNumberDescription> ReadInvoiceNumbers(
        StateMachineDriver? driver = null,
        RegisterQuery? query = null
    ) => ReadAllNumbers((driver ?? _driver).State, "invoices", query);

    private CommandResult CreateRegister(string name = "invoices", bool chronological = false) =>
        _driver.Apply(
            new CreateRegisterCommand(name, "INV-{yyyy}-{id:00000}", new PeriodRule(PeriodKind.Year), chronological)
        );

    private CommandResult IssueNumbers(DateOnly date, string name = "invoices", int count = 1, string? key = null) =>
        _driver.Apply(new IssueNumbersCommand(name, date, count, key));

    private CommandResult VoidNumber(string number) =>
        _driver.Apply(new VoidNumberCommand("invoices", number, "paper jam"));

    private static string FormatFirstIssuedNumber(CommandResult result) =>
        result.Ids.Template!.Format(result.Ids.FirstId);

    private static IEnumerable<string> FormatIssuedNumbers(CommandResult result)
    {
        for (var id = result.Ids.FirstId; id <= result.Ids.LastId; id++)
        {
            yield return result.Ids.Template!.Format(id);
        }
    }
}
