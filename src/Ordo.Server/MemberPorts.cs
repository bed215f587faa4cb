using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Ordo.Server.Access;
using Ordo.Server.Grpc;
using Ordo.Server.Http;
using Ordo.Server.Http.OpenApi;
using Ordo.Server.Metrics;
using Ordo.Server.Multiplexing;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.Server.WebConsole;

namespace Ordo.Server;

/// <summary>
/// The API port and the peer port of a member on Kestrel, with every face behind them; the member is somebody else's.
/// </summary>
internal sealed class MemberPorts(
    WebApplication app,
    MemberHost host,
    OrdoMemberOptions options,
    IPAddress address,
    PortLimits limits,
    LastHour hour,
    ILogger log
) : IAsyncDisposable
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1); // For open connections to end by themselves.

    private readonly IHostApplicationLifetime _lifetime = app.Lifetime; // Kept, since a disposed app gives it no more.

    internal IServiceProvider Services => app.Services;

    /// <summary>Prepares the ports of a member; nothing listens before <see cref="StartAsync"/>.</summary>
    /// <param name="collector">
    /// Where a collector of OpenTelemetry is; empty for none, as in a program, which has its own.
    /// </param>
    public static MemberPorts Build(
        MemberHost host,
        OrdoMemberOptions options,
        IPAddress address,
        ILoggerFactory loggers,
        Action<IWebHostBuilder> configure,
        string collector = ""
    )
    {
        var portLimits = new PortLimits(options, loggers, OpenFiles.OfProcess);
        var apiPort = new SharedPort(portLimits.Api, portLimits.Waiting, TimeProvider.System);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers);
        builder.Services.AddSingleton<IHostLifetime, NoLifetime>();
        builder.Services.AddSingleton<AuthenticationThrottle>();
        builder.Services.AddSingleton(new RequestMemory(options.MaxRequestBytes));
        builder.Services.AddRoutingCore();
        BrowserGuard.Add(builder.Services);
        builder.Services.AddOpenApi("v1", Describe.Document);
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => Ports.Configure(kestrel, options, address, host, apiPort, portLimits.Peers));
        // A connection keeps its first buffer of 4 KiB, or each message would cost one more call of the system to see
        // that there is one.
        builder.WebHost.UseSockets(sockets =>
        {
            sockets.WaitForDataBeforeAllocatingBuffer = false;
            sockets.MaxReadBufferSize = PortLimits.ReadAheadBytes;
        });
        SharedPort.AddTo(builder.Services);
        GrpcFaces.Add(builder.Services, host, options);
        TellOf(portLimits, apiPort, options.Certificate, host.Metrics.Meter);
        Telemetry.Add(builder, host.Metrics.Meter, options, collector);
        configure(builder.WebHost);
        var web = builder.Build();
        Map(web, host, options);
        var hour = new LastHour(host.Metrics.Meter, TimeProvider.System);
        hour.Map(web);
        return new MemberPorts(web, host, options, address, portLimits, hour, loggers.CreateLogger<MemberPorts>());
    }

    /// <summary>Listens, before the member starts.</summary>
    /// <exception cref="ServerStartException">
    /// A port cannot be listened on, or strangers could use a new cluster.
    /// </exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        try
        {
            await app.StartAsync(cancellation);
        }
        catch (Exception failure) when (failure is IOException or SocketException)
        {
            throw Ports.Explain(failure, options, address);
        }

        Exposure.Judge(host, options, address, log);
    }

    /// <summary>
    /// Ends every stream once what it took is answered: before the member stops, so that clients read the end first.
    /// </summary>
    public void EndStreams() => _lifetime.StopApplication();

    public async Task StopAsync()
    {
        using var limit = new CancellationTokenSource(CloseTimeout);
        await app.StopAsync(limit.Token);
    }

    public async ValueTask DisposeAsync()
    {
        // The last figures go to a collector, if there is one, which holds up no stop when it does not answer.
        await Task.WhenAny(Task.Run(async () => await app.DisposeAsync()), Task.Delay(CloseTimeout));
        hour.Dispose();
        limits.Dispose();
    }

    private static void TellOf(PortLimits limits, SharedPort apiPort, ServerCertificate? certificate, Meter member)
    {
        if (certificate is not null)
        {
            member.CreateObservableGauge(
                "ordo.certificate.expiry",
                () => certificate.Current.Expires.ToUnixTimeSeconds(),
                "s",
                "When the certificate of the member expires, in Unix seconds."
            );
        }

        member.CreateObservableCounter(
            "ordo.connections.refused",
            () => limits.Refused,
            description: "Connections closed because their port had as many as it takes."
        );
        member.CreateObservableCounter(
            "ordo.connections.silent",
            () => apiPort.Silent,
            description: "Connections to the API port closed because they did not begin to speak in time."
        );
    }

    private static void Map(WebApplication web, MemberHost host, OrdoMemberOptions options)
    {
        var face = new MemberFace(host, options.Deadline, options.MaxBodyBytes);
        SlowReaders.Limit(web, TimeProvider.System);
        OptionsRequests.Use(web);
        HeadRequests.UseRouting(web);
        BrowserGuard.Use(web, options);
        var throttle = web.Services.GetRequiredService<AuthenticationThrottle>();
        new AccessGate(host, options.FirstAdmin, options.Deadline, throttle).Use(web);
        ReservingBodyReader.Use(web, web.Services.GetRequiredService<RequestMemory>());
        UnansweredErrors.Use(web);
        DeclaredParameters.Use(web);
        new NextRoute(face).Map(web);
        new SequenceRoutes(face).Map(web);
        new KeyRoute(face).Map(web);
        new TopicRoutes(face).Map(web);
        new MessageRoutes(face, web.Lifetime.ApplicationStopping).Map(web);
        new CheckpointRoutes(face).Map(web);
        new SessionRoutes(face).Map(web);
        new ClusterRoute(face).Map(web);
        new TransferRoute(face).Map(web);
        new MembersRoute(face).Map(web);
        new AccessRoutes(face).Map(web);
        new QuotaRoute(face).Map(web);
        new BackupRoute(face).Map(web);
        new RegisterRoutes(face).Map(web);
        new ReleaseRoutes(face).Map(web);
        new HealthRoutes(face).Map(web);
        MetricsRoute.Map(web);
        StatusPage.Map(web);
        GrpcFaces.Map(web);
        web.MapOpenApi().IsOpen();
    }

    /// <summary>Signals are the executable's business: several members may run in one process.</summary>
    private sealed class NoLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
