using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.Server.FlowControl;
using Ordo.Shared;

namespace Ordo.Server.Runtime;

/// <summary>Serves inbound connections on the peer port.</summary>
/// <remarks>
/// Each peer has one connection on which it only sends, and a second one while it fetches a snapshot. A new connection
/// replaces the previous one of its kind, which may have broken without notice.
/// </remarks>
internal sealed partial class PeerConnectionHandler(
    IPeerHost host,
    ILogger<PeerConnectionHandler> log,
    TimeProvider clock
) : ConnectionHandler
{
    private const int MaxSnapshotRequestBytes = 1024;

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The time after which a silent peer connection is closed. A healthy peer sends its status much more often.
    /// </summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long one request for a snapshot and its reply may take, including the wait for it.</summary>
    private static readonly TimeSpan SnapshotRequestTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<ConnectionKey, ConnectionContext> _connections = [];
    private readonly LogThrottle _rejectionLogThrottle = new(clock);
    private IReadOnlyCollection<MemberId>? _allowedMembers; // Null allows every member.

    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        if (await AcceptHandshakeAsync(connection) is not { } key)
        {
            return;
        }

        connection.Features.Get<LimitedConnection>()?.AssignToMember();
        ReplaceConnection(key, connection)
            ?.Abort(
                new ConnectionAbortedException(
                    "This connection was closed, because the peer opened a newer connection or was removed "
                        + "from the cluster."
                )
            );
        try
        {
            await (key.IsSnapshotTransfer ? ServeSnapshotAsync(connection) : RunReceiveLoopAsync(key.Peer, connection));
        }
        catch (OperationCanceledException failure)
            when (failure is not ConnectionAbortedException && !connection.ConnectionClosed.IsCancellationRequested)
        {
            LogConnectionClosed(LogLevel.Information, key.Peer.Value, "The connection has timed out.");
        }
        catch (Exception failure) when (IsDisconnect(failure))
        {
            // Every shutdown ends connections. PeerLink warns if a peer stays unreachable.
            LogConnectionClosed(LogLevel.Debug, key.Peer.Value, failure.Message);
        }

        if (RemoveConnectionIfCurrent(key, connection) && !key.IsSnapshotTransfer)
        {
            host.OnInboundConnectionClosed(key.Peer);
        }
    }

    /// <summary>
    /// Allows connections only from the given members and closes all others. If TLS is required, it also closes
    /// plaintext connections.
    /// </summary>
    public void RestrictConnectionsToMembers(IReadOnlyCollection<MemberId> members, bool requiresTls)
    {
        List<ConnectionContext> toClose;
        lock (_lock)
        {
            _allowedMembers = members;
            toClose =
            [
                .. _connections
                    .Where(connection =>
                        !members.Contains(connection.Key.Peer)
                        || (requiresTls && connection.Value.Features.Get<ITlsConnectionFeature>() is null)
                    )
                    .Select(connection => connection.Value),
            ];
        }

        toClose.ForEach(connection =>
            connection.Abort(
                new ConnectionAbortedException(
                    "The peer was removed from the cluster, or its " + "connection lacks the required TLS."
                )
            )
        );
    }

    private static bool IsDisconnect(Exception failure) =>
        failure is IOException or ConnectionResetException or ConnectionAbortedException or OperationCanceledException;

    /// <summary>
    /// Registers a peer's new connection. Returns the peer's previous connection, if any, for the caller to close. If
    /// the peer has left the cluster, this method registers nothing and returns the new connection to be closed.
    /// </summary>
    private ConnectionContext? ReplaceConnection(ConnectionKey key, ConnectionContext connection)
    {
        lock (_lock)
        {
            if (_allowedMembers?.Contains(key.Peer) == false)
            {
                return connection; // The peer was removed after its handshake.
            }

            _connections.Remove(key, out var previous);
            _connections[key] = connection;
            return previous;
        }
    }

    /// <summary>Unregisters a closed connection. Returns false if it is not the peer's current connection.</summary>
    private bool RemoveConnectionIfCurrent(ConnectionKey key, ConnectionContext connection)
    {
        lock (_lock)
        {
            return _connections.TryGetValue(key, out var current) && current == connection && _connections.Remove(key);
        }
    }

    /// <summary>Exchanges handshakes. Returns null if the handshake failed or was rejected.</summary>
    private async Task<ConnectionKey?> AcceptHandshakeAsync(ConnectionContext connection)
    {
        using var timeout = new CancellationTokenSource(HandshakeTimeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed, timeout.Token);
        try
        {
            var firstFrame = await PeerLink.ReadFrameAsync(
                connection.Transport.Input,
                HandshakeCodec.MaxHandshakeBytes,
                linked.Token
            );
            if (firstFrame.State == FrameReadStatus.Incomplete)
            {
                LogHandshakeFailed("The connection closed before the handshake was complete.");
                return null;
            }

            var isAuthenticated = connection.Features.Get<ITlsConnectionFeature>() is not null;
            var (handshake, rejection) =
                host.RequiresTls && !isAuthenticated
                    ? (null, "This cluster requires TLS between members. Set tls:ca, tls:certificate and tls:key.")
                    : HandshakeCodec.Read(firstFrame.Payload);
            var response = new ByteWriter();
            if (handshake is null)
            {
                ReportRejectedConnection(connection, rejection!);
                HandshakeCodec.WriteRejection(response, rejection!);
            }
            else
            {
                var filtered = host.FilterInboundHandshake(handshake);
                rejection = filtered?.Reason ?? host.HandleHandshake(handshake);
                if (filtered is { IsTransient: false })
                {
                    ReportRejectedConnection(connection, filtered.Reason);
                }

                // Respond even to a rejected peer, because initializing and joining rely on the exchange of handshakes.
                HandshakeCodec.Write(response, host.CreateOutgoingHandshake(handshake.From));
            }

            await connection.Transport.Output.WriteAsync(response.WrittenMemory, linked.Token);
            return rejection is null ? new ConnectionKey(handshake!.From, handshake.IsSnapshotTransfer) : null;
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            ReportRejectedConnection(
                connection,
                $"It sent no handshake within {HandshakeTimeout.TotalSeconds} seconds."
            );
            return null;
        }
        catch (Exception failure) when (IsDisconnect(failure))
        {
            LogHandshakeFailed(failure.Message);
            return null;
        }
    }

    /// <summary>Logs a rejection, with throttling so that repeated attempts do not flood the log.</summary>
    private void ReportRejectedConnection(ConnectionContext connection, string reason)
    {
        lock (_lock)
        {
            if (!_rejectionLogThrottle.TryAcquireLogPermit(reason))
            {
                return;
            }
        }

        LogConnectionRejected(connection.RemoteEndPoint?.ToString(), reason);
    }

    private async Task ServeSnapshotAsync(ConnectionContext connection)
    {
        var reply = new ByteWriter();
        while (true)
        {
            using var timeout = new TimeoutSource(SnapshotRequestTimeout, clock, connection.ConnectionClosed);
            var frame = await PeerLink.ReadFrameAsync(
                connection.Transport.Input,
                MaxSnapshotRequestBytes,
                timeout.Token
            );
            if (PeerMessageCodec.TryRead(frame.Payload) is not SnapshotRequest request)
            {
                if (frame.State != FrameReadStatus.Incomplete)
                {
                    ReportRejectedConnection(connection, "It sent a malformed request for a snapshot.");
                }

                return;
            }

            reply.Clear();
            PeerFrameCodec.Write(reply, await host.HandleSnapshotRequestAsync(request).WaitAsync(timeout.Token));
            await connection.Transport.Output.WriteAsync(reply.WrittenMemory, timeout.Token);
            host.Metrics.RecordPeerBytesSent(reply.Length);
        }
    }

    private async Task RunReceiveLoopAsync(MemberId peer, ConnectionContext connection)
    {
        var input = connection.Transport.Input;
        using var idle = new TimeoutSource(IdleTimeout, clock, connection.ConnectionClosed);
        var partialMessageReportedAt = clock.GetTimestamp();
        while (true)
        {
            idle.Restart(IdleTimeout);
            var read = await input.ReadAsync(idle.Token);

            // Pause the idle timer. Waiting for space in this member's inbox does not mean that the peer is silent.
            idle.Restart(Timeout.InfiniteTimeSpan);
            var received = read.Buffer;
            var state = FrameReadStatus.Incomplete;
            while ((state = PeerFrameCodec.TryRead(ref received, out var payload)) == FrameReadStatus.Complete)
            {
                if (PeerMessageCodec.TryRead(payload) is not { } message)
                {
                    state = FrameReadStatus.Malformed;
                    break;
                }

                await host.HandleMessageAsync(peer, message);
            }

            if (state == FrameReadStatus.Malformed)
            {
                LogConnectionClosed(LogLevel.Information, peer.Value, "The peer sent a malformed frame.");
                return;
            }

            if (
                !received.IsEmpty
                && clock.GetElapsedTime(partialMessageReportedAt) >= PartialMessage.MinInterval
                && PeerFrameCodec.PeekPartialMessage(received) is { } partialMessage
            )
            {
                partialMessageReportedAt = clock.GetTimestamp();
                await host.HandleMessageAsync(peer, partialMessage);
            }

            input.AdvanceTo(received.Start, received.End);
            if (read.IsCompleted)
            {
                return;
            }
        }
    }

    [LoggerMessage(
        EventId = 3,
        Level = LogLevel.Warning,
        Message = "Rejected a peer connection from {Remote}: {Reason}"
    )]
    private partial void LogConnectionRejected(string? remote, string reason);

    [LoggerMessage(EventId = 4, Message = "Closed the connection from member {Peer}: {Reason}")]
    private partial void LogConnectionClosed(LogLevel level, int peer, string reason);

    [LoggerMessage(EventId = 5, Level = LogLevel.Debug, Message = "Peer handshake failed: {Reason}")]
    private partial void LogHandshakeFailed(string reason);

    private readonly record struct ConnectionKey(MemberId Peer, bool IsSnapshotTransfer);
}
