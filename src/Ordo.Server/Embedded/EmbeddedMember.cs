using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Access;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Embedded;

/// <summary>
/// The program's member: it starts before every other hosted service and stops after them, so that they may take ids.
/// </summary>
internal sealed partial class EmbeddedMember(
    IConfiguration configuration,
    IEnumerable<OrdoMemberSetup> setups,
    IHostEnvironment environment,
    IHostApplicationLifetime program,
    OpenMember open,
    ILoggerFactory loggers
) : IHostedLifecycleService, IMember, IAsyncDisposable, IDisposable
{
    private static readonly Failure NotStarted = new(
        FailureKind.NotDone,
        "The member in this process is not started. Start the host first."
    );

    private readonly ILogger<EmbeddedMember> _log = loggers.CreateLogger<EmbeddedMember>();
    private MemberPorts? _ports;
    private volatile MemberHost? _host;
    private Task _watching = Task.CompletedTask;

    public int Id { get; private set; }

    public bool MayRepeat => !HasEnded;

    public bool HasEnded => _host is { Ended.IsCompleted: true };

    public MemberHost? Host => _host;

    public TimeSpan CallTimeout { get; private set; } = new OrdoMemberOptions().Timeout;

    public Task<CommandOutcome> SubmitAsync(Command command, TimeSpan deadline) =>
        _host?.SubmitAsync(Principal.System, command, session: null, deadline)
        ?? Task.FromResult(new CommandOutcome(default, NotStarted));

    public Task<ReadOutcome<T>> ReadAsync<T>(Func<OrdoState, T> read, bool local, TimeSpan deadline) =>
        _host?.ReadAsync(read, local, deadline) ?? Task.FromResult(new ReadOutcome<T>(default, NotStarted));

    public Task<ReadOutcome<T>> ReadWhenAsync<T>(
        string name,
        Func<OrdoState, T?> read,
        bool local,
        TimeSpan deadline,
        CancellationToken cancellation
    )
        where T : class =>
        _host?.ReadWhenAsync(name, read, local, deadline, cancellation)
        ?? Task.FromResult(new ReadOutcome<T>(default, NotStarted));

    public async Task<ClusterView?> DescribeAsync() => _host is { } host ? await host.ClusterAsync() : null;

    /// <summary>
    /// Opens the directory and the ports that are asked for, and waits until the member takes requests.
    /// </summary>
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        var options = Read();
        var opensPorts = options.Self is not { ApiPort: 0, PeerPort: 0 };
        var address = opensPorts ? Ports.AddressOf(options) : null;
        options.Certificate = ServerCertificate.Load(options.Tls, loggers);
        var host = open(options, loggers);
        _host = host;
        if (address is not null)
        {
            _ports = MemberPorts.Build(host, options, address, loggers, _ => { });
            await _ports.StartAsync(cancellationToken);
        }

        host.Start();
        _ = Exposure.OrderFirstAdminAsync(host, options.FirstAdmin);
        if (options.Members.Count == 1)
        {
            // A single member waits only for its discovery period, so it can serve as soon as the host has started.
            await Task.WhenAny(host.BootstrapDecided, host.Ended).WaitAsync(cancellationToken);
        }

        // It waits for no leader and for no new cluster: programs that start one after the other would wait for each
        // other.
        if (host.FormationState == FormationState.Formed)
        {
            await Task.WhenAny(host.Running, host.Ended).WaitAsync(cancellationToken);
        }

        if (host.Ended.IsCompleted)
        {
            throw new MemberEndedException(await host.Ended ?? host.ReasonNotRunning());
        }

        LogStarted(options.Member, options.DataDirectory);
        _watching = WatchAsync(host);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        _ports?.EndStreams();
        if (_host is { } host)
        {
            await host.StopAsync();
            await _watching;
        }

        if (_ports is { } ports)
        {
            await ports.StopAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StoppedAsync(CancellationToken.None);
        if (_ports is { } ports)
        {
            await ports.DisposeAsync();
        }

        if (_host is { } host)
        {
            await host.DisposeAsync();
        }
    }

    public void Dispose() => Task.Run(async () => await DisposeAsync()).GetAwaiter().GetResult();

    private OrdoMemberOptions Read()
    {
        var options = MemberSection.Read(configuration.GetSection(OrdoMemberOptions.SectionName));
        foreach (var setup in setups)
        {
            setup.Apply(options);
        }

        var checkedOptions = MemberSection.Check(options, environment.ContentRootPath);
        (Id, CallTimeout) = (checkedOptions.Member, options.Timeout);
        return checkedOptions;
    }

    private async Task WatchAsync(MemberHost host)
    {
        if (await host.Ended is { } reason)
        {
            LogEnded(Id, PlainLine.Of(reason));
            Environment.ExitCode = 1; // Whoever watches the process learns that this was no stop that somebody asked for.
            program.StopApplication();
        }
    }

    [LoggerMessage(
        EventId = 40,
        Level = LogLevel.Information,
        Message = "Member {Member} runs in this process, with its data in {Directory}."
    )]
    private partial void LogStarted(int member, string directory);

    [LoggerMessage(
        EventId = 41,
        Level = LogLevel.Critical,
        Message = "Member {Member} cannot go on, and the program stops with it: {Reason}"
    )]
    private partial void LogEnded(int member, string reason);
}

/// <summary>What a program sets beside the configuration.</summary>
internal sealed record OrdoMemberSetup(Action<OrdoMemberOptions> Apply);

/// <summary>The member of a program ended while it started; the message is one line and says why.</summary>
public sealed class MemberEndedException(string message) : Exception(message);
