using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;

namespace Ordo.EntityFrameworkCore.Tests;

public abstract class SaveChangesTests(PostgresFixture? postgres) : DatabaseTest(postgres)
{
    [Fact]
    public async Task New_entities_get_consecutive_numbers_in_their_year()
    {
        await using var context = CreateContext();
        Invoice[] invoices = [new("a"), new("b") { IssuedOn = new(2027, 1, 1) }, new("c")];
        context.AddRange(invoices);
        Assert.Equal(3, await context.SaveChangesAsync());
        Assert.Equal(["2026-1", "2027-1", "2026-2"], invoices.Select(invoice => invoice.Number));
        Assert.Equal(["2026-1", "2026-2", "2027-1"], await ReadSavedNumbersAsync());
        Assert.Empty(context.ChangeTracker.Entries<NumberClaim>());
    }

    [Fact]
    public void Synchronous_save_assigns_a_number_and_detects_a_repetition()
    {
        using var context = CreateContext();
        context.Add(new Invoice("a"));
        Assert.Equal(1, context.SaveChanges());
        context.Add(new Invoice("a"));
        Assert.Equal("2026-1", Assert.Throws<NumberAlreadySavedException>(() => context.SaveChanges()).Claim.Number);
    }

    [Fact]
    public async Task Retry_in_the_next_year_gets_the_number_and_date_of_the_first_attempt()
    {
        await SaveAndRollBackAsync(new Invoice("a"));
        Assert.Equal("2026-2", await SaveAsync(new Invoice("b")));
        Assert.Equal("2026-1", await SaveAsync(new Invoice("a") { IssuedOn = new(2027, 1, 1) }));
        await using var context = CreateContext();
        Assert.All(await context.Invoices.ToListAsync(), saved => Assert.Equal(new(2026, 12, 31), saved.IssuedOn));
    }

    [Fact]
    public async Task Entity_from_a_rolled_back_transaction_can_be_saved_again()
    {
        var invoice = new Invoice("a");
        await SaveAndRollBackAsync(invoice);
        Assert.Equal("2026-1", await SaveAsync(invoice));
        Assert.Single(await ReadRegisterAsync());
    }

    [Fact]
    public async Task Retry_after_the_key_retention_gets_the_same_number()
    {
        await SaveAndRollBackAsync(new Invoice("a"));
        Clock.Advance(TimeSpan.FromDays(8));
        Assert.Equal("2026-1", await SaveAsync(new Invoice("a")));
        Assert.Empty(await ReconcileAsync(ReportAtOnce));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Execution_strategy_retries_with_the_same_number(bool useOwnTransaction)
    {
        var commits = new FailFirstCommit();
        var options = BillingContext
            .CreateOptions(ConnectionString)
            .ReplaceService<IExecutionStrategyFactory, RetryOnTimeout>();
        await using var context = new BillingContext(options.UseOrdo(Member.Client).AddInterceptors(commits).Options);
        context.Database.AutoTransactionBehavior = AutoTransactionBehavior.Always;
        context.Add(new Invoice("a"));
        if (useOwnTransaction)
        {
            await context
                .Database.CreateExecutionStrategy()
                .ExecuteAsync(async () =>
                {
                    await using var transaction = await context.Database.BeginTransactionAsync();
                    await context.SaveChangesAsync(acceptAllChangesOnSuccess: false);
                    await transaction.CommitAsync();
                });
        }
        else
        {
            await context.SaveChangesAsync();
        }

        Assert.Equal(2, commits.Count);
        Assert.Equal(["2026-1"], await ReadSavedNumbersAsync());
        Assert.Equal(1, await context.Set<NumberClaim>().CountAsync());
        Assert.Single(await ReadRegisterAsync());
    }

    [Fact]
    public async Task Repeated_request_in_a_transaction_reports_the_saved_number()
    {
        await SaveAsync(new Invoice("a"));
        var error = await Assert.ThrowsAsync<NumberAlreadySavedException>(() => SaveAndRollBackAsync(new Invoice("a")));
        Assert.Equal("2026-1", error.Claim.Number);
        Assert.Single(await ReadRegisterAsync());
    }

    [Fact]
    public async Task Nothing_is_saved_while_Ordo_fails_and_the_same_context_can_retry()
    {
        await using var context = CreateContext();
        context.AddRange(new Invoice("a"), new Invoice("b"));
        Member.Faults.FailAsUnavailable();
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => context.SaveChangesAsync());
        Member.Faults.DropResponses();
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => context.SaveChangesAsync());
        Assert.Empty(await ReadSavedNumbersAsync());

        await context.SaveChangesAsync();
        Assert.Equal(["2026-1", "2026-2"], await ReadSavedNumbersAsync());
    }

    [Fact]
    public async Task Abandoned_entity_leaves_no_claim_in_the_next_save()
    {
        await using var context = CreateContext();
        var invalid = context.Add(new Invoice("a") { Customer = null! });
        await Assert.ThrowsAsync<DbUpdateException>(() => context.SaveChangesAsync());
        invalid.State = EntityState.Detached;
        context.Add(new Invoice("b"));
        await context.SaveChangesAsync();
        Assert.Equal([("2026-1", DiscrepancyKind.Missing)], await ReconcileAsync(ReportAtOnce));
    }

    [Fact]
    public async Task Invalid_entity_consumes_no_number()
    {
        await AssertRejectedAsync("no value for OrderId", new Invoice("a"), new Invoice(""));
        await AssertRejectedAsync("no value for OrderId", new Invoice(null!));
        await AssertRejectedAsync("no value for IssuedOn", new Invoice("a") { IssuedOn = default });
        await AssertRejectedAsync("Use at most 200", new Invoice(new string('x', 201)));
        await AssertRejectedAsync("Two new entities have the key 'a'", new Invoice("a"), new Invoice("a"));
        await AssertRejectedAsync("already has the number '2026-1'", new Invoice("a") { Number = "2026-1" });
        Assert.Empty(await ReadRegisterAsync());
        Assert.Empty(await ReadSavedNumbersAsync());

        async Task AssertRejectedAsync(string message, params Invoice[] invoices)
        {
            await using var context = CreateContext();
            context.AddRange(invoices);
            var error = await Assert.ThrowsAsync<InvalidOperationException>(() => context.SaveChangesAsync());
            Assert.Contains(message, error.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Saved_entity_can_be_updated_without_Ordo_but_not_renumbered()
    {
        await SaveAsync(new Invoice("a"));
        Member.Faults.LoseLeader();
        await using var context = CreateContext();
        var invoice = await context.Invoices.SingleAsync();
        invoice.Customer = "Grace";
        Assert.Equal(1, await context.SaveChangesAsync());
        invoice.IssuedOn = new DateOnly(2030, 1, 1);
        await Assert.ThrowsAsync<InvalidOperationException>(() => context.SaveChangesAsync());
        await context.Entry(invoice).ReloadAsync();
        invoice.Number = "2026-7";
        await Assert.ThrowsAsync<InvalidOperationException>(() => context.SaveChangesAsync());
    }

    [Fact]
    public async Task Entity_that_a_later_interceptor_adds_is_not_saved_without_a_number()
    {
        var addInvoice = new BeforeInsert(context => context.AddRangeAsync(new Invoice("late")));
        var error = await Assert.ThrowsAsync<DbUpdateException>(() => SaveAsync(new Invoice("a"), addInvoice));
        Assert.Contains("before UseOrdo()", error.InnerException!.Message, StringComparison.Ordinal);
        Assert.Empty(await ReadSavedNumbersAsync());
    }

    [Fact]
    public async Task Later_interceptor_cannot_change_the_date()
    {
        var invoice = new Invoice("a");
        var changeDate = new BeforeInsert(_ =>
        {
            invoice.IssuedOn = new DateOnly(2027, 1, 1);
            return Task.CompletedTask;
        });
        await Assert.ThrowsAsync<DbUpdateException>(() => SaveAsync(invoice, changeDate));
        Assert.Empty(await ReadSavedNumbersAsync());
    }

    [Fact]
    public async Task Nested_save_in_a_later_interceptor_does_not_bypass_numbering()
    {
        var depth = 0;
        var saveAndAdd = new BeforeInsert(async context =>
        {
            if (depth++ == 0)
            {
                await context.SaveChangesAsync();
                context.Add(new Invoice("late"));
            }
        });
        await Assert.ThrowsAsync<DbUpdateException>(() => SaveAsync(new Invoice("a"), saveAndAdd));
        Assert.Equal(["2026-1"], await ReadSavedNumbersAsync());
    }

    [Fact]
    public async Task Document_is_not_saved_without_its_claim()
    {
        var detachClaim = new BeforeInsert(context =>
        {
            context.ChangeTracker.Entries<NumberClaim>().Single().State = EntityState.Detached;
            return Task.CompletedTask;
        });
        await Assert.ThrowsAsync<DbUpdateException>(() => SaveAsync(new Invoice("a"), detachClaim));
        Assert.Empty(await ReadSavedNumbersAsync());
    }

    [Fact]
    public async Task Migrations_history_does_not_create_the_claims_table()
    {
        await using var context = CreateContext();
        await context.Database.EnsureDeletedAsync();

        // This creates the history table, and then runs the SQL that a first migration would run.
        await context.Database.MigrateAsync();
        await context.Database.ExecuteSqlRawAsync(context.Database.GenerateCreateScript());
        Assert.Equal("2026-1", await SaveAsync(new Invoice("a")));
    }

    [Fact]
    public async Task Save_without_a_transaction_is_rejected()
    {
        await using var context = CreateContext();
        context.Database.AutoTransactionBehavior = AutoTransactionBehavior.Never;
        context.Add(new Invoice("a"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => context.SaveChangesAsync());
        Assert.Empty(await ReadRegisterAsync());
    }

    [Fact]
    public async Task Cluster_that_lost_its_data_cannot_repeat_a_saved_number()
    {
        await SaveAsync(new Invoice("a"));
        await using var empty = await Testing.OrdoTestMember.StartAsync();
        await using var context = new BillingContext(
            BillingContext.CreateOptions(ConnectionString).UseOrdo(empty.Client).Options
        );
        context.Add(new Invoice("b"));
        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() => context.SaveChangesAsync());
        Assert.Equal(OrdoErrorCode.SequenceNotFound, rejection.ErrorCode);

        await empty.Client.GetSequence("invoices").CreateAsync(new NumberFormat("{yyyy}-{id}", NumberPeriod.Year));
        var error = await Assert.ThrowsAsync<DbUpdateException>(() => context.SaveChangesAsync());
        Assert.Contains("has lost its data", error.Message, StringComparison.Ordinal);
        context.ChangeTracker.Clear();
        Assert.Equal(DiscrepancyKind.KeyMismatch, Assert.Single(await context.ReconcileNumbersAsync(VoidAtOnce)).Kind);
    }

    private sealed class FailFirstCommit : DbTransactionInterceptor
    {
        public int Count { get; private set; }

        public override ValueTask<InterceptionResult> TransactionCommittingAsync(
            DbTransaction transaction,
            TransactionEventData eventData,
            InterceptionResult result,
            CancellationToken cancellationToken = default
        ) => ++Count == 1 ? throw new TimeoutException() : ValueTask.FromResult(result);
    }

    private sealed class RetryOnTimeout(ExecutionStrategyDependencies dependencies)
        : ExecutionStrategy(dependencies, maxRetryCount: 1, maxRetryDelay: TimeSpan.Zero),
            IExecutionStrategyFactory
    {
        public IExecutionStrategy Create() => new RetryOnTimeout(Dependencies);

        protected override bool ShouldRetryOn(Exception exception) => exception is TimeoutException;
    }
}

public sealed class SqliteSaveChangesTests() : SaveChangesTests(postgres: null);

[Tier(TestTier.Integration)]
public sealed class PostgresSaveChangesTests(PostgresFixture postgres)
    : SaveChangesTests(postgres),
        IClassFixture<PostgresFixture>;
