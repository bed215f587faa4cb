namespace Ordo.EntityFrameworkCore.Tests;

public abstract class ReconciliationTests(PostgresFixture? postgres) : DatabaseTest(postgres)
{
    [Fact]
    public async Task Missing_number_is_only_reported_and_only_after_the_grace_period()
    {
        await SaveAndRollBackAsync(new Invoice("a"));
        await SaveAsync(new Invoice("b"));
        Assert.Empty(await ReconcileAsync(options: null));
        Assert.Equal([("2026-1", DiscrepancyKind.Missing)], await ReconcileAsync(ReportAtOnce));
        Assert.Equal("2026-1", await SaveAsync(new Invoice("a")));
        Assert.Empty(await ReconcileAsync(ReportAtOnce));
    }

    [Fact]
    public async Task Save_that_resumes_after_its_number_was_voided_is_rejected()
    {
        var reconcile = new BeforeInsert(_ => ReconcileAsync(VoidAtOnce));
        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() => SaveAsync(new Invoice("a"), reconcile));
        Assert.Equal(OrdoErrorCode.NumberVoided, rejection.ErrorCode);
        Assert.Equal(["2026-1"], await ReadVoidNumbersAsync());
        Assert.Empty(await ReadSavedNumbersAsync());
    }

    [Fact]
    public async Task Number_that_is_saved_just_before_its_tombstone_is_not_voided()
    {
        await SaveAndRollBackAsync(new Invoice("a"));
        Assert.Empty(await ReconcileAsync(VoidAtOnce, new BeforeInsert(_ => SaveAsync(new Invoice("a")))));
        Assert.Empty(await ReadVoidNumbersAsync());
        Assert.Equal(["2026-1"], await ReadSavedNumbersAsync());
    }

    [Fact]
    public async Task Tombstone_of_a_failed_run_blocks_retries_until_the_next_run_voids_the_number()
    {
        await SaveAndRollBackAsync(new Invoice("a"));
        Member.Faults.FailAsUnavailable();
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => ReconcileAsync(VoidAtOnce));
        Assert.Empty(await ReadVoidNumbersAsync());
        await Assert.ThrowsAsync<OrdoRejectedException>(() => SaveAsync(new Invoice("a")));

        Assert.Equal([("2026-1", DiscrepancyKind.Voided)], await ReconcileAsync(VoidAtOnce));
        Assert.Equal(["2026-1"], await ReadVoidNumbersAsync());
        Assert.Empty(await ReconcileAsync(VoidAtOnce));
    }

    [Fact]
    public async Task Two_runs_can_compete_for_a_number()
    {
        await SaveAndRollBackAsync(new Invoice("a"));
        Assert.Empty(await ReconcileAsync(VoidAtOnce, new BeforeInsert(_ => ReconcileAsync(VoidAtOnce))));
        Assert.Equal(["2026-1"], await ReadVoidNumbersAsync());
    }

    [Fact]
    public async Task Row_that_is_hidden_by_a_query_filter_and_has_no_claim_counts_as_saved()
    {
        await SaveAsync(new Invoice("a") { IsHidden = true });
        await using var context = CreateContext();
        await context.Set<NumberClaim>().ExecuteDeleteAsync();
        Assert.Empty(await ReconcileAsync(VoidAtOnce));
    }

    [Fact]
    public async Task Deleted_row_and_manually_voided_number_are_reported()
    {
        await SaveAsync(new Invoice("a"));
        await using var context = CreateContext();
        await context.Invoices.ExecuteDeleteAsync();
        await Sequence.VoidNumberAsync(await SaveAsync(new Invoice("b")), "a mistake");
        Assert.Equal(
            [("2026-1", DiscrepancyKind.Deleted), ("2026-2", DiscrepancyKind.SavedButVoid)],
            await ReconcileAsync(VoidAtOnce)
        );
        Assert.Equal(["2026-2"], await ReadVoidNumbersAsync());
    }

    [Fact]
    public async Task Register_with_several_pages_is_compared_completely()
    {
        for (var batch = 0; batch < 3; batch++)
        {
            await Sequence.NextAsync(new DateOnly(2026, 1, 1), count: 1000);
            await SaveAsync(new Invoice($"{batch}"));
        }

        Assert.Equal(3000, (await ReconcileAsync(ReportAtOnce)).Count);
    }

    [Fact]
    public async Task Run_in_a_transaction_or_with_unsaved_changes_is_rejected()
    {
        await using var context = CreateContext();
        await using (await context.Database.BeginTransactionAsync())
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => context.ReconcileNumbersAsync(VoidAtOnce));
        }

        context.Add(new Invoice("a"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => context.ReconcileNumbersAsync(VoidAtOnce));
    }
}

public sealed class SqliteReconciliationTests() : ReconciliationTests(postgres: null);

[Tier(TestTier.Integration)]
public sealed class PostgresReconciliationTests : ReconciliationTests, IClassFixture<PostgresFixture>
{
    private readonly PostgresFixture _postgres;

    public PostgresReconciliationTests(PostgresFixture postgres)
        : base(postgres) => _postgres = postgres;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Tombstone_waits_for_the_outcome_of_an_open_transaction(bool commit)
    {
        await using var context = CreateContext();
        await using var transaction = await context.Database.BeginTransactionAsync();
        context.Add(new Invoice("a"));
        await context.SaveChangesAsync();

        var reconciliation = ReconcileAsync(VoidAtOnce);
        var server = await _postgres.GetServerAsync();
        await Eventually.TrueAsync("the tombstone waits for the transaction", async () =>
            await server.QueryAsync("SELECT count(*) FROM pg_locks WHERE NOT granted") == "1"
        );
        await (commit ? transaction.CommitAsync() : transaction.RollbackAsync());
        await reconciliation;

        Assert.Equal(commit ? ["2026-1"] : [], await ReadSavedNumbersAsync());
        Assert.Equal(commit ? [] : ["2026-1"], await ReadVoidNumbersAsync());
    }
}
