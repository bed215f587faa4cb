using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Ordo.Server.Access;
using Ordo.Server.Features;
using Ordo.Server.FlowControl;
using Ordo.Server.Grpc;
using Ordo.Server.Http;
using Ordo.Server.Metrics;
using Ordo.Server.Multiplexing;
using Ordo.Server.Operations;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.Server.WebConsole;
using Ordo.Shared;

namespace Ordo.Server;

/// <summary>
/// Serves the ports of a member with Kestrel. The caller starts and stops the member itself.
/// </summary>
internal sealed class WebServer(
    WebApplication webApp,
    MemberHost host,
    OrdoMemberOptions options,
    IPAddress address,
    ConnectionLimits limits,
    RecentMetrics recent,
    ILogger log
) : IAsyncDisposable
{
    /// <summary>How long a shutdown waits for open connections to close.</summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(1);

    // The lifetime is cached, because it cannot be resolved after the application is disposed.
    private readonly IHostApplicationLifetime _lifetime = webApp.Lifetime;

    internal IServiceProvider Services => webApp.Services;

    /// <summary>Builds the web host. The ports stay closed until <see cref="StartAsync"/> is called.</summary>
    /// <param name="otlpEndpoint">
    /// The URL of an OpenTelemetry collector, or empty for none. An embedded member uses its application's telemetry.
    /// </param>
    public static WebServer Build(
        MemberHost host,
        OrdoMemberOptions options,
        IPAddress address,
        ILoggerFactory loggerFactory,
        Action<IWebHostBuilder>? configure = null,
        string otlpEndpoint = ""
    )
    {
        var portLimits = new ConnectionLimits(options, loggerFactory, FileDescriptorBudget.Current);
        var apiPort = new MultiProtocolPort(options.Clock);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        var unknownClient = new RequestSource(SecurityLog.UnknownUser, Api: "-", Address: null);
        builder.Services.AddSingleton<ILoggerFactory>(_ => new KestrelRejectionReporter(loggerFactory, reason =>
            host.SecurityLog.WriteDrop(unknownClient, reason)
        ));
        builder.Services.AddSingleton(host.SecurityLog);
        builder.Services.AddSingleton<IHostLifetime, NoopHostLifetime>();
        builder.Services.AddSingleton<AuthenticationThrottle>();
        builder.Services.AddRoutingCore();
        builder.Services.AddCors();
        builder.Services.AddSingleton(_ => new JwtVerifier(
            () => host.Users,
            new IssuerClient(options.IssuerCaPath, options.IssuerTokenPath).FetchKeysAsync,
            options.Clock,
            loggerFactory.CreateLogger<JwtVerifier>()
        ));
        builder.Services.AddHostedService(services => services.GetRequiredService<JwtVerifier>());
        builder.Services.AddSingleton(services => new Authenticator(
            host,
            options.FirstAdminToken,
            options.RequestDeadline,
            services.GetRequiredService<AuthenticationThrottle>(),
            services.GetRequiredService<JwtVerifier>()
        ));
        builder.Services.AddSingleton(services => new FlowController(
            services.GetRequiredService<Authenticator>(),
            options.EffectiveMemoryBytes
        ));
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => KestrelSetup.Configure(kestrel, options, address, host, apiPort));
        builder.Services.AddSingleton(services => new PortLimiters(
            services.GetRequiredService<FlowController>(),
            portLimits,
            loggerFactory.CreateLogger<ConnectionLimiter>(),
            options.Clock
        ));
        MultiProtocolPort.AddServices(builder.Services);
        builder.Services.AddSingleton(services => new OperationHost(
            host,
            options.RequestDeadline,
            services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
        )
        {
            GetCertificateExpiry = () => options.CertificateExpiresAt,
            Jwts = services.GetRequiredService<JwtVerifier>(),
        });
        if (options.CreateZooKeeperFrontEnd is { } createZooKeeperFrontEnd)
        {
            builder.Services.AddSingleton(options).AddSingleton(createZooKeeperFrontEnd);
        }

        GrpcServiceRegistration.AddServices(builder.Services);
        TelemetrySetup.AddServices(builder, host.Metrics.Meter, options, otlpEndpoint);
        configure?.Invoke(builder.WebHost);
        var app = builder.Build();
        var ports = app.Services.GetRequiredService<PortLimiters>();
        RegisterMetrics(ports, options.Certificate, host.Metrics.Meter);
        ConfigurePipeline(app, host, options);
        app.Services.GetRequiredService<FlowController>().RegisterMetrics(host.Metrics.Meter);
        app.Services.GetRequiredService<JwtVerifier>().RegisterMetrics(host.Metrics.Meter);
        var recent = new RecentMetrics(host.Metrics, options.Clock);
        recent.MapEndpoint(app);
        return new WebServer(app, host, options, address, portLimits, recent, loggerFactory.CreateLogger<WebServer>());
    }

    /// <summary>Opens the ports. Call this method before starting the member.</summary>
    /// <exception cref="ServerStartException">A port cannot be opened.</exception>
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

        StartupSecurity.WarnIfInsecurelyExposed(host, options, address, log);
        _ = StartupSecurity.WarnIfAdminTokenDiffersAsync(host, options, log);
    }

    /// <summary>
    /// Ends each stream once its accepted requests have their replies. Call this method before stopping the member, so
    /// that clients receive a final status instead of a broken connection.
    /// </summary>
    public void EndStreamingCalls() => _lifetime.StopApplication();

    public async Task StopAsync()
    {
        using var timeoutSource = new CancellationTokenSource(ShutdownTimeout, options.Clock);
        await webApp.StopAsync(timeoutSource.Token);
    }

    public async ValueTask DisposeAsync()
    {
        // Disposing exports the final metrics. An unresponsive collector must not block the shutdown.
        await Task.WhenAny(
            Task.Run(async () => await webApp.DisposeAsync()),
            Task.Delay(ShutdownTimeout, options.Clock)
        );
        recent.Dispose();
        limits.Dispose();
    }

    private static void RegisterMetrics(PortLimiters ports, ReloadingCertificateProvider? certificate, Meter meter)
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
            () => ports.Clients.ClosedCount + ports.Peers.ClosedCount,
            description: "Connections that were closed because their port had no free slot."
        );
    }

    private static void ConfigurePipeline(WebApplication app, MemberHost host, OrdoMemberOptions options)
    {
        HttpMetering.UseHeaderMetering(app);

        // All services are singletons, so a request needs no service scope of its own.
        var services = new ServiceProvidersFeature { RequestServices = app.Services };
        app.Use(next =>
            context =>
            {
                context.Features.Set<IServiceProvidersFeature>(services);
                return next(context);
            }
        );
        SlowClientGuard.Use(app, options.Clock);
        app.UseRouting();
        BrowserPolicyMiddleware.Use(app, options, host.SecurityLog);
        ClusterIdMiddleware.Use(app, host);
        CallerMiddleware.Use(app, app.Services.GetRequiredService<Authenticator>());

        // Authorization can wait for a quorum, so it needs flow control too. It can also find that a seemingly
        // anonymous caller is a user who was just created. The second instance then moves the call to that user's flow.
        var flows = app.Services.GetRequiredService<FlowController>();
        CallFlowMiddleware.Use(app, flows);
        EndpointAuthorization.Use(app);
        CallFlowMiddleware.Use(app, flows);
        GrpcBodyReader.Use(app, options.Clock);
        UnmatchedRouteMiddleware.Use(app);
        RouteCatalog.Map(app);
        HealthEndpoints.Map(app);
        OpenApiEndpoint.Map(app);
        MetricsEndpoint.Map(app, host.Metrics);
        ConsoleFiles.MapEndpoints(app);
        GrpcServiceRegistration.MapEndpoints(app);
    }
}
