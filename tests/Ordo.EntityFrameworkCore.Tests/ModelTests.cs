using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata.Builders;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Tests models other than the usual one, including invalid ones.</summary>
public sealed class ModelTests() : DatabaseTest(postgres: null)
{
    [Fact]
    public void Context_without_UseOrdo_is_rejected()
    {
        using var context = new BillingContext(BillingContext.CreateOptions(ConnectionString).Options);
        AssertFails("Add UseOrdo()", () => context.Model);
    }

    [Fact]
    public void Context_without_a_client_can_read_but_not_add()
    {
        using var context = new BillingContext(BillingContext.CreateOptions(ConnectionString).UseOrdo().Options);
        Assert.Empty(context.Invoices);
        context.Add(new Invoice("a"));
        AssertFails("has no Ordo client", () => context.SaveChanges());
    }

    [Fact]
    public void Invalid_models_are_rejected()
    {
        AssertFails("Id is generated", () => CreateReceipts(receipt => receipt.Id));
        AssertFails("cannot be part of the key", () => CreateReceipts(receipt => receipt.Date));
        AssertFails("Sale is not a mapped property", () => CreateReceipts(receipt => receipt.Sale));
        AssertFails("not part of a key", () =>
            CreateReceipts(receipt => receipt.Branch, entity => entity.HasKey(receipt => receipt.Number))
        );
        AssertFails("called twice", () =>
            CreateReceipts(
                receipt => receipt.Branch,
                entity =>
                    entity
                        .Property(receipt => receipt.Number)
                        .HasOrdoSequence<Receipt>("other", receipt => receipt.Branch, receipt => receipt.Date)
            )
        );
    }

    [Fact]
    public void Key_that_is_not_known_before_the_insert_is_rejected()
    {
        using var context = CreateReceipts(receipt => receipt.SaleId);
        context.Add(new Receipt { Sale = new Sale() });
        AssertFails("SaleId is not known yet", () => context.SaveChanges());

        context.ChangeTracker.Clear();
        context.Add(new Receipt { SaleId = 0 });
        AssertFails("no value for SaleId", () => context.SaveChanges());
    }

    [Fact]
    public async Task Composite_keys_with_separators_and_other_alphabets_stay_distinct()
    {
        await using var context = CreateReceipts(receipt => new { receipt.Branch, receipt.Reference });
        context.Add(new Receipt { Branch = "a/b", Reference = "c" });
        context.Add(new Receipt { Branch = "a", Reference = "b/c" });
        context.Add(new Receipt { Branch = "Köln", Reference = "no 1" });
        await context.SaveChangesAsync();
        Assert.Equal(
            ["a%2Fb/c", "a/b%2Fc", "K%C3%B6ln/no%201"],
            (await ReadRegisterAsync()).Select(entry => entry.IdempotencyKey)
        );
    }

    [Fact]
    public async Task Each_series_has_its_own_counter_and_is_reconciled()
    {
        await Member.Client.GetSequence("receipts").CreateAsync(new NumberFormat("{series}-{id}"));
        await using var context = CreateDatabase(model =>
            model
                .Entity<Receipt>()
                .Property(receipt => receipt.Number)
                .HasOrdoSequence<Receipt>(
                    "receipts",
                    receipt => receipt.Reference,
                    receipt => receipt.Date,
                    receipt => receipt.Branch
                )
        );
        await using (await context.Database.BeginTransactionAsync())
        {
            context.Add(new Receipt { Branch = "BER", Reference = "1" });
            context.Add(new Receipt { Branch = "HAM", Reference = "2" });
            await context.SaveChangesAsync();
        }

        context.ChangeTracker.Clear();
        context.Add(new Receipt { Branch = "HAM", Reference = "1" });
        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() => context.SaveChangesAsync());
        Assert.Equal(OrdoErrorCode.IdempotencyKeyReused, rejection.ErrorCode);

        context.ChangeTracker.Clear();
        Assert.Equal(
            ["BER-1", "HAM-1"],
            (await context.ReconcileNumbersAsync(VoidAtOnce)).Select(found => found.Entry.Number)
        );
    }

    [Fact]
    public async Task Two_tables_and_a_derived_type_can_share_a_sequence()
    {
        await using var context = CreateDatabase(model =>
        {
            model
                .Entity<Invoice>()
                .Property(invoice => invoice.Number)
                .HasOrdoSequence<Invoice>("invoices", invoice => invoice.OrderId, invoice => invoice.IssuedOn);
            model
                .Entity<Receipt>()
                .Property(receipt => receipt.Number)
                .HasOrdoSequence<Receipt>("invoices", receipt => receipt.Reference, receipt => receipt.Date);
            model.Entity<Refund>();
            model.Entity<NumberClaim>().ToTable("claims");
        });
        context.AddRange(new Invoice("a"), new Refund { Reference = "b" });
        await context.SaveChangesAsync();
        Assert.Equal(2, (await ReadRegisterAsync()).Count);
        Assert.Empty(await context.ReconcileNumbersAsync(VoidAtOnce));
    }

    private static void AssertFails(string message, Func<object> action) =>
        Assert.Contains(message, Assert.Throws<InvalidOperationException>(action).Message, StringComparison.Ordinal);

    private CustomContext CreateReceipts(
        Expression<Func<Receipt, object?>> key,
        Action<EntityTypeBuilder<Receipt>>? configure = null
    ) =>
        CreateDatabase(model =>
        {
            var entity = model.Entity<Receipt>();
            entity.Property(receipt => receipt.Number).HasOrdoSequence("invoices", key, receipt => receipt.Date);
            configure?.Invoke(entity);
        });

    private CustomContext CreateDatabase(Action<ModelBuilder> configure)
    {
        var options = BillingContext
            .CreateOptions("Data Source=:memory:")
            .ReplaceService<IModelCacheKeyFactory, ModelPerContext>();
        var context = new CustomContext(options.UseOrdo(Member.Client).Options, configure);
        context.Database.OpenConnection();
        context.Database.EnsureCreated();
        return context;
    }

    private sealed class CustomContext(DbContextOptions options, Action<ModelBuilder> configure) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => configure(modelBuilder);
    }

    private sealed class ModelPerContext : IModelCacheKeyFactory
    {
        public object Create(DbContext context, bool designTime) => (context.ContextId, designTime);
    }

    private class Receipt
    {
        public Guid Id { get; set; }

        public string? Number { get; set; }

        public DateOnly Date { get; set; } = new(2026, 1, 1);

        public string Branch { get; set; } = "";

        public string Reference { get; set; } = "";

        public int? SaleId { get; set; }

        public Sale? Sale { get; set; }
    }

    private sealed class Refund : Receipt;

    private sealed class Sale
    {
        public int Id { get; set; }
    }
}
