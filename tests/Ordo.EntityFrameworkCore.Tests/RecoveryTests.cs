using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Ordo.Testing;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Tests failures after the commit.</summary>
public abstract class RecoveryTests(IDatabaseFixture? database) : DatabaseTest(database)
{
    [Fact]
    public async Task Saves_succeed_whatever_happens_to_their_requests()
    {
        Faults.DropResponse();
        Faults.DropRequest();
        Faults.FailAsUnavailable();
        Assert.Null((await App.SaveAsync(new Invoice())).Number);
        Assert.Null((await App.SaveAsync(new Invoice { IsHidden = true })).Number);
        var last = await App.SaveAsync(new Invoice());

        await using var context = App.CreateContext();
        var wait = context.WaitForNumberAsync(last);
        await RecoverAsync(CreateApplication());
        Assert.Equal("2026-3", await wait);
        await AssertNumbersAsync("2026-1", "2026-2", "2026-3");
    }

    [Fact]
    public async Task Wait_for_the_number_ends_with_its_limit_or_a_cancellation()
    {
        var first = Faults.PauseNextCall();
        var impatient = CreateApplication(numbering => numbering.MaxWait = TimeSpan.FromMilliseconds(1));
        var late = await impatient.SaveAsync(new Invoice());
        Assert.Null(late.Number);
        await first.WhenPaused;

        var second = Faults.PauseNextCall();
        using var cancellation = new CancellationTokenSource();
        await using var context = App.CreateContext();
        var invoice = context.Add(new Invoice { IssuedOn = NextYear }).Entity;
        var save = context.SaveChangesAsync(cancellation.Token);
        await second.WhenPaused;
        await cancellation.CancelAsync();
        Assert.Equal(1, await save);

        Faults.ResumeAll();
        Assert.Equal("2026-1", await context.WaitForNumberAsync(late));
        Assert.Equal("2027-1", await context.WaitForNumberAsync(invoice));
    }

    [Fact]
    public async Task New_document_does_not_move_the_dates_of_a_chronological_backlog()
    {
        await Member
            .Client.GetSequence("dated")
            .CreateAsync(new SequenceOptions { Format = "{yyyy}-{id}", Chronological = true });
        Faults.FailAsUnavailable();
        await App.SaveAsync(new Invoice { Tenant = "dated" });
        await App.SaveAsync(new Invoice { Tenant = "dated", IssuedOn = NextYear });
        await AssertNumbersAsync("2026-1", "2027-2");
    }

    [Fact]
    public async Task New_document_does_not_move_the_date_of_one_whose_request_is_under_way()
    {
        await Member
            .Client.GetSequence("dated")
            .CreateAsync(new SequenceOptions { Format = "{yyyy}-{id}", Chronological = true });
        var call = Faults.PauseNextCall();
        var earlier = App.SaveAsync(new Invoice { Tenant = "dated" });
        await call.WhenPaused;

        await CreateApplication().SaveAsync(new Invoice { Tenant = "dated", IssuedOn = NextYear });
        call.Resume();

        Assert.Equal("2026-1", (await earlier).Number);
        await AssertNumbersAsync("2026-1", "2027-2");
    }

    [Fact]
    public async Task Callback_can_add_a_document_without_occupying_its_worker()
    {
        var application = CreateApplication(numbering =>
        {
            numbering.MaxWait = TimeSpan.FromMinutes(10);
            numbering
                .For<Invoice>()
                .OnNumbered(
                    async (invoice, context, token) =>
                        await context.AddAsync<object>(invoice.Id < 5 ? new Invoice() : new Note("last"), token)
                );
        });

        await application.SaveAsync(new Invoice()).WaitAsync(Eventually.DefaultTimeout);

        await Eventually.TrueAsync("the fifth invoice has its number", async () => await ReadNotesAsync() is ["last"]);
    }

    [Fact]
    public async Task Sequence_that_was_deleted_in_use_is_checked_again()
    {
        await App.SaveAsync(new Invoice());
        await TrimFirstYearAsync(Member);
        await Sequence.DeleteAsync();
        await App.SaveAsync(new Invoice());

        await AssertStatusAsync(await App.SaveAsync(new Invoice()), NumberState.Pending, "database has numbers");
    }

    [Fact]
    public async Task Sequence_that_was_recreated_without_a_format_keeps_documents_pending()
    {
        await App.SaveAsync(new Invoice());
        await TrimFirstYearAsync(Member);
        await Sequence.PurgeAsync();
        await Sequence.CreateAsync();

        await AssertStatusAsync(await App.SaveAsync(new Invoice()), NumberState.Pending, "no format");
    }

    [Fact]
    public async Task Sequence_is_not_created_without_a_format()
    {
        var application = CreateApplication(numbering => numbering.For<Invoice>().CreateWith((_, _) => new()));
        var invoice = await application.SaveAsync(new Invoice { Tenant = "plain" });

        await AssertStatusAsync(invoice, NumberState.Pending, "no format");
        Assert.Null(await Member.Client.GetSequence("plain").GetAsync());
    }

    [Fact]
    public async Task Failing_callback_rolls_back_its_whole_batch()
    {
        var faulty = CreateApplication(numbering =>
            numbering
                .For<Invoice>()
                .OnNumbered(
                    async (invoice, context, token) =>
                    {
                        await AddNoteAsync(invoice, context, token);
                        await context.SaveChangesAsync(CancellationToken.None);
                        ArgumentException.ThrowIfNullOrEmpty(invoice.Customer);
                    }
                )
        );
        await using var context = faulty.CreateContext();
        Invoice[] invoices = [new(), new() { Customer = "" }, new()];
        context.AddRange(invoices);
        await context.SaveChangesAsync();
        Assert.All(invoices, invoice => Assert.Null(invoice.Number));
        Assert.Empty(await ReadNotesAsync());
        await AssertStatusAsync(invoices[1], NumberState.Pending, "invoice.Customer");

        await EditAsync(invoices[1], invoice => invoice.Customer = "Grace");
        await RecoverAsync(faulty);
        await AssertNumbersAsync("2026-1", "2026-2", "2026-3");
        Assert.Equal(["2026-1", "2026-2", "2026-3"], await ReadNotesAsync());
    }

    [Fact]
    public async Task Cluster_that_lacks_saved_numbers_issues_none_until_it_is_advanced()
    {
        await App.SaveAsync(new Invoice { IsHidden = true });
        await using var empty = await OrdoTestMember.StartAsync();
        var sequence = empty.Client.GetSequence("invoices");
        await using var application = CreateApplication(
            numbering => numbering.For<Invoice>().CreateWith(Yearly),
            client: empty.Client
        );
        await AssertStatusAsync(
            await application.SaveAsync(new Invoice()),
            NumberState.Pending,
            "database has numbers"
        );
        Assert.Null(await sequence.GetAsync());

        await sequence.CreateAsync(Yearly);
        await AssertStatusAsync(await application.SaveAsync(new Invoice()), NumberState.Pending, "would issue 2026-1");

        await sequence.AdvanceAsync("2026-1");
        await RecoverAsync(application);
        Assert.Equal("2026-4", (await application.SaveAsync(new Invoice())).Number);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_counter_is_checked_even_if_its_numbers_would_look_different(bool isImported)
    {
        var format = new SequenceOptions { Format = "{yyyy}{MM}-{id}", Period = NumberPeriod.Year };
        await Member.Client.GetSequence("monthly").CreateAsync(format);
        await App.SaveAsync(new Invoice { Tenant = "monthly", IssuedOn = new(2026, 3, 1) });
        await using var context = App.CreateContext();
        await context
            .Invoices.Where(_ => isImported)
            .ExecuteUpdateAsync(row =>
                row.SetProperty(invoice => EF.Property<long?>(invoice, "NumberId"), (long?)null)
            );
        await using var empty = await OrdoTestMember.StartAsync();
        await empty.Client.GetSequence("monthly").CreateAsync(format);
        await using var application = CreateApplication(client: empty.Client);

        var inNewYear = await application.SaveAsync(new Invoice { Tenant = "monthly", IssuedOn = NextYear });
        var inUsedYear = await application.SaveAsync(new Invoice { Tenant = "monthly" });

        Assert.Equal("202701-1", inNewYear.Number);
        await AssertStatusAsync(inUsedYear, NumberState.Pending, "would issue 202612-1");
    }

    [Theory]
    [InlineData("{id}", NumberPeriod.Never, "01-01")]
    [InlineData("{yyyy}-{id}", NumberPeriod.Year, "04-06")]
    [InlineData("{yyyy}{q}-{id}", NumberPeriod.Quarter, "01-01")]
    [InlineData("{yyyy}{q}-{id}", NumberPeriod.Quarter, "02-01")]
    [InlineData("{yyyy}{ww}-{id}", NumberPeriod.Week, "01-01")]
    [InlineData("{yyyy}{MM}-{id}", NumberPeriod.Month, "01-01")]
    [InlineData("{yyyy}{MM}{dd}-{id}", NumberPeriod.Day, "01-01")]
    public async Task New_period_is_not_mistaken_for_a_lost_counter(string text, NumberPeriod period, string yearStart)
    {
        var format = new SequenceOptions
        {
            Format = text,
            Period = period,
            YearStart = MonthDay.Parse(yearStart),
        };
        await Member.Client.GetSequence("periodic").CreateAsync(format);
        DateOnly[] dates = [new(2026, 4, 5), new(2026, 4, 6), new(2026, 3, 31), new(2026, 7, 1), new(2026, 6, 30)];
        foreach (var date in dates)
        {
            var invoice = await CreateApplication().SaveAsync(new Invoice { Tenant = "periodic", IssuedOn = date });
            Assert.NotNull(invoice.Number);
        }
    }

    [Fact]
    public async Task Hanging_callback_is_canceled_and_repeated()
    {
        Faults.FailAsUnavailable();
        await App.SaveAsync(new Invoice());
        var callCount = 0;
        var faulty = CreateApplication(numbering =>
            numbering.For<Invoice>().OnNumbered((_, _, token) => HangOnceAsync(token))
        );

        await RecoverAsync(faulty);

        await AssertNumbersAsync("2026-1");

        Task HangOnceAsync(CancellationToken token) =>
            Interlocked.Increment(ref callCount) == 1
                ? new TaskCompletionSource().Task.WaitAsync(token)
                : Task.CompletedTask;
    }

    [Fact]
    public async Task Commits_that_wait_for_a_worker_share_one_transaction()
    {
        var application = CreateApplication(numbering =>
        {
            numbering.MaxWait = TimeSpan.Zero;
            numbering
                .For<Invoice>()
                .OnNumbered(
                    async (_, context, token) =>
                        await context.AddAsync(new Note($"{context.Database.CurrentTransaction!.TransactionId}"), token)
                );
        });
        var call = Faults.PauseNextCall();
        await application.SaveAsync(new Invoice());
        await call.WhenPaused;

        for (var waiting = 0; waiting < 10; waiting++)
        {
            await application.SaveAsync(new Invoice());
        }

        Faults.ResumeAll();

        await Eventually.TrueAsync("all are numbered", async () => (await ReadNotesAsync()).Count == 11);
        Assert.Equal(2, (await ReadNotesAsync()).Distinct().Count());
    }

    [Fact]
    public async Task Deleted_sequence_is_not_created_again()
    {
        await Sequence.NextNumberAsync(new DateOnly(2026, 1, 1), "issued-elsewhere");
        await TrimFirstYearAsync(Member);
        await Sequence.DeleteAsync();
        var application = CreateApplication(numbering => numbering.For<Invoice>().CreateWith(Yearly));
        await AssertStatusAsync(await application.SaveAsync(new Invoice()), NumberState.Pending, "deleted");
        Assert.Null(await Sequence.GetAsync());
    }

    [Fact]
    public async Task Health_check_and_metrics_show_old_and_rejected_documents()
    {
        await App.SaveAsync(new Invoice { Tenant = "missing" });
        await RecoverAsync(App, () => HasHealthAsync(HealthStatus.Degraded, "'missing' has been pending for"));
        Assert.Equal(Clock.Elapsed.TotalSeconds, ReadMetric("ordo.numbering.pending.age"), tolerance: 0.01);
        Assert.Equal(1, ReadMetric("ordo.numbering.pending"));

        await Member.Client.GetSequence("missing").CreateAsync(Yearly);
        await RecoverAsync(App, () => HasHealthAsync(HealthStatus.Healthy, ""));
        Assert.Equal(0, ReadMetric("ordo.numbering.pending.age"));

        await Sequence.ClosePeriodAsync("2026");
        await App.SaveAsync(new Invoice());
        await RecoverAsync(App, () => HasHealthAsync(HealthStatus.Degraded, "closed"));
        Assert.Equal(1, ReadMetric("ordo.numbering.rejected"));
    }

    [Fact]
    public async Task Each_tenant_can_have_a_database_and_a_broken_one_delays_no_other()
    {
        var databases = new Dictionary<string, string>
        {
            ["broken"] = CreateConnectionString(),
            ["a"] = CreateConnectionString(),
            ["b"] = CreateConnectionString(),
        };
        var contexts = new ConcurrentQueue<TenantBilling>();
        var registrations = new ServiceCollection()
            .AddScoped<CurrentTenant>()
            .AddScoped(services => CreateContext(services, services.GetRequiredService<CurrentTenant>().Name));
        var application = CreateApplication<TenantBilling>(registrations, numbering =>
        {
            numbering.UseTenants(
                _ => databases.Keys.ToAsyncEnumerable(),
                context => context.Tenant,
                (services, tenant) => services.GetRequiredService<CurrentTenant>().Name = tenant
            );
            numbering
                .For<Invoice>()
                .UseSequence((_, context) => context.Tenant)
                .CreateWith((_, context) => new SequenceOptions { Format = context.Tenant + "-{id}" });
        });
        Assert.Equal("a-1", await SaveAsync("a"));
        Faults.FailAsUnavailable();
        Assert.Null(await SaveAsync("b"));

        // A second disposal of a pooled context would reset it while its next user works with it.
        Assert.Equal([1, 1, 1, 1], contexts.Select(context => context.DisposalCount));

        await using var reader = CreateContext(application.Services, "b");
        await RecoverAsync(application, () => reader.Set<Invoice>().AnyAsync(invoice => invoice.Number == "b-1"));
        await RecoverAsync(application, async () =>
        {
            var report = await application.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
            return $"{report.Entries.Single().Value.Description}".Contains("tenant 'broken'", StringComparison.Ordinal);
        });

        TenantBilling CreateContext(IServiceProvider services, string tenant)
        {
            var options = UseDatabase(new DbContextOptionsBuilder(), databases[tenant]);
            var context = new TenantBilling(options.UseOrdo().UseApplicationServiceProvider(services).Options, tenant);
            contexts.Enqueue(context);
            return context;
        }

        async Task<string?> SaveAsync(string tenant)
        {
            await using var context = CreateContext(application.Services, tenant);
            await context.Database.EnsureCreatedAsync();
            var invoice = context.Add(new Invoice()).Entity;
            await context.SaveChangesAsync();
            return invoice.Number;
        }
    }

    private async Task<bool> HasHealthAsync(HealthStatus status, string description)
    {
        var report = await App.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        var entry = report.Entries["ordo-numbering-Billing"];
        return entry.Status == status && $"{entry.Description}".Contains(description, StringComparison.Ordinal);
    }

    private double ReadMetric(string name)
    {
        List<double> values = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == name && instrument.Meter.Scope == App.Services.GetRequiredService<IMeterFactory>())
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((_, value, _, _) => values.Add(value));
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => values.Add(value));
        listener.Start();
        listener.RecordObservableInstruments();
        return Assert.Single(values);
    }

    private sealed class CurrentTenant
    {
        public string Name { get; set; } = "";
    }

    private sealed class TenantBilling(DbContextOptions options, string tenant) : DbContext(options)
    {
        public string Tenant => tenant;

        public int DisposalCount { get; private set; }

        public override ValueTask DisposeAsync()
        {
            DisposalCount++;
            return base.DisposeAsync();
        }

        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.Entity<Invoice>().HasOrdoNumber(invoice => invoice.Number, invoice => invoice.IssuedOn);
    }
}

[Tier(TestTier.Integration)]
public sealed class SqliteRecoveryTests() : RecoveryTests(database: null);

[Tier(TestTier.Integration)]
public sealed class PostgresRecoveryTests(PostgresFixture postgres)
    : RecoveryTests(postgres),
        IClassFixture<PostgresFixture>;

[Part(TestPart.ThirdParty)]
public sealed class MariaDbRecoveryTests(MariaDbFixture mariaDb)
    : RecoveryTests(mariaDb),
        IClassFixture<MariaDbFixture>;

[Part(TestPart.Variants)]
public sealed class RowLevelSecurityRecoveryTests(RowLevelSecurityFixture postgres)
    : RecoveryTests(postgres),
        IClassFixture<RowLevelSecurityFixture>;

[Tier(TestTier.Integration)]
public sealed class SharedSqliteRecoveryTests() : RecoveryTests(database: null)
{
    protected override bool HasSharedTables => true;
}

[Part(TestPart.Variants)]
public sealed class SharedPostgresRecoveryTests(PostgresFixture postgres)
    : RecoveryTests(postgres),
        IClassFixture<PostgresFixture>
{
    protected override bool HasSharedTables => true;
}

[Part(TestPart.ThirdParty)]
public sealed class SharedMariaDbRecoveryTests(MariaDbFixture mariaDb)
    : RecoveryTests(mariaDb),
        IClassFixture<MariaDbFixture>
{
    protected override bool HasSharedTables => true;
}
