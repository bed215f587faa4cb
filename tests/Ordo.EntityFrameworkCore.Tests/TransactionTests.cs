using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Tests what SQLite lacks: ambient transactions, a connection pool, and connections that break.</summary>
[Tier(TestTier.Integration)]
public sealed class TransactionTests(PostgresFixture postgres) : DatabaseTest(postgres), IClassFixture<PostgresFixture>
{
    private int _commitCount;

    [Fact]
    public async Task Completed_scope_numbers_its_documents_and_an_abandoned_one_consumes_nothing()
    {
        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await App.SaveAsync(new Invoice());
        }

        await using var context = App.CreateContext();
        var (withoutContext, tracked) = (new Invoice(), new Invoice());
        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await App.SaveAsync(withoutContext);
            context.Add(tracked);
            await context.SaveChangesAsync();
            Assert.Null(tracked.Number);
            scope.Complete();
        }

        Assert.Equal(("2026-1", "2026-2"), (withoutContext.Number, tracked.Number));
        Assert.False(context.ChangeTracker.HasChanges());
        await AssertNumbersAsync("2026-1", "2026-2");
    }

    [Fact]
    public async Task Waiting_commit_holds_no_connection()
    {
        var application = CreateApplication(configureOptions: options =>
            options.UseNpgsql($"{ConnectionString};MaxPoolSize=1")
        );
        await using var context = application.CreateContext();
        await using var transaction = await context.Database.BeginTransactionAsync();
        var invoice = context.Add(new Invoice()).Entity;
        await context.SaveChangesAsync();
        await transaction.CommitAsync();
        Assert.Equal("2026-1", invoice.Number);
    }

    [Fact]
    public async Task Open_transaction_delays_no_other_and_is_found_although_its_ID_is_lower()
    {
        await using var context = App.CreateContext();
        await using var transaction = await context.Database.BeginTransactionAsync();
        context.Add(new Invoice());
        await context.SaveChangesAsync();
        Member.Faults.FailAsUnavailable();
        await App.SaveAsync(new Invoice());
        await RecoverAsync();

        // EF Core does not see this commit, just as if the process had crashed right after it.
        await context.Database.ExecuteSqlRawAsync("COMMIT");
        await RecoverAsync();
        await AssertNumbersAsync("2026-2", "2026-1");
    }

    [Theory]
    [InlineData(1, "synchronous")]
    [InlineData(1, "asynchronous")]
    [InlineData(1, "explicit")]
    [InlineData(2, "asynchronous")]
    public async Task Lost_response_to_either_commit_is_a_successful_save(int droppedCommit, string kind)
    {
        using var relay = new CommitDroppingRelay(Postgres!, () =>
            Interlocked.Increment(ref _commitCount) == droppedCommit
        );
        await using var context = CreateRetryingApplication(relay).CreateContext();
        var invoice = context.Add(new Invoice()).Entity;
        await (
            kind switch
            {
                "synchronous" => Task.Run(context.SaveChanges),
                "asynchronous" => context.SaveChangesAsync(),
                _ => context.Database.CreateExecutionStrategy().ExecuteAsync(SaveInTransactionAsync),
            }
        );
        Assert.Equal(2, _commitCount);
        Assert.Equal("2026-1", invoice.Number);
        await AssertNumbersAsync("2026-1");
        Assert.Equal(["2026-1"], await ReadNotesAsync());

        async Task SaveInTransactionAsync()
        {
            await using var transaction = await context.Database.BeginTransactionAsync();
            await context.SaveChangesAsync();
            await transaction.CommitAsync();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Commit_that_cannot_be_confirmed_has_an_unknown_outcome_and_books_once(bool wasDraft)
    {
        var invoice = wasDraft ? await App.SaveAsync(new Invoice { IsDraft = true }) : new Invoice();
        using var relay = new CommitDroppingRelay(Postgres!, () => Interlocked.Increment(ref _commitCount) == 1);
        await using var context = CreateRetryingApplication(relay, new QueryBreaker(() => _commitCount > 0))
            .CreateContext();
        invoice.IsDraft = false;
        context.UpdateRange(invoice, new Note("ledger"));
        await Assert.ThrowsAsync<CommitOutcomeUnknownException>(() => context.SaveChangesAsync());
        await Assert.ThrowsAnyAsync<DbUpdateException>(() => context.SaveChangesAsync());

        await RecoverAsync();
        await AssertNumbersAsync("2026-1");
        Assert.Equal(["ledger"], await ReadNotesAsync());
    }

    [Fact]
    public async Task Execution_strategy_does_not_repeat_an_unconfirmed_commit_with_a_new_entity()
    {
        using var relay = new CommitDroppingRelay(Postgres!, () => Interlocked.Increment(ref _commitCount) == 1);
        var application = CreateRetryingApplication(relay, new QueryBreaker(() => _commitCount > 0));
        await using var context = application.CreateContext();
        var strategy = context.Database.CreateExecutionStrategy();

        await Assert.ThrowsAsync<CommitOutcomeUnknownException>(() =>
            strategy.ExecuteAsync(() => application.SaveAsync(new Invoice()))
        );

        await RecoverAsync();
        await AssertNumbersAsync("2026-1");
    }

    [Fact]
    public async Task Callback_that_hides_an_SQL_error_does_not_look_like_a_stored_number()
    {
        var application = CreateApplication(numbering =>
            numbering
                .For<Invoice>()
                .OnNumbered(
                    (_, context, token) =>
                        Assert.ThrowsAsync<PostgresException>(() =>
                            context.Database.ExecuteSqlRawAsync("SELECT 1 / 0", token)
                        )
                )
        );

        var invoice = await application.SaveAsync(new Invoice());

        Assert.Null(invoice.Number);
        await AssertStatusAsync(invoice, NumberState.Pending, "aborted");
    }

    [Fact]
    public async Task Commit_that_the_database_rejects_keeps_its_error()
    {
        await using var context = App.CreateContext();
        await context.Database.ExecuteSqlRawAsync("""ALTER TABLE "Notes" ADD UNIQUE ("Text") INITIALLY DEFERRED""");
        context.AddRange(new Invoice(), new Note("same"), new Note("same"));
        await Assert.ThrowsAsync<PostgresException>(() => context.SaveChangesAsync());
        await AssertNumbersAsync();
    }

    private TestApplication<Billing> CreateRetryingApplication(
        CommitDroppingRelay relay,
        params IInterceptor[] interceptors
    ) =>
        CreateApplication(
            numbering => numbering.For<Invoice>().OnNumbered(AddNoteAsync),
            options =>
                options
                    .UseNpgsql(relay.Redirect(ConnectionString), npgsql => npgsql.EnableRetryOnFailure())
                    .AddInterceptors(interceptors)
        );

    private sealed class QueryBreaker(Func<bool> isBroken) : DbCommandInterceptor
    {
        public override DbCommand CommandCreated(CommandEndEventData eventData, DbCommand result) =>
            eventData.CommandSource == CommandSource.LinqQuery && isBroken()
                ? throw new IOException("The database is down.")
                : result;
    }
}
