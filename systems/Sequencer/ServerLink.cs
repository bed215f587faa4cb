using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Ordo.Systems.Sequencer.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Sequencer;

/// <summary>Keeps the sequencer connected to one server. After a failure, the next message reconnects.</summary>
internal sealed class ServerLink(IPEndPoint server, NodeEventLoop<SequencerMessage> loop, Action<string> print)
{
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    private readonly Channel<SequencerMessage> _outbox = PeerConnection.CreateOutbox();
    private readonly Address _serverAddress = Address.ForNode(server.Port);
    private bool _hasReportedRejection;

    public void Send(SequencerMessage message) => _outbox.Writer.TryWrite(message);

    public async Task RunAsync(CancellationToken stop)
    {
        while (await _outbox.Reader.WaitToReadAsync(stop))
        {
            try
            {
                await RunConnectionAsync(stop);
            }
            catch (Exception error) when (error is SocketException or OperationCanceledException)
            {
                stop.ThrowIfCancellationRequested();
            }

            while (_outbox.Reader.TryRead(out _))
            {
                // Discard the queued messages. The sequencer asks for the server's position and resends from there.
            }

            await loop.PostDisconnectAsync(_serverAddress, stop);
        }
    }

    private async Task RunConnectionAsync(CancellationToken stop)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(HandshakeTimeout);
        using var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server, timeout.Token);
        var connection = new PeerConnection(socket);
        await connection.SendHandshakeAsync(timeout.Token);
        if (await connection.TryReceiveHandshakeAsync(timeout.Token))
        {
            _hasReportedRejection = false;
            await connection.ExchangeMessagesAsync(_outbox.Reader, OnMessageAsync, stop);
        }
        else if (!_hasReportedRejection)
        {
            _hasReportedRejection = true;
            print(
                $"Rejected the server at {server}, because it did not return Ordo's handshake. The original "
                    + $"server is not supported. Use 'ordo systems sequencer server {server}'."
            );
        }
    }

    private ValueTask OnMessageAsync(SequencerMessage message, CancellationToken cancellation) =>
        message.Kind == SequencerMessageKind.Acknowledgment
            ? loop.PostMessageAsync(_serverAddress, message, cancellation)
            : throw new IOException($"A server cannot send {message}.");
}
