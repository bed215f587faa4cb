using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Tests that the package leaves models and entities intact, whatever kinds of properties they have.</summary>
public abstract class EntityShapeTests(IDatabaseFixture? database) : DatabaseTest(database)
{
    public enum Route
    {
        Save,
        WaitWhileTracked,
        WaitWhileDetached,
    }

    [Theory]
    [InlineData(Route.Save)]
    [InlineData(Route.WaitWhileTracked)]
    [InlineData(Route.WaitWhileDetached)]
    public async Task Entity_has_the_changes_of_its_callbacks_and_can_be_saved_again(Route path)
    {
        var application = await CreateAsync(bill =>
        {
            (bill.Total.Cents, bill.Seal.Cents) = (7, 8);
            bill.Version++;
        });
        await using var context = application.CreateContext();
        var bill = await SaveAsync(application, context, path);

        Assert.Equal(("2026-1", 7, 8, null), (bill.Number, bill.Total.Cents, bill.Seal.Cents, bill.Discount));
        Assert.False(context.ChangeTracker.HasChanges());
        bill.Note = "sent";
        bill.Seal.Cents++;
        bill.Lines[0].Cents = 5;
        if (path == Route.WaitWhileDetached)
        {
            context.Update(bill);
        }

        await context.SaveChangesAsync();

        var stored = await context.Set<Bill>().AsNoTracking().SingleAsync();
        Assert.Equal(("2026-1", "sent", 7, 9), (stored.Number, stored.Note, stored.Total.Cents, stored.Seal.Cents));
        Assert.Equal([5, 2], stored.Lines.Select(line => line.Cents));
    }

    [Theory]
    [InlineData(Route.Save)]
    [InlineData(Route.WaitWhileTracked)]
    public async Task Entity_that_lacks_a_change_to_its_row_cannot_overwrite_it(Route path)
    {
        var application = await CreateAsync(bill =>
        {
            bill.Lines[1].Cents = 3;
            bill.Version++;
        });
        await using var context = application.CreateContext();
        var bill = await SaveAsync(application, context, path);

        bill.Lines[0].Cents = 5;

        await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => context.SaveChangesAsync());
    }

    [Fact]
    public async Task Wait_hides_neither_an_unsaved_edit_nor_the_change_of_another_writer()
    {
        var application = await CreateAsync(_ => { });
        await using var context = application.CreateContext();
        Faults.FailAsUnavailable();
        var bill = context.Add(CreateBill()).Entity;
        await context.SaveChangesAsync();
        await RecoverAsync(application, () => context.Set<Bill>().AnyAsync(row => row.Number != null));
        await using var other = application.CreateContext();
        var theirs = await other.Set<Bill>().SingleAsync();
        theirs.Payments[0].Cents = 15;
        theirs.Version++;
        await other.SaveChangesAsync();

        await using var editing = application.CreateContext();
        var edited = editing.Attach(new Bill { Id = bill.Id }).Entity;
        edited.Seal.Cents = 1;
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => editing.WaitForNumberAsync(edited));
        await context.WaitForNumberAsync(bill);
        bill.Payments[0].Cents++;
        bill.Version++;

        Assert.Contains("unsaved changes", error.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => context.SaveChangesAsync());
    }

    [Fact]
    public async Task Rejected_entity_can_be_corrected_and_can_become_a_draft()
    {
        await Sequence.ClosePeriodAsync("2026");
        await using var context = (await CreateAsync(_ => { })).CreateContext();
        var (corrected, withdrawn) = (CreateBill(), CreateBill());
        context.AddRange(corrected, withdrawn);
        await context.SaveChangesAsync();

        (corrected.Date, withdrawn.Note) = (NextYear, "draft");
        await context.SaveChangesAsync();

        Assert.Equal(("2027-1", NumberState.Draft), (corrected.Number, context.GetNumberStatus(withdrawn).State));
        Assert.All(await context.Set<Bill>().AsNoTracking().ToListAsync(), bill => Assert.Equal(2, bill.Lines.Count));
    }

    [Fact]
    public async Task Callback_can_load_lazily()
    {
        var application = await CreateAsync(
            bill => bill.Note = bill.Buyer.Name,
            options => options.UseLazyLoadingProxies()
        );

        Assert.Equal("Ada", (await application.SaveAsync(CreateBill())).Note);
    }

    [Fact]
    public async Task Conventions_for_the_whole_model_do_not_reach_the_columns_of_the_package()
    {
        var application = await CreateAsync(
            _ => { },
            configureModel: model =>
            {
                foreach (var type in model.Model.GetEntityTypes().Where(type => !type.IsOwned()).ToList())
                {
                    type.AddProperty("CreatedBy", typeof(string)).IsNullable = false;
                    type.GetProperties()
                        .Where(property => property.ClrType == typeof(string))
                        .ToList()
                        .ForEach(Shorten);
                }
            }
        );
        await using var context = application.CreateContext();
        context.Add(CreateBill());
        context.ChangeTracker.Entries().Where(entry => !entry.Metadata.IsOwned()).ToList().ForEach(SetCreator);

        await context.SaveChangesAsync();

        Assert.Equal("2026-1", context.Set<Bill>().Local.Single().Number);

        static void Shorten(IMutableProperty property) => property.SetMaxLength(6);

        static void SetCreator(EntityEntry entry) => entry.CurrentValues["CreatedBy"] = "Ada";
    }

    [Fact]
    public async Task Property_with_the_name_of_a_shadow_property_is_an_error()
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            CreateAsync(
                _ => { },
                configureModel: model => model.Entity<Clash>().HasOrdoNumber(clash => clash.Number, clash => clash.Date)
            )
        );

        Assert.Contains("already has a member named NumberId", error.Message, StringComparison.Ordinal);
    }

    private static Bill CreateBill() =>
        new()
        {
            Buyer = new(),
            Payments = [new() { Cents = 10 }, new() { Cents = 4 }],
            Lines = [new() { Cents = 1 }, new() { Cents = 2 }],
        };

    private async Task<Bill> SaveAsync(TestApplication<Books> application, Books context, Route path)
    {
        Faults.FailAsUnavailable(path == Route.Save ? 0 : 1);
        var bill = context.Add(CreateBill()).Entity;
        await context.SaveChangesAsync();
        if (path == Route.WaitWhileDetached)
        {
            context.ChangeTracker.Clear();
        }

        await RecoverAsync(application, () => context.Set<Bill>().AnyAsync(row => row.Number != null));
        await context.WaitForNumberAsync(bill);
        return bill;
    }

    private async Task<TestApplication<Books>> CreateAsync(
        Action<Bill> chain,
        Action<DbContextOptionsBuilder>? configureOptions = null,
        Action<ModelBuilder>? configureModel = null
    )
    {
        var connectionString = CreateConnectionString();
        var services = new ServiceCollection()
            .AddSingleton(configureModel ?? (_ => { }))
            .AddDbContextFactory<Books>(options =>
            {
                UseDatabase(options, connectionString)
                    .UseOrdo()
                    .ReplaceService<IModelCacheKeyFactory, ModelPerDelegate>();
                configureOptions?.Invoke(options);
            });
        var application = CreateApplication<Books>(services, numbering =>
            numbering
                .For<Bill>()
                .UseSequence("invoices")
                .When(bill => bill.Note != "draft")
                .Chain((bill, _) => chain(bill))
        );
        await using var context = application.CreateContext();
        await context.Database.EnsureCreatedAsync();
        return application;
    }

    public class Bill
    {
        public int Id { get; set; }
        public string? Number { get; set; }
        public DateOnly Date { get; set; } = new(2026, 12, 1);
        public string? Note { get; set; }
        public int Version { get; set; }
        public Money Total { get; set; } = new();
        public Money? Discount { get; set; }
        public List<Money> Lines { get; set; } = [];
        public virtual Seal Seal { get; set; } = new();
        public virtual List<Payment> Payments { get; set; } = [];
        public virtual Buyer Buyer { get; set; } = null!;
    }

    public class Money
    {
        public int Cents { get; set; }
    }

    public class Seal
    {
        public int Cents { get; set; }
    }

    public class Payment
    {
        public Guid Id { get; set; }
        public int Cents { get; set; }
    }

    public class Buyer
    {
        public int Id { get; set; }
        public string Name { get; set; } = "Ada";
    }

    private sealed record Clash(int Id, string? Number, DateOnly Date, long? NumberId);

    private sealed class Books(DbContextOptions<Books> options, Action<ModelBuilder> configure) : DbContext(options)
    {
        public Action<ModelBuilder> Configure => configure;

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            var bills = modelBuilder.Entity<Bill>().HasOrdoNumber(bill => bill.Number, bill => bill.Date);
            bills.Property(bill => bill.Version).IsConcurrencyToken();
            bills.ComplexProperty(bill => bill.Total);
            bills.ComplexProperty(bill => bill.Discount);
            bills.ComplexCollection(bill => bill.Lines, lines => lines.ToJson());
            bills.OwnsOne(bill => bill.Seal);
            bills.OwnsMany(bill => bill.Payments).HasKey(payment => payment.Id);
            configure(modelBuilder);
        }
    }

    private sealed class ModelPerDelegate : IModelCacheKeyFactory
    {
        public object Create(DbContext context, bool designTime) => (((Books)context).Configure, designTime);
    }
}

public sealed class SqliteEntityShapeTests() : EntityShapeTests(database: null);

[Tier(TestTier.Integration)]
public sealed class PostgresEntityShapeTests(PostgresFixture postgres)
    : EntityShapeTests(postgres),
        IClassFixture<PostgresFixture>;

[Part(TestPart.ThirdParty)]
public sealed class MariaDbEntityShapeTests(MariaDbFixture mariaDb)
    : EntityShapeTests(mariaDb),
        IClassFixture<MariaDbFixture>;
