using System.Net.WebSockets;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Threading.Channels;

namespace Ordo.Olympics.Api;

/// <summary>A WebSocket connection to another Ordo front end. It is never reopened after it has broken.</summary>
internal sealed class OrderLink : IOrderLink
{
    private const int MaxQueuedBatches = 10_000;
    private const int MostBytes = 16 << 20; // Far more than accumulates before a silent front-end is evicted.
    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(1);

    /// <summary>How long a front-end may take to accept the connection or to answer a ping.</summary>
    private static readonly TimeSpan SilentFor = TimeSpan.FromSeconds(4);

    private readonly Channel<byte[]> _frames = Channel.CreateBounded<byte[]>(MaxQueuedBatches);
    private readonly CancellationTokenSource _stop;
    private volatile bool _isBroken;

    public OrderLink(Uri other, CancellationToken stop)
    {
        _stop = CancellationTokenSource.CreateLinkedTokenSource(stop);
        _ = RunAsync(other, _stop.Token);
    }

    public bool IsBroken => _isBroken;

    public void Send(IReadOnlyList<OrderFrame> frames)
    {
        if (_isBroken || !_frames.Writer.TryWrite(JsonSerializer.SerializeToUtf8Bytes(frames)))
        {
            _isBroken = true;
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    /// <summary>Gives what the other side sends until the connection ends.</summary>
    public static async IAsyncEnumerable<List<OrderFrame>> ReadAsync(
        WebSocket socket,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        var buffer = new MemoryStream();
        var part = new byte[16 * 1024];
        while (buffer.Length < MostBytes)
        {
            ValueWebSocketReceiveResult received;
            try
            {
                received = await socket.ReceiveAsync(part.AsMemory(), stop);
            }
            catch (Exception failure) when (failure is WebSocketException or OperationCanceledException)
            {
                yield break;
            }

            if (received.MessageType == WebSocketMessageType.Close)
            {
                yield break;
            }

            buffer.Write(part, 0, received.Count);
            if (received.EndOfMessage)
            {
                yield return JsonSerializer.Deserialize<List<OrderFrame>>(
                    buffer.GetBuffer().AsSpan(0, (int)buffer.Length)
                ) ?? [];
                buffer.SetLength(0);
            }
        }
    }

    private async Task RunAsync(Uri other, CancellationToken stop)
    {
        try
        {
            using var socket = new ClientWebSocket();
            socket.Options.Proxy = null;
            socket.Options.KeepAliveInterval = PingInterval;
            socket.Options.KeepAliveTimeout = SilentFor;
            await socket.ConnectAsync(other, stop).WaitAsync(SilentFor, stop);
            var ended = socket.ReceiveAsync(new byte[1].AsMemory(), stop).AsTask(); // Nothing comes; but only who reads sees the end.
            await await Task.WhenAny(ended, SendAllAsync(socket, stop));
        }
        catch (Exception failure) when (failure is WebSocketException or OperationCanceledException or TimeoutException)
        {
            // Told by the property.
        }
        finally
        {
            _isBroken = true;
        }
    }

    private async Task SendAllAsync(WebSocket socket, CancellationToken stop)
    {
        await foreach (var frame in _frames.Reader.ReadAllAsync(stop))
        {
            await socket.SendAsync(frame.AsMemory(), WebSocketMessageType.Text, endOfMessage: true, stop);
        }
    }
}
