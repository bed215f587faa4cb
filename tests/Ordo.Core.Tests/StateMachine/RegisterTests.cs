namespace Ordo.StateMachine.Tests;

/// <summary>Numbers of documents: each in the period of its date, and every one accounted for.</summary>
public sealed class RegisterTests
{
    private static readonly DateOnly LastDay = new(2026, 12, 31);
    private static readonly DateOnly NewYear = new(2027, 1, 1);

    private readonly Driver _driver = new();

    public RegisterTests()
    {
        _driver.Apply(new RaiseLevelCommand(FeatureLevel.Registers));
        Create();
    }

    [Fact]
    public void Each_year_counts_from_its_start_whatever_order_the_documents_come_in()
    {
        Assert.Equal(
            ["INV-2026-00001", "INV-2027-00001", "INV-2026-00002", "INV-2027-00002"],
            new[] { LastDay, NewYear, LastDay, NewYear }.Select(date => Text(Issue(date)))
        );
        Assert.Equal(["INV-2026-00003", "INV-2026-00004"], Texts(Issue(LastDay, count: 2)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_format_applies_whether_or_not_the_register_was_read(bool isRead)
    {
        Issue(LastDay.AddDays(-1));
        Issue(LastDay);
        Void("INV-2026-00001");
        Void("INV-2026-00002");
        Assert.Equal(CommandStatus.Ok, _driver.Apply(new SetFormatCommand("invoices", "B-{yyyy}-{id:000}")).Status);
        if (isRead)
        {
            Register();
        }

        Assert.Equal("B-2026-003", Text(Issue(LastDay)));
    }

    [Fact]
    public void A_key_gets_its_first_answer_whatever_date_it_sends()
    {
        var first = Issue(LastDay, key: "order-1");
        var again = Issue(NewYear, key: "order-1");
        Assert.Equal(first, again with { KeyRepeated = false });
        Assert.True(again.KeyRepeated);
        Assert.Equal(CommandStatus.KeyReused, Issue(LastDay, key: "order-1", count: 2).Status);
    }

    [Fact]
    public void Chronological_numbers_are_never_dated_before_their_predecessor()
    {
        Create("receipts", chronological: true);
        Assert.Equal(LastDay, Issue(LastDay, "receipts").Form!.Date);
        Assert.Equal(LastDay, Issue(LastDay.AddDays(-3), "receipts").Form!.Date);
        Assert.Equal(NewYear, Issue(NewYear, "receipts").Form!.Date);
        Assert.Equal("INV-2026-00003", Text(Issue(LastDay.AddDays(-3), "receipts"))); // Its predecessor is of the same year.
        Assert.Equal(LastDay.AddDays(-3), Issue(LastDay.AddDays(-3)).Form!.Date);
    }

    [Fact]
    public void A_closed_period_gives_no_number_and_says_since_when()
    {
        Issue(LastDay, key: "before");
        _driver.ClockMs = 5000;
        Assert.Equal(CommandStatus.Ok, _driver.Apply(new ClosePeriodCommand("invoices", "2026")).Status);
        var refused = Issue(LastDay);
        Assert.Equal((CommandStatus.PeriodClosed, 5000), (refused.Status, refused.KeyExpiresMs));
        Assert.Equal(CommandStatus.Ok, Issue(LastDay, key: "before").Status); // It has its number.
        Assert.Equal("INV-2027-00001", Text(Issue(NewYear)));
        _driver.Apply(new ClosePeriodCommand("invoices", "2026", IsClosed: false));
        Assert.Equal("INV-2026-00002", Text(Issue(LastDay)));
        Assert.Equal(CommandStatus.NoPeriod, _driver.Apply(new ClosePeriodCommand("invoices", "2026-12")).Status);
    }

    [Fact]
    public void A_changed_format_counts_from_the_next_period()
    {
        Issue(LastDay);
        Assert.Equal(CommandStatus.Ok, _driver.Apply(new SetFormatCommand("invoices", "RE-{yyyy}-{id}")).Status);
        Assert.Equal(["INV-2026-00002", "RE-2027-1"], new[] { LastDay, NewYear }.Select(date => Text(Issue(date))));
        Assert.Equal(
            CommandStatus.FormatsClash,
            _driver.Apply(new SetFormatCommand("invoices", "RE-{id}-{yyyy}")).Status
        );
        Assert.Equal(CommandStatus.BadFormat, _driver.Apply(new SetFormatCommand("invoices", "RE-{id}")).Status);
        Assert.Equal(["", "2027"], _driver.State.Registers.Describe("invoices")!.Formats.Select(format => format.From));
    }

    [Fact]
    public void A_format_without_numbers_can_be_mended_at_once()
    {
        _driver.Apply(new SetFormatCommand("invoices", "RE-{yyyy}-{id}"));
        Assert.Equal("RE-2026-1", Text(Issue(LastDay)));
    }

    [Fact]
    public void A_period_can_begin_where_another_counter_ended()
    {
        _driver.Apply(
            new CreateRegisterCommand(
                "moved",
                "INV-{yyyy}-{id:00000}",
                new PeriodRule(PeriodKind.Year),
                Starts: new Dictionary<string, long> { ["2026"] = 1236 }
            )
        );
        Assert.Equal(
            ["INV-2026-01236", "INV-2027-00001"],
            new[] { LastDay, NewYear }.Select(date => Text(Issue(date, "moved")))
        );
    }

    [Fact]
    public void A_void_number_is_never_given_again_not_even_to_its_key()
    {
        Issue(LastDay, key: "order-1");
        var session = _driver.OpenSession();
        var asked = new IssueCommand("invoices", LastDay);
        _driver.Apply(asked, new SessionPlace(session, 1, 1));
        Assert.Equal("INV-2026-00001", Text(Void("INV-2026-00001")));
        Assert.Equal((CommandStatus.NumberVoid, 1), (Void("1").Status, Void("1").First));
        var refused = Issue(LastDay, key: "order-1");
        Assert.Equal((CommandStatus.NumberVoid, "INV-2026-00001"), (refused.Status, Text(refused)));

        Void("INV-2026-00002");
        Assert.Equal(CommandStatus.NumberVoid, _driver.Apply(asked, new SessionPlace(session, 1, 1)).Status);
        Assert.Equal("INV-2026-00003", Text(Issue(LastDay)));
        Assert.Equal(["paper jam", "paper jam", null], Register().Select(number => number.Reason));
    }

    [Fact]
    public void A_void_number_says_nothing_of_one_that_its_key_got_later()
    {
        Issue(LastDay, key: "monthly");
        _driver.TimeMs += 8 * Driver.Day;
        Assert.Equal("INV-2026-00002", Text(Issue(LastDay, key: "monthly")));
        Void("INV-2026-00001");
        Assert.Equal(CommandStatus.Ok, Issue(LastDay, key: "monthly").Status);
    }

    [Fact]
    public void A_number_that_was_mistyped_holds_up_nothing_once_it_is_void()
    {
        Create("receipts", chronological: true);
        Issue(new DateOnly(2026, 1, 5), "receipts");
        Issue(LastDay, "receipts");
        Issue(new DateOnly(2062, 1, 6), "receipts");
        foreach (var mistyped in new[] { "INV-2026-00002", "INV-2062-00001" })
        {
            _driver.Apply(new VoidNumberCommand("receipts", mistyped, "a wrong date"));
        }

        Assert.Equal(new DateOnly(2026, 1, 6), Issue(new DateOnly(2026, 1, 6), "receipts").Form!.Date);
        _driver.Apply(new SetFormatCommand("receipts", "R{yyyy}-{id}"));
        Assert.Equal("R2027-1", Text(Issue(NewYear, "receipts")));
    }

    [Theory]
    [InlineData("INV-2026-00003", CommandStatus.NoNumber)]
    [InlineData("INV-2026-1", CommandStatus.NoNumber)]
    [InlineData("INV-2028-00001", CommandStatus.NoNumber)]
    [InlineData("2", CommandStatus.Ok)]
    [InlineData("1", CommandStatus.NumberAmbiguous)]
    [InlineData("invoice", CommandStatus.NoNumber)]
    public void Only_a_number_that_was_given_can_be_void(string number, CommandStatus status)
    {
        Issue(LastDay, count: 2);
        Issue(NewYear);
        Assert.Equal(status, Void(number).Status);
    }

    [Fact]
    public void An_archive_removes_what_was_in_it_and_nothing_that_changed_since()
    {
        Issue(LastDay, count: 3, key: "k");
        var archived = _driver.State.Position;
        Issue(LastDay);
        Assert.Equal(3, _driver.Apply(new ArchiveCommand("invoices", "", archived)).Last);
        Assert.Equal(0, _driver.Apply(new ArchiveCommand("invoices", "", archived)).Last);
        Assert.Equal(["INV-2026-00004"], Register().Select(number => number.Text));
        Assert.Equal(CommandStatus.NumberArchived, Void("INV-2026-00002").Status);
        Assert.Equal("INV-2026-00001", Text(Issue(LastDay, key: "k", count: 3)));

        archived = _driver.State.Position;
        Void("INV-2026-00004");
        Assert.Equal(
            CommandStatus.RegisterChanged,
            _driver.Apply(new ArchiveCommand("invoices", "2026", archived)).Status
        );
        Assert.Equal(1, _driver.Apply(new ArchiveCommand("invoices", "2026", _driver.State.Position)).Last);
        Assert.Equal(0, _driver.State.Registers.Count);
    }

    [Fact]
    public void A_sequence_with_numbers_is_removed_once_they_are_archived()
    {
        Issue(LastDay);
        Assert.Equal(CommandStatus.RegisterKept, _driver.Apply(new RemoveSequenceCommand("invoices")).Status);
        _driver.Apply(new ArchiveCommand("invoices", "", _driver.State.Position));
        Assert.Equal(CommandStatus.Ok, _driver.Apply(new RemoveSequenceCommand("invoices")).Status);
        _driver.State.Capture().Verify();
    }

    [Fact]
    public void A_period_can_be_used_up_archived_and_loaded()
    {
        _driver.Apply(
            new CreateRegisterCommand("last", "{id}", new PeriodRule(PeriodKind.None), Start: long.MaxValue - 2)
        );
        Assert.Equal(CommandStatus.Exhausted, Issue(LastDay, "last", count: 3).Status);
        Assert.Equal(long.MaxValue - 1, Issue(LastDay, "last", count: 2).Last);
        Assert.Equal(CommandStatus.Exhausted, Issue(LastDay, "last").Status);
        _driver.Apply(new ArchiveCommand("last", "", _driver.State.Position));
        Assert.Equal(_driver.State.Hash, Images.Restore(_driver.State.Image()).Hash);
    }

    [Fact]
    public void Whoever_creates_it_again_with_another_start_hears_that_it_differs()
    {
        var starts = new CreateRegisterCommand(
            "invoices",
            "INV-{yyyy}-{id:00000}",
            new PeriodRule(PeriodKind.Year),
            Starts: new Dictionary<string, long> { ["2026"] = 1236 }
        );
        Assert.Equal(CommandStatus.Differs, _driver.Apply(starts).Status);
        Assert.Equal(CommandStatus.Ok, _driver.Apply(starts with { Name = "moved" }).Status);
        Assert.Equal(
            (CommandStatus.Ok, true),
            (
                _driver.Apply(starts with { Name = "moved" }).Status,
                _driver.Apply(starts with { Name = "moved" }).Existed
            )
        );
    }

    [Fact]
    public void Ids_and_numbers_do_not_mix()
    {
        _driver.Next("plain");
        Assert.Equal(CommandStatus.NoRegister, Issue(LastDay, "plain").Status);
        Assert.Equal(CommandStatus.DateMissing, _driver.Next("invoices").Status);
        Assert.Equal(CommandStatus.NotFound, Issue(LastDay, "unknown").Status);
        Assert.Equal(CommandStatus.Differs, _driver.Apply(new CreateSequenceCommand("invoices")).Status);
        Assert.Equal(CommandStatus.Ok, Create().Status);
        Assert.Equal(CommandStatus.Differs, Create(chronological: true).Status);
    }

    [Fact]
    public void A_full_register_refuses_and_an_archive_makes_room()
    {
        var driver = new Driver(new StateLimits { MaxNumbers = 3 });
        driver.Apply(new RaiseLevelCommand(FeatureLevel.Registers));
        driver.Apply(new CreateRegisterCommand("a", "{id}", new PeriodRule(PeriodKind.None)));
        driver.Apply(new IssueCommand("a", LastDay, 3));
        var held = driver.State.Held();
        Assert.Equal(CommandStatus.RegistersFull, driver.Apply(new IssueCommand("a", LastDay)).Status);
        Assert.Equal(held, driver.State.Held());
        driver.Apply(new ArchiveCommand("a", "", driver.State.Position));
        Assert.Equal(4, driver.Apply(new IssueCommand("a", LastDay)).First);
    }

    [Fact]
    public void A_restored_cluster_goes_on_above_the_numbers_in_use_and_accounts_for_those_it_forgot()
    {
        Issue(LastDay, count: 2);
        var state = Images.Restore(_driver.State.Image());
        state.BeginAnew([1, 2, 3], 1_800_000_000_000);
        var restored = new Driver(state);
        Assert.Equal(CommandStatus.Restored, restored.Apply(new IssueCommand("invoices", LastDay)).Status);
        Assert.Equal(CommandStatus.NoNumber, restored.Apply(new ReleaseCommand("invoices", Above: 4)).Status);
        restored.Apply(new ReleaseCommand("", Advance: 10)); // Nobody wants numbers to be left out of a register.
        Assert.Equal(CommandStatus.Restored, restored.Apply(new IssueCommand("invoices", LastDay)).Status);

        Assert.Equal(
            CommandStatus.Ok,
            restored.Apply(new ReleaseCommand("invoices") { Numbers = ["INV-2026-00004", "INV-2027-00001"] }).Status
        );
        Assert.Equal("INV-2026-00005", Text(restored.Apply(new IssueCommand("invoices", LastDay))));
        Assert.Equal("INV-2027-00002", Text(restored.Apply(new IssueCommand("invoices", NewYear))));
        Assert.Equal(
            [
                ("INV-2026-00002", true),
                ("INV-2026-00003", false),
                ("INV-2026-00004", false),
                ("INV-2026-00005", true),
                ("INV-2027-00001", false),
                ("INV-2027-00002", true),
            ],
            Register(restored).Skip(1).Select(number => (number.Text, number.Date is not null))
        );
        restored.State.Capture().Verify();
    }

    [Fact]
    public void Periods_that_nobody_names_after_a_restore_give_nothing_until_somebody_does()
    {
        Issue(LastDay);
        Issue(NewYear);
        var state = Images.Restore(_driver.State.Image());
        state.BeginAnew([1, 2, 3], 1_800_000_000_000);
        var restored = new Driver(state);
        restored.Apply(new ReleaseCommand("invoices") { Numbers = ["INV-2026-00003"] });
        Assert.Equal("INV-2026-00004", Text(restored.Apply(new IssueCommand("invoices", LastDay))));
        Assert.Equal(CommandStatus.Restored, restored.Apply(new IssueCommand("invoices", NewYear)).Status);
        restored.Apply(new ReleaseCommand("invoices") { Numbers = ["INV-2027-00002"] });
        Assert.Equal("INV-2027-00003", Text(restored.Apply(new IssueCommand("invoices", NewYear))));
        Assert.Equal("INV-2026-00005", Text(restored.Apply(new IssueCommand("invoices", LastDay))));
    }

    [Fact]
    public void Forgotten_numbers_look_like_the_last_one_and_many_of_them_are_left_out_where_all_is_archived()
    {
        var driver = new Driver(new StateLimits { MaxNumbers = 100 });
        driver.Apply(new RaiseLevelCommand(FeatureLevel.Registers));
        driver.Apply(new CreateRegisterCommand("a", "T{yyyy}-{id:000}", new PeriodRule(PeriodKind.None)));
        driver.Apply(new IssueCommand("a", LastDay));
        Assert.Equal(CommandStatus.Ok, driver.State.Release(new ReleaseCommand("a") { Numbers = ["T2026-003"] }));
        Assert.Equal(["T2026-001", "T2026-002", "T2026-003"], Read(driver.State, "a").Select(number => number.Text));
        Assert.Equal(
            CommandStatus.RegistersFull,
            driver.State.Release(new ReleaseCommand("a") { Numbers = ["T2026-3000"] })
        );
        driver.Apply(new ArchiveCommand("a", "", driver.State.Position));
        Assert.Equal(CommandStatus.Ok, driver.State.Release(new ReleaseCommand("a") { Numbers = ["T2026-3000"] }));
        Assert.Equal("T2026-3001", Text(driver.Apply(new IssueCommand("a", LastDay))));
        driver.State.Capture().Verify();
    }

    [Fact]
    public void A_register_from_which_numbers_go_meanwhile_is_not_read_on()
    {
        Issue(LastDay, count: 5);
        var first = _driver
            .State.Registers.Read("invoices", new RegisterQuery(), default, _driver.State.Position, limit: 3)
            .Page!;
        _driver.Apply(new ArchiveCommand("invoices", "", _driver.State.Position));
        Assert.Equal(
            CommandStatus.RegisterChanged,
            _driver
                .State.Registers.Read("invoices", new RegisterQuery(), first.Next, _driver.State.Position, limit: 3)
                .Status
        );
    }

    [Fact]
    public void The_register_is_read_in_pages_as_it_was_when_the_first_was_read()
    {
        Issue(LastDay, count: 5);
        var first = _driver
            .State.Registers.Read("invoices", new RegisterQuery(), default, _driver.State.Position, limit: 3)
            .Page!;
        Issue(LastDay);
        Issue(NewYear);
        Void("INV-2026-00005");
        var rest = _driver
            .State.Registers.Read("invoices", new RegisterQuery(), first.Next, _driver.State.Position, limit: 100)
            .Page!;
        Assert.Equal([1, 2, 3, 4, 5], first.Numbers.Concat(rest.Numbers).Select(number => number.Id));
        Assert.Null(rest.Numbers[^1].Reason);
        Assert.Equal(
            [3, 4],
            Register(query: new RegisterQuery("2026", FromId: 3, ToId: 4)).Select(number => number.Id)
        );
        Assert.Equal(
            ["INV-2027-00001"],
            Register(query: new RegisterQuery(FromDate: NewYear)).Select(number => number.Text)
        );
    }

    internal static List<NumberView> Read(OrdoState state, string name, RegisterQuery? query = null)
    {
        var (numbers, place) = (new List<NumberView>(), default(RegisterPlace));
        while (
            state.Registers.Read(name, query ?? new RegisterQuery(), place, state.Position, limit: 7).Page is { } page
        )
        {
            numbers.AddRange(page.Numbers);
            place = page.Next;
            if (page.IsLast)
            {
                break;
            }
        }

        return numbers;
    }

    private List<NumberView> Register(Driver? driver = null, RegisterQuery? query = null) =>
        Read((driver ?? _driver).State, "invoices", query);

    private CommandResult Create(string name = "invoices", bool chronological = false) =>
        _driver.Apply(
            new CreateRegisterCommand(name, "INV-{yyyy}-{id:00000}", new PeriodRule(PeriodKind.Year), chronological)
        );

    private CommandResult Issue(DateOnly date, string name = "invoices", int count = 1, string? key = null) =>
        _driver.Apply(new IssueCommand(name, date, count, key));

    private CommandResult Void(string number) => _driver.Apply(new VoidNumberCommand("invoices", number, "paper jam"));

    private static string Text(CommandResult result) => result.Form!.TextOf(result.First);

    private static IEnumerable<string> Texts(CommandResult result)
    {
        for (var id = result.First; id <= result.Last; id++)
        {
            yield return result.Form!.TextOf(id);
        }
    }
}
