using Grpc.Net.Client;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Hosting;

/// <summary>
/// Runs a single-member cluster in a temporary directory. Requests reach it in memory, without sockets.
/// </summary>
public sealed class SingleMemberFixture : IAsyncLifetime
{
    /// <summary>
    /// A single member holds no election, but it takes a flush for hung after twice the election timeout. That must not
    /// happen while a test skips ahead to the expiry of a lease.
    /// </summary>
    internal static readonly TimeSpan ElectionTimeoutMin = TimeSpan.FromSeconds(5);

    /// <inheritdoc cref="ElectionTimeoutMin"/>
    internal static readonly TimeSpan ElectionTimeoutMax = TimeSpan.FromSeconds(10);

    private readonly TemporaryFolder _temporaryDataFolder = new();
    private OrdoServer? _server;

    internal ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;

    internal TestClock Clock { get; } = new();

    internal TestApiClient Api { get; private set; } = null!;

    internal IServiceProvider Services => _server!.Services;

    internal OrdoServer Server => _server!;

    public async ValueTask InitializeAsync()
    {
        DataDirectories.InitializeCluster(new Dictionary<int, string> { [1] = _temporaryDataFolder.Path });
        _server = OrdoServer.Build(
            new OrdoMemberOptions
            {
                MemberId = 1,
                Clock = Clock,
                VolumeBytes = long.MaxValue, // The member then adds no command to the log to lower the disk budget.
                Members = [new ClusterFileMember(1, "127.0.0.1", 7410, 7412, "member-1")],
                DataDirectory = _temporaryDataFolder.Path,
                ElectionTimeoutMin = ElectionTimeoutMin,
                ElectionTimeoutMax = ElectionTimeoutMax,
                HeartbeatInterval = TimeSpan.FromMilliseconds(10),
                RequestDeadline = TimeSpan.FromMinutes(1),
            },
            LoggerFactory,
            web => web.UseTestServer()
        );
        await _server.StartAsync();
        await _server.MemberStartedTask;
        var server = (TestServer)_server.Services.GetRequiredService<IServer>();
        Api = new TestApiClient(
            new HttpClient(new DocumentedErrorHandler(server.CreateHandler())) { BaseAddress = server.BaseAddress }
        );
        await TestCluster.WaitUntilReadyAsync(_server);
    }

    /// <summary>Creates a gRPC channel that reaches the member in memory.</summary>
    internal GrpcChannel CreateGrpcChannel()
    {
        var server = (TestServer)Services.GetRequiredService<IServer>();
        return GrpcChannel.ForAddress(server.BaseAddress, new() { HttpHandler = server.CreateHandler() });
    }

    public async ValueTask DisposeAsync()
    {
        await Clock.SkipUntilAsync(_server!.DisposeAsync().AsTask());
        await _server.MemberHost.DirectoryReleasedTask;
        _temporaryDataFolder.Dispose();
    }
}
