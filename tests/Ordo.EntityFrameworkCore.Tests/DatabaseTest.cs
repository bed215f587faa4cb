using Microsoft.EntityFrameworkCore.Diagnostics;
using Ordo.Testing;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Gives each test an in-memory member with the sequence "invoices", and an empty database.</summary>
/// <param name="postgres">The server for the database, or null to use SQLite.</param>
public abstract class DatabaseTest(PostgresFixture? postgres) : IAsyncLifetime
{
    protected static readonly ReconciliationOptions ReportAtOnce = new() { GracePeriod = TimeSpan.Zero };
    protected static readonly ReconciliationOptions VoidAtOnce = ReportAtOnce with { VoidMissingNumbers = true };

    private readonly TemporaryFolder _folder = new();

    /// <summary>The member's clock. It starts at the system time, which the reconciler uses.</summary>
    protected TestClock Clock { get; } = new(DateTimeOffset.UtcNow);

    protected OrdoTestMember Member { get; private set; } = null!;

    protected string ConnectionString { get; private set; } = "";

    protected ISequence Sequence => Member.Client.GetSequence("invoices");

    public async ValueTask InitializeAsync()
    {
        Member = await OrdoTestMember.StartAsync(new OrdoTestOptions { TimeProvider = Clock });
        await Sequence.CreateAsync(new NumberFormat("{yyyy}-{id}", NumberPeriod.Year));
        ConnectionString = postgres is null
            ? $"Data Source={_folder["billing.db"]};Pooling=false"
            : (await postgres.GetServerAsync()).GetConnectionString($"db{Guid.NewGuid():N}");
        await using var context = CreateContext();
        await context.Database.EnsureCreatedAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Member.DisposeAsync();
        _folder.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Creates a context. The given interceptors run after Ordo has assigned the numbers.</summary>
    protected BillingContext CreateContext(params IInterceptor[] interceptors) =>
        new(
            BillingContext.CreateOptions(ConnectionString).UseOrdo(Member.Client).AddInterceptors(interceptors).Options
        );

    /// <summary>Saves an invoice in a new context, and returns its number.</summary>
    protected async Task<string> SaveAsync(Invoice invoice, params IInterceptor[] interceptors)
    {
        await using var context = CreateContext(interceptors);
        context.Add(invoice);
        await context.SaveChangesAsync();
        return invoice.Number;
    }

    protected async Task SaveAndRollBackAsync(Invoice invoice)
    {
        await using var context = CreateContext();
        await using var transaction = await context.Database.BeginTransactionAsync();
        context.Add(invoice);
        await context.SaveChangesAsync();
    }

    protected async Task<List<(string Number, DiscrepancyKind Kind)>> ReconcileAsync(
        ReconciliationOptions? options,
        params IInterceptor[] interceptors
    )
    {
        await using var context = CreateContext(interceptors);
        return [.. (await context.ReconcileNumbersAsync(options)).Select(found => (found.Entry.Number, found.Kind))];
    }

    protected async Task<List<string>> ReadSavedNumbersAsync()
    {
        await using var context = CreateContext();
        return await context.Invoices.Select(invoice => invoice.Number).Order().ToListAsync();
    }

    protected async Task<List<RegisterEntry>> ReadRegisterAsync() =>
        await Sequence.ReadRegisterAsync().SelectMany(page => page.Entries).ToListAsync();

    protected async Task<List<string>> ReadVoidNumbersAsync() =>
        [.. (await ReadRegisterAsync()).Where(entry => entry.VoidReason is not null).Select(entry => entry.Number)];

    /// <summary>Runs an action in SaveChanges, before the database is written.</summary>
    protected sealed class BeforeInsert(Func<DbContext, Task> action) : SaveChangesInterceptor
    {
        public override async ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData,
            InterceptionResult<int> result,
            CancellationToken cancellationToken = default
        )
        {
            await action(eventData.Context!);
            return result;
        }
    }
}
