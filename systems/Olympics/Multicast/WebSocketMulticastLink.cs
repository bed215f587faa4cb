using System.Net.WebSockets;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Threading.Channels;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Olympics.Multicast;

/// <summary>A multicast message, and the number of the view in which it was sent.</summary>
internal sealed record MulticastFrame(long View, GroupMessage Message);

/// <summary>A FIFO connection to another front end. It is never reopened after it has broken.</summary>
internal sealed class WebSocketMulticastLink : IDisposable
{
    private const int MaxQueuedBatches = 10_000;

    // The maximum size of one WebSocket message, in bytes. Batches grow while a front end is unresponsive, but the
    // group removes that front end long before they reach this size.
    private const int MaxMessageBytes = 16 << 20;
    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(1);

    /// <summary>How long a front end may take to accept the connection or to answer a ping.</summary>
    private static readonly TimeSpan PeerTimeout = TimeSpan.FromSeconds(4);

    private readonly Channel<byte[]> _sendQueue = Channel.CreateBounded<byte[]>(MaxQueuedBatches);
    private readonly CancellationTokenSource _stopTokenSource;
    private volatile bool _isBroken;

    public WebSocketMulticastLink(Uri peerUri, CancellationToken stop)
    {
        _stopTokenSource = CancellationTokenSource.CreateLinkedTokenSource(stop);
        _ = ConnectAndSendUntilClosedAsync(peerUri, _stopTokenSource.Token);
    }

    /// <summary>Whether a message may have been lost. The other front end must then leave the group.</summary>
    public bool IsBroken => _isBroken;

    public void Send(IReadOnlyList<MulticastFrame> frames)
    {
        if (_isBroken || !_sendQueue.Writer.TryWrite(JsonSerializer.SerializeToUtf8Bytes(frames)))
        {
            _isBroken = true;
        }
    }

    public void Dispose()
    {
        _stopTokenSource.Cancel();
        _stopTokenSource.Dispose();
    }

    /// <summary>Yields the batches that the peer sends, until the connection closes.</summary>
    public static async IAsyncEnumerable<List<MulticastFrame>> ReadFramesAsync(
        WebSocket socket,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        var buffer = new MemoryStream();
        var chunk = new byte[16 * 1024];
        while (buffer.Length < MaxMessageBytes)
        {
            ValueWebSocketReceiveResult received;
            try
            {
                received = await socket.ReceiveAsync(chunk.AsMemory(), stop);
            }
            catch (Exception failure) when (failure is WebSocketException or OperationCanceledException)
            {
                yield break;
            }

            if (received.MessageType == WebSocketMessageType.Close)
            {
                yield break;
            }

            buffer.Write(chunk, 0, received.Count);
            if (received.EndOfMessage)
            {
                MessageCounter.Increment();
                yield return JsonSerializer.Deserialize<List<MulticastFrame>>(
                    buffer.GetBuffer().AsSpan(0, (int)buffer.Length)
                ) ?? [];
                buffer.SetLength(0);
            }
        }
    }

    private async Task ConnectAndSendUntilClosedAsync(Uri peerUri, CancellationToken stop)
    {
        try
        {
            using var socket = new ClientWebSocket();
            socket.Options.Proxy = null;
            socket.Options.KeepAliveInterval = PingInterval;
            socket.Options.KeepAliveTimeout = PeerTimeout;
            await socket.ConnectAsync(peerUri, stop).WaitAsync(PeerTimeout, stop);
            // The peer sends no data, but a pending read is required to detect that the connection has closed.
            var closed = socket.ReceiveAsync(new byte[1].AsMemory(), stop).AsTask();
            await await Task.WhenAny(closed, RunSendLoopAsync(socket, stop));
        }
        catch (Exception failure) when (failure is WebSocketException or OperationCanceledException or TimeoutException)
        {
            // The exception is not rethrown. The finally block sets IsBroken, which the multicast loop checks.
        }
        finally
        {
            _isBroken = true;
        }
    }

    private async Task RunSendLoopAsync(WebSocket socket, CancellationToken stop)
    {
        await foreach (var frame in _sendQueue.Reader.ReadAllAsync(stop))
        {
            MessageCounter.Increment();
            await socket.SendAsync(frame.AsMemory(), WebSocketMessageType.Text, endOfMessage: true, stop);
        }
    }
}
