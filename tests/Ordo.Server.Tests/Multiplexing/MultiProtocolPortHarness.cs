using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Ordo.Server.FlowControl;
using Ordo.Server.Multiplexing;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Multiplexing;

/// <summary>
/// Runs a server on a multiprotocol port with a manual clock. Each response names the protocol of its request.
/// </summary>
internal sealed class MultiProtocolPortHarness : ILoggerProvider, ILogger, IAsyncDisposable
{
    public const long BytesPerSlot = 128 * 1024;

    private readonly ConcurrentQueue<string> _loggedErrors = new();
    private readonly WebApplication _app;

    private MultiProtocolPortHarness(IPAddress address, int maxConnections, TlsHandshakeCallbackOptions? tls)
    {
        ListenEndPoint = new IPEndPoint(address, TestPortAllocator.AllocateTcp());
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.AddProvider(this);
        var anonymous = new UserFlows(new FairScheduler(maxWorkers: 2, Clock), new FairPool(1));
        Limiter = new ConnectionLimiter(() => maxConnections, maxConnections * BytesPerSlot, anonymous, this, Clock);
        var portUnderTest = new MultiProtocolPort(Clock);
        var port = new LimitedEndPoint(address, ListenEndPoint.Port, Limiter);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => portUnderTest.Listen(kestrel, port, tls));
        MultiProtocolPort.AddServices(builder.Services);
        _app = builder.Build();
        HttpMetering.UseHeaderMetering(_app);
        _app.Run(EchoProtocolAndBodyAsync);
    }

    public IPEndPoint ListenEndPoint { get; }

    public TestClock Clock { get; } = new();

    public ConnectionLimiter Limiter { get; }

    public IEnumerable<string> LoggedErrors => _loggedErrors;

    public static Task<MultiProtocolPortHarness> StartAsync(
        int maxConnections = 100,
        TlsHandshakeCallbackOptions? tls = null
    ) => StartAsync(IPAddress.Loopback, maxConnections, tls);

    public static Task<MultiProtocolPortHarness> StartAsync(
        IPAddress address,
        int maxConnections = 100,
        TlsHandshakeCallbackOptions? tls = null
    ) =>
        TestSetup.RetryOnSetupFailureAsync(async () =>
        {
            var harness = new MultiProtocolPortHarness(address, maxConnections, tls);
            try
            {
                await harness._app.StartAsync(TestContext.Current.CancellationToken);
                return harness;
            }
            catch (IOException failure) when (failure.InnerException is AddressInUseException)
            {
                await harness.DisposeAsync();
                throw new TestSetupException(failure.Message, failure);
            }
        });

    public async Task WaitUntilConnectionRefusedAsync()
    {
        while (true)
        {
            try
            {
                using var connection = await OpenRawConnectionAsync();
            }
            catch (SocketException)
            {
                return;
            }
        }
    }

    /// <summary>Waits until this many connections have no known protocol yet. Each of them has a timer.</summary>
    public Task WaitForPendingConnectionsAsync(int count) =>
        Eventually.TrueAsync($"{count} pending connections", () => Clock.PendingDelays.Count == count);

    public Task StopAsync() => _app.StopAsync(TestContext.Current.CancellationToken);

    public Task<RawTcpConnection> OpenRawConnectionAsync() => RawTcpConnection.ConnectAsync(ConnectEndPoint);

    /// <summary>Creates a client that uses exactly one HTTP version and has its own connection pool.</summary>
    public HttpClient CreateHttpClient(Version version) =>
        TestApiClient.CreateHttpClient(new Uri($"http://{ConnectEndPoint}"), version);

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (IsEnabled(logLevel))
        {
            _loggedErrors.Enqueue($"{formatter(state, exception)} {exception}");
        }
    }

    public void Dispose()
    {
        // The server disposes its logger providers, but this one has nothing to release.
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    /// <summary>The listen address, with a wildcard replaced by the loopback address.</summary>
    private IPEndPoint ConnectEndPoint =>
        new(
            ListenEndPoint.Address.Equals(IPAddress.Any) ? IPAddress.Loopback
                : ListenEndPoint.Address.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback
                : ListenEndPoint.Address,
            ListenEndPoint.Port
        );

    /// <summary>Writes the name of the protocol, and then streams the request body back.</summary>
    private static async Task EchoProtocolAndBodyAsync(HttpContext context)
    {
        await context.Response.WriteAsync(context.Request.Protocol);
        await context.Response.Body.FlushAsync();
        await context.Request.Body.CopyToAsync(context.Response.Body);
    }
}
