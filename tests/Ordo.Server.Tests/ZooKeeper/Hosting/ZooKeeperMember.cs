using System.Net.Security;
using Ordo.Server.Access;
using Ordo.Server.Options;
using Ordo.Server.Tests.Hosting;
using Ordo.Server.Tests.Runtime;
using Ordo.Server.Tests.ZooKeeper.Wire;
using Ordo.StateMachine;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.Server.Tests.ZooKeeper.Hosting;

/// <summary>A single-member cluster with a ZooKeeper port, for tests that need their own settings or users.</summary>
internal sealed class ZooKeeperMember(TestCluster cluster, OrdoServer server) : IAsyncDisposable
{
    private readonly List<ZkConnection> _connections = [];

    public int Port => cluster.MemberConfigEntries[0].ZooKeeperPort;

    public RecordingLogger Log => (RecordingLogger)cluster.LoggerFactory;

    public TestClock Clock => cluster.Clock;

    public OrdoServer Server => server;

    public TestApiClient Api { get; } = cluster.CreateApiClient(1);

    public static async Task<ZooKeeperMember> StartAsync(Func<OrdoMemberOptions, OrdoMemberOptions>? configure = null)
    {
        var cluster = new TestCluster(1, opensZooKeeperPorts: true)
        {
            ConfigureOptions = configure ?? (options => options),
            LoggerFactory = new RecordingLogger(),
        };
        var server = await cluster.StartMemberAsync(1);
        return new ZooKeeperMember(cluster, server);
    }

    /// <summary>Creates or updates a user, whose token is <c>token-of-NAME</c>.</summary>
    public async Task SetUserAsync(string name, Permission permission, string prefix = "")
    {
        AccessRule[] rules = [new(permission, prefix)];
        Command command = server.MemberHost.Users.Any(user => user.Name == name)
            ? new UpdateUserCommand(name, Rules: rules)
            : new CreateUserCommand(name, Authenticator.HashToken($"token-of-{name}"), rules);
        var outcome = await server.MemberHost.SubmitAsync(
            Principal.System,
            command,
            session: null,
            Eventually.DefaultTimeout
        );
        Assert.Null(outcome.Failure);
        Assert.Equal(CommandStatus.Ok, outcome.Result.Status);
    }

    /// <summary>Returns the lease behind the session of a connection. The session must not have ended.</summary>
    public async Task<LeaseState> GetLeaseAsync(ZkConnection connection)
    {
        var outcome = await server.MemberHost.ReadAsync(
            state => state.Leases.Find((ulong)connection.Session.SessionId),
            local: false,
            Eventually.DefaultTimeout
        );
        return Assert.NotNull(outcome.Value);
    }

    /// <summary>Opens or resumes a session. A test that counts packets must turn off the pings.</summary>
    public async Task<ZkConnection> ConnectAsync(
        ConnectRequest? request = null,
        SslClientAuthenticationOptions? tls = null,
        bool ping = true
    )
    {
        var connection = await ZkConnectionExtensions.ConnectAsync(Port, request, ping, tls);
        _connections.Add(connection);
        return connection;
    }

    public async Task<ZkConnection> ConnectAsAsync(string user, ConnectRequest? request = null)
    {
        var connection = await ConnectAsync(request);
        (await connection.SendAsync(ZkRequest.Auth("digest", $"{user}:token-of-{user}"))).EnsureSuccess();
        return connection;
    }

    public Task<string> SendCommandAsync(string command, SslClientAuthenticationOptions? tls = null) =>
        ZkConnection.SendCommandAsync(Port, command, tls, TestContext.Current.CancellationToken);

    public async ValueTask DisposeAsync()
    {
        foreach (var connection in _connections)
        {
            await connection.DisposeAsync();
        }

        await cluster.DisposeAsync();
    }
}
