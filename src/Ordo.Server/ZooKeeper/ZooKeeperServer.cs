using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Ordo.Server.Access;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.ZooKeeper;

/// <summary>Serves the client protocol of ZooKeeper 3.8. See <c>docs/guides/zookeeper.md</c>.</summary>
/// <remarks>
/// This class performs the handshake. <see cref="ZooKeeperConnection"/> then executes the requests,
/// <see cref="ReplySender"/> orders the replies and events, and <see cref="ZooKeeperSession"/> keeps the lease alive.
/// </remarks>
internal sealed partial class ZooKeeperServer : IDisposable
{
    /// <summary>The size limit of a connect request, which normally has 45 bytes.</summary>
    private const int MaxConnectRequestBytes = 1024;

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long a client has to read the last replies of a connection that has ended.</summary>
    private static readonly TimeSpan LingerTime = TimeSpan.FromSeconds(5);

    private readonly ZooKeeperServices _services;
    private readonly FourLetterCommands _commands;
    private readonly ILogger _log;

    /// <summary>Creates the server. The member must not have started yet.</summary>
    public ZooKeeperServer(
        MemberHost host,
        OrdoMemberOptions options,
        Authenticator authenticator,
        RequestMemoryLimiter memory,
        ILogger<ZooKeeperServer> log,
        CancellationToken stopping
    )
    {
        _services = new ZooKeeperServices(host, options, authenticator, memory, stopping);
        _commands = new FourLetterCommands(_services);
        _log = log;
        RegisterMetrics(host.Metrics.Meter);

        // The order matters. After a snapshot is installed, clients must be disconnected before they can read from it.
        host.AddStateListener(_services.Sessions);
        host.AddStateListener(_services.Tree);
    }

    public async Task ServeAsync(ConnectionContext connection)
    {
        using var client = new ZooKeeperClient(_services, connection);
        var transport = new PacketTransport(connection.Transport, client.Disconnected);
        try
        {
            await HandshakeAndRunAsync(connection, client, transport);
        }
        catch (DisconnectException failure)
        {
            LogDisconnected(client.EndPoint, failure.Message);
        }
        catch (Exception failure) when (failure is IOException or TimeoutException or OperationCanceledException)
        {
            // The client has closed the connection or has sent nothing, or another thread has called Disconnect.
            if (failure is OperationCanceledException && client.DisconnectReason is { } reason)
            {
                LogDisconnected(client.EndPoint, reason);
            }
        }
        finally
        {
            _ = AbortAfterLingerAsync(connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket);
        }
    }

    public void Dispose() => _services.Dispose();

    /// <summary>
    /// Kestrel closes a socket only after it has sent all output. A client that never reads would prevent that.
    /// </summary>
    /// <remarks>The delay applies even if the client has closed its side, because it may still be reading.</remarks>
    private async Task AbortAfterLingerAsync(Socket socket)
    {
        await Task.Delay(LingerTime, _services.Host.Clock);
        socket.Dispose();
    }

    private void RegisterMetrics(Meter meter)
    {
        meter.CreateObservableGauge(
            "ordo.zookeeper.connections",
            () => _services.Sessions.Count,
            description: "The number of ZooKeeper sessions that are connected to this member."
        );
        meter.CreateObservableGauge(
            "ordo.zookeeper.watches",
            () => _services.Tree.ReadWatches(watches => watches.Count),
            description: "The number of watches that ZooKeeper clients have set on this member."
        );
    }

    private async Task HandshakeAndRunAsync(
        ConnectionContext connection,
        ZooKeeperClient client,
        PacketTransport transport
    )
    {
        ConnectRequest request;
        ZooKeeperSession? session;

        // A client that has given up on this member may be connected elsewhere by now, so its session must not move
        // here.
        using (var abandoned = new TimeoutSource(HandshakeTimeout, _services.Host.Clock, connection.ConnectionClosed))
        {
            var length = await transport.ReadLengthAsync().AsTask().WaitAsync(HandshakeTimeout, _services.Host.Clock);
            if (FourLetterCommands.Parse(length) is { } command)
            {
                await _commands.ServeAsync(command, client.Address, connection.Transport.Output);
                return;
            }

            if (length is <= 0 or > MaxConnectRequestBytes)
            {
                throw new DisconnectException("The first packet is not a connect request.");
            }

            await using var registration = abandoned.Token.Register(() =>
                client.Disconnect("The handshake was not completed.")
            );
            request = ConnectRequest.Read(new JuteReader(await transport.ReadAsync(length)));
            if (await _services.Authenticator.WaitUntilUsersAreKnownAsync(isLocalRead: false) is { } unavailable)
            {
                throw new DisconnectException(unavailable.Message);
            }

            session = await ZooKeeperSession.OpenAsync(_services, client, request);
        }

        transport.WriteConnectReply(request.CreateReply(session).WrittenSpan);
        await (session is null ? transport.FlushAsync().AsTask() : RunSessionAsync(session, transport));
    }

    private async Task RunSessionAsync(ZooKeeperSession session, PacketTransport transport)
    {
        // The task is not awaited. Its last renewal may wait for a quorum, and the connection must close without delay.
        _ = session.KeepAliveAsync();
        try
        {
            using var connection = new ZooKeeperConnection(_services, transport, session);
            await connection.RunAsync();
        }
        finally
        {
            await session.DetachAsync();
        }
    }

    [LoggerMessage(
        EventId = 70,
        Level = LogLevel.Information,
        Message = "Disconnected the ZooKeeper client {Client}. {Reason}"
    )]
    private partial void LogDisconnected(IPEndPoint client, string reason);
}
