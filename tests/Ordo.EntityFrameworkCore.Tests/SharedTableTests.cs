using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Tests tenants that only a query filter separates. Contexts are pooled, and the tenant is ambient.</summary>
public abstract class SharedTableTests(IDatabaseFixture? database) : DatabaseTest(database)
{
    private static readonly string[] Tenants = ["a", "b", "c", "d"];

    private readonly ConcurrentQueue<(string Owner, string? Context, Guid Transaction, bool IsVisible)> _calls = [];

    protected override bool HasSharedTables => true;

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Recovered_documents_run_their_callbacks_as_their_own_tenant(bool isListed, bool hasOneSequence)
    {
        Member.IsAvailable = false;
        var crashed = CreateTenantApplication(isListed, hasOneSequence);
        foreach (var tenant in Tenants.Concat(Tenants))
        {
            await SaveAsAsync(crashed, tenant);
        }

        await crashed.DisposeAsync();
        Member.IsAvailable = true;
        await RecoverAsync(CreateTenantApplication(isListed, hasOneSequence));

        Assert.Equal(2 * Tenants.Length, _calls.Count);
        Assert.All(_calls, call => Assert.Equal((call.Owner, true), (call.Context, call.IsVisible)));
        Assert.All(_calls.GroupBy(call => call.Transaction), calls =>
            Assert.Single(calls.DistinctBy(call => call.Owner))
        );
        await using var context = App.CreateContext();
        Assert.Empty(await context.ReconcileNumbersAsync());
    }

    [Fact]
    public async Task One_save_can_number_the_documents_of_several_tenants_from_one_sequence()
    {
        await using var context = CreateTenantApplication(isListed: false, hasOneSequence: true).CreateContext();
        context.AddRange(Tenants.Select(tenant => new Invoice { Tenant = tenant }));

        await context.SaveChangesAsync();

        await AssertNumbersAsync("2026-1", "2026-2", "2026-3", "2026-4");
        Assert.Equal(Tenants, _calls.Select(call => call.Context));
    }

    [Fact]
    public async Task Callbacks_without_tenants_fail_at_the_start_unless_they_are_allowed()
    {
        var application = CreateWithoutTenants(isAllowed: false);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(application.StartAsync);

        Assert.Contains("AllowCallbacksWithoutTenant", error.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<InvalidOperationException>(() => application.SaveAsync(new Invoice()));
        var allowed = CreateWithoutTenants(isAllowed: true);
        await allowed.StartAsync();
        Assert.Equal("2026-1", (await allowed.SaveAsync(new Invoice())).Number);
    }

    [Fact]
    public async Task Tenant_that_is_not_set_stops_the_numbering_before_any_callback()
    {
        var application = CreateApplication(numbering =>
        {
            numbering.For<Invoice>().OnNumbered(RecordCallAsync);
            numbering.UseTenants(context => context.CurrentTenant, (_, _) => { });
        });

        var invoice = await application.SaveAsync(new Invoice());

        await AssertStatusAsync(invoice, NumberState.Pending, "Correct setTenant");
        Assert.Empty(_calls);
    }

    [Fact]
    public async Task Document_from_before_UseTenants_gets_no_callback_as_a_guessed_tenant()
    {
        Faults.FailAsUnavailable();
        var invoice = await CreateWithoutTenants(isAllowed: true).SaveAsync(new Invoice { Tenant = "c" });

        await RecoverAsync(CreateTenantApplication(isListed: true, hasOneSequence: false));

        await AssertStatusAsync(invoice, NumberState.Rejected, "before UseTenants()");
        Assert.Empty(_calls);
    }

    [Fact]
    public async Task Import_holds_back_only_its_own_sequence()
    {
        await using var context = CreateTenantApplication(isListed: false, hasOneSequence: false).CreateContext();
        context.AddWithExistingNumber(new Invoice { Tenant = "b", Number = "2026-7" });
        context.AddWithExistingNumber(new Invoice { Tenant = "b", Number = "OLD" });
        var (other, held) = (new Invoice { Tenant = "a" }, new Invoice { Tenant = "b" });
        context.AddRange(other, held);
        await context.SaveChangesAsync();
        Assert.Equal(("2026-1", null), (other.Number, held.Number));
        await AssertStatusAsync(held, NumberState.Pending, "PlanImportAsync()");
        Assert.Empty(await context.ReconcileNumbersAsync(["a"]));

        var plan = await context.PlanImportAsync(isLegacy: used => used.Number == "OLD");
        await plan.ApplyAsync();
        await RecoverAsync();

        Assert.Contains("3 documents, 2 to adopt", plan.ToString(), StringComparison.Ordinal);
        Assert.Equal("2026-8", await context.WaitForNumberAsync(held));
        Assert.Empty(await context.ReconcileNumbersAsync());
    }

    [Fact]
    public async Task Row_from_SQL_holds_back_only_its_own_sequence()
    {
        await using var context = App.CreateContext();
        await App.SaveAsync(new Invoice { Tenant = "b", IsDraft = true });
        await context.Invoices.ExecuteUpdateAsync(set => set.SetProperty(invoice => invoice.Number, "2026-1"));

        Assert.Equal("2026-1", (await App.SaveAsync(new Invoice())).Number);
    }

    [Fact]
    public async Task Instance_that_does_not_know_of_an_import_cannot_repeat_its_number()
    {
        await App.SaveAsync(new Invoice());
        await using var context = CreateApplication().CreateContext();
        var imported = new Invoice { Number = "2026-2" };
        context.AddWithExistingNumber(imported);
        await context.SaveChangesAsync();

        var invoice = await App.SaveAsync(new Invoice());
        await (await context.PlanImportAsync()).ApplyAsync();
        await RecoverAsync();

        await AssertStatusAsync(invoice, NumberState.Rejected, "Another document already has the number");
        imported.Customer = "Grace";
        await context.SaveChangesAsync();
    }

    [Fact]
    public async Task Failure_of_one_tenant_is_not_shown_to_another()
    {
        var application = CreateApplication(numbering =>
            numbering
                .For<Invoice>()
                .UseSequence("invoices")
                .Chain((invoice, _) => throw new IOException(invoice.Tenant))
        );
        await using var context = application.CreateContext();
        context.AddRange(new Invoice { Tenant = "a" }, new Invoice { Tenant = "b" });

        await context.SaveChangesAsync();

        Assert.Equal(
            ["a", null],
            context.Invoices.OrderBy(row => row.Id).Select(row => EF.Property<string?>(row, "NumberError"))
        );
    }

    [Fact]
    public async Task Import_whose_sequence_is_unknown_holds_back_every_sequence()
    {
        var application = CreateApplication(numbering =>
            numbering.For<Invoice>().UseSequence((_, context) => context.CurrentTenant ?? "invoices")
        );
        await using var context = application.CreateContext();
        await application.SaveAsync(new Invoice { Tenant = "b", IsDraft = true });
        await context.Invoices.ExecuteUpdateAsync(set => set.SetProperty(invoice => invoice.Number, "2026-1"));

        await AssertStatusAsync(await application.SaveAsync(new Invoice()), NumberState.Pending, "cannot determine");
    }

    [Fact]
    public async Task Reconciliation_names_the_tenant_of_a_row_that_was_never_submitted()
    {
        var draft = await App.SaveAsync(new Invoice { IsDraft = true });
        await App.SaveAsync(new Invoice { IsDraft = true });
        await using var context = App.CreateContext();
        var row = context.Invoices.Where(invoice => invoice.Id == draft.Id);
        await row.ExecuteUpdateAsync(set => set.SetProperty(invoice => invoice.IsDraft, false));

        var found = Assert.Single(await context.ReconcileNumbersAsync());

        Assert.Equal(
            (DiscrepancyKind.NeverSubmitted, "invoices", $"{draft.Id}"),
            (found.Kind, found.Tenant, found.Reference)
        );
        context.RetryNumbering(await row.SingleAsync());
        await context.SaveChangesAsync();
        await AssertNumbersAsync("2026-1", null);
    }

    [Fact]
    public async Task Documents_that_several_tenants_see_are_counted_once()
    {
        var application = CreateTenantApplication(isListed: true, hasOneSequence: true);
        await Sequence.ClosePeriodAsync("2026");
        await SaveAsAsync(application, "a");
        var health = application.Services.GetRequiredService<HealthCheckService>();

        await RecoverAsync(application, async () => (await health.CheckHealthAsync()).Status != HealthStatus.Healthy);

        Assert.Equal(1L, (await health.CheckHealthAsync()).Entries.Single().Value.Data["rejected"]);
    }

    private static async Task SaveAsAsync(TestApplication<Billing> application, string tenant)
    {
        Billing.AmbientTenant.Value = tenant;
        await application.SaveAsync(new Invoice { Tenant = tenant });
    }

    private async Task RecordCallAsync(Invoice invoice, Billing context, CancellationToken cancellationToken)
    {
        var isVisible = await context.Invoices.AnyAsync(row => row.Id == invoice.Id, cancellationToken);
        var transaction = context.Database.CurrentTransaction!.TransactionId;
        _calls.Enqueue((invoice.Tenant, context.CurrentTenant, transaction, isVisible));
    }

    private TestApplication<Billing> CreateWithoutTenants(bool isAllowed) =>
        CreateFiltered(numbering =>
        {
            numbering.AllowCallbacksWithoutTenant = isAllowed;
            numbering.For<Invoice>().OnNumbered(AddNoteAsync);
        });

    /// <param name="isListed">Whether to use the overload for separate tables, which must be correct here too.</param>
    private TestApplication<Billing> CreateTenantApplication(bool isListed, bool hasOneSequence) =>
        CreateFiltered(numbering =>
        {
            var invoices = numbering.For<Invoice>().OnNumbered(RecordCallAsync);
            invoices.UseSequence(invoice => hasOneSequence ? "invoices" : invoice.Tenant);
            if (isListed)
            {
                numbering.UseTenants(_ => Tenants.ToAsyncEnumerable(), context => context.CurrentTenant, SetTenant);
            }
            else
            {
                invoices.WithTenant(nameof(Invoice.Tenant));
                numbering.UseTenants(context => context.CurrentTenant, SetTenant);
            }

            static void SetTenant(IServiceProvider services, string name) => Billing.AmbientTenant.Value = name;
        });

    private TestApplication<Billing> CreateFiltered(Action<NumberingBuilder<Billing>> configure)
    {
        var services = new ServiceCollection().AddPooledDbContextFactory<Billing>(options =>
            UseDatabase(options, ConnectionString).UseOrdo().ReplaceService<IModelCustomizer, TenantFilterCustomizer>()
        );
        return CreateApplication<Billing>(services, numbering =>
        {
            numbering.For<Invoice>().UseSequence(invoice => invoice.Tenant).CreateWith(Yearly);
            configure(numbering);
        });
    }
}

public sealed class SqliteSharedTableTests() : SharedTableTests(database: null);

[Tier(TestTier.Integration)]
public sealed class PostgresSharedTableTests(PostgresFixture postgres)
    : SharedTableTests(postgres),
        IClassFixture<PostgresFixture>;

[Part(TestPart.ThirdParty)]
public sealed class MariaDbSharedTableTests(MariaDbFixture mariaDb)
    : SharedTableTests(mariaDb),
        IClassFixture<MariaDbFixture>;
