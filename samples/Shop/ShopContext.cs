using Microsoft.EntityFrameworkCore;

namespace Shop;

/// <summary>The shop's database.</summary>
internal sealed class ShopContext(DbContextOptions<ShopContext> options, TimeProvider clock) : DbContext(options)
{
    public DbSet<Invoice> Invoices => Set<Invoice>();

    public DbSet<CreditNote> CreditNotes => Set<CreditNote>();

    /// <summary>Dates, numbers and saves a document. If the order already has one, returns that one instead.</summary>
    public async Task<TDocument> IssueAsync<TDocument>(TDocument document)
        where TDocument : Document
    {
        var stored = Set<TDocument>().AsNoTracking().Where(other => other.OrderId == document.OrderId);
        if (await stored.SingleOrDefaultAsync() is { } existing)
        {
            return existing;
        }

        try
        {
            document.Date = DateOnly.FromDateTime(clock.GetLocalNow().DateTime);
            Add(document);
            await SaveChangesAsync();
            return document;
        }
        catch (NumberAlreadySavedException)
        {
            return await stored.SingleAsync(); // The same request arrived twice, and the other one was faster.
        }
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder
            .Entity<Invoice>()
            .Property(invoice => invoice.Number)
            .HasOrdoSequence<Invoice>("invoices", key: invoice => invoice.OrderId, date: invoice => invoice.Date);
        modelBuilder
            .Entity<CreditNote>()
            .Property(note => note.Number)
            .HasOrdoSequence<CreditNote>("credit-notes", key: note => note.OrderId, date: note => note.Date);
    }
}
