using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Invoices;

/// <summary>Compares ways to number the invoices that EF Core saves in PostgreSQL. Each has its own database.</summary>
internal static class InvoiceBench
{
    public const string CommandName = "invoices";

    /// <summary>Each of the four databases has a pool of up to 100 connections.</summary>
    private const int MaxConnections = 420;

    public static CliCommand CreateCommand()
    {
        var tenants = CliOptions.IntegerOption("--tenants", "The sequences or counter rows. Default 1.", 1, 10_000);
        var command = new CliCommand(
            CommandName,
            "Saves invoices in PostgreSQL with 20 ms of work in each transaction. Compares Ordo with a counter row "
                + "that is taken at the start, one that is taken just before the commit, and no numbering.",
            $"{BenchmarkCommands.CommandLinePrefix} {CommandName} --callers 64 --duration 4s"
        )
        {
            tenants,
        };
        return BenchCommand.WithBenchmarkAction(command, defaultRounds: 5, (parsed, options, json, stop) =>
            RunAsync(options, (int)(parsed.GetValue(tenants) ?? 1), json, stop)
        );
    }

    private static async Task RunAsync(BenchOptions options, int tenantCount, bool json, CancellationToken stop)
    {
        using var directory = TemporaryDirectory.Create(options.DataDirectory, requireDisk: true);
        await using var postgres = await PostgresServer.StartForBenchmarkAsync($"--max_connections={MaxConnections}");
        await using var cluster = await TemporaryCluster.StartAsync(
            directory.Path,
            3,
            stop,
            executable: BenchmarkCommands.OrdoExecutable
        );
        var endpoints = BenchMember.FromCluster(cluster).Select(member => member.ApiAddress.Url);
        await using var client = new OrdoClient(new OrdoClientOptions { Endpoints = [.. endpoints] });
        using var host = CreateHost(client, postgres.GetConnectionString("ordo"));

        List<InvoiceWorkload> workloads = [];
        List<BenchmarkSeries> allSeries = [];
        foreach (var numbering in Enum.GetValues<InvoiceNumbering>())
        {
            var createContext =
                numbering == InvoiceNumbering.Ordo
                    ? host.Services.GetRequiredService<IDbContextFactory<OrdoInvoiceContext>>().CreateDbContext
                    : CreatePool(postgres.GetConnectionString($"{numbering}"));
            await using var context = createContext();
            await context.Database.EnsureCreatedAsync(stop);
            workloads.Add(new InvoiceWorkload(numbering, tenantCount, createContext));
            allSeries.Add(new BenchmarkSeries($"{numbering}", workloads[^1], idsPerRequest: 1));
        }

        await host.StartAsync(stop);
        await BenchmarkComparison.MeasureAndPrintAsync(options, allSeries, json, stop);
        await Task.WhenAll(workloads.Select(workload => workload.VerifyTableAsync(stop)));
    }

    private static Func<InvoiceContext> CreatePool(string connectionString)
    {
        var options = new DbContextOptionsBuilder<InvoiceContext>().UseNpgsql(connectionString).Options;
        return new PooledDbContextFactory<InvoiceContext>(options).CreateDbContext;
    }

    private static IHost CreateHost(IOrdoClient client, string connectionString)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton(client);
        builder.Services.AddPooledDbContextFactory<OrdoInvoiceContext>(options =>
            options.UseNpgsql(connectionString).UseOrdo()
        );
        builder.Services.AddOrdoNumbering<OrdoInvoiceContext>(numbering =>
            numbering
                .For<Invoice>()
                .UseSequence(invoice => $"invoices-{invoice.Tenant}")
                .CreateWith(new SequenceOptions { Format = "{id}" })
        );
        return builder.Build();
    }
}
