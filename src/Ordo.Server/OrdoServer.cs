using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Ordo.Server.Access;
using Ordo.Server.Metrics;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server;

/// <summary>
/// One member and its faces in this process: the API port and the peer port on Kestrel, and the member behind them.
/// </summary>
internal sealed class OrdoServer : IAsyncDisposable
{
    private readonly MemberHost _memberHost;
    private readonly MemberWebHost _webHost;
    private readonly string _firstAdminToken;

    private OrdoServer(MemberHost host, MemberWebHost webHost, string firstAdminToken) =>
        (_memberHost, _webHost, _firstAdminToken) = (host, webHost, firstAdminToken);

    /// <summary>
    /// Completes when the member takes requests, though a leader may be unknown still; never, if it ends before.
    /// </summary>
    public Task MemberStartedTask => _memberHost.StartupFinishedTask;

    /// <summary>
    /// Completes when the member has stopped: with null when it was asked to, else with one line that says why.
    /// </summary>
    public Task<string?> MemberStopReasonTask => _memberHost.StopReasonTask;

    /// <summary>
    /// Opens the member's directory and prepares the ports; nothing listens before <see cref="StartAsync"/>.
    /// </summary>
    /// <exception cref="ServerStartException">
    /// The directory, the certificate or the address to listen at cannot be used.
    /// </exception>
    public static OrdoServer Build(OrdoMemberOptions options, ILoggerFactory loggerFactory) =>
        Build(options, loggerFactory, _ => { });

    /// <summary>The same, with another server than Kestrel for tests.</summary>
    internal static OrdoServer Build(
        OrdoMemberOptions options,
        ILoggerFactory loggerFactory,
        Action<IWebHostBuilder> configure
    )
    {
        var address = KestrelSetup.ResolveListenAddress(options);
        options = options with { Certificate = ReloadingCertificateProvider.Load(options.TlsFiles, loggerFactory) };
        var host = MemberHostFactory.Open(options, loggerFactory);
        try
        {
            return new OrdoServer(
                host,
                MemberWebHost.Build(
                    host,
                    options,
                    address,
                    loggerFactory,
                    configure,
                    OtlpConfiguration.GetEndpoint(options)
                ),
                options.FirstAdminToken
            );
        }
        catch
        {
            host.DisposeAsync().AsTask().GetAwaiter().GetResult(); // Nothing runs yet.
            throw;
        }
    }

    /// <summary>The member behind the ports, for tests.</summary>
    internal MemberHost MemberHost => _memberHost;

    /// <summary>The services of the host, for tests.</summary>
    internal IServiceProvider Services => _webHost.Services;

    /// <summary>Listens, and starts the member.</summary>
    /// <exception cref="ServerStartException">
    /// A port cannot be listened on, or strangers could use a new cluster.
    /// </exception>
    public async Task StartAsync(CancellationToken cancellation = default)
    {
        await _webHost.StartAsync(cancellation);
        _memberHost.Start();
        _ = StartupSecurity.ProposeFirstAdminAsync(_memberHost, _firstAdminToken);
    }

    /// <summary>
    /// Takes no more requests, hands over leadership, answers what is under way, stops the member and closes the ports.
    /// </summary>
    public async Task StopAsync()
    {
        _webHost.EndStreamingCalls();
        await _memberHost.StopAsync();
        await _webHost.StopAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await _webHost.DisposeAsync();
        await _memberHost.DisposeAsync();
    }
}

/// <summary>A member's process cannot start; the message is one line and says what to do.</summary>
public sealed class ServerStartException(string message, Exception? innerException = null)
    : Exception(message, innerException);
