using Microsoft.EntityFrameworkCore;

namespace Shop;

/// <summary>The shop's database. All tenants share its tables, and query filters separate them.</summary>
internal sealed class ShopContext(DbContextOptions<ShopContext> options, CurrentTenant tenant, TimeProvider clock)
    : DbContext(options)
{
    public DbSet<Invoice> Invoices => Set<Invoice>();

    public DbSet<CreditNote> CreditNotes => Set<CreditNote>();

    public string? Tenant => tenant.Name;

    public DateOnly Today => DateOnly.FromDateTime(clock.GetLocalNow().DateTime);

    /// <summary>Saves a new document. If the order already has one, returns that one instead.</summary>
    public async Task<TDocument> AddOnceAsync<TDocument>(TDocument document)
        where TDocument : Document
    {
        if (await FindAsync<TDocument>(document.Tenant, document.OrderId) is { } existing)
        {
            return existing;
        }

        try
        {
            Add(document);
            await SaveChangesAsync();
            return document;
        }
        catch (DbUpdateException)
        {
            // The same request may have arrived twice at once, and the primary key admits only one of them.
            ChangeTracker.Clear();
            if (await FindAsync<TDocument>(document.Tenant, document.OrderId) is not { } other)
            {
                throw;
            }

            return other;
        }
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Invoice>().HasOrdoNumber(invoice => invoice.Number, invoice => invoice.Date);
        modelBuilder.Entity<CreditNote>().HasOrdoNumber(note => note.Number, note => note.Date);
        modelBuilder.Entity<Invoice>().HasQueryFilter(invoice => invoice.Tenant == Tenant);
        modelBuilder.Entity<CreditNote>().HasQueryFilter(note => note.Tenant == Tenant);
    }
}
