using System.ComponentModel.DataAnnotations.Schema;
using System.Security.Cryptography;
using System.Text;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore.TestApp;

/// <summary>The model that the test application and its tests share.</summary>
public sealed class BillingContext(DbContextOptions<BillingContext> options) : DbContext(options)
{
    private static readonly AsyncLocal<string?> AmbientTenant = new();

    /// <summary>
    /// The tenant whose rows the query filters show. The workload and the tests have none, and see all.
    /// </summary>
#pragma warning disable CA1822 // EF Core evaluates only instance members again for each query.
    public string? Tenant => AmbientTenant.Value;
#pragma warning restore CA1822

    public DbSet<Invoice> Invoices => Set<Invoice>();

    public DbSet<LedgerLine> Ledger => Set<LedgerLine>();

    public DbSet<OutboxMessage> Outbox => Set<OutboxMessage>();

    /// <summary>Creates an application with the package's default settings. Each tenant has a sequence.</summary>
    public static IHost CreateHost(Action<DbContextOptionsBuilder> useDatabase, IOrdoClient client)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton(client);
        builder.Services.AddPooledDbContextFactory<BillingContext>(options => useDatabase(options.UseOrdo()));
        builder.Services.AddOrdoNumbering<BillingContext>(numbering =>
        {
            numbering.UseTenants(context => context.Tenant, (_, tenant) => AmbientTenant.Value = tenant);
            numbering
                .For<Invoice>()
                .WithTenant(invoice => invoice.Tenant)
                .UseSequence(invoice => invoice.Tenant)
                .CreateWith(new SequenceOptions { Format = "{yyyy}/{MM}/{id}", Period = NumberPeriod.Year })
                .When(invoice => !invoice.IsDraft)
                .Chain(LinkAsync)
                .OnNumbered(
                    async (invoice, context, token) =>
                        await context.AddAsync(new OutboxMessage(context.Tenant!, invoice.Id, invoice.Number!), token)
                );
        });
        return builder.Build();
    }

    public static BillingContext Create(IHost host) =>
        host.Services.GetRequiredService<IDbContextFactory<BillingContext>>().CreateDbContext();

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Invoice>().HasOrdoNumber(invoice => invoice.Number, invoice => invoice.IssuedOn);
        modelBuilder.Entity<Invoice>().HasQueryFilter(invoice => Tenant == null || invoice.Tenant == Tenant);
        modelBuilder.Entity<LedgerLine>().HasQueryFilter(line => Tenant == null || line.Tenant == Tenant);
        modelBuilder.Entity<LedgerLine>().HasIndex(line => line.InvoiceId);
    }

    /// <summary>In a context of another tenant, the filter would hide the lines.</summary>
    private static async Task LinkAsync(
        Invoice invoice,
        Invoice? previous,
        BillingContext context,
        CancellationToken token
    )
    {
        var lines = await context.Ledger.AsNoTracking().Where(line => line.InvoiceId == invoice.Id).ToListAsync(token);
        invoice.Hash = invoice.ComputeHash(previous, lines);
    }
}

public sealed class Invoice(int id, string tenant)
{
    [DatabaseGenerated(DatabaseGeneratedOption.None)]
    public int Id { get; set; } = id;

    public string Tenant { get; set; } = tenant;

    public string? Number { get; set; }

    public DateOnly IssuedOn { get; set; } = new(2026, 12, 31);

    public bool IsDraft { get; set; }

    public string? Hash { get; set; }

    public string ComputeHash(Invoice? previous, IEnumerable<LedgerLine> lines)
    {
        var amounts = string.Join(',', lines.Select(line => line.Cents).Order());
        return Convert.ToHexString(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{previous?.Hash}|{Number}|{Id}|{amounts}"))
        );
    }
}

/// <summary>No constraint prevents a second copy of this row, so a repeated booking would be visible.</summary>
public sealed record LedgerLine(string Tenant, int InvoiceId, int Cents)
{
    public long Id { get; init; }
}

/// <inheritdoc cref="LedgerLine"/>
public sealed record OutboxMessage(string Tenant, int InvoiceId, string Number)
{
    public long Id { get; init; }
}
