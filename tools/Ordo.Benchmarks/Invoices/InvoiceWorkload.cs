using Microsoft.EntityFrameworkCore;
using Ordo.Cli.Bench;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Invoices;

internal enum InvoiceNumbering
{
    Ordo,
    RowAtStart,
    RowBeforeCommit,
    None,
}

/// <summary>Saves one invoice with three lines in each transaction. A call ends when it has its number.</summary>
internal sealed class InvoiceWorkload(InvoiceNumbering numbering, int tenantCount, Func<InvoiceContext> createContext)
    : IBenchmarkWorkload
{
    private const int PreparingCallerCount = 32;

    private const string IncrementSql = """
        INSERT INTO counters VALUES ({0}, 1) ON CONFLICT ("Id") DO UPDATE SET "Last" = counters."Last" + 1
        RETURNING "Last"::text
        """;

    /// <summary>One statement increments the counter and stores the number, to hold the lock only briefly.</summary>
    private const string IncrementAndStoreSql = $$"""
        WITH next AS ({{IncrementSql}})
        UPDATE "Invoice" SET "Number" = next."Last" FROM next WHERE "Id" = {1} RETURNING "Number"
        """;

    /// <summary>Stands for the rest of a business transaction, such as a call to another service.</summary>
    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(20);

    private int _firstTenant;
    private int _startedCount;
    private long _completedCount;

    /// <summary>The callers use one database, whatever the size of the cluster.</summary>
    public int MemberCount => 1;

    public Task<int> FindLeaderIndexAsync(CancellationToken stop) => Task.FromResult(0);

    /// <summary>Saves a first invoice for each new tenant, so that its sequence or counter row exists.</summary>
    public void RestartIdNumberingForNewRun()
    {
        _firstTenant += tenantCount;
        _completedCount = 0;
        foreach (var tenants in Enumerable.Range(_firstTenant, tenantCount).Chunk(PreparingCallerCount))
        {
            Task.WhenAll(tenants.Select(SaveAsync)).GetAwaiter().GetResult();
        }
    }

    /// <remarks>The tenants take turns. The numbers of several tenants overlap, so they are checked later.</remarks>
    public async ValueTask<long> RequestIdsAsync(int member)
    {
        var number = await SaveAsync(_firstTenant + (Interlocked.Increment(ref _startedCount) % tenantCount));
        return number is null || tenantCount > 1
            ? Interlocked.Increment(ref _completedCount)
            : long.Parse(number, provider: null) - 1; // The first invoice precedes the run.
    }

    public MemberResourceUsage GetTotalMemberResourceUsage() => default;

    /// <summary>Checks that each tenant's numbers are exactly 1 to N.</summary>
    public async Task VerifyTableAsync(CancellationToken stop)
    {
        if (numbering == InvoiceNumbering.None)
        {
            return;
        }

        await using var context = createContext();
        var invoices = await context.Set<Invoice>().AsNoTracking().ToListAsync(stop);
        foreach (var tenant in invoices.GroupBy(row => row.Tenant))
        {
            var ordered = tenant.OrderBy(row => long.Parse(row.Number ?? "0", provider: null));
            foreach (var (index, invoice) in ordered.Index())
            {
                if (invoice.Number != $"{index + 1}")
                {
                    throw new CommandException($"Tenant {tenant.Key} of {numbering} has a gap or a duplicate.");
                }
            }
        }
    }

    private async Task<string?> SaveAsync(int tenant)
    {
        await using var context = createContext();
        var invoice = new Invoice
        {
            Tenant = tenant,
            Lines = [new("Paper", 450), new("Ink", 2900), new("Postage", 495)],
        };
        await using (var transaction = await context.Database.BeginTransactionAsync())
        {
            if (numbering == InvoiceNumbering.RowAtStart)
            {
                invoice.Number = await QueryAsync(context, IncrementSql, tenant);
            }

            await Task.Delay(Work);
            context.Add(invoice);
            await context.SaveChangesAsync();
            if (numbering == InvoiceNumbering.RowBeforeCommit)
            {
                invoice.Number = await QueryAsync(context, IncrementAndStoreSql, tenant, invoice.Id);
            }

            await transaction.CommitAsync();
        }

        if (numbering == InvoiceNumbering.None)
        {
            return null;
        }

        return invoice.Number ?? await context.WaitForNumberAsync(invoice);
    }

    private static ValueTask<string> QueryAsync(DbContext context, string sql, params object[] parameters) =>
        context.Database.SqlQueryRaw<string>(sql, parameters).AsAsyncEnumerable().SingleAsync();
}
