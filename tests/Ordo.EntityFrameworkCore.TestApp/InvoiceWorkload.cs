using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Ordo.EntityFrameworkCore.TestApp;

/// <summary>Books invoices in several ways, and prints the ID and number of each one that it has saved.</summary>
/// <remarks>Any other event is printed as one word.</remarks>
public sealed class InvoiceWorkload(IHost host, int tenantCount)
{
    public const int BurstSize = 300;
    public const int Cents = 100;

    public async Task<List<int>> ReadIdsAsync()
    {
        await using var context = BillingContext.Create(host);
        return await context.Invoices.Select(invoice => invoice.Id).ToListAsync();
    }

    public async ValueTask IssueAsync(int id)
    {
        // With the extra transactions of drafts, this makes a tenth of all transactions roll back. They are abandoned.
        if (id % 8 == 0)
        {
            await SaveInTransactionAsync(-id, shouldCommit: false);
            Console.WriteLine("rollback");
        }

        var isDraft = id % 10 == 0;
        var isExplicit = id % 2 == 1;
        try
        {
            await (isExplicit ? SaveInTransactionAsync(id, shouldCommit: true) : SaveAsync(id, isDraft));
        }
        catch (DbUpdateException error)
            when (error.InnerException is PostgresException { SqlState: PostgresErrorCodes.UniqueViolation })
        {
            // The response to the commit was lost, and the execution strategy has repeated the insert.
            Console.WriteLine("unknown");
        }
    }

    /// <summary>Loads each draft into a context of its own, which <see cref="FinalizeAsync"/> disposes of.</summary>
    public async Task<List<BillingContext>> OpenDraftsAsync()
    {
        await using var context = BillingContext.Create(host);
        List<BillingContext> drafts = [];
        foreach (var id in await context.Invoices.Where(row => row.IsDraft).Select(row => row.Id).ToListAsync())
        {
            drafts.Add(await OpenAsync(id));
        }

        return drafts;
    }

    public async Task FinalizeAsync(List<BillingContext> drafts)
    {
        foreach (var draft in drafts)
        {
            await using var context = draft;
            if (context.Invoices.Local.Single() is not { IsDraft: true } invoice)
            {
                continue;
            }

            try
            {
                invoice.IsDraft = false;
                Book(context, invoice);
                await context.SaveChangesAsync();
                Print(invoice);
            }
            catch (DbUpdateConcurrencyException)
            {
                // Another instance was faster, or this save was repeated after a lost commit response.
                Console.WriteLine("conflict");
            }
        }
    }

    /// <summary>Blocks the thread pool with synchronous saves, as a burst of requests would.</summary>
    /// <remarks>Each save has one statement. Larger batches hang in Npgsql here, even without Ordo.</remarks>
    public async Task SaveSynchronousBurstAsync()
    {
        const TaskCreationOptions Fair = TaskCreationOptions.PreferFairness;
        var ids = Enumerable.Range(1, BurstSize);
        await Task.WhenAll(
            ids.Select(id => Task.Factory.StartNew(() => Save(id), CancellationToken.None, Fair, TaskScheduler.Default))
        );

        void Save(int id)
        {
            using var context = BillingContext.Create(host);
            var invoice = context.Add(CreateInvoice(id)).Entity;
            context.SaveChanges();
            Print(invoice);
        }
    }

    private static void Book(BillingContext context, Invoice invoice) =>
        context.AddRange(
            new LedgerLine(invoice.Tenant, invoice.Id, Cents),
            new LedgerLine(invoice.Tenant, invoice.Id, -Cents)
        );

    private static void Print(Invoice invoice) => Console.WriteLine($"{invoice.Id} {invoice.Number}");

    private Invoice CreateInvoice(int id) => new(id, $"tenant-{Math.Abs(id) / 10 % tenantCount}");

    private async Task SaveAsync(int id, bool isDraft)
    {
        await using var context = BillingContext.Create(host);
        var invoice = context.Add(CreateInvoice(id)).Entity;
        invoice.IsDraft = isDraft;
        if (!isDraft)
        {
            Book(context, invoice);
        }

        await context.SaveChangesAsync();
        Print(invoice);
    }

    private async Task SaveInTransactionAsync(int id, bool shouldCommit)
    {
        await using var context = BillingContext.Create(host);

        // EF Core ignores a connection failure while it releases a savepoint. Npgsql's commit then throws an
        // ObjectDisposedException, which the execution strategy does not retry.
        context.Database.AutoSavepointsEnabled = false;
        await context
            .Database.CreateExecutionStrategy()
            .ExecuteAsync(async () =>
            {
                context.ChangeTracker.Clear();
                await using var transaction = await context.Database.BeginTransactionAsync();
                var invoice = context.Add(CreateInvoice(id)).Entity;
                Book(context, invoice);
                await context.SaveChangesAsync();
                if (shouldCommit)
                {
                    await transaction.CommitAsync();
                    Print(invoice);
                }
            });
    }

    private async Task<BillingContext> OpenAsync(int id)
    {
        var context = BillingContext.Create(host);
        await context.Invoices.FindAsync(id);
        return context;
    }
}
