using Ordo.Primitives;

namespace Ordo.Storage.Tests;

public sealed class SnapshotStoreTests
{
    private const int SnapshotBlockSizeBytes = 256 * 1024;

    [Fact]
    public void State_of_any_size_round_trips_in_chunks_of_any_size()
    {
        var random = new SeededRandom(1);
        foreach (
            var length in new[]
            {
                0,
                1,
                SnapshotBlockSizeBytes - 1,
                SnapshotBlockSizeBytes,
                SnapshotBlockSizeBytes + 1,
                (20 * SnapshotBlockSizeBytes) + 17,
            }
        )
        {
            var disk = new MemoryDisk();
            var state = CreateStateBytes(length);
            var saved = SaveSnapshotInRandomChunks(
                SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity),
                index: 7,
                state,
                random
            );
            Assert.Equal(new SnapshotInfo(7, 3, length), saved);

            var store = SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity);
            Assert.Equal(saved, store.Latest);
            Assert.Equal(state, ReadLatestSnapshotBytes(store));
        }
    }

    [Fact]
    public void Reads_any_range_at_any_offset()
    {
        var store = SnapshotStore.Open(new MemoryDisk(), WalTestHelpers.SampleStorageIdentity);
        var state = CreateStateBytes((3 * SnapshotBlockSizeBytes) + 100);
        SaveSnapshotInRandomChunks(store, index: 1, state, new SeededRandom(2));
        using var reader = store.TryOpenLatest()!;
        var random = new SeededRandom(3);
        for (var i = 0; i < 200; i++)
        {
            var offset = random.Next(state.Length + 1);
            var buffer = new byte[random.Next(2 * SnapshotBlockSizeBytes)];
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
        var store = SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity);
        SaveSnapshotInRandomChunks(store, index: 1, CreateStateBytes(1000), new SeededRandom(1));
        using var reader = store.TryOpenLatest()!;
        SaveSnapshotInRandomChunks(store, index: 2, CreateStateBytes(2000), new SeededRandom(1));
        Assert.Equal(["snapshot-0000000000000002-0000000000000003.snap"], disk.ListFiles());
        var buffer = new byte[1000];
        Assert.Equal(1000, reader.Read(0, buffer));
        Assert.Equal(CreateStateBytes(1000), buffer);
    }

    [Fact]
    public void Retains_the_configured_number_of_snapshots()
    {
        var disk = new MemoryDisk();
        var store = SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity, retainCount: 3);
        for (ulong index = 1; index <= 5; index++)
        {
            SaveSnapshotInRandomChunks(store, index, CreateStateBytes(10), new SeededRandom(1));
        }

        Assert.Equal(3, disk.ListFiles().Count);
        Assert.Equal(5UL, SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity).Latest!.LastIncludedIndex);
        Assert.Single(disk.ListFiles());
    }

    [Fact]
    public void Abandoned_snapshot_leaves_no_file_and_does_not_block_the_next()
    {
        var disk = new MemoryDisk();
        var store = SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity);
        using (var writer = store.CreateWriter(1, 1))
        {
            writer.Write(CreateStateBytes(2 * SnapshotBlockSizeBytes));
        }

        Assert.Empty(disk.ListFiles());
        Assert.Null(store.Latest);
        SaveSnapshotInRandomChunks(store, 2, CreateStateBytes(10), new SeededRandom(1));
        Assert.Throws<ArgumentOutOfRangeException>(() => store.CreateWriter(1, 1));
    }

    [Fact]
    public void Full_disk_keeps_the_old_snapshot_and_deletes_the_partial_one()
    {
        var disk = new MemoryDisk();
        var store = SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity);
        SaveSnapshotInRandomChunks(store, index: 1, CreateStateBytes(1000), new SeededRandom(1));
        for (var freeBytes = 1; freeBytes < 3 * SnapshotBlockSizeBytes; freeBytes += 50_021)
        {
            disk.CapacityBytes = disk.ReadAllBytes(disk.ListFiles()[0]).Length + freeBytes;
            Assert.Throws<DiskFullException>(() =>
                SaveSnapshotInRandomChunks(
                    store,
                    index: 2,
                    CreateStateBytes(3 * SnapshotBlockSizeBytes),
                    new SeededRandom(1)
                )
            );
            Assert.Equal(["snapshot-0000000000000001-0000000000000003.snap"], disk.ListFiles());
            Assert.Equal(CreateStateBytes(1000), ReadLatestSnapshotBytes(store));
        }

        disk.CapacityBytes = long.MaxValue;
        SaveSnapshotInRandomChunks(store, index: 2, CreateStateBytes(3 * SnapshotBlockSizeBytes), new SeededRandom(1));
        Assert.Equal(CreateStateBytes(3 * SnapshotBlockSizeBytes), ReadLatestSnapshotBytes(store));
    }

    [Fact]
    public void Failed_write_or_flush_leaves_one_intact_snapshot()
    {
        for (var failAfter = 0; failAfter < 30; failAfter++)
        {
            var disk = new MemoryDisk();
            var store = SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity);
            SaveSnapshotInRandomChunks(store, index: 1, CreateStateBytes(1000), new SeededRandom(1));
            disk.InjectFailureUntilRestart(failAfter);
            var saved =
                CaptureIOException(() =>
                    SaveSnapshotInRandomChunks(
                        store,
                        index: 2,
                        CreateStateBytes(20 * SnapshotBlockSizeBytes),
                        new SeededRandom(1)
                    )
                )
                is null;
            disk.SimulateProcessKill();
            store = SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity);
            Assert.Single(disk.ListFiles());
            Assert.Equal(
                store.Latest!.LastIncludedIndex == 2
                    ? CreateStateBytes(20 * SnapshotBlockSizeBytes)
                    : CreateStateBytes(1000),
                ReadLatestSnapshotBytes(store)
            );
            Assert.True(!saved || store.Latest.LastIncludedIndex == 2);
        }
    }

    [Fact]
    public void Crash_leaves_the_old_or_the_new_snapshot_intact()
    {
        var oldState = CreateStateBytes(1000);
        var newState = CreateStateBytes(SnapshotBlockSizeBytes + 500);
        SeededTestRunner.RunForEachSeed(300, 300, random =>
        {
            var disk = new MemoryDisk();
            var store = SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity);
            SaveSnapshotInRandomChunks(store, index: 1, oldState, random);
            disk.InjectFailureUntilRestart(random.Next(14));
            var saved = CaptureIOException(() => SaveSnapshotInRandomChunks(store, index: 2, newState, random)) is null;
            disk.SimulatePowerLoss(random);
            store = SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity);
            Assert.Equal(store.Latest!.LastIncludedIndex == 2 ? newState : oldState, ReadLatestSnapshotBytes(store));
            Assert.True(!saved || store.Latest.LastIncludedIndex == 2);
            Assert.Single(disk.ListFiles());
        });
    }

    [Fact]
    public void Corrupt_byte_is_reported_with_the_offset_of_its_block()
    {
        var disk = new MemoryDisk();
        var openStore = SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity);
        SaveSnapshotInRandomChunks(
            openStore,
            index: 1,
            CreateStateBytes(SnapshotBlockSizeBytes + 100),
            new SeededRandom(1)
        );
        var name = disk.ListFiles()[0];
        var length = disk.ReadAllBytes(name).Length;
        foreach (var offset in Enumerable.Range(0, 100).Concat(Enumerable.Range(length - 200, 200)))
        {
            disk.FlipBits(name, offset, 0x10);
            var exception = Assert.Throws<CorruptSnapshotException>(() =>
                ReadLatestSnapshotBytes(SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity))
            );
            Assert.Equal(
                offset < 64 ? 0
                    : offset < 64 + SnapshotBlockSizeBytes + 4 ? 64
                    : 64 + SnapshotBlockSizeBytes + 4,
                exception.Offset
            );
            Assert.Equal(
                exception.Offset,
                Assert.Throws<CorruptSnapshotException>(() => openStore.Scrub(new byte[1000]).Sum()).Offset
            );
            disk.FlipBits(name, offset, 0x10);
        }

        Assert.Equal(
            CreateStateBytes(SnapshotBlockSizeBytes + 100),
            ReadLatestSnapshotBytes(SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity))
        );
        Assert.Equal(SnapshotBlockSizeBytes + 100, openStore.Scrub(new byte[1000]).Sum());
    }

    [Fact]
    public void Detects_a_truncated_extended_or_misnamed_file()
    {
        var disk = new MemoryDisk();
        SaveSnapshotInRandomChunks(
            SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity),
            index: 1,
            CreateStateBytes(1000),
            new SeededRandom(1)
        );
        var name = disk.ListFiles()[0];
        var original = disk.ReadAllBytes(name);
        foreach (var changed in new[] { [], original[..63], original[..^1], [.. original, 0] })
        {
            disk.SetFileContent(name, changed);
            Assert.Throws<CorruptSnapshotException>(() =>
                ReadLatestSnapshotBytes(SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity))
            );
        }

        disk.SetFileContent("snapshot-0000000000000009-0000000000000003.snap", original);
        Assert.Throws<CorruptSnapshotException>(() => SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity));
    }

    [Fact]
    public void Rejects_a_snapshot_of_another_member_or_a_newer_format()
    {
        var disk = new MemoryDisk();
        SaveSnapshotInRandomChunks(
            SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity),
            index: 1,
            CreateStateBytes(1000),
            new SeededRandom(1)
        );
        var other = WalTestHelpers.SampleStorageIdentity with { Member = new MemberId(1) };
        Assert.Throws<IdentityMismatchException>(() => SnapshotStore.Open(disk, other));
        var bytes = disk.ReadAllBytes(disk.ListFiles()[0]);
        new FileFormatHeader(FileFormatHeader.SnapshotFormat.Magic, 4).Write(bytes);
        disk.SetFileContent(disk.ListFiles()[0], bytes);
        Assert.Throws<FormatTooNewException>(() => SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity));
    }

    private static byte[] CreateStateBytes(int length) => WalTestHelpers.CreatePayload((ulong)length, length);

    private static SnapshotInfo SaveSnapshotInRandomChunks(
        SnapshotStore store,
        ulong index,
        byte[] state,
        SeededRandom random
    ) => store.Save(index, term: 3, writer =>
        {
            for (var written = 0; written < state.Length; )
            {
                var count = Math.Min(state.Length - written, random.Next(SnapshotBlockSizeBytes));
                writer.Write(state.AsSpan(written, count));
                written += count;
            }
        });

    private static byte[] ReadLatestSnapshotBytes(SnapshotStore store)
    {
        using var reader = store.TryOpenLatest()!;
        var state = new byte[reader.Info.StateSizeBytes];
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
