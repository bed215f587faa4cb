using System.Diagnostics.Metrics;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Ordo.Server.Access;
using Ordo.Server.FlowControl;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.ZooKeeper;

/// <summary>Serves the client protocol of ZooKeeper 3.8. See <c>docs/guides/zookeeper.md</c>.</summary>
/// <remarks>
/// This class performs the handshake. <see cref="ZooKeeperConnection"/> then executes the requests,
/// <see cref="ReplySender"/> orders the replies and events, and <see cref="ZooKeeperSession"/> keeps the lease alive.
/// </remarks>
internal sealed class ZooKeeperServer : IZooKeeperFrontEnd
{
    /// <summary>The size limit of a connect request, which normally has 45 bytes.</summary>
    private const int MaxConnectRequestBytes = 1024;

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long a client has to read the last replies of a connection that has ended.</summary>
    private static readonly TimeSpan LingerTime = TimeSpan.FromSeconds(5);

    private readonly ZooKeeperServices _services;
    private readonly FourLetterCommands _commands;

    /// <summary>Creates the server. The member must not have started yet.</summary>
    public ZooKeeperServer(
        MemberHost host,
        OrdoMemberOptions options,
        Authenticator authenticator,
        FlowController flows,
        CancellationToken stopping
    )
    {
        _services = new ZooKeeperServices(host, options, authenticator, flows, stopping);
        _commands = new FourLetterCommands(_services);
        RegisterMetrics(host.Metrics.Meter);
        host.AddStateListener(_services.Sessions);
    }

    public async Task ServeAsync(ConnectionContext connection)
    {
        using var client = new ZooKeeperClient(_services, connection);
        var transport = new PacketTransport(connection.Transport, client.Disconnected);
        try
        {
            await ServeSessionAsync(connection, client, transport);
        }
        catch (DisconnectException failure)
        {
            client.LogDrop(failure.Message);
        }
        catch (TimeoutException)
        {
            client.LogDrop($"The client has sent no request within {HandshakeTimeout.TotalSeconds} seconds.");
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // The client has closed the connection, or another thread has called Disconnect.
            if (failure is OperationCanceledException && client.DisconnectReason is { } reason)
            {
                client.LogDrop(reason);
            }
        }
        finally
        {
            _ = AbortAfterLingerAsync(connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket);
        }
    }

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
            () => _services.WatchCount,
            description: "The number of watches that ZooKeeper clients have set on this member."
        );
    }

    private async Task ServeSessionAsync(
        ConnectionContext connection,
        ZooKeeperClient client,
        PacketTransport transport
    )
    {
        var length = await transport.ReadLengthAsync().AsTask().WaitAsync(HandshakeTimeout, _services.Host.Clock);
        if (FourLetterCommands.Parse(length) is { } command)
        {
            await _commands.ServeAsync(command, client, transport);
            return;
        }

        if (length is <= 0 or > MaxConnectRequestBytes)
        {
            throw new DisconnectException(
                "The first packet is neither a connect request nor a known four-letter command. Check the port, "
                    + "and whether the client uses TLS."
            );
        }

        if (await HandshakeAsync(connection, client, transport, length) is { } session)
        {
            await RunSessionAsync(session, transport);
        }
    }

    /// <summary>Returns the attached session of an authenticated client, or null if the session has expired.</summary>
    private async Task<ZooKeeperSession?> HandshakeAsync(
        ConnectionContext connection,
        ZooKeeperClient client,
        PacketTransport transport,
        int length
    )
    {
        // A client that has given up on this member may be connected elsewhere by now, so its session must not move
        // here.
        using var abandoned = new TimeoutSource(HandshakeTimeout, _services.Host.Clock, connection.ConnectionClosed);
        await using var registration = abandoned.Token.Register(() =>
            client.Disconnect("The handshake was not completed.")
        );
        await _services.Flows.Anonymous.Priority.WaitForTurn();
        var request = ConnectRequest.Read(new JuteReader(await transport.ReadAsync(length)));
        if (await _services.Authenticator.WaitUntilUsersAreKnownAsync(isLocalRead: false) is { } unavailable)
        {
            throw new DisconnectException(unavailable.Message);
        }

        if (await ZooKeeperSession.OpenAsync(_services, client, request) is not { } session)
        {
            client.LogDrop(
                $"Cannot resume the session 0x{request.SessionId:x}. It has ended, or the password is wrong."
            );
            await transport.SendConnectReplyAsync(request.CreateReply(session: null).Written);
            return null;
        }

        if (client.Access is not null)
        {
            await _services.Flows.GetFlows(client.Caller).Priority.WaitForTurn();
            await OnAuthenticatedAsync(session);
            await transport.SendConnectReplyAsync(request.CreateReply(session).Written);
            return session;
        }

        session.EnsureId();
        abandoned.Restart(session.LoginTimeout);
        await transport.SendConnectReplyAsync(request.CreateReply(session).Written);
        var login = new Login(session, transport, _services.Flows.Anonymous.Priority, _services.Host.Clock);
        var xid = await login.WaitForTokenAsync();
        await _services.Flows.GetFlows(client.Caller).Priority.WaitForTurn();
        await OnAuthenticatedAsync(session);
        await login.ReplyAsync(xid, ZooKeeperError.Ok);
        return session;
    }

    /// <summary>Runs once when the user of a connection is known, or when the cluster needs none.</summary>
    private async Task OnAuthenticatedAsync(ZooKeeperSession session)
    {
        session.Client.Connection?.AssignTo(_services.Flows.GetFlows(session.Client.Caller));
        await session.AttachAsync();
        session.Client.Disconnected.Register(() => _services.Sessions.Remove(session));

        // The task is not awaited. Its last renewal may wait for a quorum, and the connection must close without delay.
        _ = session.KeepAliveAsync();
    }

    private async Task RunSessionAsync(ZooKeeperSession session, PacketTransport transport)
    {
        var user = _services.GetUser(session.Client.Caller);
        await user.PriorityFlow.WaitForTurn();
        var connection = new ZooKeeperConnection(_services, transport, session, user);
        try
        {
            await connection.RunAsync();
        }
        finally
        {
            // Pending writes may wait for a quorum, so the socket closes first.
            _ = connection.DisposeAsync().AsTask();
        }
    }
}
