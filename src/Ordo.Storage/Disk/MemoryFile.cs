using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>
/// A file of a <see cref="MemoryDisk"/>: what readers see, what survives a crash for certain, and what lies between.
/// </summary>
internal sealed class MemoryFile
{
    private const int SectorBytes = 512; // What a disk writes whole or not at all.

    private readonly List<PendingChange> _unflushedChanges = [];
    private SparseBuffer _durableContent = new();

    /// <summary>What readers see: everything written, flushed or not.</summary>
    public SparseBuffer VisibleContent { get; private set; } = new();

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            return;
        }

        VisibleContent.Write(offset, bytes);
        var content = bytes.ContainsAnyExcept((byte)0) ? bytes.ToArray() : null;
        _unflushedChanges.Add(new PendingChange(offset, bytes.Length, content));
    }

    public void SetLength(long length)
    {
        VisibleContent.SetLength(length);
        _unflushedChanges.Add(new PendingChange(length, PendingChange.ResizeSentinelLength, null));
    }

    public void Flush()
    {
        foreach (var change in _unflushedChanges)
        {
            PersistChange(change, 0, change.Length);
        }

        _unflushedChanges.Clear();
    }

    /// <summary>
    /// A flush that fails, as on Linux: readers still see what was written, but no later flush brings it to the disk.
    /// </summary>
    public void SimulateFailedFlush(SeededRandom? partialFlushRandom)
    {
        if (partialFlushRandom is not null)
        {
            PersistRandomChanges(partialFlushRandom);
        }

        _unflushedChanges.Clear();
    }

    /// <summary>Keeps, drops or tears each unflushed change, and shows readers what is left.</summary>
    public void SimulatePowerLoss(SeededRandom random)
    {
        PersistRandomChanges(random);
        _unflushedChanges.Clear();
        VisibleContent = _durableContent.Copy();
    }

    /// <summary>Turns bits of one byte over, in what is seen and in what is durable.</summary>
    public void FlipBits(long offset, byte mask)
    {
        FlipBitsIn(VisibleContent, offset, mask);
        FlipBitsIn(_durableContent, offset, mask);
    }

    private static void FlipBitsIn(SparseBuffer content, long offset, byte mask)
    {
        Span<byte> buffer = stackalloc byte[1];
        if (content.Read(offset, buffer) == 1)
        {
            buffer[0] ^= mask;
            content.Write(offset, buffer);
        }
    }

    private void PersistRandomChanges(SeededRandom random)
    {
        foreach (var change in _unflushedChanges)
        {
            switch (random.Next(3))
            {
                case 0:
                    break;
                case 1:
                    PersistChange(change, 0, change.Length);
                    break;
                default:
                    ApplyTornWrite(change, random);
                    break;
            }
        }
    }

    private void ApplyTornWrite(PendingChange change, SeededRandom random)
    {
        for (var start = 0; start < change.Length; )
        {
            var toNextSector = SectorBytes - (int)((change.Offset + start) % SectorBytes);
            var end = Math.Min(change.Length, start + toNextSector);
            if (random.NextBool(0.5))
            {
                PersistChange(change, start, end);
            }

            start = end;
        }
    }

    private void PersistChange(PendingChange change, int start, int end)
    {
        if (change.Length == PendingChange.ResizeSentinelLength)
        {
            _durableContent.SetLength(change.Offset);
        }
        else
        {
            var content = change.Content ?? new byte[change.Length];
            _durableContent.Write(change.Offset + start, content.AsSpan(start..end));
        }
    }

    /// <summary>A write at an offset (its content is null when it is all zeros), or a new length.</summary>
    private readonly record struct PendingChange(long Offset, int Length, byte[]? Content)
    {
        /// <summary>As the length of a change: the offset is the file's new length.</summary>
        public const int ResizeSentinelLength = -1;
    }
}
