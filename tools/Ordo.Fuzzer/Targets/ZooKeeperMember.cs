using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Server.Access;
using Ordo.Server.FlowControl;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.Server.ZooKeeper;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Fuzzer.Targets;

/// <summary>A cluster of one real member with the ZooKeeper front end. Its disk is in memory.</summary>
internal sealed class ZooKeeperMember : IAsyncDisposable, IConnectionSocketFeature
{
    private const string DataDirectory = "memory";
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly AuthenticationThrottle _throttle = new();
    private readonly JwtVerifier _jwts;
    private readonly MemberHost _host;
    private readonly ZooKeeperServer _server;

    public ZooKeeperMember()
    {
        var options = new OrdoMemberOptions
        {
            MemberId = 1,
            DataDirectory = DataDirectory,
            Members = [new(1, "localhost", ApiPort: 1, PeerPort: 0, DataDirectory)],
        };
        _host = MemberHost.Open(options, NullLoggerFactory.Instance, new MemoryDisk());
        _jwts = new JwtVerifier(() => [], new IssuerClient("", "").FetchKeysAsync, _host.Clock, NullLogger.Instance);
        var authenticator = new Authenticator(_host, firstAdminToken: "", Timeout, _throttle, _jwts);
        _server = new ZooKeeperServer(
            _host,
            options,
            authenticator,
            new FlowController(authenticator, options.EffectiveMemoryBytes),
            CancellationToken.None
        );
    }

    /// <summary>The server needs a socket to close after each connection. This one is never connected.</summary>
    public Socket Socket { get; } = new(SocketType.Stream, ProtocolType.Tcp);

    public async Task StartAsync()
    {
        _host.Start();
        await _host.InitializeClusterAsync(Timeout, CancellationToken.None);
        await SubmitAsync(new RaiseFeatureLevelCommand(OrdoModules.MaxFeatureLevel));
    }

    public Task ServeAsync(ConnectionContext connection)
    {
        connection.Features.Set<IConnectionSocketFeature>(this);
        return _server.ServeAsync(connection);
    }

    /// <summary>Removes the nodes and sessions of the last input. It fails if the member no longer works.</summary>
    public async Task ResetAsync()
    {
        // This write also waits for those that the connection has left unanswered.
        await SubmitAsync(StateExercises.AsSuperUser(new SetNodeAcl(TreePath.Root, [AclEntry.Open])));
        var commands = await _host.ReadAsync(StateExercises.RemoveNodesAndLeases, local: true, Timeout);
        Check(commands.Failure is null, $"The member cannot read. {commands.Failure?.Reason}");
        await Task.WhenAll(commands.Value!.Select(SubmitAsync));
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _throttle.Dispose();
        _jwts.Dispose();
        Socket.Dispose();
    }

    private async Task SubmitAsync(Command command)
    {
        var outcome = await _host.SubmitAsync(Principal.System, command, session: null, Timeout);
        var reason = _host.StopReasonTask.IsCompleted ? await _host.StopReasonTask : outcome.Failure?.Reason;
        Check(outcome.Failure is null, $"The member cannot write. {reason}");
    }
}
