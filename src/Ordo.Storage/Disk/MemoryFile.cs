using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>
/// A file of a <see cref="MemoryDisk"/>. It tracks readable content, durable content and unflushed changes.
/// </summary>
internal sealed class MemoryFile
{
    private const int SectorBytes = 512; // The unit that a disk writes atomically.

    private readonly List<PendingChange> _unflushedChanges = [];
    private SparseBuffer _durableContent = new();

    /// <summary>The content that reads return, including unflushed writes.</summary>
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
    /// Simulates a failed flush on Linux. The writes stay readable, but no later flush makes them durable.
    /// </summary>
    public void SimulateFailedFlush(SeededRandom? partialFlushRandom)
    {
        if (partialFlushRandom is not null)
        {
            PersistRandomChanges(partialFlushRandom);
        }

        _unflushedChanges.Clear();
    }

    /// <summary>Simulates a power loss. Each unflushed change is randomly kept, lost or partly written.</summary>
    public void SimulatePowerLoss(SeededRandom random)
    {
        PersistRandomChanges(random);
        _unflushedChanges.Clear();
        VisibleContent = _durableContent.Copy();
    }

    /// <summary>Flips bits in one byte of both the readable and the durable content.</summary>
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

    /// <summary>
    /// An unflushed write or resize of the file. The content is null for a resize and for a write of only zeros.
    /// </summary>
    private readonly record struct PendingChange(long Offset, int Length, byte[]? Content)
    {
        /// <summary>
        /// The value of <see cref="Length"/> that marks a change as a resize. <see cref="Offset"/> then holds the new
        /// file length.
        /// </summary>
        public const int ResizeSentinelLength = -1;
    }
}
