using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Ordo.Testing;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Reconciles, resumes and adopts the documents of tenants that each have a database.</summary>
public sealed class TenantOperationsTests() : DatabaseTest(null)
{
    private readonly Dictionary<string, string> _databases = [];

    [Fact]
    public async Task Shared_sequence_lacks_only_the_numbers_that_no_tenant_has()
    {
        var application = await CreateTenantsAsync();
        await using var first = Open(application, "a");
        await using var second = Open(application, "b");
        await SaveAsync(first, new Invoice());
        await SaveAsync(second, new Invoice());
        await SaveAsync(second, new Invoice { Id = 7 });
        await second.Invoices.Where(invoice => invoice.Id == 7).ExecuteDeleteAsync();
        var lost = Assert.Single(await first.ReconcileNumbersAsync());
        Assert.Equal("7", lost.Reference);

        var again = new Invoice { Id = 8 };
        Assert.Throws<ArgumentException>(() => second.AddWithLostNumber(again, lost with { Sequence = "other" }));
        Assert.Throws<ArgumentException>(() => second.AddWithLostNumber(again, lost with { IdempotencyKey = null }));
        second.AddWithLostNumber(again, lost);
        await second.SaveChangesAsync();
        Assert.Equal("2026-3", again.Number);

        await Sequence.VoidNumberAsync("2026-2", "A mistake.");
        Assert.Equal("b", Assert.Single(await first.ReconcileNumbersAsync()).Tenant);

        _databases["mistaken for b"] = _databases["b"];
        await Assert.ThrowsAsync<InvalidOperationException>(() => first.ExportUsedNumbersAsync(TextWriter.Null));
        _databases.Remove("mistaken for b");

        _databases["unreadable"] = CreateConnectionString();
        await Assert.ThrowsAnyAsync<DbException>(() => first.ReconcileNumbersAsync());
        _databases.Clear();
        await Assert.ThrowsAsync<InvalidOperationException>(() => first.ReconcileNumbersAsync());
    }

    [Theory]
    [InlineData(true, DiscrepancyKind.IssuedForDraft)]
    [InlineData(false, DiscrepancyKind.IssuedForRejected)]
    public async Task Document_with_the_key_of_an_entry_is_listed(bool isDraft, DiscrepancyKind kind)
    {
        await using var context = Open(await CreateTenantsAsync(), "b");
        var invoice = await SaveAsync(context, new Invoice { IsDraft = isDraft, Branch = "unexpected" });
        await Sequence.NextNumberAsync(NextYear, context.GetNumberStatus(invoice).IdempotencyKey);

        var found = Assert.Single(await context.ReconcileNumbersAsync(["invoices"]));
        Assert.Equal(kind, found.Kind);
        Assert.Equal("b", found.Tenant);
    }

    [Fact]
    public async Task Resume_creates_the_missing_sequences_of_all_tenants()
    {
        await using var before = Open(await CreateTenantsAsync(), "b");
        await SaveAsync(before, new Invoice());
        Member.IsAvailable = false;
        await SaveAsync(before, new Invoice { Tenant = "pending" });
        await using var other = await OrdoTestMember.StartAsync();
        await using var context = Open(await CreateTenantsAsync(other.Client), "a");

        var plan = await context.PlanResumeAsync();
        Assert.Empty(await other.Client.ListSequencesAsync().ToListAsync());
        await plan.ApplyAsync();

        Assert.NotNull(await other.Client.GetSequence("pending").GetAsync());
        Assert.Equal("2026-2", (await SaveAsync(context, new Invoice())).Number);
    }

    [Fact]
    public async Task Ambient_tenant_lasts_through_long_operations()
    {
        await CreateTenantsAsync();
        var application = CreateApplication(
            numbering =>
                numbering.UseTenants(
                    _ => _databases.Keys.ToAsyncEnumerable(),
                    context => context.CurrentTenant,
                    (_, name) => Billing.AmbientTenant.Value = name
                ),
            options => options.AddInterceptors(new AmbientDatabaseSelector(_databases))
        );
        foreach (var tenant in _databases.Keys)
        {
            Billing.AmbientTenant.Value = tenant;
            await using var own = application.CreateContext();
            own.AddRange(Enumerable.Range(0, 300).Select(_ => new Invoice()));
            await own.SaveChangesAsync();
        }

        Billing.AmbientTenant.Value = null;
        await using var context = application.CreateContext();

        Assert.Empty(await context.ReconcileNumbersAsync());
        Assert.Equal(600, await context.ExportUsedNumbersAsync(TextWriter.Null));
        Assert.Contains("'b': 300 documents", $"{await context.PlanResumeAsync()}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Adoption_continues_the_counter_and_the_order()
    {
        await using var context = Open(await CreateTenantsAsync(), "b");
        string[] numbers = ["OLD", .. Enumerable.Range(1, 210).Select(id => $"2026-{id}")];
        await ImportAsync(context, [null, .. numbers.OrderDescending()]);
        var failing = await context.PlanResumeAsync();
        Assert.Single(failing.Errors);
        await Assert.ThrowsAsync<OrdoRejectedException>(() => failing.ApplyAsync());
        Assert.Empty(await context.Invoices.InStoredOrder("invoices").ToListAsync());

        var stale = await context.PlanResumeAsync(isLegacy: used => used.Number == "OLD");
        await ImportAsync(context, ["2026-211"]);
        await Assert.ThrowsAsync<InvalidOperationException>(() => stale.ApplyAsync());
        var plan = await context.PlanResumeAsync(isLegacy: used => used.Number == "OLD");
        await plan.ApplyAsync();
        await plan.ApplyAsync();

        await SaveAsync(context, new Invoice());
        var stored = await context.Invoices.InStoredOrder("invoices").Select(invoice => invoice.Number!).ToListAsync();
        Assert.Equal([.. numbers, "2026-211", "2026-212"], stored);
        var draft = await context.Invoices.SingleAsync(invoice => invoice.IsDraft);
        Assert.NotNull(context.GetNumberStatus(draft).IdempotencyKey);
        Assert.Empty(await context.ReconcileNumbersAsync());
    }

    [Theory]
    [InlineData("OLD", true)]
    [InlineData("2025-7", false)]
    public async Task Imported_number_of_another_format_or_period_leaves_its_counter_unused(
        string number,
        bool isLegacy
    )
    {
        await using var empty = await OrdoTestMember.StartAsync();
        await using var context = Open(await CreateTenantsAsync(empty.Client), "b");
        await ImportAsync(context, [number]);

        var plan = await context.PlanResumeAsync(isLegacy: _ => isLegacy);
        await plan.ApplyAsync();

        Assert.Equal("2026-1", (await SaveAsync(context, new Invoice())).Number);
    }

    private static async Task ImportAsync(Billing context, string?[] numbers)
    {
        await using var transaction = await context.Database.BeginTransactionAsync();
        foreach (var number in numbers)
        {
            await context.Database.ExecuteSqlAsync(
                $"""
                INSERT INTO Invoices (Tenant, Number, IssuedOn, Customer, IsDraft, IsHidden, Discriminator)
                VALUES ('invoices', {number}, '2026-12-01', 'Ada', {number is null}, 0, 'Invoice')
                """
            );
        }

        await transaction.CommitAsync();
    }

    private static async Task<Invoice> SaveAsync(Billing context, Invoice invoice)
    {
        context.Add(invoice);
        await context.SaveChangesAsync();
        return invoice;
    }

    private Billing Open(TestApplication<Billing> application, string tenant)
    {
        var context = application.CreateContext();
        context.Database.SetConnectionString(_databases[tenant]);
        return context;
    }

    private async Task<TestApplication<Billing>> CreateTenantsAsync(IOrdoClient? client = null)
    {
        _databases.TryAdd("a", ConnectionString);
        _databases.TryAdd("b", CreateConnectionString());
        var application = CreateApplication(Configure, client: client);
        await using var second = Open(application, "b");
        await second.Database.EnsureCreatedAsync();
        return application;

        void Configure(NumberingBuilder<Billing> numbering)
        {
            numbering.For<Invoice>().CreateWith(Yearly);
            numbering.UseTenants(
                _ => _databases.Keys.ToAsyncEnumerable(),
                context => _databases.First(pair => pair.Value == context.Database.GetConnectionString()).Key,
                (services, name) =>
                    services.GetRequiredService<Billing>().Database.SetConnectionString(_databases[name])
            );
        }
    }

    /// <summary>Chooses the database whenever a connection opens, as applications with pooled contexts do.</summary>
    private sealed class AmbientDatabaseSelector(Dictionary<string, string> databases) : DbConnectionInterceptor
    {
        public override ValueTask<InterceptionResult> ConnectionOpeningAsync(
            DbConnection connection,
            ConnectionEventData eventData,
            InterceptionResult result,
            CancellationToken cancellationToken = default
        )
        {
            connection.ConnectionString = databases[Billing.AmbientTenant.Value!];
            return new(result);
        }
    }
}
