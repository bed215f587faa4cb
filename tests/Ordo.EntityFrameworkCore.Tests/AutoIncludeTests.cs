namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Tests that callbacks see the same related rows as the application's own query.</summary>
public sealed class AutoIncludeTests() : DatabaseTest(database: null)
{
    private const string VisibleRows = "lines 100, taxes 19, tags paid, clerk Ada, carrier none";

    private readonly List<string> _seen = [];

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task Callbacks_do_not_see_filtered_rows(bool isRecovered, bool isArchived)
    {
        var application = await CreateAsync();
        await application.SaveAsync(CreateBill(isArchived));
        await using var context = application.CreateContext();
        if (isRecovered)
        {
            Faults.FailAsUnavailable();
        }

        await application.SaveAsync(CreateBill(isArchived));
        await RecoverAsync(application, () =>
            context.Set<Bill>().IgnoreQueryFilters().AllAsync(bill => bill.Number != null)
        );

        // Both callbacks have seen both bills, and Chain has also seen the first as the predecessor.
        Assert.Equal(Enumerable.Repeat(VisibleRows, 5), _seen);
        var ownQuery = await context.Set<Bill>().ToListAsync();
        Assert.Equal(Enumerable.Repeat(VisibleRows, isArchived ? 0 : 2), ownQuery.Select(Describe));
    }

    [Fact]
    public async Task Tenant_can_come_from_a_navigation()
    {
        var application = await CreateAsync(numbering =>
        {
            numbering.UseTenants(_ => Billing.AmbientTenant.Value, (_, name) => Billing.AmbientTenant.Value = name);
            numbering.For<Bill>().WithTenant(bill => bill.Shipping.Clerk!.Name);
        });
        Billing.AmbientTenant.Value = "Ada";

        var saved = await application.SaveAsync(CreateBill(isArchived: false));

        Assert.Equal("2026-1", saved.Number);
        Assert.Equal([VisibleRows, VisibleRows], _seen);
    }

    private static string Describe(Bill bill) =>
        $"lines {bill.Lines.Sum(line => line.Cents)}, taxes {bill.Lines.SelectMany(line => line.Taxes).Sum(tax => tax.Cents)}, "
        + $"tags {string.Join('+', bill.Tags.Select(tag => tag.Name))}, clerk {bill.Shipping.Clerk?.Name}, "
        + $"carrier {bill.Shipping.Carrier?.Name ?? "none"}";

    private static Bill CreateBill(bool isArchived) =>
        new()
        {
            IsArchived = isArchived,
            Lines =
            [
                new() { Cents = 100, Taxes = [new() { Cents = 19 }, new() { Cents = 7, IsDeleted = true }] },
                new() { Cents = 900, IsDeleted = true },
            ],
            Tags = [new() { Name = "paid" }, new() { Name = "old", IsDeleted = true }],
            Shipping = new()
            {
                Clerk = new() { Name = "Ada" },
                Carrier = new() { Name = "gone", IsDeleted = true },
            },
        };

    private async Task<TestApplication<Books>> CreateAsync(Action<NumberingBuilder<Books>>? configure = null)
    {
        var connectionString = CreateConnectionString();
        var services = new ServiceCollection().AddDbContextFactory<Books>(options =>
            UseDatabase(options, connectionString).UseOrdo()
        );
        var application = CreateApplication<Books>(services, numbering =>
        {
            numbering
                .For<Bill>()
                .UseSequence("invoices")
                .Chain((bill, previous) => _seen.AddRange(new[] { bill, previous }.OfType<Bill>().Select(Describe)))
                .OnNumbered(
                    (bill, _, _) =>
                    {
                        _seen.Add(Describe(bill));
                        return Task.CompletedTask;
                    }
                );
            configure?.Invoke(numbering);
        });
        await using var context = application.CreateContext();
        await context.Database.EnsureCreatedAsync();
        return application;
    }

    public sealed class Bill
    {
        public int Id { get; set; }
        public string? Number { get; set; }
        public DateOnly Date { get; set; } = new(2026, 12, 1);
        public bool IsArchived { get; set; }
        public List<Line> Lines { get; set; } = [];
        public List<Tag> Tags { get; set; } = [];
        public Shipping Shipping { get; set; } = new();
    }

    public sealed class Line
    {
        public int Id { get; set; }
        public int Cents { get; set; }
        public bool IsDeleted { get; set; }
        public List<Tax> Taxes { get; set; } = [];
    }

    public sealed class Tax
    {
        public int Id { get; set; }
        public int Cents { get; set; }
        public bool IsDeleted { get; set; }
    }

    public sealed class Tag
    {
        public int Id { get; set; }
        public string Name { get; set; } = "";
        public bool IsDeleted { get; set; }
    }

    public sealed class Party
    {
        public int Id { get; set; }
        public string Name { get; set; } = "";
        public bool IsDeleted { get; set; }
    }

    public sealed class Shipping
    {
        public string City { get; set; } = "Bonn";
        public Party? Clerk { get; set; }
        public Party? Carrier { get; set; }
    }

    public sealed class Books(DbContextOptions<Books> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            var bills = modelBuilder.Entity<Bill>();
            bills.HasOrdoNumber(bill => bill.Number, bill => bill.Date).HasQueryFilter(bill => !bill.IsArchived);
            bills.HasMany(bill => bill.Tags).WithMany();
            bills.Navigation(bill => bill.Lines).AutoInclude();
            bills.Navigation(bill => bill.Tags).AutoInclude();
            bills.OwnsOne(
                bill => bill.Shipping,
                owned =>
                {
                    owned.HasOne(shipping => shipping.Clerk).WithMany();
                    owned.HasOne(shipping => shipping.Carrier).WithMany();
                    owned.Navigation(shipping => shipping.Clerk).AutoInclude();
                    owned.Navigation(shipping => shipping.Carrier).AutoInclude();
                }
            );
            modelBuilder
                .Entity<Line>()
                .HasQueryFilter(line => !line.IsDeleted)
                .Navigation(line => line.Taxes)
                .AutoInclude();
            modelBuilder.Entity<Tax>().HasQueryFilter(tax => !tax.IsDeleted);
            modelBuilder.Entity<Tag>().HasQueryFilter(tag => !tag.IsDeleted);
            modelBuilder.Entity<Party>().HasQueryFilter(party => !party.IsDeleted);
        }
    }
}
