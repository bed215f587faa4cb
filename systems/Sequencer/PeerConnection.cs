using System.Net.Sockets;
using System.Threading.Channels;
using Ordo.Systems.Sequencer.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Sequencer;

/// <summary>Either end of the persistent connection between the sequencer and a server.</summary>
/// <param name="socket">A connected socket, which the caller closes.</param>
internal sealed class PeerConnection(Socket socket)
{
    private const int MaxQueuedMessages = 64;

    /// <summary>Creates a queue of outgoing messages. If it overflows, the sequencer's timeout repairs that.</summary>
    public static Channel<SequencerMessage> CreateOutbox() =>
        Channel.CreateBounded<SequencerMessage>(
            new BoundedChannelOptions(MaxQueuedMessages) { FullMode = BoundedChannelFullMode.DropOldest }
        );

    public async Task SendHandshakeAsync(CancellationToken cancellation) =>
        await socket.SendAsync(SequencerWireFormat.Handshake, cancellation);

    /// <summary>Returns false as soon as the peer sends anything else, or closes the connection.</summary>
    public async Task<bool> TryReceiveHandshakeAsync(CancellationToken cancellation)
    {
        var buffer = new byte[SequencerWireFormat.Handshake.Length];
        var length = 0;
        while (length < buffer.Length)
        {
            var count = await socket.ReceiveAsync(buffer.AsMemory(length), cancellation);
            length += count;
            if (count == 0 || !SequencerWireFormat.Handshake.Span.StartsWith(buffer.AsSpan(0, length)))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Sends and receives messages until the connection ends or carries an invalid frame.</summary>
    public async Task ExchangeMessagesAsync(
        ChannelReader<SequencerMessage> outbox,
        Func<SequencerMessage, CancellationToken, ValueTask> onMessage,
        CancellationToken cancellation
    )
    {
        try
        {
            socket.NoDelay = true;
            await using var stream = new NetworkStream(socket);
            await TaskGroup.RunUntilAnyEndsAsync(
                [
                    token => SendMessagesAsync(stream, outbox, token),
                    token => ReceiveMessagesAsync(stream, onMessage, token),
                ],
                cancellation
            );
        }
        catch (IOException)
        {
            // The connection has ended. The sequencer opens a new one.
        }
    }

    private static async Task SendMessagesAsync(
        NetworkStream stream,
        ChannelReader<SequencerMessage> outbox,
        CancellationToken cancellation
    )
    {
        while (true)
        {
            var message = await outbox.ReadAsync(cancellation);
            await stream.WriteAsync(SequencerWireFormat.Encode(message), cancellation);
        }
    }

    private static async Task ReceiveMessagesAsync(
        NetworkStream stream,
        Func<SequencerMessage, CancellationToken, ValueTask> onMessage,
        CancellationToken cancellation
    )
    {
        // Leave the caller first. Otherwise a peer that never pauses could hold up the listener's accept loop.
        await Task.Yield();
        var frame = new byte[SequencerWireFormat.FrameBytes];
        while (true)
        {
            await stream.ReadExactlyAsync(frame, cancellation);
            if (SequencerWireFormat.Decode(frame) is not { } message)
            {
                return;
            }

            await onMessage(message, cancellation);
        }
    }
}
