namespace Ordo.Transfer;

/// <summary>The bytes of a stream between the loop that owns the port and the thread that owns the files.</summary>
/// <remarks>
/// It is a ring of fixed size, so that a file of any size takes the same memory. What lies between <see cref="StartOffset"/>
/// and <see cref="EndOffset"/> is whole; only one thread moves each of the two.
/// </remarks>
internal sealed class StreamRingBuffer(int size)
{
    private readonly byte[] _bytes = GC.AllocateUninitializedArray<byte>(size);
    private readonly object _lock = new(); // A monitor, since one side waits for the other.
    private long _startOffset;
    private long _endOffset;
    private long _highestReadOffset;
    private bool _isClosed;

    /// <summary>Whether nobody waits for it any more: long work on its behalf ends, too.</summary>
    public bool IsClosed => Volatile.Read(ref _isClosed);

    /// <summary>Everything before is done with.</summary>
    public long StartOffset => Volatile.Read(ref _startOffset);

    /// <summary>Everything before is there.</summary>
    public long EndOffset => Volatile.Read(ref _endOffset);

    /// <summary>How far it has been copied out: nobody can have what lies behind.</summary>
    public long HighestReadOffset => Volatile.Read(ref _highestReadOffset);

    /// <summary>The room at a place of the stream, up to where the ring turns over.</summary>
    public Span<byte> GetSpan(long offset, int maxLength)
    {
        var index = (int)(offset % _bytes.Length);
        return _bytes.AsSpan(index, Math.Min(maxLength, _bytes.Length - index));
    }

    /// <summary>Copies bytes out of the ring. Only one thread does.</summary>
    public void CopyTo(long offset, Span<byte> destination)
    {
        var first = GetSpan(offset, destination.Length);
        first.CopyTo(destination);
        GetSpan(offset + first.Length, destination.Length - first.Length).CopyTo(destination[first.Length..]);
        Volatile.Write(ref _highestReadOffset, Math.Max(_highestReadOffset, offset + destination.Length));
    }

    /// <summary>Copies bytes into the ring; there must be room.</summary>
    public void CopyFrom(long offset, ReadOnlySpan<byte> source)
    {
        var first = GetSpan(offset, source.Length);
        source[..first.Length].CopyTo(first);
        source[first.Length..].CopyTo(GetSpan(offset + first.Length, source.Length - first.Length));
    }

    /// <summary>Everything up to here is there.</summary>
    public void AdvanceEnd(long end) => SetOffsetAndNotify(ref _endOffset, end);

    /// <summary>Everything up to here is done with.</summary>
    public void AdvanceStart(long start) => SetOffsetAndNotify(ref _startOffset, start);

    /// <summary>Waits until the stream is there up to a place.</summary>
    /// <returns>False when it never will be.</returns>
    public bool WaitForData(long end) => WaitUntil(() => _endOffset >= end);

    /// <summary>Waits until there is room up to a place.</summary>
    /// <returns>False when there never will be.</returns>
    public bool WaitForSpace(long end) => WaitUntil(() => _startOffset + _bytes.Length >= end);

    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            Monitor.PulseAll(_lock);
        }
    }

    private void SetOffsetAndNotify(ref long offset, long value)
    {
        lock (_lock)
        {
            offset = value;
            Monitor.PulseAll(_lock);
        }
    }

    /// <summary>Waits on the thread that owns the files; the loop never does.</summary>
    private bool WaitUntil(Func<bool> condition)
    {
        lock (_lock)
        {
            while (!_isClosed && !condition())
            {
                Monitor.Wait(_lock);
            }

            return !_isClosed;
        }
    }
}
