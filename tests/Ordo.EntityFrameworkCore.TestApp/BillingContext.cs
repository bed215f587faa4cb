using Microsoft.EntityFrameworkCore;

namespace Ordo.EntityFrameworkCore.TestApp;

/// <summary>The model that the tests and the test application share.</summary>
public sealed class BillingContext(DbContextOptions options) : DbContext(options)
{
    public DbSet<Invoice> Invoices => Set<Invoice>();

    /// <summary>Selects PostgreSQL or SQLite by the form of the connection string.</summary>
    public static DbContextOptionsBuilder CreateOptions(string connectionString) =>
        connectionString.StartsWith("Host=", StringComparison.Ordinal)
            ? new DbContextOptionsBuilder().UseNpgsql(connectionString)
            : new DbContextOptionsBuilder().UseSqlite(connectionString);

    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder
            .Entity<Invoice>()
            .HasQueryFilter(invoice => !invoice.IsHidden)
            .Property(invoice => invoice.Number)
            .HasOrdoSequence<Invoice>("invoices", key: invoice => invoice.OrderId, date: invoice => invoice.IssuedOn);
}

public sealed class Invoice(string orderId)
{
    public long Id { get; set; }

    public string OrderId { get; set; } = orderId;

    public string Number { get; set; } = "";

    public DateOnly IssuedOn { get; set; } = new(2026, 12, 31);

    public string Customer { get; set; } = "Ada";

    public bool IsHidden { get; set; }
}
