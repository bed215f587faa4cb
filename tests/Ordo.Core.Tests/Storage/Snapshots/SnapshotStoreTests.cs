using Ordo.Primitives;

namespace Ordo.Storage.Tests;

public sealed class SnapshotStoreTests
{
    private const int BlockBytes = 256 * 1024;

    [Fact]
    public void State_of_any_size_round_trips_in_chunks_of_any_size()
    {
        var random = new SeededRandom(1);
        foreach (var length in new[] { 0, 1, BlockBytes - 1, BlockBytes, BlockBytes + 1, (20 * BlockBytes) + 17 })
        {
            var disk = new MemoryDisk();
            var state = CreateState(length);
            var saved = Save(SnapshotStore.Open(disk, TestLog.Identity), index: 7, state, random);
            Assert.Equal(new SnapshotInfo(7, 3, length), saved);

            var store = SnapshotStore.Open(disk, TestLog.Identity);
            Assert.Equal(saved, store.Latest);
            Assert.Equal(state, ReadAll(store));
        }
    }

    [Fact]
    public void Reads_any_range_at_any_offset()
    {
        var store = SnapshotStore.Open(new MemoryDisk(), TestLog.Identity);
        var state = CreateState((3 * BlockBytes) + 100);
        Save(store, index: 1, state, new SeededRandom(2));
        using var reader = store.TryOpenLatest()!;
        var random = new SeededRandom(3);
        for (var i = 0; i < 200; i++)
        {
            var offset = random.Next(state.Length + 1);
            var buffer = new byte[random.Next(2 * BlockBytes)];
            var count = reader.Read(offset, buffer);
            Assert.Equal(Math.Min(buffer.Length, state.Length - offset), count);
            Assert.True(buffer.AsSpan(0, count).SequenceEqual(state.AsSpan(offset, count)));
        }

        Assert.Equal(0, reader.Read(state.Length + 5, new byte[10]));
    }

    [Fact]
    public void Open_reader_survives_deletion_of_its_snapshot()
    {
        var disk = new MemoryDisk();
        var store = SnapshotStore.Open(disk, TestLog.Identity);
        Save(store, index: 1, CreateState(1000), new SeededRandom(1));
        using var reader = store.TryOpenLatest()!;
        Save(store, index: 2, CreateState(2000), new SeededRandom(1));
        Assert.Equal(["snapshot-0000000000000002-0000000000000003.snap"], disk.ListFiles());
        var buffer = new byte[1000];
        Assert.Equal(1000, reader.Read(0, buffer));
        Assert.Equal(CreateState(1000), buffer);
    }

    [Fact]
    public void Retains_the_configured_number_of_snapshots()
    {
        var disk = new MemoryDisk();
        var store = SnapshotStore.Open(disk, TestLog.Identity, retainCount: 3);
        for (ulong index = 1; index <= 5; index++)
        {
            Save(store, index, CreateState(10), new SeededRandom(1));
        }

        Assert.Equal(3, disk.ListFiles().Count);
        Assert.Equal(5UL, SnapshotStore.Open(disk, TestLog.Identity).Latest!.Index);
        Assert.Single(disk.ListFiles());
    }

    [Fact]
    public void Abandoned_snapshot_leaves_no_file_and_does_not_block_the_next()
    {
        var disk = new MemoryDisk();
        var store = SnapshotStore.Open(disk, TestLog.Identity);
        using (var writer = store.CreateWriter(1, 1))
        {
            writer.Write(CreateState(2 * BlockBytes));
        }

        Assert.Empty(disk.ListFiles());
        Assert.Null(store.Latest);
        Save(store, 2, CreateState(10), new SeededRandom(1));
        Assert.Throws<ArgumentOutOfRangeException>(() => store.CreateWriter(1, 1));
    }

    [Fact]
    public void Full_disk_keeps_the_old_snapshot_and_deletes_the_partial_one()
    {
        var disk = new MemoryDisk();
        var store = SnapshotStore.Open(disk, TestLog.Identity);
        Save(store, index: 1, CreateState(1000), new SeededRandom(1));
        for (var freeBytes = 1; freeBytes < 3 * BlockBytes; freeBytes += 50_021)
        {
            disk.CapacityBytes = disk.ReadAllBytes(disk.ListFiles()[0]).Length + freeBytes;
            Assert.Throws<DiskFullException>(() =>
                Save(store, index: 2, CreateState(3 * BlockBytes), new SeededRandom(1))
            );
            Assert.Equal(["snapshot-0000000000000001-0000000000000003.snap"], disk.ListFiles());
            Assert.Equal(CreateState(1000), ReadAll(store));
        }

        disk.CapacityBytes = long.MaxValue;
        Save(store, index: 2, CreateState(3 * BlockBytes), new SeededRandom(1));
        Assert.Equal(CreateState(3 * BlockBytes), ReadAll(store));
    }

    [Fact]
    public void Failed_write_or_flush_leaves_one_intact_snapshot()
    {
        for (var failAfter = 0; failAfter < 30; failAfter++)
        {
            var disk = new MemoryDisk();
            var store = SnapshotStore.Open(disk, TestLog.Identity);
            Save(store, index: 1, CreateState(1000), new SeededRandom(1));
            disk.InjectPermanentFailure(failAfter);
            var saved =
                CaptureIOException(() => Save(store, index: 2, CreateState(20 * BlockBytes), new SeededRandom(1)))
                is null;
            disk.SimulateProcessKill();
            store = SnapshotStore.Open(disk, TestLog.Identity);
            Assert.Single(disk.ListFiles());
            Assert.Equal(store.Latest!.Index == 2 ? CreateState(20 * BlockBytes) : CreateState(1000), ReadAll(store));
            Assert.True(!saved || store.Latest.Index == 2);
        }
    }

    [Fact]
    public void Crash_leaves_the_old_or_the_new_snapshot_intact() => SeededTestRunner.Run(300, 300, random =>
        {
            var disk = new MemoryDisk();
            var store = SnapshotStore.Open(disk, TestLog.Identity);
            Save(store, index: 1, CreateState(1000), random);
            disk.InjectPermanentFailure(random.Next(14));
            var saved = CaptureIOException(() => Save(store, index: 2, CreateState(BlockBytes + 500), random)) is null;
            disk.SimulatePowerLoss(random);
            store = SnapshotStore.Open(disk, TestLog.Identity);
            Assert.Equal(store.Latest!.Index == 2 ? CreateState(BlockBytes + 500) : CreateState(1000), ReadAll(store));
            Assert.True(!saved || store.Latest.Index == 2);
            Assert.Single(disk.ListFiles());
        });

    [Fact]
    public void Corrupt_byte_is_reported_with_the_offset_of_its_block()
    {
        var disk = new MemoryDisk();
        var openStore = SnapshotStore.Open(disk, TestLog.Identity);
        Save(openStore, index: 1, CreateState(BlockBytes + 100), new SeededRandom(1));
        var name = disk.ListFiles()[0];
        var length = disk.ReadAllBytes(name).Length;
        foreach (var offset in Enumerable.Range(0, 100).Concat(Enumerable.Range(length - 200, 200)))
        {
            disk.FlipBits(name, offset, 0x10);
            var exception = Assert.Throws<CorruptSnapshotException>(() =>
                ReadAll(SnapshotStore.Open(disk, TestLog.Identity))
            );
            Assert.Equal(
                offset < 64 ? 0
                    : offset < 64 + BlockBytes + 4 ? 64
                    : 64 + BlockBytes + 4,
                exception.Offset
            );
            Assert.Equal(
                exception.Offset,
                Assert.Throws<CorruptSnapshotException>(() => openStore.Scrub(new byte[1000]).Sum()).Offset
            );
            disk.FlipBits(name, offset, 0x10);
        }

        Assert.Equal(CreateState(BlockBytes + 100), ReadAll(SnapshotStore.Open(disk, TestLog.Identity)));
        Assert.Equal(BlockBytes + 100, openStore.Scrub(new byte[1000]).Sum());
    }

    [Fact]
    public void Detects_a_truncated_extended_or_misnamed_file()
    {
        var disk = new MemoryDisk();
        Save(SnapshotStore.Open(disk, TestLog.Identity), index: 1, CreateState(1000), new SeededRandom(1));
        var name = disk.ListFiles()[0];
        var original = disk.ReadAllBytes(name);
        foreach (var changed in new[] { [], original[..63], original[..^1], [.. original, 0] })
        {
            disk.SetFileContent(name, changed);
            Assert.Throws<CorruptSnapshotException>(() => ReadAll(SnapshotStore.Open(disk, TestLog.Identity)));
        }

        disk.SetFileContent("snapshot-0000000000000009-0000000000000003.snap", original);
        Assert.Throws<CorruptSnapshotException>(() => SnapshotStore.Open(disk, TestLog.Identity));
    }

    [Fact]
    public void Rejects_a_snapshot_of_another_member_or_a_newer_format()
    {
        var disk = new MemoryDisk();
        Save(SnapshotStore.Open(disk, TestLog.Identity), index: 1, CreateState(1000), new SeededRandom(1));
        var other = TestLog.Identity with { Member = new MemberId(1) };
        Assert.Throws<IdentityMismatchException>(() => SnapshotStore.Open(disk, other));
        var bytes = disk.ReadAllBytes(disk.ListFiles()[0]);
        new FilePrefix(FilePrefix.SnapshotFilePrefix.Magic, 3).Write(bytes);
        disk.SetFileContent(disk.ListFiles()[0], bytes);
        Assert.Throws<FormatTooNewException>(() => SnapshotStore.Open(disk, TestLog.Identity));
    }

    private static byte[] CreateState(int length) => TestLog.CreatePayload((ulong)length, length);

    private static SnapshotInfo Save(SnapshotStore store, ulong index, byte[] state, SeededRandom random) =>
        store.Save(index, term: 3, writer =>
        {
            for (var written = 0; written < state.Length; )
            {
                var count = Math.Min(state.Length - written, random.Next(BlockBytes));
                writer.Write(state.AsSpan(written, count));
                written += count;
            }
        });

    private static byte[] ReadAll(SnapshotStore store)
    {
        using var reader = store.TryOpenLatest()!;
        var state = new byte[reader.Info.StateBytes];
        Assert.Equal(state.Length, reader.Read(0, state));
        return state;
    }

    private static IOException? CaptureIOException(Action action)
    {
        try
        {
            action();
            return null;
        }
        catch (IOException exception)
        {
            return exception;
        }
    }
}
