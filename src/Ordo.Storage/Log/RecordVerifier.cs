using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>Checks the records of a segment while its bytes pass by, in pieces of any size.</summary>
internal sealed class RecordVerifier(string file, SegmentHeader segment)
{
    private readonly uint _checksumSeed = segment.ChecksumSeed;
    private RecordHeader _recordHeader;
    private int _recordOffset; // Of the record that is being read;
    private int _remainingBytes = -1; // so much of it is still to come. Less than 0: none is begun.
    private uint _checksum;

    /// <summary>The next record that is to begin.</summary>
    public ulong NextRecordNumber { get; private set; } = segment.FirstRecordNumber;

    /// <summary>Where the next piece is to begin.</summary>
    public int Offset { get; private set; } = SegmentHeader.Size;

    public bool IsInsideRecord => _remainingBytes >= 0;

    /// <summary>
    /// Takes the bytes from <see cref="Offset"/> on, as far as they belong to records before <paramref name="endRecordNumber"/>.
    /// </summary>
    public void Verify(ReadOnlySpan<byte> bytes, ulong endRecordNumber)
    {
        if (bytes.Length < (IsInsideRecord ? 1 : RecordHeader.Size))
        {
            throw new CorruptLogException(file, Offset, "the file ends there");
        }

        while (IsInsideRecord || (NextRecordNumber < endRecordNumber && bytes.Length >= RecordHeader.Size))
        {
            if (!IsInsideRecord)
            {
                BeginRecord(bytes);
                bytes = bytes[RecordHeader.Size..];
            }

            var count = Math.Min(_remainingBytes, bytes.Length);
            _checksum = Crc32C.Compute(bytes[..count], _checksum);
            bytes = bytes[count..];
            Offset += count;
            _remainingBytes -= count;
            if (_remainingBytes > 0)
            {
                return;
            }

            EndRecord();
        }
    }

    private void BeginRecord(ReadOnlySpan<byte> bytes)
    {
        _recordOffset = Offset;
        if (
            !RecordHeader.TryRead(bytes, Offset, segment.SegmentBytes - Offset, _checksumSeed, out _recordHeader)
            || _recordHeader.RecordNumber != NextRecordNumber
        )
        {
            throw CreateCorruptRecordException();
        }

        Offset += RecordHeader.Size;
        _remainingBytes = _recordHeader.RecordBytes - RecordHeader.Size;
        _checksum = 0;
    }

    private void EndRecord()
    {
        if (_checksum != _recordHeader.PayloadChecksum)
        {
            throw CreateCorruptRecordException();
        }

        _remainingBytes = -1;
        NextRecordNumber++;
    }

    private CorruptLogException CreateCorruptRecordException() =>
        new(file, _recordOffset, $"record {NextRecordNumber} is not what was written");
}
