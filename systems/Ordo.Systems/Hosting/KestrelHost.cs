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

namespace Ordo.Systems.Hosting;

/// <summary>
/// The ports of a program, all on Kestrel: bare TCP, HTTP/1.1 for pages, and gRPC with server reflection.
/// </summary>
/// <remarks>
/// They count connections and hold back whoever does not read; what a handler throws unforeseen is on standard error.
/// Every HTTP request passes <see cref="BrowserPolicy"/> first.
/// </remarks>
public sealed class KestrelHost : IAsyncDisposable
{
    private const int MaxStreamsPerConnection = 1000; // A client waits with one more.

    /// <summary>
    /// A connection of gRPC on which nothing arrives is pinged after this long, and closed when no answer comes.
    /// </summary>
    private static readonly TimeSpan KeepAlivePingDelay = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan KeepAlivePingTimeout = TimeSpan.FromSeconds(20);

    private readonly WebApplicationBuilder _builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
    private readonly Dictionary<IPEndPoint, string> _endpointDisplayNames = [];
    private readonly List<Action<WebApplication>> _routeMappers = [];
    private readonly CancellationTokenSource _stoppingTokenSource = new();
    private readonly TimeSpan _shutdownTimeout;
    private WebApplication? _app;

    /// <summary>Prepares ports; nothing listens before <see cref="StartAsync"/>.</summary>
    /// <param name="maxConnections">
    /// How many connections may be open. <see cref="InboundConnectionLimiter"/> describes which one is closed to admit another.
    /// </param>
    /// <param name="closeTimeout">
    /// How long calls that are under way get to end by themselves when the ports close. Default 1 s.
    /// </param>
    public KestrelHost(int maxConnections = 10_000, TimeSpan? closeTimeout = null)
    {
        _shutdownTimeout = closeTimeout ?? TimeSpan.FromSeconds(1);
        _builder.Services.AddSingleton<IHostLifetime, NoOpHostLifetime>().AddRoutingCore().AddCors();
        _builder
            .Logging.AddSimpleConsole(console => console.SingleLine = true)
            .SetMinimumLevel(LogLevel.Error)
            .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);
        _builder.Services.Configure<ConsoleLoggerOptions>(console =>
            console.LogToStandardErrorThreshold = LogLevel.Trace
        );
        _builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.AddServerHeader = false);
        var connections = new InboundConnectionLimiter.ServerConnections(
            InboundConnectionLimiter.Shared,
            maxConnections
        );
        _builder.Services.RemoveAll<IConnectionListenerFactory>();
        _builder.Services.AddSingleton<SocketTransportFactory>();
        _builder.Services.AddSingleton<IConnectionListenerFactory>(services => new ConnectionLimitingTransport(
            services.GetRequiredService<SocketTransportFactory>(),
            connections
        ));
    }

    /// <summary>Cancelled when the ports begin to close: streams without an end are to end then.</summary>
    public CancellationToken StoppingToken => _stoppingTokenSource.Token;

    /// <summary>The DNS name by which clients reach the ports, if it is not the name of this machine.</summary>
    public string? PublicHostName { get; init; }

    /// <summary>Reads an environment variable. The default reads those of this process.</summary>
    public Func<string, string?> GetEnvironmentVariable { get; init; } = Environment.GetEnvironmentVariable;

    /// <summary>Returns whether an origin is a server of the same system, whose pages may call this one.</summary>
    public Func<Uri, bool> IsPeerOrigin { get; init; } = _ => false;

    /// <summary>Returns whether a GET request has a side effect. By default none has.</summary>
    public Func<HttpRequest, bool> IsStateChangingGet { get; init; } = _ => false;

    /// <summary>The number of the first port of HTTP or gRPC once it listens.</summary>
    public int FirstHttpPort => new Uri(_app!.Urls.First()).Port;

    /// <summary>The address behind a host name.</summary>
    /// <exception cref="ListenException">There is none.</exception>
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
            throw new ListenException($"{address} cannot be listened on: no address of that name was found.");
        }
    }

    /// <summary>
    /// For who starts several servers: one line says that a port is taken, where each would say its own.
    /// </summary>
    /// <exception cref="ListenException">A port is taken, or is none of this machine.</exception>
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

    /// <summary>Records a valid request, so that a flood of silent connections does not displace this one.</summary>
    public static void MarkConnectionActive(ConnectionContext connection) =>
        connection.Features.Get<InboundConnectionLimiter.Entry>()!.MarkActive();

    /// <summary>A port on which a function serves each connection.</summary>
    /// <remarks>The function calls <see cref="MarkConnectionActive"/> for each valid request.</remarks>
    /// <param name="displayName">The address as messages name it; null for the address itself.</param>
    public void ListenTcp(IPEndPoint address, ConnectionDelegate handler, string? displayName = null) =>
        Listen(address, displayName, listen => listen.Use(_ => handler));

    /// <summary>A port of HTTP/1.1, which answers what is given to <see cref="MapRoutes"/>.</summary>
    public void ListenHttp(IPEndPoint address, string? displayName = null) =>
        Listen(address, displayName, listen => listen.Protocols = HttpProtocols.Http1);

    /// <summary>A port of gRPC (cleartext HTTP/2), on which the services of <see cref="AddGrpcService"/> answer.</summary>
    public void ListenGrpc(IPEndPoint address, string? displayName = null)
    {
        _builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.Http2.MaxStreamsPerConnection = MaxStreamsPerConnection;
            kestrel.Limits.Http2.KeepAlivePingDelay = KeepAlivePingDelay;
            kestrel.Limits.Http2.KeepAlivePingTimeout = KeepAlivePingTimeout;
            kestrel.Limits.MinResponseDataRate = null; // A stream may stand still as long as it likes; pings find out who is gone.
        });
        _builder.Services.AddGrpcReflection();
        _routeMappers.Add(app => app.MapGrpcReflectionService());
        Listen(address, displayName, listen => listen.Protocols = HttpProtocols.Http2);
    }

    /// <summary>Adds a service of gRPC.</summary>
    /// <param name="maxReceiveBytes">The longest message it takes.</param>
    public void AddGrpcService<TService>(TService service, int maxReceiveBytes)
        where TService : class
    {
        _builder
            .Services.AddSingleton(service)
            .AddGrpc()
            .AddServiceOptions<TService>(grpc => grpc.MaxReceiveMessageSize = maxReceiveBytes);
        _routeMappers.Add(app => app.MapGrpcService<TService>());
    }

    /// <summary>Adds what answers requests over HTTP.</summary>
    public void MapRoutes(Action<WebApplication> map) => _routeMappers.Add(map);

    /// <summary>Changes the limits of HTTP.</summary>
    public void ConfigureLimits(Action<KestrelServerLimits> configure) =>
        _builder.WebHost.ConfigureKestrel(kestrel => configure(kestrel.Limits));

    /// <exception cref="ListenException">A port is taken, or is none of this machine.</exception>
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
            await _app.DisposeAsync(); // It may hold some of the ports, and would look like whoever has taken them.
            _app = null;
            throw ToListenException(failure);
        }
    }

    /// <summary>Takes no more calls, and gives those under way a moment to end.</summary>
    public async Task StopAsync()
    {
        await _stoppingTokenSource.CancelAsync();
        using var timeout = new CancellationTokenSource(_shutdownTimeout);
        await (_app?.StopAsync(timeout.Token) ?? Task.CompletedTask);
    }

    /// <summary>Stops, unless that is done, and frees the ports.</summary>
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
                $"{failure.GetBaseException().Message.TrimEnd('.')}: try again, or choose another port."
            ); // It is free by now.
    }
}

/// <summary>The lifetime of a host within a verb: signals are the verb's business.</summary>
public sealed class NoOpHostLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
