using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Ordo.Primitives;

namespace Ordo.Workers.Core.Framing;

/// <summary>Numbers as four bytes each, the highest first, without a sign (<c>--binary</c>).</summary>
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
        // Four bytes are a request whenever they come.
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
