using Microsoft.Extensions.Diagnostics.HealthChecks;
using Npgsql;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Tests two tenants that share a table, in which PostgreSQL shows each of them only its own rows.</summary>
/// <remarks>The application name of a connection is its tenant. The base class connects as the superuser.</remarks>
[Tier(TestTier.Integration)]
public sealed class RowLevelSecurityTests(PostgresFixture postgres)
    : DatabaseTest(postgres),
        IClassFixture<PostgresFixture>
{
    private static readonly string[] Tenants = ["a", "b"];

    [Fact]
    public async Task Each_tenant_has_its_own_chain_across_instances()
    {
        await EnableSecurityAsync();
        TestApplication<Billing>[] instances = [CreateInstance(), CreateInstance()];

        var saved = await Task.WhenAll(
            Tenants.SelectMany(tenant => Enumerable.Range(0, 10).Select(i => SaveAsync(instances[i % 2], tenant)))
        );

        Assert.All(saved, invoice => Assert.NotNull(invoice.Number));
        await AssertChainAsync("a", length: 10);
        await AssertChainAsync("b", length: 10);
    }

    [Fact]
    public async Task Another_instance_recovers_the_documents_of_all_tenants()
    {
        await EnableSecurityAsync();
        foreach (var tenant in Tenants)
        {
            var instance = CreateInstance();
            await SaveAsync(instance, tenant);
            Faults.FailAsUnavailable();
            Assert.Null((await SaveAsync(instance, tenant)).Number);
        }

        await RecoverAsync(CreateInstance());

        await AssertNumbersAsync("a-1", "a-2", "b-1", "b-2");
        await AssertChainAsync("a", length: 2);
        await AssertChainAsync("b", length: 2);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("")]
    public async Task Reconciliation_and_export_cover_all_tenants(string currentTenant)
    {
        await EnableSecurityAsync();
        var instance = CreateInstance();
        await SaveAsync(instance, "a");
        await SaveAsync(instance, "b");
        await SaveAsync(instance, "b");
        await using var context = CreateContext(instance.Services, currentTenant);
        Assert.Empty(await context.ReconcileNumbersAsync());

        await using var export = new StringWriter();
        await context.ExportUsedNumbersAsync(export);
        Assert.Contains("a-1", export.ToString(), StringComparison.Ordinal);
        Assert.Contains("b-2", export.ToString(), StringComparison.Ordinal);

        await using var superuser = App.CreateContext();
        await superuser.Database.ExecuteSqlRawAsync("""DELETE FROM "Invoices" WHERE "Number" = 'b-2'""");
        var lost = Assert.Single(await context.ReconcileNumbersAsync());
        Assert.Equal(("b", "b-2", DiscrepancyKind.MissingInDatabase), (lost.Tenant, lost.Number, lost.Kind));
    }

    [Fact]
    public async Task Missing_UseTenants_degrades_the_health_and_loses_no_document()
    {
        await EnableSecurityAsync();
        var instance = CreateInstance(usesTenants: false);

        Assert.Null((await SaveAsync(instance, "a")).Number);

        var report = await instance.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(HealthStatus.Degraded, report.Status);
        Assert.Contains("UseTenants()", report.Entries.Single().Value.Description, StringComparison.Ordinal);
        await RecoverAsync(CreateInstance());
        await AssertNumbersAsync("a-1");
    }

    [Fact]
    public async Task Policy_that_is_mistaken_for_shared_tables_is_reported()
    {
        await EnableSecurityAsync();
        var instance = CreateInstance(usesTenants: false, numbering =>
        {
            numbering.For<Invoice>().WithTenant(invoice => invoice.Tenant);
            numbering.UseTenants(GetTenant, SetTenant);
        });

        Assert.Equal("a-1", (await SaveAsync(instance, "a")).Number);

        var report = await instance.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Contains("a list of the tenants", report.Entries.Single().Value.Description, StringComparison.Ordinal);
        await using var context = CreateContext(instance.Services, "a");
        await Assert.ThrowsAsync<InvalidOperationException>(() => context.ReconcileNumbersAsync());
        await Assert.ThrowsAsync<InvalidOperationException>(() => context.PlanResumeAsync());
        await Assert.ThrowsAsync<InvalidOperationException>(() => context.ExportUsedNumbersAsync(TextWriter.Null));
    }

    private static string? GetTenant(Billing context) =>
        new NpgsqlConnectionStringBuilder(context.Database.GetConnectionString()).ApplicationName;

    private static void SetTenant(IServiceProvider services, string tenant) =>
        services.GetRequiredService<CurrentTenant>().Name = tenant;

    private async Task EnableSecurityAsync()
    {
        await using var superuser = App.CreateContext();
        await superuser.Database.ExecuteSqlRawAsync(
            """
            DO 'BEGIN CREATE ROLE billing LOGIN; EXCEPTION WHEN duplicate_object THEN NULL; END';
            GRANT SELECT, INSERT, UPDATE ON "Invoices", "OrdoBatches" TO billing;
            ALTER TABLE "Invoices" ENABLE ROW LEVEL SECURITY;
            CREATE POLICY own_rows ON "Invoices" USING ("Tenant" = current_setting('application_name'));
            """
        );
    }

    private TestApplication<Billing> CreateInstance(
        bool usesTenants = true,
        Action<NumberingBuilder<Billing>>? configure = null
    )
    {
        var registrations = new ServiceCollection()
            .AddScoped<CurrentTenant>()
            .AddScoped(services => CreateContext(services, services.GetRequiredService<CurrentTenant>().Name));
        return CreateApplication<Billing>(registrations, numbering =>
        {
            numbering
                .For<Invoice>()
                .UseSequence(invoice => invoice.Tenant)
                .CreateWith((invoice, _) => new SequenceOptions { Format = invoice.Tenant + "-{id}" })
                .Chain((invoice, previous) => invoice.Customer = $"{previous?.Customer}/{invoice.Number}");
            if (usesTenants)
            {
                numbering.UseTenants(_ => Tenants.ToAsyncEnumerable(), GetTenant, SetTenant);
            }

            configure?.Invoke(numbering);
        });
    }

    private Billing CreateContext(IServiceProvider services, string tenant)
    {
        var login = new NpgsqlConnectionStringBuilder(ConnectionString)
        {
            Username = "billing",
            ApplicationName = tenant,
        };
        var options = new DbContextOptionsBuilder<Billing>().UseNpgsql(login.ConnectionString);
        return new Billing(options.UseOrdo().UseApplicationServiceProvider(services).Options);
    }

    private async Task<Invoice> SaveAsync(TestApplication<Billing> instance, string tenant)
    {
        await using var context = CreateContext(instance.Services, tenant);
        var invoice = context.Add(new Invoice { Tenant = tenant }).Entity;
        await context.SaveChangesAsync();
        return invoice;
    }

    private async Task AssertChainAsync(string tenant, int length)
    {
        await using var context = CreateContext(App.Services, tenant);
        var invoices = await context.Invoices.InStoredOrder(tenant).ToListAsync();
        Assert.Equal(length, await context.Invoices.CountAsync()); // The policy hides the other tenant.
        Assert.Equal(string.Concat(Enumerable.Range(1, length).Select(id => $"/{tenant}-{id}")), invoices[^1].Customer);
    }

    private sealed class CurrentTenant
    {
        public string Name { get; set; } = "";
    }
}
