using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;

namespace Ordo.EntityFrameworkCore.TestApp;

/// <summary>Books invoices in several ways, and prints each one that it has saved.</summary>
public sealed class InvoiceWorkload(IHost host, int tenantCount)
{
    public const int BurstSize = 300;
    public const int Cents = 100;

    public async Task<List<int>> ReadFinalIdsAsync()
    {
        await using var context = BillingContext.Create(host);
        return await context.Invoices.Where(invoice => !invoice.IsDraft).Select(invoice => invoice.Id).ToListAsync();
    }

    public async ValueTask IssueAsync(int id, CancellationToken cancellationToken)
    {
        // With the extra transactions of drafts, this makes a tenth of all transactions roll back. They are abandoned.
        if (id % 8 == 0)
        {
            await SaveInTransactionAsync(-id, shouldCommit: false);
        }

        try
        {
            await ((id % 10) switch
            {
                0 => FinalizeDraftTwiceAsync(id),
                < 5 => SaveInTransactionAsync(id, shouldCommit: true),
                _ => SaveAsync(CreateInvoice(id)),
            });
        }
        catch (DbUpdateException)
        {
            // The outcome is unknown, or an earlier attempt or the competing one has succeeded.
            await using var context = BillingContext.Create(host);
            if (await context.Invoices.FindAsync([id], cancellationToken) is { IsDraft: false } saved)
            {
                Print(saved);
            }
            else
            {
                await IssueAsync(id, cancellationToken);
            }
        }
    }

    /// <summary>Blocks the thread pool with synchronous saves, as a burst of requests would.</summary>
    public async Task SaveSynchronousBurstAsync()
    {
        var factory = new TaskFactory(default, TaskCreationOptions.PreferFairness, default, TaskScheduler.Default);
#pragma warning disable CA2008, VSTHRD105, MA0040 // The factory has the scheduler.
        await Task.WhenAll(Enumerable.Range(1, BurstSize).Select(id => factory.StartNew(() => Save(id))));
#pragma warning restore CA2008, VSTHRD105, MA0040

        void Save(int id)
        {
            using var context = BillingContext.Create(host);
            var invoice = context.Add(CreateInvoice(id)).Entity;
            Book(context, invoice);
            context.SaveChanges();
            Print(invoice);
        }
    }

    private static void Book(BillingContext context, Invoice invoice) =>
        context.AddRange(new LedgerLine(invoice.Id, Cents), new LedgerLine(invoice.Id, -Cents));

    private static void Print(Invoice invoice) => Console.WriteLine($"{invoice.Id} {invoice.Number}");

    private Invoice CreateInvoice(int id) => new(id, $"tenant-{Math.Abs(id) / 10 % tenantCount}");

    private async Task SaveAsync(Invoice invoice)
    {
        await using var context = BillingContext.Create(host);
        Book(context, context.Add(invoice).Entity);
        await context.SaveChangesAsync();
        Print(invoice);
    }

    private async Task SaveInTransactionAsync(int id, bool shouldCommit)
    {
        await using var context = BillingContext.Create(host);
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

    private async Task FinalizeDraftTwiceAsync(int id)
    {
        await using (var context = BillingContext.Create(host))
        {
            if (await context.Invoices.FindAsync(id) is null)
            {
                context.Add(CreateInvoice(id)).Entity.IsDraft = true;
                await context.SaveChangesAsync();
            }
        }

        await Task.WhenAll(FinalizeAsync(id), FinalizeAsync(id));
    }

    private async Task FinalizeAsync(int id)
    {
        await using var context = BillingContext.Create(host);
        var invoice = await context.Invoices.SingleAsync(row => row.Id == id);
        if (invoice.IsDraft)
        {
            invoice.IsDraft = false;
            Book(context, invoice);
            await context.SaveChangesAsync();
        }

        Print(invoice);
    }
}
