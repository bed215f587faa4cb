using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Shared.Peers;

/// <summary>Sends a node's messages to the <see cref="PeerListener{TMessage}"/> of one peer.</summary>
/// <remarks>
/// The first message opens a connection. If that fails, or the connection breaks later, the dialer discards the queued
/// messages and notifies the node. The next message opens a new connection. The dialer never resends a message.
/// </remarks>
internal sealed class PeerDialer<TMessage>(PeerOptions<TMessage> options, int peer, HostAndPort address)
{
    private volatile PeerConnection<TMessage> _connection = new(options);
    private bool _hasReportedRejection;

    public void Send(TMessage message) => _connection.Send(message);

    /// <summary>Sends messages, and posts the peer's replies and all disconnects, until canceled.</summary>
    public async Task RunAsync(NodeEventLoop<TMessage> loop, CancellationToken stop)
    {
        while (true)
        {
            await _connection.WaitForQueuedMessageAsync(stop);
            try
            {
                await RunConnectionAsync(loop, stop);
            }
            catch (Exception error) when (error is IOException or SocketException or OperationCanceledException)
            {
                stop.ThrowIfCancellationRequested();
            }

            // Replace the connection first. Otherwise the node's reaction to the disconnect could be lost unnoticed.
            _connection = new PeerConnection<TMessage>(options);
            await loop.PostDisconnectAsync(Address.ForNode(peer), stop);
        }
    }

    private async Task RunConnectionAsync(NodeEventLoop<TMessage> loop, CancellationToken stop)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(PeerHandshake.Timeout);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(address.Host, address.Port, timeout.Token);
        await using var stream = new NetworkStream(socket);
        var response = await ExchangeHandshakeAsync(stream, timeout.Token);
        if (response == PeerHandshake.Accepted)
        {
            _hasReportedRejection = false;
            await _connection.ExchangeMessagesAsync(
                stream,
                (message, token) => loop.PostMessageAsync(Address.ForNode(peer), message, token),
                stop
            );
        }
        else if (!_hasReportedRejection)
        {
            _hasReportedRejection = true;
            var reason =
                response == PeerHandshake.Rejected
                    ? "its settings differ. Start all servers with the same configuration file and options."
                    : $"it did not return Ordo's handshake. {options.ForeignPeerAdvice}";
            options.ReportError($"Rejected the server at {address}, because {reason}");
        }
    }

    private async Task<string?> ExchangeHandshakeAsync(NetworkStream stream, CancellationToken cancellation)
    {
        var request = PeerHandshake.FormatRequest(options.ProtocolName, options.OwnNumber, peer);
        await PeerHandshake.WriteLineAsync(stream, request, cancellation);
        try
        {
            return await PeerHandshake.ReadLineAsync(stream, cancellation);
        }
        catch (EndOfStreamException)
        {
            return null; // An original server may close the connection, because it cannot parse the request.
        }
    }
}
