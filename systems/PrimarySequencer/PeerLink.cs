using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Ordo.Primitives;
using Ordo.Systems.PrimarySequencer.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.PrimarySequencer;

/// <summary>Sends one server's messages to another server, in order, over a persistent TCP connection.</summary>
/// <remarks>
/// The link does not wait for responses, which arrive through the peer's own link. It never resends a message. It
/// reports a broken connection to the node, whose protocol recovers from the loss, and reconnects for the next message.
/// </remarks>
internal sealed class PeerLink(
    int peer,
    IPEndPoint address,
    PeerHandshake handshake,
    IdServerNodeSettings settings,
    ServerLogger log
)
{
    private const int MaxQueuedMessages = 16_384;
    private const int MaxBytesPerWrite = 64 * 1024;

    private readonly Channel<Message> _sendQueue = Channel.CreateBounded<Message>(MaxQueuedMessages);
    private bool _hasLoggedRejection;

    /// <summary>Queues a message. If the queue is full, the message is lost.</summary>
    public void Send(Message message) => _sendQueue.Writer.TryWrite(message);

    public async Task RunAsync(NodeEventLoop<Message> loop, CancellationToken stop)
    {
        while (await _sendQueue.Reader.WaitToReadAsync(stop))
        {
            try
            {
                await RunConnectionAsync(stop);
            }
            catch (Exception error) when (error is IOException or SocketException or OperationCanceledException)
            {
                stop.ThrowIfCancellationRequested();
            }

            while (_sendQueue.Reader.TryRead(out _))
            {
                // The waiting messages are lost together with the connection.
            }

            await loop.PostDisconnectAsync(Address.ForNode(peer), stop);
        }
    }

    private async Task RunConnectionAsync(CancellationToken stop)
    {
        using var handshakeTimeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        handshakeTimeout.CancelAfter(settings.FailureTimeout);
        using var client = new TcpClient(address.AddressFamily) { NoDelay = true };
        await client.ConnectAsync(address, handshakeTimeout.Token);
        var stream = client.GetStream();
        await stream.WriteAsync(handshake.Encode(), handshakeTimeout.Token);
        var line = await PeerHandshake.ReadLineAsync(PipeReader.Create(stream), handshakeTimeout.Token);
        if (handshake.IdentifyPeer(line) != peer)
        {
            LogRejectionOnce(line);
            return;
        }

        _hasLoggedRejection = false;
        await TaskGroup.RunUntilAnyEndsAsync(
            [
                cancellation => SendMessagesAsync(stream, cancellation),
                cancellation => WaitUntilClosedAsync(stream, cancellation),
            ],
            stop
        );
    }

    private async Task SendMessagesAsync(NetworkStream stream, CancellationToken cancellation)
    {
        var frames = new ByteWriter();
        while (await _sendQueue.Reader.WaitToReadAsync(cancellation))
        {
            frames.Clear();
            while (frames.Length < MaxBytesPerWrite && _sendQueue.Reader.TryRead(out var message))
            {
                PeerMessageCodec.WriteFrame(frames, message);
            }

            await stream.WriteAsync(frames.WrittenMemory, cancellation);
        }
    }

    /// <summary>The peer sends nothing after its handshake, but a pending read detects its crash at once.</summary>
    private static Task WaitUntilClosedAsync(NetworkStream stream, CancellationToken cancellation) =>
        stream.CopyToAsync(Stream.Null, bufferSize: 1, cancellation);

    private void LogRejectionOnce(string line)
    {
        if (_hasLoggedRejection)
        {
            return;
        }

        _hasLoggedRejection = true;
        var reason = PeerHandshake.IsForeign(line)
            ? $"It is not an Ordo server. Replace it with 'ordo systems primary server {peer}'."
            : "Its settings differ. Start all servers with the same configuration file and the same --protocol.";
        log.Error($"Server {settings.ServerNumber} rejected the peer at {address}. {reason}");
    }
}
