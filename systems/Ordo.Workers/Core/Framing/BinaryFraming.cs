using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Ordo.Primitives;

namespace Ordo.Workers.Core.Framing;

/// <summary>Reads requests as unsigned 32-bit big-endian integers (<c>--binary</c>).</summary>
internal sealed class BinaryFraming : IRequestFraming
{
    private const int RequestSize = sizeof(uint);

    private readonly byte[] _pendingBytes = new byte[RequestSize];
    private readonly Queue<PrimeRequest> _requests = new();
    private int _pendingLength;

    public Instant PendingRequestIdleDeadline => Instant.DistantFuture;

    public void AppendBytes(ReadOnlySpan<byte> bytes, Instant now)
    {
        foreach (var value in bytes)
        {
            _pendingBytes[_pendingLength++] = value;
            if (_pendingLength == RequestSize)
            {
                _requests.Enqueue(new PrimeRequest(BinaryPrimitives.ReadUInt32BigEndian(_pendingBytes)));
                _pendingLength = 0;
            }
        }
    }

    public void Tick(Instant now)
    {
        // Requests have a fixed length, so no timeout is needed to detect their end.
    }

    public void CompleteInput()
    {
        if (_pendingLength > 0)
        {
            _requests.Enqueue(PrimeRequest.Invalid);
            _pendingLength = 0;
        }
    }

    public bool TryDequeueRequest([NotNullWhen(true)] out PrimeRequest? request) => _requests.TryDequeue(out request);
}
