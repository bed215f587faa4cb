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
internal sealed class InvoiceWorkload(InvoiceNumbering numbering, Func<InvoiceContext> createContext)
    : IBenchmarkWorkload
{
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

    private int _run;
    private long _unnumberedCount;

    /// <summary>The callers use one database, whatever the size of the cluster.</summary>
    public int MemberCount => 1;

    public Task<int> FindLeaderIndexAsync(CancellationToken stop) => Task.FromResult(0);

    public void RestartIdNumberingForNewRun()
    {
        _run++;
        _unnumberedCount = 0;
    }

    public async ValueTask<long> RequestIdsAsync(int member)
    {
        await using var context = createContext();
        var invoice = new Invoice { Run = _run, Lines = [new("Paper", 450), new("Ink", 2900), new("Postage", 495)] };
        await using (var transaction = await context.Database.BeginTransactionAsync())
        {
            if (numbering == InvoiceNumbering.RowAtStart)
            {
                invoice.Number = await QueryAsync(context, IncrementSql, _run);
            }

            await Task.Delay(Work);
            context.Add(invoice);
            await context.SaveChangesAsync();
            if (numbering == InvoiceNumbering.RowBeforeCommit)
            {
                invoice.Number = await QueryAsync(context, IncrementAndStoreSql, _run, invoice.Id);
            }

            await transaction.CommitAsync();
        }

        return numbering == InvoiceNumbering.None
            ? Interlocked.Increment(ref _unnumberedCount)
            : long.Parse(invoice.Number ?? await context.WaitForNumberAsync(invoice), provider: null);
    }

    public MemberResourceUsage GetTotalMemberResourceUsage() => default;

    /// <summary>Checks that the stored numbers of each run are exactly 1 to N.</summary>
    public async Task ThrowIfTableHasGapAsync(CancellationToken stop)
    {
        if (numbering == InvoiceNumbering.None)
        {
            return;
        }

        await using var context = createContext();
        var invoices = await context.Set<Invoice>().Select(row => new { row.Run, row.Number }).ToListAsync(stop);
        foreach (var run in invoices.GroupBy(row => row.Run, row => long.Parse(row.Number ?? "0", provider: null)))
        {
            if (!run.Order().SequenceEqual(Enumerable.Sequence(1L, run.Count(), 1L)))
            {
                throw new CommandException($"The table of {numbering} has a gap or a duplicate in run {run.Key}.");
            }
        }
    }

    private static ValueTask<string> QueryAsync(DbContext context, string sql, params object[] parameters) =>
        context.Database.SqlQueryRaw<string>(sql, parameters).AsAsyncEnumerable().SingleAsync();
}
