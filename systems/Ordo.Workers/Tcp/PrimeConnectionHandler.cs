using System.Buffers;
using System.Net.Sockets;
using Ordo.Primitives;
using Ordo.Workers.Core.Framing;

namespace Ordo.Workers.Tcp;

/// <summary>
/// One client and the worker that serves it: one send answers everything that one piece of bytes completes.
/// </summary>
internal sealed class PrimeConnectionHandler(Socket client, IRequestFraming framing, PrimeResponseFormat format)
{
    /// <summary>What is received at once, and about what is sent at once: some thousand requests.</summary>
    private const int BufferSize = 16 * 1024;

    private readonly byte[] _receiveBuffer = new byte[BufferSize];
    private readonly ArrayBufferWriter<byte> _responseBuffer = new(BufferSize + PrimeResponseWriter.MaxResponseLength);

    private static Instant Now => new(TimeProvider.System.GetElapsedTime(0).Ticks / TimeSpan.TicksPerMicrosecond);

    /// <summary>
    /// Answers until the client sends no more, or until the stop, with which the socket is shut down.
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

    /// <summary>Waits for bytes, or for the moment at which their absence means something.</summary>
    /// <returns>False at the end of the connection.</returns>
    private bool ReceiveRequests()
    {
        if (framing.PendingRequestIdleDeadline != Instant.DistantFuture && !WaitForData())
        {
            framing.Tick(Now);
            return true;
        }

        var length = client.Receive(_receiveBuffer);
        if (length == 0)
        {
            framing.CompleteInput();
            return false;
        }

        framing.AppendBytes(_receiveBuffer.AsSpan(0, length), Now);
        return true;
    }

    /// <summary>
    /// Whether something comes until the framing's deadline, rounded up to milliseconds so that none is spent spinning.
    /// </summary>
    private bool WaitForData()
    {
        var milliseconds = Math.Max(0, Math.Ceiling((framing.PendingRequestIdleDeadline - Now).TotalMilliseconds));
        return client.Poll(TimeSpan.FromMilliseconds(milliseconds), SelectMode.SelectRead);
    }

    private void ProcessRequests(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested && framing.TryDequeueRequest(out var request))
        {
            PrimeResponseWriter.TestPrimalityAndWrite(request, format, _responseBuffer);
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
