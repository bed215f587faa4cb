using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.Logging;
using Npgsql;
using Ordo.Server.Tests.Runtime;
using Ordo.Testing;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Gives each test an in-memory member with the sequence "invoices", a database and an application.</summary>
/// <param name="database">The server for the database, or null to use SQLite.</param>
public abstract class DatabaseTest(IDatabaseFixture? database) : IAsyncLifetime
{
    protected static readonly SequenceOptions Yearly = new() { Format = "{yyyy}-{id}", Period = NumberPeriod.Year };
    protected static readonly DateOnly NextYear = new(2027, 1, 1);

    private readonly TemporaryFolder _folder = new();
    private readonly List<IAsyncDisposable> _applications = [];
    private readonly RecordingLogger _log = new();

    /// <summary>The clock of the applications.</summary>
    protected TestClock Clock { get; } = new();

    /// <summary>The warnings and errors that the applications have logged.</summary>
    protected IReadOnlyList<string> Warnings => _log.GetMessages(LogLevel.Warning);

    protected OrdoTestMember Member { get; private set; } = null!;

    /// <summary>The faults of the requests for numbers that the applications send to <see cref="Member"/>.</summary>
    private protected NumberRequestFaults Faults { get; } = new();

    protected PostgresServer? Postgres => (database as PostgresFixture)?.Server;

    protected string ConnectionString { get; private set; } = "";

    protected TestApplication<Billing> App { get; private set; } = null!;

    protected ISequence Sequence => Member.Client.GetSequence("invoices");

    /// <summary>Whether a query filter separates the tenants, with the current one in an <c>AsyncLocal</c>.</summary>
    protected virtual bool HasSharedTables => false;

    public async ValueTask InitializeAsync()
    {
        Member = await OrdoTestMember.StartAsync();
        await Sequence.CreateAsync(Yearly);
        if (database is not null)
        {
            await database.StartAsync();
        }

        ConnectionString = CreateConnectionString();
        App = CreateApplication();
        await using var context = App.CreateContext();
        await context.Database.EnsureCreatedAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Faults.ResumeAll();
        foreach (var application in _applications)
        {
            await application.DisposeAsync();
        }

        await Member.DisposeAsync();
        NpgsqlConnection.ClearAllPools();
        _folder.Dispose();
        _log.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static void AssertFails(string message, Func<object> action) =>
        Assert.Contains(message, Assert.Throws<InvalidOperationException>(action).Message, StringComparison.Ordinal);

    protected static void AssertSaveFails(string message, DbContext context) =>
        AssertFails(message, () => context.SaveChanges());

    /// <summary>Closes 2026, lets the key retention pass, and deletes the entries.</summary>
    protected static async Task TrimFirstYearAsync(OrdoTestMember member)
    {
        var sequence = member.Client.GetSequence("invoices");
        await sequence.ClosePeriodAsync("2026");
        member.AdvanceTime(TimeSpan.FromDays(31));
        await sequence.TrimAsync("2026");
    }

    /// <summary>A callback that writes the number to an outbox.</summary>
    protected static async Task AddNoteAsync(Invoice invoice, Billing context, CancellationToken cancellationToken) =>
        await context.AddAsync(new Note(invoice.Number!), cancellationToken);

    /// <summary>Returns the connection string of a database that does not exist yet.</summary>
    protected string CreateConnectionString()
    {
        var name = $"db{Guid.NewGuid():N}";
        return database?.GetConnectionString(name) ?? $"Data Source={_folder[name]};Pooling=false";
    }

    protected DbContextOptionsBuilder UseDatabase(DbContextOptionsBuilder options, string connectionString) =>
        database?.UseProvider(options, connectionString) ?? options.UseSqlite(connectionString);

    /// <summary>Creates another instance with pooled contexts for the same database.</summary>
    protected TestApplication<Billing> CreateApplication(
        Action<NumberingBuilder<Billing>>? configure = null,
        Action<DbContextOptionsBuilder>? configureOptions = null,
        IOrdoClient? client = null
    )
    {
        var services = new ServiceCollection().AddPooledDbContextFactory<Billing>(options =>
        {
            UseDatabase(options, ConnectionString).UseOrdo();
            if (HasSharedTables)
            {
                options.ReplaceService<IModelCustomizer, TenantFilterCustomizer>();
            }

            configureOptions?.Invoke(options);
        });
        return CreateApplication<Billing>(services, Configure, client);

        void Configure(NumberingBuilder<Billing> numbering)
        {
            numbering.For<Invoice>().UseSequence(invoice => invoice.Tenant).When(invoice => !invoice.IsDraft);
            if (HasSharedTables)
            {
                numbering.For<Invoice>().WithTenant(invoice => invoice.Tenant);
                numbering.UseTenants(context => context.CurrentTenant, (_, name) => Billing.AmbientTenant.Value = name);
            }

            configure?.Invoke(numbering);
        }
    }

    protected TestApplication<TContext> CreateApplication<TContext>(
        IServiceCollection services,
        Action<NumberingBuilder<TContext>> configure,
        IOrdoClient? client = null
    )
        where TContext : DbContext
    {
        services.AddSingleton(client ?? Faults.Decorate(Member.Client)).AddSingleton<TimeProvider>(Clock);
        services.AddSingleton<ILoggerFactory>(_log);
        services.AddOrdoNumbering<TContext>(numbering =>
        {
            numbering.MaxWait = Eventually.DefaultTimeout;
            configure(numbering);
        });
        var application = new TestApplication<TContext>(services);
        _applications.Add(application);
        return application;
    }

    /// <summary>Runs the hosted service of an application until the condition is true.</summary>
    protected async Task RecoverAsync<TContext>(TestApplication<TContext> application, Func<Task<bool>> condition)
        where TContext : DbContext
    {
        await application.StartAsync();
        await Clock.AdvanceUntilAsync("the hosted service has done its work", condition, TimeSpan.FromSeconds(1));
    }

    /// <summary>Runs the hosted service until no invoice is pending.</summary>
    protected Task RecoverAsync(TestApplication<Billing>? application = null) =>
        RecoverAsync(application ?? App, async () =>
        {
            await using var context = App.CreateContext();
            return !await context.Invoices.IgnoreQueryFilters().WhereNumberState(NumberState.Pending).AnyAsync();
        });

    /// <summary>Loads an invoice in a new context, changes it, and saves it.</summary>
    protected async Task<Invoice> EditAsync(Invoice invoice, Action<Invoice> edit)
    {
        await using var context = App.CreateContext();
        var loaded = await context.Invoices.SingleAsync(row => row.Id == invoice.Id);
        edit(loaded);
        await context.SaveChangesAsync();
        return loaded;
    }

    protected async Task AssertStatusAsync(Invoice invoice, NumberState state, string error)
    {
        await using var context = App.CreateContext();
        var status = context.GetNumberStatus(await context.Invoices.SingleAsync(row => row.Id == invoice.Id));
        Assert.Equal(state, status.State);
        Assert.Contains(error, status.ErrorMessage, StringComparison.Ordinal);
    }

    /// <summary>Checks the number of each row in the order of insertion, and that Ordo has issued no others.</summary>
    protected async Task AssertNumbersAsync(params string?[] expected)
    {
        await using var context = App.CreateContext();
        var rows = context.Invoices.IgnoreQueryFilters().OrderBy(invoice => invoice.Id);
        Assert.Equal(expected, await rows.Select(invoice => invoice.Number).ToListAsync());
        var issued = await Member
            .Client.ListSequencesAsync()
            .SelectMany(sequence => Member.Client.GetSequence(sequence.Name).ListEntriesAsync())
            .Select(entry => entry.Number)
            .ToListAsync();
        Assert.Equal(expected.OfType<string>().Order(), issued.Order());
    }

    protected async Task<List<string>> ReadNotesAsync()
    {
        await using var context = App.CreateContext();
        return await context.Notes.OrderBy(note => note.Id).Select(note => note.Text).ToListAsync();
    }
}
