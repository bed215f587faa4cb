using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Tests models other than the usual one, including invalid ones.</summary>
public abstract class ModelTests(IDatabaseFixture? database) : DatabaseTest(database)
{
    [Fact]
    public void Incomplete_configurations_say_what_to_add()
    {
        var options = new DbContextOptionsBuilder<Billing>();
        UseDatabase(options, ConnectionString);
        using var withoutOrdo = new Billing(options.Options);
        AssertFails("Add UseOrdo()", () => withoutOrdo.Model);

        using var withoutServices = new Billing(options.UseOrdo().Options);
        Assert.Empty(withoutServices.Invoices);
        AssertFails("Call AddOrdoNumbering<Billing>()", () => withoutServices.Add(new Invoice()));

        using var withoutRule = CreateShop(model => AddInvoices(model)).CreateContext();
        withoutRule.Add(new Invoice());
        AssertSaveFails("Invoice has no sequence", withoutRule);
        AssertFails("is an interface", () => CreateApplication(numbering => numbering.For<IComparable>()));
    }

    [Fact]
    public void Invalid_models_are_rejected()
    {
        AssertInvalid("cannot be required", model =>
            AddReceipts(model).Property(receipt => receipt.Number).IsRequired()
        );
        AssertInvalid("Date is updated", model => AddReceipts(model).HasKey(receipt => receipt.Date));
        AssertInvalid("no original values", model =>
            AddReceipts(model.HasChangeTrackingStrategy(ChangeTrackingStrategy.ChangingAndChangedNotifications))
        );
        AssertInvalid("called twice", model => AddReceipts(model).HasOrdoNumber(r => r.Text, r => r.Date));
        AssertInvalid("base type already has", model =>
        {
            AddReceipts(model);
            model.Entity<Refund>().HasOrdoNumber(refund => refund.Number, refund => refund.Date);
        });

        void AssertInvalid(string message, Action<ModelBuilder> configure) =>
            AssertFails(message, () => CreateShop(configure));
    }

    [Theory]
    [InlineData(RelationalAnnotationNames.TptMappingStrategy)]
    [InlineData(RelationalAnnotationNames.TpcMappingStrategy)]
    public async Task Tables_subclasses_and_contexts_can_share_a_sequence(string mapping)
    {
        var shop = CreateShop(
            model =>
            {
                AddInvoices(model);
                AddReceipts(model).HasAnnotation(RelationalAnnotationNames.MappingStrategy, mapping);
                model.Entity<Refund>();
            },
            numbering => numbering.For<Invoice>().UseSequence("invoices")
        );
        await using var context = shop.CreateContext();
        object[] documents = [new Refund(), new Invoice(), new Receipt()];
        context.AddRange(documents);
        Faults.FailAsUnavailable(3);
        await context.SaveChangesAsync();
        await RecoverAsync(shop, () => context.Set<Receipt>().AllAsync(receipt => receipt.Number != null));
        foreach (var (index, document) in documents.Index())
        {
            Assert.Equal($"2026-{index + 1}", await context.WaitForNumberAsync(document));
        }

        Assert.Empty(await context.ReconcileNumbersAsync());
        Assert.Equal("2026-4", (await App.SaveAsync(new Invoice())).Number);
    }

    [Theory]
    [InlineData(CascadeTiming.Immediate)]
    [InlineData(CascadeTiming.OnSaveChanges)]
    public async Task Deleting_a_principal_does_not_delete_its_documents(CascadeTiming timing)
    {
        var shop = CreateShop(model => AddReceipts(model).HasOne<Note>().WithMany().HasForeignKey(r => r.NoteId));
        var note = await shop.SaveAsync(new Note("customer"));
        await shop.SaveAsync(new Receipt { NoteId = note.Id });
        await using var context = shop.CreateContext();
        context.ChangeTracker.CascadeDeleteTiming = timing;
        context.Remove(note);
        await Assert.ThrowsAsync<DbUpdateException>(() => context.SaveChangesAsync());

        context.ChangeTracker.Clear();
        await context.Set<Receipt>().LoadAsync();
        context.Remove(note);
        AssertSaveFails("cannot be deleted", context);

        context.ChangeTracker.Clear();
        context.Remove(note);
        await context.Set<Receipt>().LoadAsync();
        AssertSaveFails("cannot be deleted", context);
    }

    [Fact]
    public async Task Change_of_an_owned_entity_is_a_change_of_its_document()
    {
        var shop = CreateShop(
            model => AddReceipts(model).OwnsOne(receipt => receipt.Approval),
            numbering => numbering.For<Receipt>().When(receipt => receipt.Approval is { Count: > 0 })
        );
        await using var context = shop.CreateContext();
        var receipt = context.Add(new Receipt { Approval = new Approval() }).Entity;
        await context.SaveChangesAsync();

        Faults.FailAsUnavailable();
        receipt.Approval!.Count++;
        await context.SaveChangesAsync();
        await RecoverAsync(shop, () => context.Set<Receipt>().AnyAsync(row => row.Number != null));
        receipt.Approval.Count++;
        await context.SaveChangesAsync();
        Assert.Equal("2026-1", receipt.Number);

        receipt.Approval.Count = 0;
        AssertSaveFails("cannot become a draft", context);
        receipt.Approval = new Approval();
        AssertSaveFails("cannot become a draft", context);
    }

    [Fact]
    public async Task Entity_gets_the_owned_value_that_a_callback_has_changed()
    {
        var shop = CreateShop(
            model =>
            {
                AddReceipts(model).OwnsOne(receipt => receipt.Approval);
                model.Entity<Receipt>().Property(receipt => receipt.Version).IsConcurrencyToken();
            },
            numbering =>
                numbering
                    .For<Receipt>()
                    .OnNumbered(
                        (receipt, _, _) =>
                        {
                            receipt.Approval!.Count++;
                            receipt.Version++;
                            return Task.CompletedTask;
                        }
                    )
        );
        var saved = await shop.SaveAsync(new Receipt { Approval = new Approval() });
        await using var context = shop.CreateContext();

        context.Update(saved);

        await context.SaveChangesAsync();
        Assert.Equal(1, (await context.Set<Receipt>().AsNoTracking().SingleAsync()).Approval!.Count);
    }

    [Fact]
    public async Task Two_context_types_in_one_host_have_their_own_rules()
    {
        var connectionString = CreateConnectionString();
        var services = new ServiceCollection()
            .AddSingleton<Action<ModelBuilder>>(AddInvoices)
            .AddDbContextFactory<Shop>(options => UseDatabase(options, connectionString).UseOrdo())
            .AddDbContextFactory<Billing>(options => UseDatabase(options, ConnectionString).UseOrdo())
            .AddOrdoNumbering<Billing>(numbering => numbering.For<Invoice>().UseSequence("invoices"));
        var shop = CreateApplication<Shop>(services, numbering =>
            numbering.For<Invoice>().UseSequence("shop").CreateWith(new SequenceOptions { Format = "S-{id}" })
        );
        await using var context = shop.CreateContext();
        await context.Database.EnsureCreatedAsync();
        await using var billing = await shop
            .Services.GetRequiredService<IDbContextFactory<Billing>>()
            .CreateDbContextAsync();

        Assert.Equal("S-1", (await shop.SaveAsync(new Invoice())).Number);
        Faults.FailAsUnavailable();
        billing.Add(new Invoice());
        await billing.SaveChangesAsync();

        await RecoverAsync(shop, () => billing.Invoices.AnyAsync(invoice => invoice.Number == "2026-1"));
    }

    [Fact]
    public void Sequence_cannot_depend_on_a_key_that_is_generated_in_the_same_save()
    {
        var shop = CreateShop(
            model => AddReceipts(model).HasOne<Note>("Owner").WithMany().HasForeignKey(receipt => receipt.NoteId),
            numbering => numbering.For<Receipt>().UseSequence(receipt => $"tenant-{receipt.NoteId}")
        );
        using var context = shop.CreateContext();
        context.Add(new Receipt { Owner = new Note("tenant") });
        AssertSaveFails("depends on NoteId", context);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Concurrency_token_follows_the_numbering_but_not_the_changes_of_others(bool acceptsChanges)
    {
        // PostgreSQL changes its row version with every update. Elsewhere, the application has to do that.
        var shop = CreateShop(
            model =>
            {
                var version = AddReceipts(model).Property(receipt => receipt.Version).IsConcurrencyToken();
                version.Metadata.ValueGenerated = Postgres is null
                    ? ValueGenerated.Never
                    : ValueGenerated.OnAddOrUpdate;
            },
            numbering => numbering.For<Receipt>().OnNumbered((receipt, _, _) => Task.FromResult(Edit(receipt)))
        );
        await using var context = shop.CreateContext();
        var first = context.Add(new Receipt()).Entity;
        await context.SaveChangesAsync(acceptsChanges);
        context.ChangeTracker.AcceptAllChanges();
        Assert.Equal(("2026-1", "++"), (first.Number, Edit(first).Text));
        await context.SaveChangesAsync();

        var call = Faults.PauseNextCall();
        var second = context.Add(new Receipt()).Entity;
        var save = context.SaveChangesAsync();
        await call.WhenPaused;
        await using var other = shop.CreateContext();
        Edit(await other.Set<Receipt>().SingleAsync(receipt => receipt.Number == null));
        await other.SaveChangesAsync();
        call.Resume();
        await save;
        Assert.Equal("2026-2", Edit(second).Number);
        await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => context.SaveChangesAsync());

        Receipt Edit(Receipt receipt)
        {
            receipt.Text += "+";
            receipt.Version += Postgres is null ? 1u : 0u;
            return receipt;
        }
    }

    [Fact]
    public async Task Migration_of_an_existing_table_continues_its_numbers()
    {
        var connectionString = CreateConnectionString();
        var old = CreateShop(model => model.Entity<Receipt>(), database: connectionString);
        await old.SaveAsync(new Receipt { Number = "2026-1" });
        var shop = CreateShop(model => AddReceipts(model), database: connectionString);
        await using var before = old.CreateContext();
        await using var context = shop.CreateContext();
        var operations = context
            .GetService<IMigrationsModelDiffer>()
            .GetDifferences(GetModel(before).GetRelationalModel(), GetModel(context).GetRelationalModel());
        foreach (var command in context.GetService<IMigrationsSqlGenerator>().Generate(operations, GetModel(context)))
        {
            await context.Database.ExecuteSqlRawAsync(command.CommandText);
        }

        context.Remove(await context.Set<Receipt>().SingleAsync());
        AssertSaveFails("cannot be deleted", context);
        context.ChangeTracker.Clear();
        var receipt = context.Add(new Receipt()).Entity;
        await context.SaveChangesAsync();
        Assert.Contains(
            "has not been adopted",
            context.GetNumberStatus(receipt).ErrorMessage,
            StringComparison.Ordinal
        );
        await Assert.ThrowsAsync<InvalidOperationException>(() => context.ExportUsedNumbersAsync(TextWriter.Null));

        var plan = await context.PlanResumeAsync();
        Assert.Empty(plan.Errors);
        await plan.ApplyAsync(CancellationToken.None);
        await RecoverAsync(shop, () => context.Set<Receipt>().AnyAsync(row => row.Number == "2026-2"));
        Assert.Empty(await context.ReconcileNumbersAsync());

        static IModel GetModel(DbContext context) => context.GetService<IDesignTimeModel>().Model;
    }

    private static EntityTypeBuilder<Receipt> AddReceipts(ModelBuilder model) =>
        model.Entity<Receipt>().HasOrdoNumber(receipt => receipt.Number, receipt => receipt.Date);

    private static void AddInvoices(ModelBuilder model) =>
        model.Entity<Invoice>().HasOrdoNumber(invoice => invoice.Number, invoice => invoice.IssuedOn);

    private TestApplication<Shop> CreateShop(
        Action<ModelBuilder> configureModel,
        Action<NumberingBuilder<Shop>>? configure = null,
        string? database = null
    )
    {
        database ??= CreateConnectionString();
        var services = new ServiceCollection()
            .AddSingleton(configureModel)
            .AddDbContextFactory<Shop>(options =>
                UseDatabase(options, database).ReplaceService<IModelCacheKeyFactory, ModelPerDelegate>().UseOrdo()
            );
        var shop = CreateApplication<Shop>(services, numbering =>
        {
            numbering.For<Receipt>().UseSequence("invoices");
            configure?.Invoke(numbering);
        });
        using var context = shop.CreateContext();
        context.Database.EnsureCreated();
        return shop;
    }

    private sealed class Shop(DbContextOptions<Shop> options, Action<ModelBuilder> configure) : DbContext(options)
    {
        public Action<ModelBuilder> Configure => configure;

        protected override void OnModelCreating(ModelBuilder modelBuilder) => configure(modelBuilder);
    }

    private sealed class ModelPerDelegate : IModelCacheKeyFactory
    {
        public object Create(DbContext context, bool designTime) => (((Shop)context).Configure, designTime);
    }

    private class Receipt
    {
        public Guid Id { get; set; }

        public string? Number { get; set; }

        public DateOnly? Date { get; set; } = new(2026, 12, 31);

        public string Text { get; set; } = "";

        public uint Version { get; set; }

        public long NoteId { get; set; }

        /// <summary>A navigation that only the models that name it have.</summary>
        internal Note? Owner { get; set; }

        /// <inheritdoc cref="Owner"/>
        internal Approval? Approval { get; set; }
    }

    private sealed class Approval
    {
        public int Count { get; set; }
    }

    private sealed class Refund : Receipt;
}

[Tier(TestTier.Integration)]
public sealed class SqliteModelTests() : ModelTests(database: null);

[Tier(TestTier.Integration)]
public sealed class PostgresModelTests(PostgresFixture postgres) : ModelTests(postgres), IClassFixture<PostgresFixture>;

[Part(TestPart.ThirdParty)]
public sealed class MariaDbModelTests(MariaDbFixture mariaDb) : ModelTests(mariaDb), IClassFixture<MariaDbFixture>;

[Part(TestPart.Variants)]
public sealed class RowLevelSecurityModelTests(RowLevelSecurityFixture postgres)
    : ModelTests(postgres),
        IClassFixture<RowLevelSecurityFixture>;
