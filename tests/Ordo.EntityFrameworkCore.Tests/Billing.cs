namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>The model that most tests use.</summary>
public sealed class Billing(DbContextOptions<Billing> options) : DbContext(options)
{
    public DbSet<Invoice> Invoices => Set<Invoice>();

    public DbSet<Note> Notes => Set<Note>();

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder
            .Entity<Invoice>()
            .HasOrdoNumber(invoice => invoice.Number, invoice => invoice.IssuedOn, invoice => invoice.Branch)
            .HasQueryFilter(invoice => !invoice.IsHidden);
        modelBuilder.Entity<CreditNote>();
    }
}

public class Invoice
{
    public long Id { get; set; }

    public string Tenant { get; set; } = "invoices";

    public string? Number { get; set; }

    public DateOnly IssuedOn { get; set; } = new(2026, 12, 31);

    public string? Branch { get; set; }

    public string Customer { get; set; } = "Ada";

    /// <summary>Stands for the hash in a chain.</summary>
    public string? Link { get; set; }

    public bool IsDraft { get; set; }

    public bool IsHidden { get; set; }
}

public sealed class CreditNote : Invoice;

/// <summary>Stands for any other row, such as a line of the ledger or a message in the outbox.</summary>
public sealed class Note(string text)
{
    public long Id { get; set; }

    public string Text { get; set; } = text;
}
