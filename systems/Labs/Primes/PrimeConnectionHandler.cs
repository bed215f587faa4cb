using System.Buffers;
using System.Net.Sockets;
using System.Text;
using Ordo.Primitives;
using Ordo.Systems.Labs.Primes.Core;

namespace Ordo.Systems.Labs.Primes;

/// <summary>
/// Serves one connection on a worker thread. It batches the responses to requests that arrive together.
/// </summary>
internal sealed class PrimeConnectionHandler(Socket client)
{
    private const int BufferSize = 16 * 1024;

    private readonly TextFraming _framing = new();
    private readonly byte[] _receiveBuffer = new byte[BufferSize];
    private readonly ArrayBufferWriter<byte> _responseBuffer = new(BufferSize);

    private static Instant Now => new(TimeProvider.System.GetElapsedTime(0).Ticks / TimeSpan.TicksPerMicrosecond);

    /// <summary>
    /// Serves requests until the stream ends or the server stops. To interrupt a blocked read, the caller must also
    /// shut down the socket.
    /// </summary>
    /// <exception cref="SocketException">The connection broke.</exception>
    public void Run(CancellationToken stop)
    {
        bool isOpen;
        do
        {
            isOpen = ReceiveRequests();
            ProcessRequests(stop);
        } while (isOpen && !stop.IsCancellationRequested);
    }

    /// <summary>
    /// Waits for data. If the client pauses long enough, the bytes received so far count as a complete request.
    /// </summary>
    /// <returns>False at the end of the connection.</returns>
    private bool ReceiveRequests()
    {
        if (_framing.PendingRequestIdleDeadline != Instant.DistantFuture && !WaitForData())
        {
            _framing.Tick(Now);
            return true;
        }

        var length = client.Receive(_receiveBuffer);
        if (length == 0)
        {
            _framing.CompleteInput();
            return false;
        }

        _framing.AppendBytes(_receiveBuffer.AsSpan(0, length), Now);
        return true;
    }

    /// <summary>
    /// Returns whether data arrives before <see cref="TextFraming.PendingRequestIdleDeadline"/>. The wait is
    /// rounded up to whole milliseconds, because returning early would cause a busy loop.
    /// </summary>
    private bool WaitForData()
    {
        var milliseconds = Math.Max(0, Math.Ceiling((_framing.PendingRequestIdleDeadline - Now).TotalMilliseconds));
        return client.Poll(TimeSpan.FromMilliseconds(milliseconds), SelectMode.SelectRead);
    }

    private void ProcessRequests(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested && _framing.TryDequeueRequest(out var request))
        {
            Encoding.ASCII.GetBytes(PrimeResponse.For(request), _responseBuffer);
            if (_responseBuffer.WrittenCount >= BufferSize)
            {
                FlushResponses();
            }
        }

        FlushResponses();
    }

    private void FlushResponses()
    {
        for (var remaining = _responseBuffer.WrittenSpan; !remaining.IsEmpty; )
        {
            remaining = remaining[client.Send(remaining)..];
        }

        _responseBuffer.ResetWrittenCount();
    }
}
