using Microsoft.EntityFrameworkCore.Infrastructure;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>The model that most tests use.</summary>
public sealed class Billing(DbContextOptions<Billing> options) : DbContext(options)
{
    /// <summary>The current tenant of an application with shared tables. Null stands for an operator.</summary>
    public static AsyncLocal<string?> AmbientTenant { get; } = new();

#pragma warning disable CA1822 // EF Core evaluates only instance members again for each query.
    public string? CurrentTenant => AmbientTenant.Value;
#pragma warning restore CA1822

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

/// <summary>Turns <see cref="Billing"/> into a model whose tenants share their tables.</summary>
public sealed class TenantFilterCustomizer(ModelCustomizerDependencies dependencies) : ModelCustomizer(dependencies)
{
    public override void Customize(ModelBuilder modelBuilder, DbContext context)
    {
        base.Customize(modelBuilder, context);
        var billing = (Billing)context;
        modelBuilder
            .Entity<Invoice>()
            .HasQueryFilter(invoice =>
                !invoice.IsHidden && (billing.CurrentTenant == null || invoice.Tenant == billing.CurrentTenant)
            );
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
