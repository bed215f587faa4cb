namespace Ordo.StateMachine.Tests;

/// <summary>Tests how history is deleted, and that lost items are noticed.</summary>
public sealed class HistoryTests
{
    private static readonly CreateRegisterCommand Create = new("r", "{yyyy}-{id}", new PeriodRule(PeriodKind.Year));

    private readonly StateMachineDriver _driver = new();

    public HistoryTests() => Require(Create);

    private OrdoState State => _driver.State;

    [Fact]
    public void A_trim_needs_closed_periods_whose_keys_are_past_their_retention()
    {
        var trim = new TrimRegisterCommand("r", "2026");
        Require(Issue(2025));
        var expiresAtMs = Require(Issue(2026, "k")).Ids.KeyRetentionEndsAtMs;
        Require(new ClosePeriodCommand("r", "2026"));
        Assert.Equal(new RetainedPeriod("2025", 0), Require(trim, CommandStatus.PeriodNotClosed).Payload);

        Require(new ClosePeriodCommand("r", "2025"));
        Require(new SetKeyRetentionCommand("r", IdempotencyKeyRules.MinRetentionMs));
        _driver.ClusterTimeMs = expiresAtMs - 1;
        Assert.Equal(new RetainedPeriod("2026", expiresAtMs), Require(trim, CommandStatus.KeysStillRetained).Payload);

        _driver.ClusterTimeMs++;
        Assert.Equal(new TrimmedRegister(2), Require(trim).Payload);
        Assert.Equal(new TrimmedRegister(0), Require(trim).Payload);
        Assert.Equal(0, State.Quotas.Disk.UsedBytes);
    }

    [Fact]
    public void A_trimmed_period_keeps_its_format_and_never_issues_again()
    {
        var request = new SessionRequestId(_driver.OpenSession(), 1, 1);
        _driver.Apply(Issue(2026), request);
        Require(new ClosePeriodCommand("r", "2026"));
        Require(new TrimRegisterCommand("r", "2062"));

        Assert.Equal(CommandStatus.ResponseDiscarded, _driver.Apply(Issue(2026), request).Status);
        Require(new ClosePeriodCommand("r", "2026", IsClosed: false), CommandStatus.PeriodTrimmed);
        Require(new ChangeFormatCommand("r", "R{yyyy}-{id}", "2026"), CommandStatus.FormatImmutable);
        Require(Issue(2026), CommandStatus.PeriodTrimmed);
        Require(Issue(2025), CommandStatus.PeriodTrimmed);
        Require(Resume.After("r", "2026-9"));
        Assert.Equal("2026-1", State.Registers.Summarize("r")?.LastNumber);
        Assert.Equal(0, State.HistoryCounts.Records);
        Require(Issue(2027));
    }

    [Fact]
    public void A_recreated_register_sees_no_entry_void_key_or_cursor_of_its_predecessor()
    {
        Require(Issue(2026, "k") with { Count = 3 });
        Require(new VoidNumberCommand("r", "2026-1", "unused"));
        var cursor = State.Registers.ReadPage("r", new(), default, State.Position, limit: 1).Page!.NextCursor;
        Require(new DeleteSequenceCommand("r", Purge: true), CommandStatus.RegisterNotEmpty);
        Require(new ClosePeriodCommand("r", "2026"));
        Require(new DeleteSequenceCommand("r"), CommandStatus.RegisterNotEmpty);
        Require(new DeleteSequenceCommand("r", Purge: true));
        Require(Create);

        Require(Issue(2026, "other"));
        Assert.Equal(2, Require(Issue(2026, "k")).Ids.FirstId);
        Require(new VoidNumberCommand("r", "2026-2", "new"));
        Assert.Equal([null, "new"], RegisterTests.ReadAllNumbers(State, "r").Select(number => number.VoidReason));
        Assert.Equal(
            CommandStatus.RegisterChanged,
            State.Registers.ReadPage("r", new(), cursor, State.Position, limit: 1).Status
        );
        State.VerifyHistory();
    }

    [Fact]
    public void Expiring_keys_affects_one_sequence_or_topic_and_never_a_register()
    {
        Command[] requests =
        [
            new NextIdsCommand("a", IdempotencyKey: "k"),
            new PublishCommand("a", [new MessageContent(default)], IdempotencyKey: "k"),
            Issue(2026, "k"),
        ];
        Array.ForEach(requests, request => Require(request));
        Require(new ExpireSequenceKeysCommand("r"), CommandStatus.KeysArePermanent);

        Require(new ExpireSequenceKeysCommand("a"));
        Assert.Equal([false, true, true], Array.ConvertAll(requests, request => Require(request).IsReplayed));

        Require(new ExpireTopicKeysCommand("a"));
        Assert.Equal([true, false, true], Array.ConvertAll(requests, request => Require(request).IsReplayed));
    }

    [Fact]
    public void Closing_and_trimming_need_no_space()
    {
        Require(Create with { RegisterName = "s", FormatPattern = "{series}-{yyyy}-{id}" });
        Require(Issue(2026) with { RegisterName = "s", Series = "A" });
        Require(new SetBudgetsCommand(MemoryBytes: 0, DiskBytes: 0));

        _driver.CloseAndTrim("s", "2026");

        Assert.Equal(0, State.Quotas.Disk.UsedBytes);
    }

    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    public void A_missing_entry_fails_retries_and_pages(ulong id)
    {
        Require(Issue(2026, "k1"));
        Require(Issue(2026, "k2"));
        State.ReplaceHistory(State.CopyHistory((_, item) => item.Key.Offset != id));

        Assert.Throws<HistoryReadException>(() => RegisterTests.ReadAllNumbers(State, "r"));
        Assert.Throws<HistoryReadException>(() =>
            RegisterTests.ReadAllNumbers(State, "r", new() { IsDescending = true })
        );
        Assert.Throws<HistoryReadException>(() => _driver.Apply(Issue(2026, $"k{id}")));
    }

    [Theory]
    [InlineData(HistoryTable.ExpiringKeys, 0)]
    [InlineData(HistoryTable.PermanentKeys, 0)]
    [InlineData(HistoryTable.Records, 0)] // The entry.
    [InlineData(HistoryTable.Records, 1)] // The void.
    public void A_malformed_item_fails_a_retry(HistoryTable table, int index)
    {
        Command request =
            table == HistoryTable.ExpiringKeys ? new NextIdsCommand("a", IdempotencyKey: "k") : Issue(2026, "k");
        Require(request);
        _driver.Apply(new VoidNumberCommand("r", "2026-1", "unused"));
        var item = State.History.Reader.ReadAll(table).ElementAt(index);
        var store = State.CopyHistory((_, _) => true);

        // An unfinished varint is no valid optional field either.
        store.Add(table, item with { Value = (byte[])[.. item.Value.Span, 0x80] });
        State.ReplaceHistory(store);

        Assert.Throws<HistoryReadException>(() => _driver.Apply(request));
    }

    [Theory]
    [InlineData(HistoryTable.Records)]
    [InlineData(HistoryTable.PermanentKeys)]
    [InlineData(HistoryTable.ExpiringKeys)]
    [InlineData(HistoryTable.Messages)]
    public void Verification_finds_a_lost_or_changed_item(HistoryTable damaged)
    {
        Require(new NextIdsCommand("a", IdempotencyKey: "k"));
        Require(Issue(2026, "k"));
        Require(new PublishCommand("t", [new MessageContent(default)]));
        var item = State.History.Reader.ReadAll(damaged).Single();
        var store = State.CopyHistory((table, _) => table != damaged);
        State.ReplaceHistory(store);
        Assert.Throws<HistoryReadException>(() => State.VerifyHistory());

        store.Add(damaged, item with { Value = new byte[item.Value.Length] });
        Assert.Throws<HistoryReadException>(() => State.VerifyHistory());

        store.Add(damaged, item);
        State.VerifyHistory();
    }

    [Fact]
    public void Verification_accepts_keys_that_expire_are_dropped_and_are_used_again()
    {
        Require(new CreateSequenceCommand("a"));
        for (var step = 0; step < 1000; step++)
        {
            // The retention cycles from a second to 24 days, so buckets of all lengths overlap.
            Require(new SetKeyRetentionCommand("a", IdempotencyKeyRules.MinRetentionMs << (step % 22)));
            _driver.ClusterTimeMs += 3L << (step % 27);
            Require(new NextIdsCommand("a", IdempotencyKey: $"{step % 41}"));
            State.VerifyHistory();

            State.ReplaceHistory(
                State.CopyHistory(
                    (table, item) => table != HistoryTable.ExpiringKeys || item.Stamp > State.ClusterTimeMs
                )
            );
            State.VerifyHistory();
        }
    }

    private static IssueNumbersCommand Issue(int year, string? key = null) =>
        new("r", new DateOnly(year, 3, 1), IdempotencyKey: key);

    private CommandResult Require(Command command, CommandStatus expected = CommandStatus.Ok)
    {
        var result = _driver.Apply(command);
        Assert.Equal(expected, result.Status);
        return result;
    }
}
