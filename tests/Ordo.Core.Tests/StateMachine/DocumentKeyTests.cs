namespace Ordo.StateMachine.Tests;

/// <summary>Tests that a document's key lasts as long as its register entry.</summary>
public sealed class DocumentKeyTests
{
    private const long RetentionMs = IdempotencyKeyRules.DefaultRetentionMs;

    private static readonly DateOnly March = new(2026, 3, 1);

    private StateMachineDriver _driver = CreateDriver(FeatureLevel.Second);

    [Fact]
    public void A_retry_gets_its_number_years_after_the_retention()
    {
        var first = Issue("order-1", March);
        _driver.ClusterTimeMs += 3 * 365 * StateMachineDriver.DayMs;
        _driver = _driver.Restart();

        var retry = Issue("order-1", March);

        Assert.Equal(first with { Replay = ReplaySource.IdempotencyKey }, retry);
        Assert.Equal(0, _driver.State.HistoryCounts.ExpiringKeys);
    }

    [Fact]
    public void Another_date_is_rejected_with_the_stored_number_and_date()
    {
        _driver = CreateDriver(FeatureLevel.Initial);
        var first = Issue("order-1", March);
        _driver.Apply(new RaiseFeatureLevelCommand(FeatureLevel.Second));

        var rejection = CommandResult.FromStatus(CommandStatus.IdempotencyKeyReused, first.Ids);
        Assert.Equal(rejection, Issue("order-1", March.AddDays(1)));
        Assert.Equal(rejection, Issue("order-1", March.AddDays(-1)));
        Assert.Equal(rejection, Issue("order-1", March.AddYears(1)));
        Assert.Equal(first with { Replay = ReplaySource.IdempotencyKey }, Issue("order-1", March));
        Assert.Equal(2, Issue("order-2", March).Ids.FirstId);
    }

    [Fact]
    public void Another_date_finds_no_stored_result_behind_a_stale_fence()
    {
        var request = new IssueNumbersCommand("invoices", March, IdempotencyKey: "order-1");
        _driver.Apply(request);
        var fenced = request with { Fence = new CommandFence("lost", 1) };
        var nextDay = fenced with { DocumentDate = March.AddDays(1) };

        Assert.Equal(CommandStatus.Ok, _driver.Apply(fenced).Status);
        Assert.Equal(CommandStatus.StaleFencingToken, _driver.Apply(nextDay).Status);
        Assert.False(_driver.State.TryFindStoredResult(sessionRequestId: null, nextDay, Principal.System, out _));
    }

    [Fact]
    public void A_rejection_never_offers_a_void_number_even_if_a_session_has_stored_it()
    {
        var request = new IssueNumbersCommand("invoices", March, Count: 2, "order-1");
        var ids = _driver.Apply(request).Ids;
        var nextDay = request with { DocumentDate = March.AddDays(1), Count = 1 };
        var group = new NextGroupCommand([nextDay, nextDay with { IdempotencyKey = "order-2" }]);
        var session = _driver.OpenSession();
        AssertPayloadInSession(ids);

        _driver.Apply(new VoidNumberCommand("invoices", "INV-2026-2", "unused"));
        _driver = _driver.Restart();

        var withheld = new ReusedIdempotencyKey(ids.KeyRetentionEndsAtMs);
        Assert.Equal(withheld.ToResult(), _driver.Apply(nextDay));
        AssertPayloadInSession(withheld);

        void AssertPayloadInSession(ResultPayload expected)
        {
            var alone = _driver.Apply(nextDay, new SessionRequestId(session, 1, 1));
            var merged = _driver.Apply(group, new SessionRequestId(session, 2, 1)).GetPayload<GroupResults>();
            Assert.Equal(expected, alone.Payload);
            Assert.Equal(expected, merged.Results[0].Payload);
        }
    }

    [Fact]
    public void At_feature_level_1_another_date_is_a_retry_during_the_retention()
    {
        _driver = CreateDriver(FeatureLevel.Initial);
        var first = Issue("order-1", March);
        _driver.ClusterTimeMs += RetentionMs - 1;
        Assert.Equal(first.Ids, Issue("order-1", March.AddDays(1)).Ids);

        _driver.ClusterTimeMs++;

        var reused = new ReusedIdempotencyKey(first.Ids.KeyRetentionEndsAtMs, "INV-2026-1");
        Assert.Equal(reused, Issue("order-1", March.AddDays(1)).Payload);
        Assert.Equal(reused, Issue("order-1", March.AddDays(-1)).Payload);
        Assert.Equal(reused, Issue("order-1", March.AddYears(1)).Payload);
    }

    [Theory]
    [InlineData(FeatureLevel.Initial, RetentionMs)]
    [InlineData(FeatureLevel.Second, 0)]
    public void A_date_that_a_chronological_register_has_moved_forward_is_still_a_retry(int level, long delayMs)
    {
        _driver = CreateDriver(level);
        Issue("order-1", March, "dated");
        var moved = Issue("order-2", March.AddDays(-9), "dated");
        _driver.ClusterTimeMs += delayMs;

        Assert.Equal(moved.Ids, Issue("order-2", March.AddDays(-9), "dated").Ids);
        Assert.Equal(CommandStatus.IdempotencyKeyReused, Issue("order-2", March.AddDays(1), "dated").Status);
        Assert.Equal(CommandStatus.IdempotencyKeyReused, Issue("order-2", March.AddYears(-1), "dated").Status);
    }

    [Fact]
    public void Another_series_is_rejected_with_the_number()
    {
        _driver.Apply(new IssueNumbersCommand("receipts", March, IdempotencyKey: "order-1", Series: "north"));
        var other = new IssueNumbersCommand("receipts", March, IdempotencyKey: "order-1", Series: "south");
        var result = _driver.Apply(other);
        Assert.Equal(CommandStatus.IdempotencyKeyReused, result.Status);
        Assert.Equal("north-2026-1", result.Ids.Template!.Format(result.Ids.FirstId));
    }

    [Fact]
    public void The_numbers_of_a_key_can_be_looked_up()
    {
        Issue("order-1", March);
        var ids = _driver.Apply(new IssueNumbersCommand("invoices", March, Count: 2, "order-2")).Ids;
        var sequences = _driver.State.Sequences;

        Assert.True(sequences.TryGetIdempotencyKeyInfo("invoices", "order-2", _driver.ClusterTimeMs, out var info));
        Assert.Equal(["INV-2026-2", "INV-2026-3"], info.NumberTemplate!.FormatRange(info.FirstId, info.LastId));
        Assert.Equal(ids.KeyRetentionEndsAtMs, info.ExpiresAtMs);
        Assert.False(sequences.TryGetIdempotencyKeyInfo("invoices", "order-3", _driver.ClusterTimeMs, out _));
    }

    [Fact]
    public void A_trim_waits_for_the_newest_key_of_any_series()
    {
        var trim = new TrimRegisterCommand("receipts", "2026");
        _driver.Apply(new IssueNumbersCommand("receipts", March, IdempotencyKey: "old", Series: "north"));
        _driver.ClusterTimeMs += RetentionMs;
        _driver.Apply(new IssueNumbersCommand("receipts", March, IdempotencyKey: "new", Series: "south"));
        _driver.Apply(new ClosePeriodCommand("receipts", "2026"));

        Assert.Equal(CommandStatus.KeysStillRetained, _driver.Apply(trim).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_search_for_a_key_examines_only_the_entries_of_that_key(bool isDescending)
    {
        foreach (var series in new[] { "a", "b", "c" })
        {
            _driver.Apply(new IssueNumbersCommand("receipts", March, Count: 100, Series: series));
            _driver.Apply(new IssueNumbersCommand("receipts", March, Count: 2, $"order-{series}", series));
            _driver.Apply(new IssueNumbersCommand("receipts", March, Count: 100, Series: series));
        }

        var query = new RegisterQuery { IdempotencyKey = "order-b", IsDescending = isDescending };

        Assert.Equal(["b-2026-101", "b-2026-102"], Find(query, limit: 2, "receipts").Order());
        Assert.Empty(Find(query with { Series = "a" }, limit: 2, "receipts"));
        Assert.Empty(Find(query with { IdempotencyKey = "unknown" }, limit: 2, "receipts"));
    }

    [Fact]
    public void A_shorter_retention_applies_to_new_keys_at_once_and_frees_their_memory()
    {
        _driver.NextIds("tickets", key: "old");
        var usage = _driver.State.Quotas.GetUsage(QuotaResource.Keys);
        _driver.Apply(new SetKeyRetentionCommand("tickets", 1000));

        Assert.Equal(_driver.ClusterTimeMs + 1000, _driver.NextIds("tickets", key: "new").Ids.KeyRetentionEndsAtMs);
        _driver.ClusterTimeMs += 1000 + (1000 / 8);

        Assert.True(_driver.NextIds("tickets", key: "old").IsReplayed);
        Assert.Equal(usage, _driver.State.Quotas.GetUsage(QuotaResource.Keys));
        Assert.False(_driver.NextIds("tickets", key: "new").IsReplayed);
    }

    private static StateMachineDriver CreateDriver(int featureLevel)
    {
        var driver = new StateMachineDriver(new OrdoState(TestModules.Unaudited, featureLevel));
        var yearly = new PeriodRule(PeriodKind.Year);
        driver.Apply(new CreateRegisterCommand("invoices", "INV-{yyyy}-{id}", yearly));
        driver.Apply(new CreateRegisterCommand("dated", "D-{yyyy}-{id}", yearly, IsChronological: true));
        driver.Apply(new CreateRegisterCommand("receipts", "{series}-{yyyy}-{id}", yearly));
        return driver;
    }

    private CommandResult Issue(string key, DateOnly date, string name = "invoices") =>
        _driver.Apply(new IssueNumbersCommand(name, date, IdempotencyKey: key));

    /// <summary>Returns the numbers of a query, which must fit on one page.</summary>
    private IEnumerable<string> Find(RegisterQuery query, int limit, string name = "invoices")
    {
        var (_, page) = _driver.State.Registers.ReadPage(name, query, default, _driver.State.Position, limit);
        Assert.True(page!.IsLastPage);
        return page.Numbers.Select(number => number.FormattedNumber);
    }
}
