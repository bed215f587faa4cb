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
public sealed class ServerPorts : IAsyncDisposable
{
    private const int MaxStreamsPerConnection = 1000; // A client waits with one more.

    /// <summary>
    /// A connection of gRPC on which nothing arrives is pinged after this long, and closed when no answer comes.
    /// </summary>
    private static readonly TimeSpan PingAfter = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(20);

    private readonly WebApplicationBuilder _builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
    private readonly Dictionary<IPEndPoint, string> _addresses = [];
    private readonly List<Action<WebApplication>> _maps = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly TimeSpan _closeTimeout;
    private WebApplication? _app;

    /// <summary>Prepares ports; nothing listens before <see cref="StartAsync"/>.</summary>
    /// <param name="maxConnections">
    /// How many connections may be open. <see cref="ConnectionTable"/> describes which one is closed to admit another.
    /// </param>
    /// <param name="closeTimeout">
    /// How long calls that are under way get to end by themselves when the ports close. Default 1 s.
    /// </param>
    public ServerPorts(int maxConnections = 10_000, TimeSpan? closeTimeout = null)
    {
        _closeTimeout = closeTimeout ?? TimeSpan.FromSeconds(1);
        _builder.Services.AddSingleton<IHostLifetime, NoLifetime>().AddRoutingCore().AddCors();
        _builder
            .Logging.AddSimpleConsole(console => console.SingleLine = true)
            .SetMinimumLevel(LogLevel.Error)
            .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);
        _builder.Services.Configure<ConsoleLoggerOptions>(console =>
            console.LogToStandardErrorThreshold = LogLevel.Trace
        );
        _builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.AddServerHeader = false);
        var connections = new ConnectionTable.Group(ConnectionTable.Shared, maxConnections);
        _builder.Services.RemoveAll<IConnectionListenerFactory>();
        _builder.Services.AddSingleton<SocketTransportFactory>();
        _builder.Services.AddSingleton<IConnectionListenerFactory>(services => new LimitedSocketTransport(
            services.GetRequiredService<SocketTransportFactory>(),
            connections
        ));
    }

    /// <summary>Cancelled when the ports begin to close: streams without an end are to end then.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <summary>The DNS name by which clients reach the ports, if it is not the name of this machine.</summary>
    public string? HostName { get; init; }

    /// <summary>Reads an environment variable. The default reads those of this process.</summary>
    public Func<string, string?> GetVariable { get; init; } = Environment.GetEnvironmentVariable;

    /// <summary>Returns whether an origin is a server of the same system, whose pages may call this one.</summary>
    public Func<Uri, bool> IsPeerOrigin { get; init; } = _ => false;

    /// <summary>Returns whether a GET request has a side effect. By default none has.</summary>
    public Func<HttpRequest, bool> GetChangesState { get; init; } = _ => false;

    /// <summary>The number of the first port of HTTP or gRPC once it listens.</summary>
    public int Port => new Uri(_app!.Urls.First()).Port;

    /// <summary>The address behind a host name.</summary>
    /// <exception cref="PortException">There is none.</exception>
    public static IPEndPoint Resolve(HostAndPort address)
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
            throw new PortException($"{address} cannot be listened on: no address of that name was found.");
        }
    }

    /// <summary>
    /// For who starts several servers: one line says that a port is taken, where each would say its own.
    /// </summary>
    /// <exception cref="PortException">A port is taken, or is none of this machine.</exception>
    public static void EnsureFree(IEnumerable<IPEndPoint> addresses)
    {
        if (
            addresses
                .Select(address => LocalPorts.Check(address, $"{address}"))
                .FirstOrDefault(problem => problem is not null) is
            { } taken
        )
        {
            throw taken;
        }
    }

    /// <summary>Records a valid request, so that a flood of silent connections does not displace this one.</summary>
    public static void MarkActive(ConnectionContext connection) =>
        connection.Features.Get<ConnectionTable.Entry>()!.MarkActive();

    /// <summary>A port on which a function serves each connection.</summary>
    /// <remarks>The function calls <see cref="MarkActive"/> for each valid request.</remarks>
    /// <param name="shown">The address as messages name it; null for the address itself.</param>
    public void Listen(IPEndPoint address, ConnectionDelegate serve, string? shown = null) =>
        Listen(address, shown, listen => listen.Use(_ => serve));

    /// <summary>A port of HTTP/1.1, which answers what is given to <see cref="Map"/>.</summary>
    public void ListenWeb(IPEndPoint address, string? shown = null) =>
        Listen(address, shown, listen => listen.Protocols = HttpProtocols.Http1);

    /// <summary>A port of gRPC (cleartext HTTP/2), on which the services of <see cref="Add"/> answer.</summary>
    public void ListenGrpc(IPEndPoint address, string? shown = null)
    {
        _builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.Http2.MaxStreamsPerConnection = MaxStreamsPerConnection;
            kestrel.Limits.Http2.KeepAlivePingDelay = PingAfter;
            kestrel.Limits.Http2.KeepAlivePingTimeout = PingTimeout;
            kestrel.Limits.MinResponseDataRate = null; // A stream may stand still as long as it likes; pings find out who is gone.
        });
        _builder.Services.AddGrpcReflection();
        _maps.Add(app => app.MapGrpcReflectionService());
        Listen(address, shown, listen => listen.Protocols = HttpProtocols.Http2);
    }

    /// <summary>Adds a service of gRPC.</summary>
    /// <param name="maxBytes">The longest message it takes.</param>
    public void Add<TService>(TService service, int maxBytes)
        where TService : class
    {
        _builder
            .Services.AddSingleton(service)
            .AddGrpc()
            .AddServiceOptions<TService>(grpc => grpc.MaxReceiveMessageSize = maxBytes);
        _maps.Add(app => app.MapGrpcService<TService>());
    }

    /// <summary>Adds what answers requests over HTTP.</summary>
    public void Map(Action<WebApplication> map) => _maps.Add(map);

    /// <summary>Changes the limits of HTTP.</summary>
    public void Limit(Action<KestrelServerLimits> limit) =>
        _builder.WebHost.ConfigureKestrel(kestrel => limit(kestrel.Limits));

    /// <exception cref="PortException">A port is taken, or is none of this machine.</exception>
    /// <exception cref="CommandException">The allowed hosts or origins contain an invalid entry.</exception>
    public async Task StartAsync(CancellationToken cancellation = default)
    {
        _app = _builder.Build();
        _app.Use(next =>
            context =>
            {
                context.Features.Get<ConnectionTable.Entry>()!.MarkActive();
                return next(context);
            }
        );
        new BrowserMiddleware
        {
            HostName = HostName,
            GetVariable = GetVariable,
            IsPeerOrigin = IsPeerOrigin,
            GetChangesState = GetChangesState,
        }.AddTo(_app);
        _maps.ForEach(map => map(_app));
        try
        {
            await _app.StartAsync(cancellation);
        }
        catch (Exception failure) when (failure is IOException or SocketException)
        {
            await _app.DisposeAsync(); // It may hold some of the ports, and would look like whoever has taken them.
            _app = null;
            throw Explain(failure);
        }
    }

    /// <summary>Takes no more calls, and gives those under way a moment to end.</summary>
    public async Task StopAsync()
    {
        await _stopping.CancelAsync();
        using var limit = new CancellationTokenSource(_closeTimeout);
        await (_app?.StopAsync(limit.Token) ?? Task.CompletedTask);
    }

    /// <summary>Stops, unless that is done, and frees the ports.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_stopping.IsCancellationRequested)
        {
            await StopAsync();
        }

        await (_app?.DisposeAsync() ?? ValueTask.CompletedTask);
        _stopping.Dispose();
    }

    private void Listen(IPEndPoint address, string? shown, Action<ListenOptions> configure)
    {
        _addresses[address] = shown ?? $"{address}";
        _builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(address, configure));
    }

    private PortException Explain(Exception failure)
    {
        return _addresses
            .Select(port => LocalPorts.Check(port.Key, port.Value))
            .FirstOrDefault(problem => problem is not null)
            ?? new PortException(
                $"{failure.GetBaseException().Message.TrimEnd('.')}: try again, or choose another port."
            ); // It is free by now.
    }
}

/// <summary>The lifetime of a host within a verb: signals are the verb's business.</summary>
public sealed class NoLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
