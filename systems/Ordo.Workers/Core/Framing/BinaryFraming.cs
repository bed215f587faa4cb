using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Ordo.Primitives;

namespace Ordo.Workers.Core.Framing;

/// <summary>Numbers as four bytes each, the highest first, without a sign (<c>--binary</c>).</summary>
internal sealed class BinaryFraming : IRequestFraming
{
    private const int Size = sizeof(uint);

    private readonly byte[] _pending = new byte[Size];
    private readonly Queue<PrimeRequest> _complete = new();
    private int _length;

    public Instant Deadline => Instant.Forever;

    public void Receive(ReadOnlySpan<byte> bytes, Instant now)
    {
        foreach (var part in bytes)
        {
            _pending[_length++] = part;
            if (_length == Size)
            {
                _complete.Enqueue(new PrimeRequest(BinaryPrimitives.ReadUInt32BigEndian(_pending)));
                _length = 0;
            }
        }
    }

    public void Tick(Instant now)
    {
        // Four bytes are a request whenever they come.
    }

    public void End()
    {
        if (_length > 0)
        {
            _complete.Enqueue(PrimeRequest.Invalid);
            _length = 0;
        }
    }

    public bool TryTake([NotNullWhen(true)] out PrimeRequest? request) => _complete.TryDequeue(out request);
}
