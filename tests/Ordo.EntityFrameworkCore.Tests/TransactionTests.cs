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

        Assert.Equal("2026-1", await context.WaitForNumberAsync(withoutContext));
        Assert.Equal("2026-2", await context.WaitForNumberAsync(tracked));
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
    public async Task End_of_a_scope_does_not_wait_while_it_holds_the_only_connection()
    {
        var application = CreateApplication(configureOptions: options =>
            options.UseNpgsql($"{ConnectionString};MaxPoolSize=1")
        );
        await using var context = application.CreateContext();
        var invoice = context.Add(new Invoice()).Entity;
        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await context.SaveChangesAsync();
            scope.Complete();
        }

        Assert.Equal("2026-1", await context.WaitForNumberAsync(invoice));
        Assert.Empty(Warnings);
    }

    [Fact]
    public async Task Open_transaction_delays_no_other_and_is_found_although_its_ID_is_lower()
    {
        await using var context = App.CreateContext();
        await using var transaction = await context.Database.BeginTransactionAsync();
        context.Add(new Invoice());
        await context.SaveChangesAsync();
        Faults.FailAsUnavailable();
        await App.SaveAsync(new Invoice());
        await RecoverAsync();

        // EF Core does not see this commit, just as if the process had crashed right after it.
        await context.Database.ExecuteSqlRawAsync("COMMIT");
        await RecoverAsync();
        await AssertNumbersAsync("2026-2", "2026-1");
    }

    [Fact]
    public async Task Lost_response_to_the_commit_of_a_number_does_not_repeat_the_callback()
    {
        using var relay = new CommitDroppingRelay(Postgres!, () => Interlocked.Increment(ref _commitCount) == 2);
        await using var context = CreateRetryingApplication(relay).CreateContext();
        context.Database.AutoTransactionBehavior = AutoTransactionBehavior.Always;
        var invoice = context.Add(new Invoice()).Entity;

        await context.SaveChangesAsync();

        Assert.Equal(2, _commitCount);
        Assert.Equal("2026-1", invoice.Number);
        await AssertNumbersAsync("2026-1");
        Assert.Equal(["2026-1"], await ReadNotesAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Save_that_is_repeated_after_a_lost_response_to_its_commit_books_once(bool wasDraft)
    {
        var invoice = wasDraft ? await App.SaveAsync(new Invoice { IsDraft = true }) : new Invoice();
        using var relay = new CommitDroppingRelay(Postgres!, () => Interlocked.Increment(ref _commitCount) == 1);
        await using var context = CreateRetryingApplication(relay).CreateContext();
        invoice.IsDraft = false;
        context.UpdateRange(invoice, new Note("ledger"));
        await Assert.ThrowsAnyAsync<DbUpdateException>(() => context.SaveChangesAsync());
        await Assert.ThrowsAnyAsync<DbUpdateException>(() => context.SaveChangesAsync());

        await RecoverAsync();
        await AssertNumbersAsync("2026-1");
        Assert.Equal(["ledger"], await ReadNotesAsync());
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
    public async Task Competing_instances_without_callbacks_do_not_deadlock()
    {
        TestApplication<Billing>[] instances = [App, CreateApplication()];
        await App.SaveAsync(new Invoice()); // EF Core logs an error if both insert the first row of a sequence.

        await Parallel.ForAsync(0, 200, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (index, _) =>
            await instances[index % 2].SaveAsync(new Invoice())
        );

        Assert.Empty(Warnings);
    }

    [Fact]
    public async Task Batch_without_callbacks_takes_three_commands_and_a_commit()
    {
        var (commandCount, commitCount) = (0, 0);
        var application = CreateApplication(configureOptions: options =>
            options.LogTo(
                (id, _) => id == RelationalEventId.CommandExecuted || id == RelationalEventId.TransactionCommitted,
                data => Interlocked.Increment(ref data is CommandExecutedEventData ? ref commandCount : ref commitCount)
            )
        );
        await application.SaveAsync(new Invoice()); // The first use of a sequence also checks it.
        (commandCount, commitCount) = (0, 0);

        await application.SaveAsync(new Invoice());

        Assert.Equal((3, 1), (commandCount - 1, commitCount)); // One command is the application's own insert.
    }

    private TestApplication<Billing> CreateRetryingApplication(CommitDroppingRelay relay) =>
        CreateApplication(
            numbering => numbering.For<Invoice>().OnNumbered(AddNoteAsync),
            options => options.UseNpgsql(relay.Redirect(ConnectionString), npgsql => npgsql.EnableRetryOnFailure())
        );
}
