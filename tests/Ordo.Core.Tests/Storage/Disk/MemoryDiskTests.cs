using Ordo.Primitives;

namespace Ordo.Storage.Tests;

public sealed class MemoryDiskTests
{
    [Fact]
    public void Flushed_data_survives_power_loss() => SeededTestRunner.RunForEachSeed(50, 50, random =>
        {
            var disk = new MemoryDisk();
            using (var file = CreateFileAndFlushDirectory(disk, "file"))
            {
                file.Write(0, CreateRepeatedBytes(5000, 1));
                file.Flush();
                file.Write(0, CreateRepeatedBytes(5000, 2));
            }

            disk.SimulatePowerLoss(random);
            Assert.All(disk.ReadAllBytes("file"), value => Assert.InRange(value, 1, 2));
            Assert.Equal(5000, disk.ReadAllBytes("file").Length);
        });

    [Fact]
    public void Unflushed_writes_can_be_lost_kept_or_torn_at_sector_boundaries()
    {
        var outcomes = new HashSet<string>();
        for (ulong seed = 1; seed <= 300; seed++)
        {
            var disk = new MemoryDisk();
            using (var file = CreateFileAndFlushDirectory(disk, "file"))
            {
                file.Write(0, CreateRepeatedBytes(2048, 1));
                file.Flush();
                file.Write(256, CreateRepeatedBytes(1024, 2));
            }

            disk.SimulatePowerLoss(new SeededRandom(seed));
            var content = disk.ReadAllBytes("file");
            var changes = Enumerable
                .Range(0, content.Length)
                .Where(offset => offset == 0 || content[offset - 1] != content[offset]);
            outcomes.Add(string.Join(' ', changes));
        }

        // The write touches three sectors, and each one is kept or lost independently.
        Assert.Equal(8, outcomes.Count);
        Assert.Contains("0", outcomes);
        Assert.Contains("0 256 1280", outcomes);
        Assert.Contains("0 256 512 1024 1280", outcomes);
    }

    [Fact]
    public void Later_write_to_the_same_offset_wins_after_a_flush() => SeededTestRunner.RunForEachSeed(50, 50, random =>
        {
            var disk = new MemoryDisk();
            using var file = CreateFileAndFlushDirectory(disk, "file");
            file.Write(0, CreateRepeatedBytes(1024, 1));
            file.Write(0, CreateRepeatedBytes(1024, 2));
            file.Flush();
            disk.SimulatePowerLoss(random);
            Assert.All(disk.ReadAllBytes("file"), value => Assert.Equal(2, value));
        });

    [Fact]
    public void Unflushed_directory_changes_are_kept_or_lost_independently()
    {
        var outcomes = new HashSet<string>();
        for (ulong seed = 1; seed <= 200; seed++)
        {
            var disk = new MemoryDisk();
            CreateFileAndFlushDirectory(disk, "gone").Dispose();
            CreateFileAndFlushDirectory(disk, "old").Dispose();
            disk.RenameFile("old", "new");
            disk.DeleteFile("gone");
            disk.CreateFile("fresh").Dispose();
            disk.SimulatePowerLoss(new SeededRandom(seed));
            outcomes.Add(string.Join(' ', disk.ListFiles()));
        }

        Assert.Equal(8, outcomes.Count);
        Assert.Contains("fresh new", outcomes);
        Assert.Contains("gone old", outcomes);
    }

    [Fact]
    public void Same_seed_produces_the_same_crash()
    {
        Assert.Equal(GetContentAfterCrash(5), GetContentAfterCrash(5));
        Assert.NotEqual(GetContentAfterCrash(5), GetContentAfterCrash(6));

        static byte[] GetContentAfterCrash(ulong seed)
        {
            var disk = new MemoryDisk();
            using var file = CreateFileAndFlushDirectory(disk, "file");
            file.Write(0, CreateRepeatedBytes(100_000, 7));
            file.Write(50_000, CreateRepeatedBytes(100_000, 8));
            disk.SimulatePowerLoss(new SeededRandom(seed));
            return disk.ReadAllBytes("file");
        }
    }

    [Fact]
    public void Process_kill_drops_locks_and_handles_but_keeps_writes()
    {
        var disk = new MemoryDisk();
        var staleLock = disk.TryLockFile("lock");
        Assert.NotNull(staleLock);
        Assert.Null(disk.TryLockFile("lock"));
        var file = disk.CreateFile("file");
        file.Write(0, "abc"u8);
        disk.SimulateProcessKill();
        Assert.Throws<IOException>(() => file.Write(0, "x"u8));
        Assert.Throws<IOException>(file.Flush);
        Assert.Equal("abc"u8, disk.ReadAllBytes("file"));
        using var newLock = StorageLock.Acquire(disk);
        staleLock.Dispose();
        Assert.Throws<DirectoryLockedException>(() => StorageLock.Acquire(disk));
    }

    [Fact]
    public void Data_from_a_failed_flush_is_lost_on_power_loss_despite_later_flushes()
    {
        var disk = new MemoryDisk();
        using var file = CreateFileAndFlushDirectory(disk, "file");
        file.Write(0, "one"u8);
        file.Flush();
        file.Write(0, "two"u8);
        disk.InjectFlushFailure();
        Assert.Throws<IOException>(file.Flush);
        file.Flush();
        Assert.Equal("two"u8, disk.ReadAllBytes("file"));
        disk.SimulatePowerLoss(new SeededRandom(1));
        Assert.Equal("one"u8, disk.ReadAllBytes("file"));
    }

    [Fact]
    public void Injected_faults_fire_at_the_configured_operation()
    {
        var disk = new MemoryDisk();
        using var file = CreateFileAndFlushDirectory(disk, "file");
        disk.InjectWriteFailure(after: 2, partialBytes: 1);
        file.Write(0, "aa"u8);
        file.Write(0, "bb"u8);
        Assert.Throws<IOException>(() => file.Write(0, "cc"u8));
        Assert.Equal("cb"u8, disk.ReadAllBytes("file"));
        file.Write(0, "dd"u8);

        disk.InjectFlushFailure(after: 1);
        file.Flush();
        Assert.Throws<IOException>(disk.FlushDirectory);
        disk.FlushDirectory();

        disk.InjectFailureUntilRestart(1);
        file.Flush();
        Assert.Throws<IOException>(file.Flush);
        Assert.Throws<IOException>(() => disk.DeleteFile("file"));
        Assert.Throws<IOException>(() => file.SetLength(0));
        disk.SimulateProcessKill();
        disk.OpenFile("file").Write(0, "ee"u8);
    }

    [Fact]
    public void Full_disk_writes_partially_and_deletion_frees_space()
    {
        var disk = new MemoryDisk(capacityBytes: 100);
        using var file = CreateFileAndFlushDirectory(disk, "file");
        file.Write(0, CreateRepeatedBytes(60, 1));
        Assert.Equal(40, disk.FreeBytes);
        using var other = CreateFileAndFlushDirectory(disk, "other");
        Assert.Throws<DiskFullException>(() => other.Write(0, CreateRepeatedBytes(50, 2)));
        Assert.Equal((40, 0), (disk.ReadAllBytes("other").Length, disk.FreeBytes));
        file.Write(0, CreateRepeatedBytes(60, 3));
        disk.DeleteFile("file");
        other.Write(0, CreateRepeatedBytes(100, 2));
        Assert.Throws<DiskFullException>(() => other.Write(500, CreateRepeatedBytes(1, 2)));
        Assert.Equal(100, other.Length);
    }

    [Fact]
    public void Sparse_buffer_matches_a_plain_array() => SeededTestRunner.RunForEachSeed(100, 100, random =>
        {
            var sparse = new SparseBuffer();
            var expected = Array.Empty<byte>();
            for (var step = 0; step < 60; step++)
            {
                if (random.NextBool(0.2))
                {
                    var length = random.Next(20_000);
                    sparse.SetLength(length);
                    Array.Resize(ref expected, length);
                    continue;
                }

                var offset = random.Next(20_000);
                var bytes = CreateRepeatedBytes(random.Next(6000), (byte)random.Next(3));
                sparse.Write(offset, bytes);
                Array.Resize(ref expected, Math.Max(expected.Length, offset + bytes.Length));
                bytes.CopyTo(expected, offset);
                Assert.Equal(expected, sparse.ToArray());
            }

            Assert.Equal(expected, sparse.Copy().ToArray());
        });

    private static IDiskFile CreateFileAndFlushDirectory(MemoryDisk disk, string name)
    {
        var file = disk.CreateFile(name);
        disk.FlushDirectory();
        return file;
    }

    private static byte[] CreateRepeatedBytes(int length, byte value) => [.. Enumerable.Repeat(value, length)];
}
