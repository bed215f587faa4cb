using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Storage.Tests;

/// <summary>Tests the byte layouts of Ordo's files. Changing a layout requires a new format version.</summary>
public sealed class StorageFormatTests
{
    private const string ClusterIdHex = "0F1E2D3C4B5A69788796A5B4C3D2E1F0";

    [Fact]
    public void Segment_and_record_layout_matches_the_documented_format()
    {
        var disk = new MemoryDisk();
        using (var log = WalTestHelpers.OpenLog(disk))
        {
            WalTestHelpers.WriteAndFlushRecord(log, "first"u8);
            WalTestHelpers.WriteAndFlushRecord(log, "second one"u8);
        }

        var file = disk.ReadAllBytes("wal-0000000000000001.log");
        Assert.Equal("4F52444F2D57414C" + "15000000", ToHex(file, 0, 12));
        Assert.Equal(Crc32C.Compute(file.AsSpan(0, 12)), ReadUInt32(file, 12));
        Assert.Equal(ClusterIdHex + "02000000", ToHex(file, 16, 20));
        Assert.Equal(Crc32C.Compute(file.AsSpan(40, 24), Crc32C.Compute(file.AsSpan(0, 36))), ReadUInt32(file, 36));
        Assert.Equal("0100000000000000" + "0100000000000000" + "0010000000000000", ToHex(file, 40, 24));

        var seed = Crc32C.Compute(1UL, Crc32C.Compute(file.AsSpan(16, 20)));
        AssertWalRecordLayout(file, 64, seed, number: 1, "first"u8);
        AssertWalRecordLayout(file, 104, seed, number: 2, "second one"u8);
        Assert.All(file[152..], value => Assert.Equal(0, value));
    }

    [Fact]
    public void Snapshot_layout_matches_the_documented_format()
    {
        var disk = new MemoryDisk();
        SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity).Save(0x1234, 5, writer => writer.Write("abc"u8));

        Assert.Equal("abc"u8, disk.ReadAllBytes("snapshot/06b05ab6733a618578af5f94892f3950.snap"));
        const string indexTermAndFileCount = "E848" + "0A" + "01";
        const string nameSizeAndChecksum = "057374617465" + "06" + "85613A73B65AB006" + "50392F89945FAF78";
        Assert.Equal(
            ClusterIdHex + "02000000" + indexTermAndFileCount + nameSizeAndChecksum,
            Convert.ToHexString(AtomicFile.TryLoad(disk, "snapshot/manifest")!)
        );
    }

    [Fact]
    public void Atomic_file_layout_matches_the_documented_format()
    {
        var disk = new MemoryDisk();
        AtomicFile.Save(disk, "boot", [1, 2, 3]);
        var file = disk.ReadAllBytes("boot");
        Assert.Equal("4F52444F46494C45" + "07000000", ToHex(file, 0, 12));
        Assert.Equal(Crc32C.Compute(file.AsSpan(0, 12)), ReadUInt32(file, 12));
        Assert.Equal("03000000", ToHex(file, 16, 4));
        Assert.Equal(Crc32C.Compute(file.AsSpan(24), Crc32C.Compute(file.AsSpan(16, 4))), ReadUInt32(file, 20));
        Assert.Equal("010203", ToHex(file, 24, file.Length - 24));
    }

    private static void AssertWalRecordLayout(
        byte[] file,
        int offset,
        uint seed,
        byte number,
        ReadOnlySpan<byte> payload
    )
    {
        var paddedLength = (payload.Length + 7) / 8 * 8;
        Assert.Equal("4F524543", ToHex(file, offset, 4));
        Assert.Equal(
            Crc32C.Compute(file.AsSpan(offset + 8, 24), Crc32C.Compute((ulong)offset, seed)),
            ReadUInt32(file, offset + 4)
        );
        Assert.Equal((uint)payload.Length, ReadUInt32(file, offset + 8));
        Assert.Equal(Crc32C.Compute(file.AsSpan(offset + 32, paddedLength)), ReadUInt32(file, offset + 12));
        Assert.Equal($"{number:X2}00000000000000{number - 1:X2}00000000000000", ToHex(file, offset + 16, 16));
        Assert.Equal(payload, file.AsSpan(offset + 32, payload.Length));
        Assert.All(file[(offset + 32 + payload.Length)..(offset + 32 + paddedLength)], value => Assert.Equal(0, value));
    }

    private static uint ReadUInt32(byte[] file, int offset) =>
        BinaryPrimitives.ReadUInt32LittleEndian(file.AsSpan(offset));

    private static string ToHex(byte[] file, int offset, int count) => Convert.ToHexString(file, offset, count);
}
