using System.Buffers.Binary;
using System.Net.Sockets;
using System.Threading.Channels;
using Ordo.Primitives;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Shared.Peers;

/// <summary>Either end of one TCP connection between two nodes.</summary>
/// <remarks>
/// Messages arrive in order and without gaps. If one is lost, the connection ends, and all later ones are lost too. On
/// the wire, a message is preceded by its length as a 32-bit little-endian number.
/// </remarks>
internal sealed class PeerConnection<TMessage>(PeerOptions<TMessage> options)
{
    public const int MaxMessageBytes = 256 * 1024;
    public const int MaxQueuedMessages = 64 * 1024;

    private const int WriteBatchBytes = 64 * 1024;

    private static readonly TimeSpan MaxUnacknowledgedTime = TimeSpan.FromSeconds(10);

    private readonly Channel<TMessage> _sendQueue = Channel.CreateBounded<TMessage>(MaxQueuedMessages);
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Queues a message. A full queue closes the connection, because a dropped message is a gap.</summary>
    public void Send(TMessage message)
    {
        if (!_sendQueue.Writer.TryWrite(message) && !_closed.Task.IsCompleted)
        {
            options.ReportError($"Closed a connection, because its peer has not read {MaxQueuedMessages} messages.");
            Close();
        }
    }

    /// <summary>Ends <see cref="ExchangeMessagesAsync"/>, and drops all messages that are sent from now on.</summary>
    public void Close()
    {
        _sendQueue.Writer.TryComplete();
        _closed.TrySetResult();
    }

    public async Task WaitForQueuedMessageAsync(CancellationToken cancellation) =>
        await _sendQueue.Reader.WaitToReadAsync(cancellation);

    /// <summary>Sends and receives until <see cref="Close"/> is called or an invalid message arrives.</summary>
    /// <exception cref="IOException">The connection broke, or the other end closed it.</exception>
    public async Task ExchangeMessagesAsync(
        NetworkStream stream,
        Func<TMessage, CancellationToken, ValueTask> onMessage,
        CancellationToken cancellation
    )
    {
        stream.Socket.NoDelay = true;
        stream.Socket.LimitUnacknowledgedTime(MaxUnacknowledgedTime);
        var remoteAddress = stream.Socket.RemoteEndPoint;
        await using var input = new BufferedStream(stream);
        try
        {
            await TaskGroup.RunUntilAnyEndsAsync(
                [
                    _closed.Task.WaitAsync,
                    token => SendMessagesAsync(stream, token),
                    token => ReceiveMessagesAsync(input, onMessage, token),
                ],
                cancellation
            );
        }
        catch (FormatException error)
        {
            options.ReportError($"Received an invalid message from {remoteAddress}. {error.Message}");
        }
    }

    private async Task SendMessagesAsync(NetworkStream output, CancellationToken cancellation)
    {
        var batch = new ByteWriter();
        while (await _sendQueue.Reader.WaitToReadAsync(cancellation))
        {
            batch.Clear();
            while (batch.Length < WriteBatchBytes && _sendQueue.Reader.TryRead(out var message))
            {
                var body = options.Encode(message);
                batch.WriteUInt32((uint)body.Length);
                batch.WriteBytes(body);
            }

            await output.WriteAsync(batch.WrittenMemory, cancellation);
        }
    }

    private async Task ReceiveMessagesAsync(
        BufferedStream input,
        Func<TMessage, CancellationToken, ValueTask> onMessage,
        CancellationToken cancellation
    )
    {
        var header = new byte[sizeof(uint)];
        while (true)
        {
            await input.ReadExactlyAsync(header, cancellation);
            var length = BinaryPrimitives.ReadUInt32LittleEndian(header);
            if (length > MaxMessageBytes)
            {
                throw new FormatException($"It has {length} bytes, but the limit is {MaxMessageBytes}.");
            }

            var body = new byte[length];
            await input.ReadExactlyAsync(body, cancellation);
            await onMessage(options.Decode(body), cancellation);
        }
    }
}
