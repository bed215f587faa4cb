using Microsoft.EntityFrameworkCore;

namespace Ordo.Benchmarks.Invoices;

/// <summary>The tables of an application that does not use Ordo.</summary>
internal class InvoiceContext(DbContextOptions options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Invoice>().HasIndex(invoice => new { invoice.Tenant, invoice.Number }).IsUnique();
        modelBuilder.Entity<Counter>().ToTable("counters");
    }
}

/// <summary>The same invoices with the columns and indexes of Ordo's package.</summary>
internal sealed class OrdoInvoiceContext(DbContextOptions options) : InvoiceContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.Entity<Invoice>().HasOrdoNumber(invoice => invoice.Number, invoice => invoice.Date);
}

internal sealed class Invoice
{
    public long Id { get; set; }

    /// <summary>Each tenant has its own counter or sequence. Each run of the benchmark has new tenants.</summary>
    public int Tenant { get; set; }

    public string? Number { get; set; }

    public DateOnly Date { get; set; } = new(2026, 12, 24);

    public string Customer { get; set; } = "Ada Lovelace";

    public List<InvoiceLine> Lines { get; set; } = [];
}

internal sealed record InvoiceLine(string Article, int Cents)
{
    public long Id { get; init; }
}

internal sealed record Counter(int Id, long Last);
