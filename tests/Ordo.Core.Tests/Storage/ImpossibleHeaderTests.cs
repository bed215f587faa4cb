using Ordo.Primitives;

namespace Ordo.Storage.Tests;

/// <summary>Tests file headers whose checksum is correct, but whose values no member writes.</summary>
public sealed class ImpossibleHeaderTests
{
    private static readonly SegmentHeader Header = new(
        WalTestHelpers.SampleStorageIdentity,
        SegmentNumber: 1,
        FirstRecordNumber: 1,
        SegmentSizeBytes: 512
    );

    [Fact]
    public void Small_segment_that_claims_to_be_huge_causes_no_huge_allocation()
    {
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.IsType<LogErrorItem>(Inspect(Header with { SegmentSizeBytes = WalOptions.MaxSegmentBytes }));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, WalOptions.MaxSegmentBytes / 100);
    }

    [Fact]
    public void Segment_whose_record_numbers_would_overflow_is_corrupt()
    {
        Assert.IsType<LogEndItem>(Inspect(Header));
        Assert.IsType<LogErrorItem>(Inspect(Header with { FirstRecordNumber = ulong.MaxValue }));
    }

    [Theory]
    [InlineData(-1, 1)]
    [InlineData(1, -1)]
    public void Snapshot_whose_index_or_term_is_negative_is_corrupt(long index, long term)
    {
        var disk = new MemoryDisk();
        var writer = new ByteWriter();
        Header.Identity.Write(writer.AppendSpan(StorageIdentity.Size));
        new SnapshotManifest(index, term, [new SnapshotFile(SnapshotFile.StateName, 1, 0)]).Write(writer);
        AtomicFile.Save(disk, SnapshotStore.ManifestPath, writer.WrittenSpan);

        Assert.Throws<CorruptSnapshotException>(() => SnapshotStore.Open(disk, Header.Identity));
    }

    private static LogScanItem Inspect(SegmentHeader header)
    {
        var file = new byte[Header.SegmentSizeBytes];
        header.Write(file);
        var disk = new MemoryDisk();
        disk.SetFileContent(SegmentFileName.ForSegment(1), file);
        return LogInspector.Read(disk).Last();
    }
}
