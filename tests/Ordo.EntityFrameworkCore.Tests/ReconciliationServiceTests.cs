using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Ordo.EntityFrameworkCore.Tests;

public sealed class ReconciliationServiceTests() : DatabaseTest(postgres: null)
{
    [Fact]
    public async Task Service_survives_an_outage_and_logs_the_missing_number()
    {
        await SaveAndRollBackAsync(new Invoice("a"));
        using var log = new CapturingLogger();
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Logging.AddProvider(log).SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddSingleton(Member.Client);
        builder.Services.AddDbContextPool<BillingContext>(options => options.UseSqlite(ConnectionString).UseOrdo());
        builder.Services.AddOrdoReconciliation<BillingContext>(ReportAtOnce, TimeSpan.FromMilliseconds(50));
        using var host = builder.Build();

        Member.Faults.LoseLeader();
        await host.StartAsync();
        await log.WaitForAsync("Reconciliation failed.");
        Member.Faults.Reset();
        await log.WaitForAsync("Number 2026-1 of the sequence 'invoices' with the key 'a' is not in the database.");
        await host.StopAsync();
        Assert.Empty(await ReadVoidNumbersAsync());
    }

    [Fact]
    public void Second_registration_is_rejected()
    {
        var services = new ServiceCollection().AddOrdoReconciliation<BillingContext>(VoidAtOnce);
        Assert.Throws<InvalidOperationException>(() => services.AddOrdoReconciliation<BillingContext>());
    }

    private sealed class CapturingLogger : ILoggerProvider, ILogger
    {
        private readonly ConcurrentQueue<string> _messages = new();

        public Task WaitForAsync(string start) =>
            Eventually.TrueAsync(start, () =>
                _messages.Any(message => message.StartsWith(start, StringComparison.Ordinal))
            );

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => _messages.Enqueue(formatter(state, exception));

        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Dispose() { }
    }
}
