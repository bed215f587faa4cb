using Ordo.Primitives;
using Ordo.Replication.Wire;

namespace Ordo.Server.Runtime;

/// <summary>
/// Sends messages over one connection: what gathers while a send is under way goes with the next one.
/// </summary>
/// <remarks>
/// A send that the socket has room for is over when <see cref="Flush"/> returns, without another thread.
/// </remarks>
internal sealed class FrameSender(Stream stream, MemberMetrics metrics, CancellationTokenSource ended)
{
    private const int MaxGatheredBytes = 32 * 1024 * 1024; // What the order keeps under way to a follower. More is dropped.
    private const int MaxKeptBytes = 4 * 1024 * 1024; // Pieces of a snapshot fit. A larger buffer is not kept for the next messages.

    private readonly Lock _lock = new();
    private ByteWriter _gathered = new(64 * 1024);
    private ByteWriter _leaving = new(64 * 1024);
    private Task _sending = Task.CompletedTask;
    private int _frames;
    private bool _sends;
    private bool _closed;

    /// <summary>Why the connection can take no more, when it was a send that failed.</summary>
    public Exception? Failure { get; private set; }

    public void Add(PeerMessage message)
    {
        lock (_lock)
        {
            if (_gathered.Length < MaxGatheredBytes && !_closed)
            {
                FrameCodec.Write(_gathered, message);
                _frames++;
            }
        }
    }

    /// <summary>Sends what was added, unless a send is under way that will.</summary>
    public void Flush()
    {
        lock (_lock)
        {
            if (_sends || _frames == 0 || _closed)
            {
                return;
            }

            _sends = true;
            _sending = SendAsync();
        }
    }

    /// <summary>
    /// Takes no more, and waits until no send is under way. The token is cancelled before, or the send might not end.
    /// </summary>
    public Task CloseAsync()
    {
        lock (_lock)
        {
            _closed = true;
            return _sending;
        }
    }

    private async Task SendAsync()
    {
        try
        {
            while (TakeGathered() is var (bytes, frames))
            {
                await stream.WriteAsync(bytes, ended.Token);
                metrics.Sent(frames, bytes.Length);
            }
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            Failure = failure;
            await ended.CancelAsync(); // Nothing is sent any more: this object goes with its connection.
        }
    }

    private (ReadOnlyMemory<byte> Bytes, int Frames)? TakeGathered()
    {
        lock (_lock)
        {
            _leaving = _leaving.Length > MaxKeptBytes ? new ByteWriter(64 * 1024) : _leaving;
            _leaving.Clear();
            (_leaving, _gathered) = (_gathered, _leaving);
            var frames = _frames;
            _frames = 0;
            _sends = frames > 0;
            return _sends ? (_leaving.WrittenMemory, frames) : null;
        }
    }
}
