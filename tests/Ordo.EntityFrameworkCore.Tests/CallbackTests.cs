using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Tests what outbox libraries do in a callback.</summary>
public abstract class CallbackTests(IDatabaseFixture? database) : DatabaseTest(database)
{
    [Theory]
    [InlineData("commit", 0)]
    [InlineData("rollback", 0)]
    [InlineData("dispose", 0)]
    [InlineData("native commit", 1)]
    [InlineData("SQL", 1)]
    public async Task Nothing_is_written_after_a_callback_has_ended_the_transaction(string how, int storedCount)
    {
        await using var context = CreateApplication(numbering => numbering.For<Invoice>().OnNumbered(EndAsync))
            .CreateContext();
        Invoice[] invoices = [new(), new(), new()];
        context.AddRange(invoices);

        await context.SaveChangesAsync();

        Assert.Equal(storedCount, await context.Invoices.CountAsync(invoice => invoice.Number != null));
        Assert.Equal(storedCount, await context.Notes.CountAsync());
        Assert.Contains(Warnings, warning => warning.StartsWith("Numbering 'invoices'", StringComparison.Ordinal));
        await RecoverAsync(CreateApplication(numbering => numbering.For<Invoice>().OnNumbered(AddNoteAsync)));
        Assert.Equal(["2026-1", "2026-2", "2026-3"], await ReadNotesAsync());

        async Task EndAsync(Invoice invoice, Billing db, CancellationToken token)
        {
            await AddNoteAsync(invoice, db, token);
            await db.SaveChangesAsync(token);
            var transaction = db.Database.CurrentTransaction!;
            await (
                how switch
                {
                    "commit" => transaction.CommitAsync(token),
                    "rollback" => transaction.RollbackAsync(token),
                    "dispose" => transaction.DisposeAsync().AsTask(),
                    "native commit" => transaction.GetDbTransaction().CommitAsync(token),
                    _ => db.Database.ExecuteSqlRawAsync("COMMIT", token),
                }
            );
        }
    }

    [Fact]
    public async Task Disposal_of_the_application_cancels_a_round_and_waits_for_it()
    {
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource canceled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource mayEnd = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var application = CreateApplication(numbering =>
        {
            numbering.MaxWait = TimeSpan.Zero;
            numbering.For<Invoice>().OnNumbered(BlockAsync);
        });
        await application.SaveAsync(new Invoice());
        await started.Task.WaitAsync(Eventually.DefaultTimeout);

        var disposal = application.DisposeAsync().AsTask();
        await canceled.Task.WaitAsync(Eventually.DefaultTimeout);
        var hasEndedEarly = disposal.IsCompleted;
        mayEnd.SetResult();
        await disposal;

        Assert.False(hasEndedEarly);
        await RecoverAsync();
        await AssertNumbersAsync("2026-1");

        async Task BlockAsync(Invoice invoice, Billing db, CancellationToken token)
        {
            started.SetResult();
            await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            canceled.SetResult();
            await mayEnd.Task;
            token.ThrowIfCancellationRequested();
        }
    }

    [Fact]
    public async Task Callbacks_share_the_scope_of_their_context_with_OnCommitted()
    {
        List<string> flushed = [];
        var services = new ServiceCollection()
            .AddScoped<List<string>>(_ => [])
            .AddDbContextFactory<Billing>(options => UseDatabase(options, ConnectionString).UseOrdo());
        var application = CreateApplication<Billing>(services, numbering =>
        {
            numbering
                .For<Invoice>()
                .UseSequence("invoices")
                .Chain((invoice, _, db, scope, _) => SendAsync($"link {invoice.Number}", db, scope))
                .OnNumbered((invoice, db, scope, _) => SendAsync($"mail {invoice.Number}", db, scope));
            numbering.OnCommitted(
                async (scope, _) =>
                {
                    await AssertNumbersAsync("2026-1");
                    flushed.AddRange(scope.GetRequiredService<List<string>>());
                    throw new IOException("The broker is down.");
                }
            );
        });

        Assert.Equal("2026-1", (await application.SaveAsync(new Invoice())).Number);

        Assert.Equal(["link 2026-1", "mail 2026-1"], flushed);
        Assert.Contains("OnCommitted()", Assert.Single(Warnings), StringComparison.Ordinal);

        static Task SendAsync(string message, Billing db, IServiceProvider scope)
        {
            Assert.Same(db, scope.GetRequiredService<Billing>());
            scope.GetRequiredService<List<string>>().Add(message);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task Application_chooses_the_reference()
    {
        var application = CreateApplication(numbering =>
            numbering.For<Invoice>().UseReference(invoice => $"{invoice.Customer}/{invoice.Id}")
        );

        await application.SaveAsync(new Invoice());
        await application.SaveAsync(new Invoice { Customer = new string('x', 100) });

        Assert.Equal(["Ada/1", null], await Sequence.ListEntriesAsync().Select(entry => entry.Reference).ToListAsync());
    }
}

public sealed class SqliteCallbackTests() : CallbackTests(database: null)
{
    [Fact]
    public async Task End_of_the_transaction_is_noticed_if_releasing_a_savepoint_does_nothing()
    {
        var application = CreateApplication(
            numbering => numbering.For<Invoice>().OnNumbered(EndAsync),
            configureOptions: options => options.AddInterceptors(new ReleaseSuppressor())
        );

        var invoice = await application.SaveAsync(new Invoice());

        Assert.Empty(await ReadNotesAsync());
        await AssertStatusAsync(invoice, NumberState.Pending, "end the transaction");

        static async Task EndAsync(Invoice numbered, Billing db, CancellationToken token)
        {
            await db.Database.CurrentTransaction!.GetDbTransaction().RollbackAsync(token);
            await AddNoteAsync(numbered, db, token);
        }
    }

    /// <summary>Imitates the provider for SQL Server, which has no statement that releases a savepoint.</summary>
    private sealed class ReleaseSuppressor : DbTransactionInterceptor
    {
        public override ValueTask<InterceptionResult> ReleasingSavepointAsync(
            DbTransaction transaction,
            TransactionEventData eventData,
            InterceptionResult result,
            CancellationToken cancellationToken = default
        ) => new(InterceptionResult.Suppress());
    }
}

[Tier(TestTier.Integration)]
public sealed class PostgresCallbackTests(PostgresFixture postgres)
    : CallbackTests(postgres),
        IClassFixture<PostgresFixture>;

[Part(TestPart.ThirdParty)]
public sealed class MariaDbCallbackTests(MariaDbFixture mariaDb)
    : CallbackTests(mariaDb),
        IClassFixture<MariaDbFixture>;
