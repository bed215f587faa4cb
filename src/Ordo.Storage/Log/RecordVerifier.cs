using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>Checks the records of a segment while its bytes pass by, in pieces of any size.</summary>
internal sealed class RecordVerifier(string file, SegmentHeader segment)
{
    private readonly uint _checksumSeed = segment.RecordChecksumSeed;
    private RecordHeader _recordHeader;
    private int _recordOffset; // Of the record that is being read;
    private int _remainingRecordBytes = -1; // so much of it is still to come. Less than 0: none is begun.
    private uint _runningChecksum;

    /// <summary>The next record that is to begin.</summary>
    public ulong NextRecordNumber { get; private set; } = segment.FirstRecordNumber;

    /// <summary>Where the next piece is to begin.</summary>
    public int NextReadOffset { get; private set; } = SegmentHeader.Size;

    public bool IsInsideRecord => _remainingRecordBytes >= 0;

    /// <summary>
    /// Takes the bytes from <see cref="NextReadOffset"/> on, as far as they belong to records before <paramref name="endRecordNumber"/>.
    /// </summary>
    public void Verify(ReadOnlySpan<byte> bytes, ulong endRecordNumber)
    {
        if (bytes.Length < (IsInsideRecord ? 1 : RecordHeader.Size))
        {
            throw new CorruptLogException(file, NextReadOffset, "the file ends there");
        }

        while (IsInsideRecord || (NextRecordNumber < endRecordNumber && bytes.Length >= RecordHeader.Size))
        {
            if (!IsInsideRecord)
            {
                ReadAndVerifyRecordHeader(bytes);
                bytes = bytes[RecordHeader.Size..];
            }

            var count = Math.Min(_remainingRecordBytes, bytes.Length);
            _runningChecksum = Crc32C.Compute(bytes[..count], _runningChecksum);
            bytes = bytes[count..];
            NextReadOffset += count;
            _remainingRecordBytes -= count;
            if (_remainingRecordBytes > 0)
            {
                return;
            }

            VerifyChecksumAndFinishRecord();
        }
    }

    private void ReadAndVerifyRecordHeader(ReadOnlySpan<byte> bytes)
    {
        _recordOffset = NextReadOffset;
        if (
            !RecordHeader.TryRead(
                bytes,
                NextReadOffset,
                segment.SegmentSizeBytes - NextReadOffset,
                _checksumSeed,
                out _recordHeader
            )
            || _recordHeader.RecordNumber != NextRecordNumber
        )
        {
            throw CreateCorruptRecordException();
        }

        NextReadOffset += RecordHeader.Size;
        _remainingRecordBytes = _recordHeader.TotalRecordLength - RecordHeader.Size;
        _runningChecksum = 0;
    }

    private void VerifyChecksumAndFinishRecord()
    {
        if (_runningChecksum != _recordHeader.PayloadChecksum)
        {
            throw CreateCorruptRecordException();
        }

        _remainingRecordBytes = -1;
        NextRecordNumber++;
    }

    private CorruptLogException CreateCorruptRecordException() =>
        new(file, _recordOffset, $"record {NextRecordNumber} is not what was written");
}
