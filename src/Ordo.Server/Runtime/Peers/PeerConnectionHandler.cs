using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication.Wire;

namespace Ordo.Server.Runtime;

/// <summary>
/// The peer port: takes connections that other members dialed, and only reads from them after the greeting.
/// </summary>
/// <remarks>
/// Of each peer the newest connection counts: nobody may have told this side that the one before ended.
/// </remarks>
internal sealed partial class PeerConnectionHandler(
    IPeerHost host,
    ILogger<PeerConnectionHandler> log,
    TimeProvider time
) : ConnectionHandler
{
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10); // Many times the interval at which members tell their status.

    private readonly Lock _lock = new();
    private readonly Dictionary<MemberId, ConnectionContext> _connections = [];
    private readonly LogThrottle _rejectionLogThrottle = new(time);
    private IReadOnlyCollection<MemberId>? _allowedMembers; // Who may be connected; null for all.

    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        if (await AcceptHandshakeAsync(connection) is not { } peer)
        {
            return;
        }

        ReplaceConnection(peer, connection)
            ?.Abort(new ConnectionAbortedException("The peer has connected anew, or was removed."));
        try
        {
            await RunReceiveLoopAsync(peer, connection);
        }
        catch (Exception failure) when (IsDisconnect(failure))
        {
            LogConnectionClosed(peer.Value, failure.Message);
        }

        if (RemoveConnectionIfCurrent(peer, connection))
        {
            host.OnInboundConnectionClosed(peer);
        }
    }

    /// <summary>
    /// Ends the connections of those who do not belong to the cluster any more, or speak no TLS where that is needed.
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
                        !members.Contains(connection.Key)
                        || (requiresTls && connection.Value.Features.Get<ITlsConnectionFeature>() is null)
                    )
                    .Select(connection => connection.Value),
            ];
        }

        toClose.ForEach(connection =>
            connection.Abort(new ConnectionAbortedException("The peer is no member any more, or speaks no TLS."))
        );
    }

    private static bool IsDisconnect(Exception failure) =>
        failure is IOException or ConnectionResetException or ConnectionAbortedException or OperationCanceledException;

    /// <summary>
    /// Makes a connection the newest of its peer; gives the one that is to end, as a rule the one before.
    /// </summary>
    private ConnectionContext? ReplaceConnection(MemberId peer, ConnectionContext connection)
    {
        lock (_lock)
        {
            if (_allowedMembers?.Contains(peer) == false)
            {
                return connection; // It was removed since it has greeted.
            }

            _connections.Remove(peer, out var previous);
            _connections[peer] = connection;
            return previous;
        }
    }

    /// <summary>A connection has ended. Gives whether it was the newest of its peer.</summary>
    private bool RemoveConnectionIfCurrent(MemberId peer, ConnectionContext connection)
    {
        lock (_lock)
        {
            return _connections.TryGetValue(peer, out var current)
                && current == connection
                && _connections.Remove(peer);
        }
    }

    /// <summary>Exchanges greetings; null when the connection is of no use, which the other side was told.</summary>
    private async Task<MemberId?> AcceptHandshakeAsync(ConnectionContext connection)
    {
        using var timeout = new CancellationTokenSource(HandshakeTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed, timeout.Token);
        try
        {
            var firstFrame = await PeerLink.ReadFirstFrameAsync(connection.Transport.Input, linked.Token);
            if (firstFrame.State == FrameReadStatus.Incomplete)
            {
                LogHandshakeFailed("It ended before its greeting was whole.");
                return null;
            }

            var isAuthenticated = connection.Features.Get<ITlsConnectionFeature>() is not null;
            var (handshake, rejection) =
                host.RequiresTls && !isAuthenticated
                    ? (null, "The members of this cluster speak TLS only: set tls:ca, tls:certificate and tls:key.")
                    : HandshakeCodec.Read(firstFrame.Payload);
            var response = new ByteWriter();
            if (handshake is null)
            {
                ReportRejectedConnection(connection, rejection!);
                HandshakeCodec.WriteRejection(response, rejection!);
            }
            else
            {
                rejection = host.HandleHandshake(handshake with { ArrivedOverMutualTls = isAuthenticated });
                HandshakeCodec.Write(response, host.CreateOutgoingHandshake(handshake.From)); // Refused or not: members meet before their cluster is formed.
            }

            await connection.Transport.Output.WriteAsync(response.WrittenMemory, linked.Token);
            return rejection is null ? handshake!.From : null;
        }
        catch (Exception failure) when (IsDisconnect(failure))
        {
            LogHandshakeFailed(timeout.IsCancellationRequested ? "It did not greet in time." : failure.Message);
            return null;
        }
    }

    /// <summary>Whatever dials here again and again fills no log.</summary>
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

    private async Task RunReceiveLoopAsync(MemberId peer, ConnectionContext connection)
    {
        var input = connection.Transport.Input;
        using var idle = new CancellationTokenSource(IdleTimeout, time);
        await using var closed = connection.ConnectionClosed.UnsafeRegister(
            static idle => ((CancellationTokenSource)idle!).Cancel(),
            idle
        );
        while (true)
        {
            idle.CancelAfter(IdleTimeout);
            var read = await input.ReadAsync(idle.Token);
            idle.CancelAfter(Timeout.InfiniteTimeSpan); // While the member is behind, it is not the peer that is silent.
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
                LogConnectionClosed(peer.Value, "It sent bytes that are no frame of the peer protocol.");
                return;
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
        Message = "Refused a peer connection from {Remote}: {Reason}"
    )]
    private partial void LogConnectionRejected(string? remote, string reason);

    [LoggerMessage(
        EventId = 4,
        Level = LogLevel.Information,
        Message = "The connection of member {Peer} ended: {Reason}"
    )]
    private partial void LogConnectionClosed(int peer, string reason);

    [LoggerMessage(
        EventId = 5,
        Level = LogLevel.Debug,
        Message = "A peer connection ended before it was of use: {Reason}"
    )]
    private partial void LogHandshakeFailed(string reason);
}
