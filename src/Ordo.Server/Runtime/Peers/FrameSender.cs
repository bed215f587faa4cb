using Ordo.Primitives;
using Ordo.Replication.Wire;

namespace Ordo.Server.Runtime;

/// <summary>
/// Sends messages over one connection: what gathers while a send is under way goes with the next one.
/// </summary>
/// <remarks>
/// A send that the socket has room for is over when <see cref="Flush"/> returns, without another thread.
/// </remarks>
internal sealed class FrameSender(Stream stream, MemberMetrics metrics, CancellationTokenSource connectionClosed)
{
    private const int MaxPendingBytes = 32 * 1024 * 1024; // What the order keeps under way to a follower. More is dropped.
    private const int MaxRetainedBufferBytes = 4 * 1024 * 1024; // Pieces of a snapshot fit. A larger buffer is not kept for the next messages.

    private readonly Lock _lock = new();
    private ByteWriter _pendingBuffer = new(64 * 1024);
    private ByteWriter _sendBuffer = new(64 * 1024);
    private Task _sendTask = Task.CompletedTask;
    private int _pendingFrameCount;
    private bool _isSending;
    private bool _isClosed;

    /// <summary>Why the connection can take no more, when it was a send that failed.</summary>
    public Exception? SendError { get; private set; }

    public void Enqueue(PeerMessage message)
    {
        lock (_lock)
        {
            if (_pendingBuffer.Length < MaxPendingBytes && !_isClosed)
            {
                PeerFrameCodec.Write(_pendingBuffer, message);
                _pendingFrameCount++;
            }
        }
    }

    /// <summary>Sends what was added, unless a send is under way that will.</summary>
    public void Flush()
    {
        lock (_lock)
        {
            if (_isSending || _pendingFrameCount == 0 || _isClosed)
            {
                return;
            }

            _isSending = true;
            _sendTask = SendPendingFramesAsync();
        }
    }

    /// <summary>
    /// Takes no more, and waits until no send is under way. The token is cancelled before, or the send might not end.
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
            while (SwapBuffers() is var (bytes, frames))
            {
                await stream.WriteAsync(bytes, connectionClosed.Token);
                metrics.RecordFramesSent(frames, bytes.Length);
            }
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            SendError = failure;
            await connectionClosed.CancelAsync(); // Nothing is sent any more: this object goes with its connection.
        }
    }

    private (ReadOnlyMemory<byte> Bytes, int Frames)? SwapBuffers()
    {
        lock (_lock)
        {
            _sendBuffer = _sendBuffer.Length > MaxRetainedBufferBytes ? new ByteWriter(64 * 1024) : _sendBuffer;
            _sendBuffer.Clear();
            (_sendBuffer, _pendingBuffer) = (_pendingBuffer, _sendBuffer);
            var frames = _pendingFrameCount;
            _pendingFrameCount = 0;
            _isSending = frames > 0;
            return _isSending ? (_sendBuffer.WrittenMemory, frames) : null;
        }
    }
}
