namespace Ordo.Transfer;

/// <summary>
/// A fixed-size ring buffer that passes a transfer's bytes between the event loop and a file worker. A file worker is a
/// thread that reads or writes the transferred files.
/// </summary>
/// <remarks>
/// The bytes between <see cref="StartOffset"/> and <see cref="EndOffset"/> are valid. Only the consumer advances the
/// start, and only the producer advances the end.
/// </remarks>
internal sealed class StreamRingBuffer(int size)
{
    private readonly byte[] _bytes = GC.AllocateUninitializedArray<byte>(size);
    private readonly object _lock = new(); // Monitor.Wait requires an object instead of a Lock.
    private long _startOffset;
    private long _endOffset;
    private long _highestReadOffset;
    private bool _isClosed;

    /// <summary>Whether the buffer is closed. Closing the buffer also tells the file worker to stop.</summary>
    public bool IsClosed => Volatile.Read(ref _isClosed);

    /// <summary>The stream offset of the first byte that is still needed.</summary>
    public long StartOffset => Volatile.Read(ref _startOffset);

    /// <summary>The stream offset after the last readable byte.</summary>
    public long EndOffset => Volatile.Read(ref _endOffset);

    /// <summary>
    /// The stream offset just after the furthest byte that <see cref="CopyTo"/> has read. The sender fills every packet
    /// with <see cref="CopyTo"/>, so it cannot have sent any later byte.
    /// </summary>
    public long HighestReadOffset => Volatile.Read(ref _highestReadOffset);

    /// <summary>
    /// Returns the memory at a stream offset. The span is shorter than requested where the ring wraps around.
    /// </summary>
    public Span<byte> GetSpan(long offset, int maxLength)
    {
        var index = (int)(offset % _bytes.Length);
        return _bytes.AsSpan(index, Math.Min(maxLength, _bytes.Length - index));
    }

    /// <summary>Copies bytes out of the ring. Only one thread may call this.</summary>
    public void CopyTo(long offset, Span<byte> destination)
    {
        var first = GetSpan(offset, destination.Length);
        first.CopyTo(destination);
        GetSpan(offset + first.Length, destination.Length - first.Length).CopyTo(destination[first.Length..]);
        Volatile.Write(ref _highestReadOffset, Math.Max(_highestReadOffset, offset + destination.Length));
    }

    /// <summary>Copies bytes into the ring. The caller must ensure that they fit.</summary>
    public void CopyFrom(long offset, ReadOnlySpan<byte> source)
    {
        var first = GetSpan(offset, source.Length);
        source[..first.Length].CopyTo(first);
        source[first.Length..].CopyTo(GetSpan(offset + first.Length, source.Length - first.Length));
    }

    /// <summary>Makes the bytes before an offset available to the consumer.</summary>
    public void AdvanceEnd(long end) => SetOffsetAndNotify(ref _endOffset, end);

    /// <summary>Lets the producer overwrite the bytes before a stream offset.</summary>
    public void AdvanceStart(long start) => SetOffsetAndNotify(ref _startOffset, start);

    /// <summary>Waits for data up to an offset. Returns false if the buffer is closed.</summary>
    public bool WaitForData(long end) => WaitUntil(() => _endOffset >= end);

    /// <summary>Waits for free space up to an offset. Returns false if the buffer is closed.</summary>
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

    /// <summary>Blocks the file worker until a condition holds. The event loop must never call this.</summary>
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
