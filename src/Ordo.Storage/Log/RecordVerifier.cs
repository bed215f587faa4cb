using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>Verifies the records of a segment incrementally, one chunk at a time.</summary>
internal sealed class RecordVerifier(string file, SegmentHeader segment)
{
    private readonly uint _checksumSeed = segment.RecordChecksumSeed;
    private RecordHeader _recordHeader;
    private int _recordOffset; // The file offset of the current record.
    private int _remainingRecordBytes = -1; // Negative until the next record's header has been read.
    private uint _runningChecksum;

    /// <summary>The record number of the first record that is not yet fully verified.</summary>
    public ulong NextRecordNumber { get; private set; } = segment.FirstRecordNumber;

    /// <summary>The file offset at which the next chunk must start.</summary>
    public int NextReadOffset { get; private set; } = SegmentHeader.Size;

    public bool IsInsideRecord => _remainingRecordBytes >= 0;

    /// <summary>
    /// Verifies the next chunk of the file. The caller must have read the chunk at <see cref="NextReadOffset"/>. Only
    /// records numbered below <paramref name="endRecordNumber"/> are verified.
    /// </summary>
    public void Verify(ReadOnlySpan<byte> bytes, ulong endRecordNumber)
    {
        if (bytes.Length < (IsInsideRecord ? 1 : RecordHeader.Size))
        {
            throw new CorruptLogException(file, NextReadOffset, "the file is truncated");
        }

        while (IsInsideRecord || (NextRecordNumber < endRecordNumber && bytes.Length >= RecordHeader.Size))
        {
            if (!IsInsideRecord)
            {
                ReadRecordHeader(bytes);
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

            FinishRecord();
        }
    }

    private void ReadRecordHeader(ReadOnlySpan<byte> bytes)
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

    private void FinishRecord()
    {
        if (_runningChecksum != _recordHeader.PayloadChecksum)
        {
            throw CreateCorruptRecordException();
        }

        _remainingRecordBytes = -1;
        NextRecordNumber++;
    }

    private CorruptLogException CreateCorruptRecordException() =>
        new(file, _recordOffset, $"record {NextRecordNumber} failed verification");
}
