using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Ordo.Client;
using Ordo.Client.Declarations;
using Ordo.Client.Hosting;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Access;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.Embedded;

/// <summary>
/// Runs a member inside an application. It starts before the other hosted services and stops after them, so that they
/// can use it for their whole lifetime.
/// </summary>
internal sealed partial class EmbeddedMember(
    IConfiguration configuration,
    IEnumerable<ConfigureMemberCallback> setups,
    IHostEnvironment environment,
    IHostApplicationLifetime lifetime,
    MemberHostOpener openHost,
    ILoggerFactory loggerFactory,
    DeclarationService? declarations = null
) : IHostedLifecycleService, IAsyncDisposable, IDisposable
{
    private readonly ILogger<EmbeddedMember> _log = loggerFactory.CreateLogger<EmbeddedMember>();
    private OrdoMemberOptions? _options;
    private volatile OrdoClient? _client;
    private WebServer? _webServer;
    private volatile MemberHost? _memberHost;
    private Task _stopOnFailureTask = Task.CompletedTask;

    public int Id => Options.MemberId;

    public MemberHost? MemberHost => _memberHost;

    public InProcessTransport Transport { get; } = new();

    /// <summary>The options, loaded on first use because the client can be created before the member starts.</summary>
    private OrdoMemberOptions Options => LazyInitializer.EnsureInitialized(ref _options, LoadOptions);

    /// <summary>Creates the application's client. The member closes the client's sessions before it stops.</summary>
    public OrdoClient CreateClient() =>
        _client = new OrdoClient(InProcessTransport.CreateClientSettings(Options.Timeout, Options.Clock), Transport)
        {
            Declarations = declarations,
        };

    /// <summary>Opens the data directory and the configured ports, and starts the member.</summary>
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        if (InitArgument.IsPresent)
        {
            InitArgument.RunAndExit(configuration, () => InitializeOnRequestAsync(cancellationToken));
        }

        var options = Options;
        WarnAboutConflictingSettings(options);
        if (!Directory.Exists(options.DataDirectory))
        {
            // Fail before the directory is created. It would be in the way of the original directory or a restore.
            ThrowIfInitArgumentIsRequired();
        }

        var host = OpenMember();
        if (host.ClusterId == Guid.Empty)
        {
            ThrowIfInitArgumentIsRequired();
            ThrowIfSingleMemberIsExposed();
        }

        await StartMemberAsync(host, cancellationToken);
        if (host.ClusterId == Guid.Empty)
        {
            await OnStartedWithoutClusterAsync(host, cancellationToken);
        }

        // Wait for startup only if this member already belongs to a cluster, and never wait for a leader. If the
        // application's instances start one at a time, waiting for the others would block the first instance forever.
        if (host.DirectoryState == DirectoryState.Joined)
        {
            await Task.WhenAny(host.StartupFinishedTask, host.StopReasonTask).WaitAsync(cancellationToken);
        }

        if (host.StopReasonTask.IsCompleted)
        {
            throw new ServerStartException(await host.StopReasonTask ?? host.GetNotRunningReason());
        }

        Transport.Attach(host, options.Timeout);
        LogStarted(options.MemberId, options.DataDirectory);
        _stopOnFailureTask = StopApplicationOnFailureAsync(host);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        // Stop the client from opening a new session, and close its existing one. A session that is not closed stays in
        // the cluster for up to a day.
        Transport.BeginShutdown("The member in this process is stopping or has stopped.");
        if (_client is { } client)
        {
            await client.CloseSessionAsync();
        }

        Transport.EndStreams();
        _webServer?.EndStreamingCalls();
        if (_memberHost is { } host)
        {
            await host.StopAsync();
            await _stopOnFailureTask;
        }

        if (_webServer is { } webServer)
        {
            await webServer.StopAsync();
        }

        // The application disposes of the client next. A reply that the client has not handled by then would be lost,
        // and its caller would get an unknown outcome.
        if (_client is not null)
        {
            await _client
                .WriteInvoker.StreamLoopTask.WaitAsync(Options.Timeout, Options.Clock, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StoppedAsync(CancellationToken.None);
        if (_webServer is { } webServer)
        {
            await webServer.DisposeAsync();
        }

        if (_memberHost is { } host)
        {
            await host.DisposeAsync();
        }
    }

    public void Dispose() => Task.Run(async () => await DisposeAsync()).GetAwaiter().GetResult();

    private MemberHost OpenMember()
    {
        Options.Certificate = ReloadingCertificateProvider.Load(Options.TlsFiles, loggerFactory, Options.Clock);
        Options.Exposure = StartupSecurity.GetExposure(Options);
        return _memberHost = openHost(Options, loggerFactory);
    }

    private async Task StartMemberAsync(MemberHost host, CancellationToken cancellationToken)
    {
        if (Options.SelfMemberEntry.GetOpenPorts().Any())
        {
            var address = KestrelSetup.ResolveListenAddress(Options);
            _webServer = WebServer.Build(host, Options, address, new InnerHostLoggerFactory(loggerFactory));
            await _webServer.StartAsync(cancellationToken);
        }

        host.Start();
    }

    private void WarnAboutConflictingSettings(OrdoMemberOptions options)
    {
        if (new ClientConfiguration(serviceKey: null).FindEndpointsKey(configuration) is { } ignoredKey)
        {
            LogEndpointsIgnored(ignoredKey);
        }

        // This is only a warning, because the web server can use another IP address or ignore this setting.
        var applicationUrls = (configuration["urls"] ?? "").Split(';', StringSplitOptions.TrimEntries);
        foreach (var (key, port) in options.SelfMemberEntry.GetOpenPorts())
        {
            if (applicationUrls.Any(url => url.TrimEnd('/').EndsWith($":{port}", StringComparison.Ordinal)))
            {
                LogPortShared(port, key);
            }
        }
    }

    private OrdoMemberOptions LoadOptions()
    {
        var options = EmbeddedOptionsLoader.Read(configuration.GetSection(OrdoMemberOptions.SectionName));
        options.IsInitializedByHost = environment.IsDevelopment() || InitArgument.IsPresent;
        foreach (var setup in setups)
        {
            setup.Apply(options);
        }

        return EmbeddedOptionsLoader.Resolve(options, environment.ContentRootPath);
    }

    private async Task StopApplicationOnFailureAsync(MemberHost host)
    {
        if (await host.StopReasonTask is { } reason)
        {
            Transport.BeginShutdown($"The member in this process has failed: {reason}");
            Transport.EndStreams();
            LogMemberFailed(Id, LineSanitizer.Sanitize(reason));

            // A nonzero exit code tells a service manager such as systemd that the application has failed.
            Environment.ExitCode = 1;
            lifetime.StopApplication();
        }
    }

    [LoggerMessage(
        EventId = 40,
        Level = LogLevel.Information,
        Message = "Started embedded member {Member} with the data directory {Directory}."
    )]
    private partial void LogStarted(int member, string directory);

    [LoggerMessage(
        EventId = 41,
        Level = LogLevel.Critical,
        Message = "Stopping the application because member {Member} failed: {Reason}"
    )]
    private partial void LogMemberFailed(int member, string reason);

    [LoggerMessage(
        EventId = 42,
        Level = LogLevel.Warning,
        Message = "{Key} is set, but IOrdoClient uses the embedded member. To use the configured cluster, call "
            + "AddOrdoClient() instead of AddOrdoMember()."
    )]
    private partial void LogEndpointsIgnored(string key);

    [LoggerMessage(
        EventId = 43,
        Level = LogLevel.Warning,
        Message = "Port {Port} is both the {Key} of the embedded member and a port in the application's URLs. The "
            + "member has its own web server, so give it another port."
    )]
    private partial void LogPortShared(int port, string key);
}

/// <summary>A callback that changes the options after they are read from the configuration.</summary>
internal sealed record ConfigureMemberCallback(Action<OrdoMemberOptions> Apply);

/// <summary>Opens a member's data directory. Ordo.Testing replaces it with one in memory.</summary>
internal delegate MemberHost MemberHostOpener(OrdoMemberOptions options, ILoggerFactory loggerFactory);
