// Issues invoices until a test kills the process. Each line of input is the count of invoices that all instances
// together should reach. The line "burst" saves invoices synchronously instead.
// Arguments: the database's connection string, Ordo's endpoints, the index of this instance, the count of instances,
// and the count of tenants.
using Microsoft.EntityFrameworkCore;
using Ordo.Client;
using Ordo.EntityFrameworkCore.TestApp;

var (instance, instanceCount, tenantCount) = (Parse(args[2]), Parse(args[3]), Parse(args[4]));
await using var ordo = new OrdoClient(new OrdoClientOptions { Endpoints = args[1].Split(',') });
using var host = BillingContext.CreateHost(
    options => options.UseNpgsql(args[0], npgsql => npgsql.EnableRetryOnFailure(100, TimeSpan.FromSeconds(1), [])),
    ordo
);
await host.StartAsync();

var workload = new InvoiceWorkload(host, tenantCount);
var saved = await workload.ReadIdsAsync();
var drafts = await workload.OpenDraftsAsync();
Console.WriteLine("ready");
while (Console.ReadLine() is { } line)
{
    if (line == "burst")
    {
        await workload.SaveSynchronousBurstAsync();
        continue;
    }

    var ids = Enumerable.Range(1, Parse(line)).Where(id => id % instanceCount == instance).Except(saved).ToList();
    await Task.WhenAll(
        Parallel.ForEachAsync(ids, new ParallelOptions { MaxDegreeOfParallelism = 8 }, (id, _) =>
            workload.IssueAsync(id)
        ),
        workload.FinalizeAsync(drafts)
    );
    saved.AddRange(ids);

    // Every instance opens all drafts now, and the next line starts the race to finalize them.
    drafts = await workload.OpenDraftsAsync();
}

static int Parse(string text) => int.Parse(text, provider: null);
