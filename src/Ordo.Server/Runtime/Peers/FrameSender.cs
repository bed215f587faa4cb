using Ordo.Primitives;
using Ordo.Replication.Wire;

namespace Ordo.Server.Runtime;

/// <summary>
/// Sends messages over one connection. Messages that are queued during a write are batched into the next write.
/// </summary>
/// <remarks>
/// If the socket buffer has enough space, the write completes synchronously within <see cref="Flush"/>.
/// </remarks>
internal sealed class FrameSender(Stream stream, MemberMetrics metrics, CancellationTokenSource connectionClosed)
{
    /// <summary>
    /// The most bytes that may wait to be sent. This is enough for all data that Raft keeps in flight to one follower.
    /// Messages beyond the limit are dropped.
    /// </summary>
    private const int MaxPendingBytes = 32 * 1024 * 1024;

    /// <summary>The largest buffer that is reused. It holds several entries of the largest size.</summary>
    private const int MaxRetainedBufferBytes = 4 * 1024 * 1024;

    private readonly Lock _lock = new();
    private ByteWriter _pendingBuffer = new(64 * 1024);
    private ByteWriter _sendBuffer = new(64 * 1024);
    private Task _sendTask = Task.CompletedTask;
    private bool _isSending;
    private bool _isClosed;

    /// <summary>The error of the write that ended the connection, or null if no write has failed.</summary>
    public Exception? SendError { get; private set; }

    public void Enqueue(PeerMessage message)
    {
        lock (_lock)
        {
            if (_pendingBuffer.Length < MaxPendingBytes && !_isClosed)
            {
                PeerFrameCodec.Write(_pendingBuffer, message);
            }
        }
    }

    /// <summary>Starts to send the queued messages. If a write is in progress, they follow it automatically.</summary>
    public void Flush()
    {
        lock (_lock)
        {
            if (_isSending || _pendingBuffer.WrittenMemory.IsEmpty || _isClosed)
            {
                return;
            }

            _isSending = true;
            _sendTask = SendPendingFramesAsync();
        }
    }

    /// <summary>
    /// Stops accepting messages and waits for the current write. Cancel the connection's token first, because the write
    /// might otherwise never complete.
    /// </summary>
    public Task CloseAsync()
    {
        lock (_lock)
        {
            _isClosed = true;
            return _sendTask;
        }
    }

    private async Task SendPendingFramesAsync()
    {
        try
        {
            while (SwapBuffers() is { IsEmpty: false } bytes)
            {
                await stream.WriteAsync(bytes, connectionClosed.Token);
                metrics.RecordPeerBytesSent(bytes.Length);
            }
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            SendError = failure;
            await connectionClosed.CancelAsync(); // The next connection gets a new sender.
        }
    }

    private ReadOnlyMemory<byte> SwapBuffers()
    {
        lock (_lock)
        {
            _sendBuffer = _sendBuffer.Length > MaxRetainedBufferBytes ? new ByteWriter(64 * 1024) : _sendBuffer;
            _sendBuffer.Clear();
            (_sendBuffer, _pendingBuffer) = (_pendingBuffer, _sendBuffer);
            _isSending = !_sendBuffer.WrittenMemory.IsEmpty;
            return _sendBuffer.WrittenMemory;
        }
    }
}
