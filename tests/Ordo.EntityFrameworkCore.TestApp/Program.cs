// Saves invoices and voids missing numbers at the same time, until a test kills the process. There is no grace period,
// so reconciliation competes with transactions that are still running.
// Arguments: the database's connection string, Ordo's endpoints, the first order ID, and a seed.
using System.Data.Common;
using System.Globalization;
using Microsoft.EntityFrameworkCore;
using Ordo.Client;
using Ordo.EntityFrameworkCore;
using Ordo.EntityFrameworkCore.TestApp;

const int MaxOrders = 100_000;

var firstOrder = int.Parse(args[2], CultureInfo.InvariantCulture);
var random = new Random(int.Parse(args[3], CultureInfo.InvariantCulture));
await using var ordo = new OrdoClient(new OrdoClientOptions { Endpoints = args[1].Split(',') });
var options = BillingContext.CreateOptions(args[0]).UseOrdo(ordo).Options;

// One in five steps reconciles, and one in five abandons its order.
var steps = Enumerable.Range(firstOrder, MaxOrders).Select(order => (Order: order, Choice: random.Next(5)));
await Parallel.ForEachAsync(
    steps,
    new ParallelOptions { MaxDegreeOfParallelism = 3 },
    async (step, cancellationToken) =>
    {
        await using var context = new BillingContext(options);
        try
        {
            if (step.Choice == 0)
            {
                var voidAtOnce = new ReconciliationOptions { VoidMissingNumbers = true, GracePeriod = TimeSpan.Zero };
                await context.ReconcileNumbersAsync(voidAtOnce, cancellationToken);
                return;
            }

            var invoice = new Invoice($"{step.Order}");
            context.Add(invoice);
            if (step.Choice == 1)
            {
                await using var transaction = await context.Database.BeginTransactionAsync(cancellationToken);
                await context.SaveChangesAsync(cancellationToken);
                await transaction.RollbackAsync(cancellationToken);
                return;
            }

            await context.SaveChangesAsync(cancellationToken);
            Console.WriteLine($"saved {invoice.OrderId} {invoice.Number}");
        }
        catch (Exception error) when (error is OrdoException or DbUpdateException or DbException)
        {
            Console.WriteLine($"failed {step.Order} {error.GetType().Name}");
        }
    }
);
