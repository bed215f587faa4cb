using Ordo.Testing;

namespace Ordo.EntityFrameworkCore.Tests;

public abstract class ReconciliationTests(IDatabaseFixture? database) : DatabaseTest(database)
{
    [Fact]
    public async Task Hidden_pending_and_trimmed_documents_are_no_discrepancy()
    {
        await App.SaveAsync(new Invoice());
        await App.SaveAsync(new Invoice());
        await TrimFirstYearAsync(Member);
        await App.SaveAsync(new Invoice { IssuedOn = NextYear, IsHidden = true });
        await App.SaveAsync(new Invoice { IsDraft = true });
        Faults.DropResponse();
        await App.SaveAsync(new Invoice { IssuedOn = NextYear });
        Assert.Empty(await ReconcileAsync(App));
    }

    [Fact]
    public async Task Register_is_compared_across_batches()
    {
        await App.SaveAsync(new Invoice { IssuedOn = NextYear });
        var lost = await Sequence.NextNumbersAsync(NextYear, 1000);
        await App.SaveAsync(new Invoice { IssuedOn = NextYear });

        Assert.Equal(
            lost.Select(number => number.Number).Order(StringComparer.Ordinal),
            (await ReconcileAsync(App)).Select(found => found.Number)
        );
    }

    [Fact]
    public async Task Lost_rows_are_reported_until_their_numbers_are_void()
    {
        await App.SaveAsync(new Invoice { Id = 1 });
        await using var context = App.CreateContext();
        await context.Invoices.ExecuteDeleteAsync();
        Assert.Equal([("2026-1", DiscrepancyKind.MissingInDatabase)], await ReconcileAsync(App, ["invoices"]));

        // A restored database uses the ID again, but the document must not get the lost one's number.
        await App.SaveAsync(new Invoice { Id = 1 });
        await Sequence.VoidNumberAsync("2026-1", "Lost.");
        await Sequence.VoidNumberAsync("2026-2", "A mistake.");
        Assert.Equal([("2026-2", DiscrepancyKind.SavedButVoid)], await ReconcileAsync(App));
    }

    [Fact]
    public async Task Tenant_that_has_lost_all_rows_is_found_without_its_name()
    {
        await Member.Client.GetSequence("lost").CreateAsync(Yearly);
        await Member.Client.GetSequence("till").CreateAsync(Yearly);
        await Member.Client.GetSequence("till").NextNumberAsync(NextYear, "order-1");
        await App.SaveAsync(new Invoice());
        await App.SaveAsync(new Invoice { Tenant = "lost" });
        await using var context = App.CreateContext();
        await context.Invoices.Where(invoice => invoice.Tenant == "lost").ExecuteDeleteAsync();

        var found = Assert.Single(await context.ReconcileNumbersAsync());

        Assert.Equal(
            ("lost", "2026-1", DiscrepancyKind.SequenceNotInDatabase),
            (found.Sequence, found.Number, found.Kind)
        );
        Assert.Equal([("2026-1", DiscrepancyKind.MissingInDatabase)], await ReconcileAsync(App, ["lost"]));
        await Member.Client.GetSequence("lost").VoidNumberAsync("2026-1", "Lost.");
        Assert.Empty(await context.ReconcileNumbersAsync());
    }

    [Fact]
    public async Task Fixed_sequence_is_compared_without_any_row_and_no_other_is_reported()
    {
        await Member.Client.GetSequence("other").CreateAsync(Yearly);
        await Member.Client.GetSequence("other").NextNumberAsync(NextYear, $"{Guid.NewGuid()}");
        var application = CreateApplication(numbering => numbering.For<Invoice>().UseSequence("invoices"));
        await application.SaveAsync(new Invoice());
        await using var context = application.CreateContext();
        await context.Invoices.ExecuteDeleteAsync();

        Assert.Equal([("2026-1", DiscrepancyKind.MissingInDatabase)], await ReconcileAsync(application));
    }

    [Fact]
    public async Task Cluster_that_is_behind_the_database_is_reported()
    {
        await App.SaveAsync(new Invoice());
        await App.SaveAsync(new Invoice());
        await App.SaveAsync(new Invoice { IssuedOn = NextYear });
        await using var other = await OrdoTestMember.StartAsync();
        var application = CreateApplication(client: other.Client);
        const DiscrepancyKind missing = DiscrepancyKind.MissingInRegister;
        Assert.Equal(
            [("2026-1", missing), ("2026-2", missing), ("2027-1", missing)],
            await ReconcileAsync(application)
        );

        var sequence = other.Client.GetSequence("invoices");
        await sequence.CreateAsync(Yearly);
        await sequence.NextNumberAsync(new DateOnly(2026, 1, 1), "another-document");
        Assert.Equal(
            [("2026-1", DiscrepancyKind.KeyMismatch), ("2026-2", missing), ("2027-1", missing)],
            await ReconcileAsync(application)
        );

        await sequence.NextNumberAsync(new DateOnly(2026, 1, 1));
        await TrimFirstYearAsync(other);
        Assert.Equal([("2027-1", missing)], await ReconcileAsync(application));
    }

    [Fact]
    public async Task Skipped_number_may_have_a_document_but_needs_none()
    {
        await App.SaveAsync(new Invoice());
        await App.SaveAsync(new Invoice());
        await App.SaveAsync(new Invoice());
        await using var other = await OrdoTestMember.StartAsync();
        var application = CreateApplication(client: other.Client);
        var sequence = other.Client.GetSequence("invoices");
        await sequence.CreateAsync(Yearly);
        await sequence.AdvanceAsync("2026-5000000000");
        Assert.Empty(await ReconcileAsync(application));

        await sequence.VoidNumberAsync("2026-3", "A mistake.");
        Assert.Equal([("2026-3", DiscrepancyKind.SavedButVoid)], await ReconcileAsync(application));
    }

    [Fact]
    public async Task Export_has_every_number_and_needs_no_cluster()
    {
        await Member.Client.GetSequence("odd").CreateAsync(new SequenceOptions { Format = "A,\"{id}" });
        await App.SaveAsync(new Invoice { IsHidden = true });
        await App.SaveAsync(new Invoice { Tenant = "odd" });
        Member.IsAvailable = false;
        await App.SaveAsync(new Invoice());

        await using var context = App.CreateContext();
        await using var writer = new StringWriter();
        Assert.Equal(2, await context.ExportUsedNumbersAsync(writer));
        Assert.Equal(
            [
                "",
                $"invoices,\"2026-1\",{Tenant("invoices")}",
                $"odd,\"A,\"\"1\",{Tenant("odd")}",
                "sequence,number,tenant",
            ],
            $"{writer}".Split('\n').Order()
        );

        string Tenant(string name) => HasSharedTables ? $"\"{name}\"" : "\"\"";
    }

    private static async Task<List<(string? Number, DiscrepancyKind Kind)>> ReconcileAsync(
        TestApplication<Billing> application,
        string[]? sequences = null
    )
    {
        await using var context = application.CreateContext();
        return [.. (await context.ReconcileNumbersAsync(sequences)).Select(found => (found.Number, found.Kind))];
    }
}

public sealed class SqliteReconciliationTests() : ReconciliationTests(database: null);

[Tier(TestTier.Integration)]
public sealed class PostgresReconciliationTests(PostgresFixture postgres)
    : ReconciliationTests(postgres),
        IClassFixture<PostgresFixture>;

[Part(TestPart.ThirdParty)]
public sealed class MariaDbReconciliationTests(MariaDbFixture mariaDb)
    : ReconciliationTests(mariaDb),
        IClassFixture<MariaDbFixture>;

[Part(TestPart.Variants)]
public sealed class RowLevelSecurityReconciliationTests(RowLevelSecurityFixture postgres)
    : ReconciliationTests(postgres),
        IClassFixture<RowLevelSecurityFixture>;

[Tier(TestTier.Integration)]
public sealed class SharedSqliteReconciliationTests() : ReconciliationTests(database: null)
{
    protected override bool HasSharedTables => true;
}

[Part(TestPart.Variants)]
public sealed class SharedPostgresReconciliationTests(PostgresFixture postgres)
    : ReconciliationTests(postgres),
        IClassFixture<PostgresFixture>
{
    protected override bool HasSharedTables => true;
}

[Part(TestPart.ThirdParty)]
public sealed class SharedMariaDbReconciliationTests(MariaDbFixture mariaDb)
    : ReconciliationTests(mariaDb),
        IClassFixture<MariaDbFixture>
{
    protected override bool HasSharedTables => true;
}
