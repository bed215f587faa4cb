using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Tests that numbers are stored in order, so that each document can refer to the previous one.</summary>
public abstract class ChainTests(IDatabaseFixture? database) : DatabaseTest(database)
{
    [Fact]
    public async Task Competing_instances_chain_a_backlog_once_and_in_order()
    {
        Member.IsAvailable = false;
        await SaveAllAsync(App, [.. Enumerable.Range(0, 250).Select(_ => new Invoice())]);
        Member.IsAvailable = true;
        Clock.Advance(TimeSpan.FromSeconds(1)); // The next documents queue behind the backlog.

        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => CreateChained().SaveAsync(new Invoice())));

        await AssertChainAsync([.. Enumerable.Range(1, 253).Select(id => $"2026-{id}")]);
    }

    [Fact]
    public async Task Paused_worker_is_overtaken_and_stores_nothing()
    {
        var call = Faults.PauseNextCall();
        var save = CreateChained().SaveAsync(new Invoice());
        await call.WhenPaused;

        Assert.Equal("2026-2", (await CreateChained().SaveAsync(new Invoice())).Number);
        call.Resume();

        Assert.Equal("2026-1 for Ada after nothing", (await save).Link);
        await AssertChainAsync("2026-1", "2026-2");
    }

    [Fact]
    public async Task Reordered_requests_are_chained_in_the_order_of_their_numbers()
    {
        var call = Faults.PauseNextCall();
        var save = SaveAllAsync(CreateChained(), new Invoice(), new Invoice());
        await Eventually.TrueAsync("the second request has succeeded", async () =>
            await Sequence.ListEntriesAsync().AnyAsync()
        );
        call.Resume();
        await save;

        await AssertNumbersAsync("2026-2", "2026-1");
        await AssertChainAsync("2026-1", "2026-2");
    }

    [Fact]
    public async Task Lost_request_and_response_are_repeated_before_a_new_document()
    {
        Faults.DropRequest();
        Faults.DropResponse();
        await SaveAllAsync(CreateChained(), new Invoice(), new Invoice(), new Invoice());
        Assert.Empty(await ReadNotesAsync());

        await CreateChained().SaveAsync(new Invoice { IssuedOn = new(2026, 1, 1) });

        await AssertNumbersAsync("2026-3", "2026-1", "2026-2", "2026-4");
        await AssertChainAsync("2026-1", "2026-2", "2026-3", "2026-4");
    }

    [Fact]
    public async Task Gap_in_a_chain_is_logged_but_a_late_document_of_the_previous_year_is_not()
    {
        var application = CreateChained();
        await SaveAllAsync(application, new Invoice(), new Invoice());
        await application.SaveAsync(new Invoice { IssuedOn = NextYear });
        var late = await application.SaveAsync(new Invoice());

        await Sequence.NextNumberAsync(late.IssuedOn, "another-application");
        await application.SaveAsync(new Invoice());

        var warning = Assert.Single(Warnings, line => line.StartsWith("The chain", StringComparison.Ordinal));
        Assert.Contains("from 2026-3 to 2026-5", warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_series_has_one_chain_through_all_years()
    {
        await CreateBranchesAsync();
        var application = CreateChained();
        Invoice[] invoices =
        [
            new()
            {
                Tenant = "branches",
                Branch = "BER",
                IsHidden = true,
            },
            new() { Tenant = "branches", Branch = "HAM" },
            new()
            {
                Tenant = "branches",
                Branch = "BER",
                IssuedOn = NextYear,
            },
            new() { Tenant = "branches", Branch = "BER" },
        ];

        await SaveAllAsync(application, invoices[0], invoices[1]);
        await application.SaveAsync(invoices[2]);
        await application.SaveAsync(invoices[3]);

        Assert.Equal(
            [
                "BER-2026-1 for Ada after nothing",
                "HAM-2026-1 for Ada after nothing",
                "BER-2027-1 for Ada after BER-2026-1",
                "BER-2026-2 for Ada after BER-2027-1",
            ],
            invoices.Select(invoice => invoice.Link)
        );
    }

    [Fact]
    public async Task Rejected_document_joins_the_chain_after_its_correction()
    {
        var application = CreateChained();
        var rejected = new Invoice { Branch = "BER" };
        await SaveAllAsync(application, new Invoice(), rejected, new Invoice());
        Assert.Null(rejected.Link);
        await AssertChainAsync("2026-1", "2026-2");

        await ChangeAsync(application, rejected, (_, invoice) => invoice.Branch = null);

        await AssertChainAsync("2026-1", "2026-2", "2026-3");
    }

    [Fact]
    public async Task Link_includes_an_edit_during_the_request()
    {
        var call = Faults.PauseNextCall();
        var invoice = new Invoice();
        var save = CreateChained().SaveAsync(invoice);
        await call.WhenPaused;

        await EditAsync(invoice, loaded => loaded.Customer = "Grace");
        call.Resume();

        Assert.Equal("2026-1 for Grace after nothing", (await save).Link);
        await AssertChainAsync("2026-1");
    }

    [Fact]
    public async Task Callback_can_query_the_last_linked_document_itself()
    {
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => RunInstanceAsync()));

        await AssertChainAsync([.. Enumerable.Range(1, 24).Select(id => $"2026-{id}")]);

        async Task RunInstanceAsync()
        {
            var application = CreateApplication(numbering => numbering.For<Invoice>().OnNumbered(LinkToLastAsync));
            for (var save = 0; save < 4; save++)
            {
                await SaveAllAsync(application, new Invoice(), new Invoice());
            }
        }

        static async Task LinkToLastAsync(Invoice invoice, Billing context, CancellationToken token)
        {
            var previous = await context
                .Invoices.Where(row => row.Link != null)
                .OrderByDescending(row => EF.Property<long?>(row, "NumberId"))
                .FirstOrDefaultAsync(token);
            invoice.Link = GetLink(invoice, previous);
            await AddNoteAsync(invoice, context, token);
        }
    }

    [Fact]
    public async Task Failing_chain_holds_back_only_its_sequence_and_the_health_check_names_it()
    {
        await CreateBranchesAsync();
        var application = CreateChained();
        var faulty = await application.SaveAsync(new Invoice { Customer = "" });

        Assert.Null((await application.SaveAsync(new Invoice())).Number);
        Assert.NotNull((await application.SaveAsync(new Invoice { Tenant = "branches", Branch = "BER" })).Link);
        await RecoverAsync(application, async () =>
            (await CheckHealthAsync(application)).Status == HealthStatus.Degraded
        );
        Assert.Matches("'invoices'.*Customer", (await CheckHealthAsync(application)).Description);

        await EditAsync(faulty, invoice => invoice.Customer = "Grace");
        await RecoverAsync(application);
        await AssertNumbersAsync("2026-1", "2026-2", "BER-2026-1");
    }

    [Theory]
    [InlineData("BER", 2026, 0)]
    [InlineData("BER", 2027, 0)]
    [InlineData("BER", 2027, 8)]
    [InlineData("HAM", 2027, 0)]
    public async Task Restored_draft_keeps_its_number_series_and_date(string branch, int year, int elapsedDays)
    {
        await CreateBranchesAsync();
        var draft = await App.SaveAsync(
            new Invoice
            {
                Tenant = "branches",
                Branch = "BER",
                IsDraft = true,
            }
        );
        await IssueBeforeRestoreAsync(Member.Client.GetSequence("branches").WithSeries("BER"));
        Member.AdvanceTime(TimeSpan.FromDays(elapsedDays));

        var final = await ChangeAsync(CreateChained(), draft, (_, invoice) =>
        {
            invoice.Branch = branch;
            invoice.IssuedOn = new(year, 12, 31);
            invoice.IsDraft = false;
        });

        Assert.Equal(("BER", draft.IssuedOn), (final.Branch, final.IssuedOn));
        await AssertNumbersAsync("BER-2026-1");
    }

    [Fact]
    public async Task Number_that_is_out_of_order_is_chained_only_on_request()
    {
        var application = CreateChained();
        var draft = await application.SaveAsync(new Invoice { IsDraft = true });
        await IssueBeforeRestoreAsync(Sequence);
        await application.SaveAsync(new Invoice());

        await ChangeAsync(application, draft, (_, invoice) => invoice.IsDraft = false);
        await AssertStatusAsync(draft, NumberState.Rejected, "2026-1 is out of order");

        await ChangeAsync(application, draft, (context, invoice) => context.RetryNumbering(invoice));
        await application.SaveAsync(new Invoice());
        await AssertChainAsync("2026-2", "2026-1", "2026-3");
    }

    [Fact]
    public async Task Accepting_one_number_out_of_order_does_not_accept_the_next()
    {
        var application = CreateChained();
        var first = await application.SaveAsync(new Invoice { IsDraft = true });
        await IssueBeforeRestoreAsync(Sequence);
        var second = await application.SaveAsync(new Invoice { IsDraft = true });
        await IssueBeforeRestoreAsync(Sequence);
        await application.SaveAsync(new Invoice());
        await ChangeAsync(application, first, (_, invoice) => invoice.IsDraft = false);
        await ChangeAsync(application, first, (context, invoice) => context.RetryNumbering(invoice));

        await ChangeAsync(application, second, (_, invoice) => invoice.IsDraft = false);

        await AssertStatusAsync(second, NumberState.Rejected, "2026-2 is out of order, because 2026-3");
    }

    [Fact]
    public async Task Chain_cannot_add_a_document_that_would_get_no_number()
    {
        var application = CreateApplication(numbering =>
            numbering.For<Invoice>().Chain(async (_, _, context, token) => await context.AddAsync(new Invoice(), token))
        );

        await AssertStatusAsync(await application.SaveAsync(new Invoice()), NumberState.Pending, "OnNumbered");
    }

    [Fact]
    public async Task Reference_in_the_register_is_the_primary_key()
    {
        await App.SaveAsync(new Invoice { Id = 42 });

        Assert.Equal("42", (await Sequence.ListEntriesAsync().SingleAsync()).Reference);
    }

    [Fact]
    public async Task Committed_document_that_the_worker_cannot_see_degrades_health()
    {
        var options = new DbContextOptionsBuilder<Billing>();
        UseDatabase(options, CreateConnectionString()).UseOrdo().UseApplicationServiceProvider(App.Services);
        await using var elsewhere = new Billing(options.Options);
        await elsewhere.Database.EnsureCreatedAsync();

        elsewhere.Add(new Invoice());
        await elsewhere.SaveChangesAsync();

        var health = await CheckHealthAsync(App);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("'invoices' was not found", health.Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Document_that_was_rolled_back_to_a_savepoint_does_not_degrade_health()
    {
        await using var context = App.CreateContext();
        await using var transaction = await context.Database.BeginTransactionAsync();
        await transaction.CreateSavepointAsync("earlier");
        context.Add(new Invoice());
        await context.SaveChangesAsync();

        await transaction.RollbackToSavepointAsync("earlier");
        await transaction.CommitAsync();

        Assert.Equal(HealthStatus.Healthy, (await CheckHealthAsync(App)).Status);
    }

    private static string GetLink(Invoice invoice, Invoice? previous)
    {
        ArgumentException.ThrowIfNullOrEmpty(invoice.Customer);
        return $"{invoice.Number} for {invoice.Customer} after {previous?.Number ?? "nothing"}";
    }

    private static async Task SaveAllAsync(TestApplication<Billing> application, params Invoice[] invoices)
    {
        await using var context = application.CreateContext();
        context.Invoices.AddRange(invoices);
        await context.SaveChangesAsync();
    }

    private static async Task<Invoice> ChangeAsync(
        TestApplication<Billing> application,
        Invoice invoice,
        Action<Billing, Invoice> change
    )
    {
        await using var context = application.CreateContext();
        var loaded = await context.Invoices.SingleAsync(row => row.Id == invoice.Id);
        change(context, loaded);
        await context.SaveChangesAsync();
        return loaded;
    }

    private static async Task<HealthReportEntry> CheckHealthAsync(TestApplication<Billing> application)
    {
        var report = await application.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        return report.Entries["ordo-numbering-Billing"];
    }

    private TestApplication<Billing> CreateChained() =>
        CreateApplication(numbering =>
            numbering
                .For<Invoice>()
                .Chain((invoice, previous) => invoice.Link = GetLink(invoice, previous))
                .OnNumbered(AddNoteAsync)
        );

    private async Task CreateBranchesAsync() =>
        await Member
            .Client.GetSequence("branches")
            .CreateAsync(new SequenceOptions { Format = "{series}-{yyyy}-{id}", Period = NumberPeriod.Year });

    /// <summary>Issues a number for the newest draft, as if a restore had undone its finalization.</summary>
    private async Task IssueBeforeRestoreAsync(ISequence sequence)
    {
        await using var context = App.CreateContext();
        var draft = await context.Invoices.OrderBy(invoice => invoice.Id).LastAsync();
        await sequence.NextNumberAsync(draft.IssuedOn, context.GetNumberStatus(draft).IdempotencyKey!, $"{draft.Id}");
    }

    /// <summary>Checks the stored order, each link, the callbacks, and that Ordo has issued no other numbers.</summary>
    private async Task AssertChainAsync(params string[] numbers)
    {
        await using var context = App.CreateContext();
        var chain = await context.Invoices.InStoredOrder("invoices").ToListAsync();
        Assert.Equal(numbers, chain.Select(invoice => invoice.Number!));
        Assert.All(chain, (invoice, index) =>
            Assert.Equal(GetLink(invoice, chain.ElementAtOrDefault(index - 1)), invoice.Link)
        );
        Assert.Equal(numbers, await ReadNotesAsync());
        Assert.Equal(numbers.Length, await Sequence.ListEntriesAsync().CountAsync());
    }
}

[Tier(TestTier.Integration)]
public sealed class SqliteChainTests() : ChainTests(database: null);

[Tier(TestTier.Integration)]
public sealed class PostgresChainTests(PostgresFixture postgres) : ChainTests(postgres), IClassFixture<PostgresFixture>;

[Part(TestPart.ThirdParty)]
public sealed class MariaDbChainTests(MariaDbFixture mariaDb) : ChainTests(mariaDb), IClassFixture<MariaDbFixture>;

[Part(TestPart.Variants)]
public sealed class RowLevelSecurityChainTests(RowLevelSecurityFixture postgres)
    : ChainTests(postgres),
        IClassFixture<RowLevelSecurityFixture>;

[Tier(TestTier.Integration)]
public sealed class SharedSqliteChainTests() : ChainTests(database: null)
{
    protected override bool HasSharedTables => true;
}

[Part(TestPart.Variants)]
public sealed class SharedPostgresChainTests(PostgresFixture postgres)
    : ChainTests(postgres),
        IClassFixture<PostgresFixture>
{
    protected override bool HasSharedTables => true;
}

[Part(TestPart.ThirdParty)]
public sealed class SharedMariaDbChainTests(MariaDbFixture mariaDb) : ChainTests(mariaDb), IClassFixture<MariaDbFixture>
{
    protected override bool HasSharedTables => true;
}
