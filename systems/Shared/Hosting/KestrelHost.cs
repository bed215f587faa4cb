using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Ordo.CommandLine;
using Ordo.Shared;

namespace Ordo.Systems.Shared.Hosting;

/// <summary>Hosts HTTP/1.1 and gRPC listeners on Kestrel.</summary>
/// <remarks>
/// The host limits connections, applies backpressure to slow readers and logs unhandled exceptions to standard error.
/// Every HTTP request passes <see cref="BrowserPolicy"/> first.
/// </remarks>
internal sealed class KestrelHost : IAsyncDisposable
{
    /// <summary>At this limit, <see cref="InboundConnectionLimiter"/> closes a connection to admit another.</summary>
    private const int MaxConnections = 10_000;

    // The maximum number of concurrent gRPC calls on one connection. Clients queue any further calls.
    private const int MaxStreamsPerConnection = 1000;

    /// <summary>An idle gRPC connection is pinged after this time, and closed if the peer does not respond.</summary>
    private static readonly TimeSpan KeepAlivePingDelay = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan KeepAlivePingTimeout = TimeSpan.FromSeconds(20);

    private readonly WebApplicationBuilder _builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
    private readonly Dictionary<IPEndPoint, string> _endpointDisplayNames = [];
    private readonly List<Action<WebApplication>> _routeMappers = [];
    private readonly CancellationTokenSource _stoppingTokenSource = new();
    private readonly TimeSpan _shutdownTimeout;
    private WebApplication? _app;

    /// <summary>Creates a host. No port is opened until <see cref="StartAsync"/> is called.</summary>
    /// <param name="closeTimeout">
    /// How long shutdown waits for calls in progress. The default is one second.
    /// </param>
    public KestrelHost(TimeSpan? closeTimeout = null)
    {
        _shutdownTimeout = closeTimeout ?? TimeSpan.FromSeconds(1);
        _builder.Services.AddSingleton<IHostLifetime, NoOpHostLifetime>().AddRoutingCore().AddCors();
        _builder
            .Logging.AddSimpleConsole(console => console.SingleLine = true)
            .SetMinimumLevel(LogLevel.Error)
            // While this category is enabled, ASP.NET Core creates an activity and a log scope for every request.
            .AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None)
            .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);
        _builder.Services.Configure<ConsoleLoggerOptions>(console =>
            console.LogToStandardErrorThreshold = LogLevel.Trace
        );
        _builder.Services.AddSingleton<LoggerFactory>();
        _builder.Services.AddSingleton<ILoggerFactory>(services => new KestrelRejectionReporter(
            services.GetRequiredService<LoggerFactory>(),
            reason => RejectionLog.Shared.Report("Rejected a request.", reason)
        ));
        _builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.AddServerHeader = false);
        var connections = new InboundConnectionLimiter.ServerConnections(
            InboundConnectionLimiter.Shared,
            MaxConnections
        );
        _builder.Services.RemoveAll<IConnectionListenerFactory>();
        _builder.Services.AddSingleton<SocketTransportFactory>();
        _builder.Services.AddSingleton<IConnectionListenerFactory>(services => new ConnectionLimitingTransport(
            services.GetRequiredService<SocketTransportFactory>(),
            connections
        ));
    }

    /// <summary>Canceled when shutdown begins. Long-lived streams must then end.</summary>
    public CancellationToken StoppingToken => _stoppingTokenSource.Token;

    /// <summary>The DNS name by which clients reach the ports, if it is not the name of this machine.</summary>
    public string? PublicHostName { get; init; }

    /// <summary>Reads an environment variable. By default, it reads the environment of this process.</summary>
    public Func<string, string?> GetEnvironmentVariable { get; init; } = Environment.GetEnvironmentVariable;

    /// <summary>
    /// Returns whether an HTTP origin belongs to another server of the same system. Web pages from such an origin may
    /// call this host.
    /// </summary>
    public Func<Uri, bool> IsPeerOrigin { get; init; } = _ => false;

    /// <summary>Returns whether a GET request has a side effect. By default, it always returns false.</summary>
    public Func<HttpRequest, bool> IsStateChangingGet { get; init; } = _ => false;

    /// <summary>Parses an IP address, or resolves a host name to its first IPv4 address.</summary>
    /// <exception cref="ListenException">The name cannot be resolved.</exception>
    public static IPEndPoint ResolveEndPoint(HostAndPort address)
    {
        if (IPAddress.TryParse(address.Host, out var ip))
        {
            return new IPEndPoint(ip, address.Port);
        }

        try
        {
            return new IPEndPoint(Dns.GetHostAddresses(address.Host, AddressFamily.InterNetwork)[0], address.Port);
        }
        catch (SocketException)
        {
            throw new ListenException(
                $"Cannot listen on {address}, because the host name cannot be resolved. Check the name, or use "
                    + "an IP address."
            );
        }
    }

    /// <summary>
    /// Checks the ports of several servers before they start, so that a conflict is reported only once.
    /// </summary>
    /// <exception cref="ListenException">A port is in use, or an address is not local.</exception>
    public static void EnsurePortsFree(IEnumerable<IPEndPoint> addresses)
    {
        if (
            addresses
                .Select(address => LocalPorts.CheckCanListen(address, $"{address}"))
                .FirstOrDefault(error => error is not null) is
            { } listenError
        )
        {
            throw listenError;
        }
    }

    /// <summary>Adds an HTTP/1.1 listener for the routes of <see cref="MapRoutes"/>.</summary>
    public void ListenHttp(IPEndPoint address, string? displayName = null) =>
        Listen(address, displayName, listen => listen.Protocols = HttpProtocols.Http1);

    /// <summary>
    /// Adds a cleartext HTTP/2 listener for the services of <see cref="AddGrpcService"/> and for server reflection.
    /// </summary>
    public void ListenGrpc(IPEndPoint address, string? displayName = null)
    {
        _builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.Http2.MaxStreamsPerConnection = MaxStreamsPerConnection;
            kestrel.Limits.Http2.KeepAlivePingDelay = KeepAlivePingDelay;
            kestrel.Limits.Http2.KeepAlivePingTimeout = KeepAlivePingTimeout;
            // Disable Kestrel's minimum data rate, because a healthy stream may pause for any length of time.
            // Keep-alive pings detect dead peers.
            kestrel.Limits.MinResponseDataRate = null;
        });
        _builder.Services.AddGrpcReflection();
        _routeMappers.Add(app => app.MapGrpcReflectionService());
        Listen(address, displayName, listen => listen.Protocols = HttpProtocols.Http2);
    }

    /// <summary>Adds a gRPC service.</summary>
    /// <param name="maxReceiveBytes">The maximum size of a request message.</param>
    public void AddGrpcService<TService>(TService service, int maxReceiveBytes)
        where TService : class
    {
        _builder
            .Services.AddSingleton(service)
            .AddGrpc()
            .AddServiceOptions<TService>(grpc => grpc.MaxReceiveMessageSize = maxReceiveBytes);
        _routeMappers.Add(app => app.MapGrpcService<TService>());
    }

    /// <summary>Registers a callback that adds HTTP routes when the host starts.</summary>
    public void MapRoutes(Action<WebApplication> map) => _routeMappers.Add(map);

    public void ConfigureLimits(Action<KestrelServerLimits> configure) =>
        _builder.WebHost.ConfigureKestrel(kestrel => configure(kestrel.Limits));

    /// <exception cref="ListenException">A port is in use, or an address is not local.</exception>
    /// <exception cref="CommandException">The allowed hosts or origins contain an invalid entry.</exception>
    public async Task StartAsync(CancellationToken cancellation = default)
    {
        _app = _builder.Build();
        _app.Use(next =>
            context =>
            {
                context.Features.Get<InboundConnectionLimiter.Entry>()!.MarkActive();
                return next(context);
            }
        );
        new BrowserSecurityMiddleware
        {
            PublicHostName = PublicHostName,
            GetEnvironmentVariable = GetEnvironmentVariable,
            IsPeerOrigin = IsPeerOrigin,
            IsStateChangingGet = IsStateChangingGet,
        }.AddTo(_app);
        _routeMappers.ForEach(map => map(_app));
        try
        {
            await _app.StartAsync(cancellation);
        }
        catch (Exception failure) when (failure is IOException or SocketException)
        {
            // Release the ports that were already bound. Otherwise ToListenException would report them as in use.
            await _app.DisposeAsync();
            _app = null;
            throw ToListenException(failure);
        }
    }

    /// <summary>Stops accepting calls, and waits up to the shutdown timeout for calls in progress.</summary>
    public async Task StopAsync()
    {
        await _stoppingTokenSource.CancelAsync();
        using var timeout = new CancellationTokenSource(_shutdownTimeout);
        await (_app?.StopAsync(timeout.Token) ?? Task.CompletedTask);
    }

    /// <summary>Stops the host if it is still running, and releases the ports.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_stoppingTokenSource.IsCancellationRequested)
        {
            await StopAsync();
        }

        await (_app?.DisposeAsync() ?? ValueTask.CompletedTask);
        _stoppingTokenSource.Dispose();
    }

    private void Listen(IPEndPoint address, string? displayName, Action<ListenOptions> configure)
    {
        _endpointDisplayNames[address] = displayName ?? $"{address}";
        _builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(address, configure));
    }

    private ListenException ToListenException(Exception failure)
    {
        return _endpointDisplayNames
            .Select(port => LocalPorts.CheckCanListen(port.Key, port.Value))
            .FirstOrDefault(error => error is not null)
            ?? new ListenException(
                $"{failure.GetBaseException().Message.TrimEnd('.')}. Try again, or choose another port."
            ); // The port has become free since the failure.
    }
}

/// <summary>A host lifetime that leaves signal handling to the CLI command.</summary>
internal sealed class NoOpHostLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
