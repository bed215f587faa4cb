using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Tests when and in which order documents get their numbers while nothing fails.</summary>
public abstract class SaveChangesTests(IDatabaseFixture? database) : DatabaseTest(database)
{
    [Fact]
    public async Task Service_key_selects_the_client()
    {
        var services = new ServiceCollection()
            .AddKeyedSingleton("billing", Member.Client)
            .AddDbContextFactory<Billing>(options => UseDatabase(options, ConnectionString).UseOrdo())
            .AddOrdoNumbering<Billing>(
                numbering =>
                {
                    numbering.MaxWait = Eventually.DefaultTimeout;
                    numbering.For<Invoice>().UseSequence("invoices");
                },
                serviceKey: "billing"
            );
        await using var application = new TestApplication<Billing>(services);

        Assert.Equal("2026-1", (await application.SaveAsync(new Invoice())).Number);
    }

    [Fact]
    public async Task Entities_have_their_numbers_when_the_save_returns()
    {
        await using var context = App.CreateContext();
        Invoice[] invoices = [new(), new() { IssuedOn = NextYear }, new() { IsHidden = true }];
        context.AddRange(invoices);
        Assert.Equal(3, await context.SaveChangesAsync());
        Assert.Equal(["2026-1", "2027-1", "2026-2"], invoices.Select(invoice => invoice.Number));
        Assert.False(context.ChangeTracker.HasChanges());

        invoices[0].Customer = "Grace";
        Assert.Equal(1, await context.SaveChangesAsync());
        await AssertNumbersAsync("2026-1", "2027-1", "2026-2");
    }

    [Fact]
    public void Synchronous_saves_and_commits_assign_numbers()
    {
        using var context = App.CreateContext();
        var first = context.Add(new Invoice()).Entity;
        context.SaveChanges();
        using var transaction = context.Database.BeginTransaction();
        var second = context.Add(new Invoice()).Entity;
        context.SaveChanges();
        transaction.Commit();
        Assert.Equal(("2026-1", "2026-2"), (first.Number, second.Number));
    }

    [Fact]
    public async Task Every_batch_is_numbered_by_date_and_then_in_the_order_of_addition()
    {
        await Member
            .Client.GetSequence("dated")
            .CreateAsync(new SequenceOptions { Format = "{id}", Chronological = true });
        await using var context = App.CreateContext();
        List<Invoice> invoices = [];
        for (var month = 1; month <= 3; month++)
        {
            var batch = Enumerable
                .Range(0, 210)
                .Select(index => new Invoice { Tenant = "dated", IssuedOn = new(2026, month, 3 - (index % 3)) })
                .ToList();
            invoices.AddRange(batch.OrderBy(invoice => invoice.IssuedOn));
            var dates = batch.ConvertAll(invoice => invoice.IssuedOn);
            context.AddRange(batch);
            await context.SaveChangesAsync();
            Assert.Equal(dates, batch.Select(invoice => invoice.IssuedOn));
        }

        Assert.Equal(Enumerable.Range(1, 630).Select(id => $"{id}"), invoices.Select(invoice => invoice.Number));
    }

    [Fact]
    public async Task Requests_of_one_save_are_pipelined()
    {
        Faults.PauseNextCall();
        var second = Faults.PauseNextCall();
        await using var context = App.CreateContext();
        context.AddRange(new Invoice(), new Invoice { IssuedOn = NextYear });
        var save = context.SaveChangesAsync();
        await second.WhenPaused.WaitAsync(Eventually.DefaultTimeout);
        Faults.ResumeAll();
        await save;
        await AssertNumbersAsync("2026-1", "2027-1");
    }

    [Fact]
    public async Task Commit_numbers_the_saves_of_its_transaction_and_saves_nothing_else()
    {
        await using var context = CreateApplication(numbering => numbering.For<Invoice>().OnNumbered(AddNoteAsync))
            .CreateContext();
        await using var transaction = await context.Database.BeginTransactionAsync();
        var first = context.Add(new Invoice()).Entity;
        await context.SaveChangesAsync();
        context.ChangeTracker.Clear();
        var second = context.Add(new Invoice()).Entity;
        await context.SaveChangesAsync();
        second.Customer = "Grace";
        await context.SaveChangesAsync();
        await AssertNumbersAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(() => context.WaitForNumberAsync(second));

        context.Add(new Note("unsaved"));
        await transaction.CommitAsync();
        Assert.Equal(("2026-1", "2026-2"), (first.Number, second.Number));
        Assert.Equal(["2026-1", "2026-2"], await ReadNotesAsync());
    }

    [Fact]
    public async Task Rollbacks_consume_no_number()
    {
        await using var context = App.CreateContext();
        await using (await context.Database.BeginTransactionAsync())
        {
            context.Add(new Invoice { Id = 1 });
            await context.SaveChangesAsync();
        }

        await using var transaction = await context.Database.BeginTransactionAsync();
        await transaction.CreateSavepointAsync("earlier");
        context.Add(new Invoice { Id = 2 });
        await context.SaveChangesAsync();
        await transaction.RollbackToSavepointAsync("earlier");
        context.Add(new Invoice { Id = 3 });
        await context.SaveChangesAsync();
        await transaction.CommitAsync();
        await AssertNumbersAsync("2026-1");
    }

    [Fact]
    public async Task Failed_save_can_be_repeated_with_other_values()
    {
        await using var context = App.CreateContext();
        var invoice = context.Add(new Invoice { Customer = null!, Tenant = "mistyped" }).Entity;
        var draft = context.Add(new Invoice()).Entity;
        await Assert.ThrowsAsync<DbUpdateException>(() => context.SaveChangesAsync());
        (invoice.Customer, invoice.Tenant) = ("Ada", "invoices");
        draft.IsDraft = true;
        await context.SaveChangesAsync();
        await AssertNumbersAsync("2026-1", null);
    }

    [Fact]
    public async Task Drafts_are_numbered_when_they_become_final()
    {
        await App.SaveAsync(new Invoice { IsDraft = true });
        await App.SaveAsync(new Invoice { IsDraft = true });
        var discarded = await App.SaveAsync(new Invoice { IsDraft = true, IssuedOn = default });
        await App.SaveAsync(new Invoice());

        await using var context = App.CreateContext();
        context.Remove(new Invoice { Id = discarded.Id });
        await context.SaveChangesAsync();
        await context
            .Invoices.OrderByDescending(invoice => invoice.Id)
            .ForEachAsync(invoice => invoice.IsDraft = false);
        await context.SaveChangesAsync();
        await AssertNumbersAsync("2026-2", "2026-3", "2026-1");
    }

    [Fact]
    public async Task Tenants_and_subclasses_get_their_own_sequences_on_first_use()
    {
        var application = CreateApplication(numbering =>
        {
            numbering
                .For<Invoice>()
                .CreateWith((invoice, _) => new SequenceOptions { Format = invoice.Tenant + "-{id}" });
            numbering
                .For<CreditNote>()
                .UseSequence(credit => $"{credit.Tenant}.credits")
                .CreateWith(new SequenceOptions { Format = "CR-{id}" });
        });
        await application.SaveAsync(new Invoice { Tenant = "a" });
        await application.SaveAsync(new Invoice { Tenant = "b" });
        await application.SaveAsync(new CreditNote { Tenant = "a" });
        await application.SaveAsync(new CreditNote { Tenant = "b" });
        await application.SaveAsync(new CreditNote { Tenant = "b", IsDraft = true });
        await application.SaveAsync(new Invoice { Tenant = "a" });
        await AssertNumbersAsync("a-1", "b-1", "CR-1", "CR-1", null, "a-2");
    }

    [Fact]
    public async Task Document_from_an_interceptor_that_follows_UseOrdo_is_numbered()
    {
        var application = CreateApplication(configureOptions: options => options.AddInterceptors(new InvoiceAdder()));
        await application.SaveAsync(new Note("order"));
        await AssertNumbersAsync("2026-1");
    }

    [Fact]
    public async Task Interceptor_can_save_the_number_after_the_save()
    {
        await using var context = CreateApplication(configureOptions: options => options.AddInterceptors(new Auditor()))
            .CreateContext();
        context.Add(new Invoice());

        await context.SaveChangesAsync();

        Assert.Equal(["2026-1"], await ReadNotesAsync());
    }

    [Fact]
    public async Task Invalid_documents_are_not_saved()
    {
        (Invoice Invoice, string Message)[] cases =
        [
            (new() { IssuedOn = default }, "Set IssuedOn"),
            (new() { Tenant = "a b" }, "Invalid sequence name"),
            (new() { Branch = "Köln" }, "Invalid series"),
            (new() { Number = "2026-7" }, "Only Ordo sets Number"),
        ];
        foreach (var (invoice, message) in cases)
        {
            await using var context = App.CreateContext();
            context.AddRange(new Invoice(), invoice);
            AssertSaveFails(message, context);
        }

        await AssertNumbersAsync();
    }

    private sealed class Auditor : SaveChangesInterceptor
    {
        public override async ValueTask<int> SavedChangesAsync(
            SaveChangesCompletedEventData eventData,
            int result,
            CancellationToken cancellationToken = default
        )
        {
            if (eventData.Context is Billing { Notes.Local.Count: 0 } context)
            {
                await AddNoteAsync(context.Invoices.Local.Single(), context, cancellationToken);
                await context.SaveChangesAsync(cancellationToken);
            }

            return result;
        }
    }

    private sealed class InvoiceAdder : SaveChangesInterceptor
    {
        public override ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData,
            InterceptionResult<int> result,
            CancellationToken cancellationToken = default
        )
        {
            eventData.Context!.Add(new Invoice());
            return ValueTask.FromResult(result);
        }
    }
}

public sealed class SqliteSaveChangesTests() : SaveChangesTests(database: null);

[Tier(TestTier.Integration)]
public sealed class PostgresSaveChangesTests(PostgresFixture postgres)
    : SaveChangesTests(postgres),
        IClassFixture<PostgresFixture>;

[Part(TestPart.ThirdParty)]
public sealed class MariaDbSaveChangesTests(MariaDbFixture mariaDb)
    : SaveChangesTests(mariaDb),
        IClassFixture<MariaDbFixture>;

[Part(TestPart.Variants)]
public sealed class RowLevelSecuritySaveChangesTests(RowLevelSecurityFixture postgres)
    : SaveChangesTests(postgres),
        IClassFixture<RowLevelSecurityFixture>;

[Tier(TestTier.Integration)]
public sealed class SharedSqliteSaveChangesTests() : SaveChangesTests(database: null)
{
    protected override bool HasSharedTables => true;
}

[Part(TestPart.Variants)]
public sealed class SharedPostgresSaveChangesTests(PostgresFixture postgres)
    : SaveChangesTests(postgres),
        IClassFixture<PostgresFixture>
{
    protected override bool HasSharedTables => true;
}

[Part(TestPart.ThirdParty)]
public sealed class SharedMariaDbSaveChangesTests(MariaDbFixture mariaDb)
    : SaveChangesTests(mariaDb),
        IClassFixture<MariaDbFixture>
{
    protected override bool HasSharedTables => true;
}
