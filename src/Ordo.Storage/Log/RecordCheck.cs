using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>Checks the records of a segment while its bytes pass by, in pieces of any size.</summary>
internal sealed class RecordCheck(string file, SegmentHeader segment)
{
    private readonly uint _seed = segment.ChecksumSeed;
    private RecordHeader _record;
    private int _start; // Of the record that is being read;
    private int _left = -1; // so much of it is still to come. Less than 0: none is begun.
    private uint _checksum;

    /// <summary>The next record that is to begin.</summary>
    public ulong Next { get; private set; } = segment.FirstRecord;

    /// <summary>Where the next piece is to begin.</summary>
    public int Offset { get; private set; } = SegmentHeader.Size;

    public bool IsWithin => _left >= 0;

    /// <summary>
    /// Takes the bytes from <see cref="Offset"/> on, as far as they belong to records before <paramref name="end"/>.
    /// </summary>
    public void Take(ReadOnlySpan<byte> bytes, ulong end)
    {
        if (bytes.Length < (IsWithin ? 1 : RecordHeader.Size))
        {
            throw new LogDamagedException(file, Offset, "the file ends there");
        }

        while (IsWithin || (Next < end && bytes.Length >= RecordHeader.Size))
        {
            if (!IsWithin)
            {
                Begin(bytes);
                bytes = bytes[RecordHeader.Size..];
            }

            var count = Math.Min(_left, bytes.Length);
            _checksum = Crc32C.Of(bytes[..count], _checksum);
            bytes = bytes[count..];
            Offset += count;
            _left -= count;
            if (_left > 0)
            {
                return;
            }

            End();
        }
    }

    private void Begin(ReadOnlySpan<byte> bytes)
    {
        _start = Offset;
        if (
            !RecordHeader.TryRead(bytes, Offset, segment.SegmentBytes - Offset, _seed, out _record)
            || _record.Number != Next
        )
        {
            throw NotWhole();
        }

        Offset += RecordHeader.Size;
        _left = _record.RecordBytes - RecordHeader.Size;
        _checksum = 0;
    }

    private void End()
    {
        if (_checksum != _record.PayloadChecksum)
        {
            throw NotWhole();
        }

        _left = -1;
        Next++;
    }

    private LogDamagedException NotWhole() => new(file, _start, $"record {Next} is not what was written");
}
