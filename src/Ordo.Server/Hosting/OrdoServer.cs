using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Ordo.Server.Access;
using Ordo.Server.Metrics;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server;

/// <summary>A standalone member together with the web host that serves its ports.</summary>
internal sealed class OrdoServer : IAsyncDisposable
{
    private readonly MemberHost _memberHost;
    private readonly WebServer _webServer;

    private OrdoServer(MemberHost host, WebServer webServer) => (_memberHost, _webServer) = (host, webServer);

    /// <summary>
    /// Completes when the member accepts requests, even if it knows no leader yet. It never completes if the member
    /// stops before that.
    /// </summary>
    public Task MemberStartedTask => _memberHost.StartupFinishedTask;

    /// <summary>
    /// Completes when the member has stopped. The result is the failure, or null after a requested stop.
    /// </summary>
    public Task<string?> MemberStopReasonTask => _memberHost.StopReasonTask;

    /// <summary>Whether the member has stopped because its cluster was terminated.</summary>
    public bool IsClusterTerminated => _memberHost.IsClusterTerminated;

    /// <summary>Opens the data directory. The ports stay closed until <see cref="StartAsync"/> is called.</summary>
    /// <exception cref="ServerStartException">
    /// The data directory, the certificate or the listen address cannot be used.
    /// </exception>
    /// <param name="configure">Customizes the web host, so that tests can replace Kestrel.</param>
    public static OrdoServer Build(
        OrdoMemberOptions options,
        ILoggerFactory loggerFactory,
        Action<IWebHostBuilder>? configure = null
    )
    {
        var address = KestrelSetup.ResolveListenAddress(options);
        var certificate = ReloadingCertificateProvider.Load(options.TlsFiles, loggerFactory, options.Clock);
        options = options with { Certificate = certificate, Exposure = StartupSecurity.GetExposure(options) };
        var host = MemberHost.Open(options, loggerFactory);
        try
        {
            var otlpEndpoint = OtlpConfiguration.GetEndpoint(options);
            var webServer = WebServer.Build(host, options, address, loggerFactory, configure, otlpEndpoint);
            return new OrdoServer(host, webServer);
        }
        catch
        {
            // Blocking is acceptable here, because a member that has not started is disposed quickly.
            host.DisposeAsync().AsTask().GetAwaiter().GetResult();
            throw;
        }
    }

    /// <summary>The member behind the ports, for tests.</summary>
    internal MemberHost MemberHost => _memberHost;

    /// <summary>The services of the host, for tests.</summary>
    internal IServiceProvider Services => _webServer.Services;

    /// <summary>Opens the ports and starts the member.</summary>
    /// <exception cref="ServerStartException">A port cannot be opened.</exception>
    public async Task StartAsync(CancellationToken cancellation = default)
    {
        await _webServer.StartAsync(cancellation);
        _memberHost.Start();
    }

    /// <summary>
    /// Rejects new requests, transfers leadership, completes pending requests, stops the member and closes the ports.
    /// </summary>
    public async Task StopAsync()
    {
        _webServer.EndStreamingCalls();
        await _memberHost.StopAsync();
        await _webServer.StopAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await _webServer.DisposeAsync();
        await _memberHost.DisposeAsync();
    }
}

/// <summary>
/// The exception that is thrown when a member cannot start, for example because its data directory, a certificate or a
/// port cannot be used.
/// </summary>
/// <param name="message">One line that states the cause and what to do.</param>
/// <param name="innerException">The exception that caused the failure, or null.</param>
public sealed class ServerStartException(string message, Exception? innerException = null)
    : Exception(message, innerException);
