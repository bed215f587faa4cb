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
using Ordo.Server.Metrics;
using Ordo.Server.Multiplexing;
using Ordo.Server.Operations;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.Server.WebConsole;

namespace Ordo.Server;

/// <summary>
/// The API port and the peer port of a member on Kestrel, with every face behind them; the member is somebody else's.
/// </summary>
internal sealed class MemberWebHost(
    WebApplication webApp,
    MemberHost host,
    OrdoMemberOptions options,
    IPAddress address,
    ConnectionLimits limits,
    MetricsHistory history,
    ILogger log
) : IAsyncDisposable
{
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(1); // For open connections to end by themselves.

    private readonly IHostApplicationLifetime _lifetime = webApp.Lifetime; // Kept, since a disposed app gives it no more.

    internal IServiceProvider Services => webApp.Services;

    /// <summary>Prepares the ports of a member; nothing listens before <see cref="StartAsync"/>.</summary>
    /// <param name="otlpEndpoint">
    /// Where a collector of OpenTelemetry is; empty for none, as in a program, which has its own.
    /// </param>
    public static MemberWebHost Build(
        MemberHost host,
        OrdoMemberOptions options,
        IPAddress address,
        ILoggerFactory loggerFactory,
        Action<IWebHostBuilder> configure,
        string otlpEndpoint = ""
    )
    {
        var portLimits = new ConnectionLimits(options, loggerFactory, FileDescriptorBudget.Current);
        var apiPort = new MultiProtocolPort(
            portLimits.ApiLimiter,
            portLimits.PendingConnectionLimiter,
            TimeProvider.System
        );
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggerFactory);
        builder.Services.AddSingleton<IHostLifetime, NoopHostLifetime>();
        builder.Services.AddSingleton<AuthenticationThrottle>();
        builder.Services.AddSingleton(new RequestMemoryLimiter(options.MaxRequestBytes));
        builder.Services.AddRoutingCore();
        BrowserPolicyMiddleware.AddServices(builder.Services);
        builder.Services.AddSingleton(services => new Authenticator(
            host,
            options.FirstAdminToken,
            options.RequestDeadline,
            services.GetRequiredService<AuthenticationThrottle>()
        ));
        EndpointAuthorization.AddServices(builder.Services);
        RestApi.AddServices(builder.Services, options.MaxBodyBytes);
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
                KestrelSetup.Configure(kestrel, options, address, host, apiPort, portLimits.PeerLimiter)
            );
        // A connection keeps its first buffer of 4 KiB, or each message would cost one more call of the system to see
        // that there is one.
        builder.WebHost.UseSockets(sockets =>
        {
            sockets.WaitForDataBeforeAllocatingBuffer = false;
            sockets.MaxReadBufferSize = ConnectionLimits.ReadAheadBytes;
        });
        MultiProtocolPort.AddServices(builder.Services);
        builder.Services.AddSingleton(services => new OperationHost(
            host,
            options.RequestDeadline,
            services.GetRequiredService<RequestMemoryLimiter>(),
            services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
        ));
        GrpcServiceRegistration.AddServices(builder.Services);
        RegisterMetrics(portLimits, apiPort, options.Certificate, host.Metrics.Meter);
        TelemetrySetup.AddServices(builder, host.Metrics.Meter, options, otlpEndpoint);
        configure(builder.WebHost);
        var app = builder.Build();
        ConfigurePipeline(app, options);
        var history = new MetricsHistory(host.Metrics.Meter, TimeProvider.System);
        history.MapEndpoint(app);
        return new MemberWebHost(
            app,
            host,
            options,
            address,
            portLimits,
            history,
            loggerFactory.CreateLogger<MemberWebHost>()
        );
    }

    /// <summary>Listens, before the member starts.</summary>
    /// <exception cref="ServerStartException">
    /// A port cannot be listened on, or strangers could use a new cluster.
    /// </exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        try
        {
            await webApp.StartAsync(cancellation);
        }
        catch (Exception failure) when (failure is IOException or SocketException)
        {
            throw KestrelSetup.CreateBindException(failure, options, address);
        }

        StartupSecurity.RejectOrWarnIfInsecurelyExposed(host, options, address, log);
    }

    /// <summary>
    /// Ends every stream once what it took is answered: before the member stops, so that clients read the end first.
    /// </summary>
    public void EndStreamingCalls() => _lifetime.StopApplication();

    public async Task StopAsync()
    {
        using var timeoutSource = new CancellationTokenSource(ShutdownTimeout);
        await webApp.StopAsync(timeoutSource.Token);
    }

    public async ValueTask DisposeAsync()
    {
        // The last figures go to a collector, if there is one, which holds up no stop when it does not answer.
        await Task.WhenAny(Task.Run(async () => await webApp.DisposeAsync()), Task.Delay(ShutdownTimeout));
        history.Dispose();
        limits.Dispose();
    }

    private static void RegisterMetrics(
        ConnectionLimits limits,
        MultiProtocolPort apiPort,
        ReloadingCertificateProvider? certificate,
        Meter meter
    )
    {
        if (certificate is not null)
        {
            meter.CreateObservableGauge(
                "ordo.certificate.expiry",
                () => certificate.Current.OwnCertificateExpiresAt.ToUnixTimeSeconds(),
                "s",
                "When the certificate of the member expires, in Unix seconds."
            );
        }

        meter.CreateObservableCounter(
            "ordo.connections.rejected",
            () => limits.RejectedCount,
            description: "Connections closed because their port had as many as it takes."
        );
        meter.CreateObservableCounter(
            "ordo.connections.timed_out",
            () => apiPort.ProtocolDetectionTimeoutCount,
            description: "Connections to the API port closed because they did not begin to speak in time."
        );
    }

    private static void ConfigurePipeline(WebApplication app, OrdoMemberOptions options)
    {
        SlowClientGuard.Use(app, TimeProvider.System);
        HttpOptionsHealthCheckMiddleware.Use(app);
        HeadRequestMiddleware.UseRoutingWithHeadAsGet(app);
        BrowserPolicyMiddleware.Use(app, options);
        app.UseAuthentication();
        app.UseAuthorization();
        MemoryLimitedBodyReader.Use(app, app.Services.GetRequiredService<RequestMemoryLimiter>());
        UnmatchedRouteMiddleware.Use(app);
        RestRoute.Use(app);
        RestApi.MapEndpoints(app);
        MetricsEndpoint.Map(app);
        StatusPage.MapEndpoints(app);
        GrpcServiceRegistration.MapEndpoints(app);
    }
}
