namespace Ordo.Storage.Tests;

public sealed class PosixDiskTests
{
    private static readonly WalOptions MediumSizeWalOptions = new()
    {
        SegmentBytes = 128 * 1024,
        MaxPayloadBytes = 60_000,
        DiskFullReserveBytes = 8192,
    };

    [Fact]
    public void Log_recovers_and_reuses_segments()
    {
        using var directory = new TemporaryFolder();
        var disk = new PosixDisk(directory.Path);
        using (var log = WalTestHelpers.OpenLog(disk, MediumSizeWalOptions))
        {
            for (ulong number = 1; number <= 1000; number++)
            {
                var position = WalTestHelpers.WriteAndFlushRecord(log, WalTestHelpers.CreatePayload(number, 1000));
                log.PreallocateSpareSegmentChunk();
                log.ReleaseSegmentsBefore(position.SegmentNumber - 1);
            }

            Assert.InRange(log.SegmentCount, 1, 2);
        }

        var recovered = WalTestHelpers.RecoverRecords(disk, MediumSizeWalOptions);
        WalTestHelpers.AssertRecoveredRecordRange(recovered, recovered[0].RecordNumber, 1000, payloadBytes: 1000);
        Assert.InRange(disk.ListFiles().Count, 2, 4);
    }

    [Fact]
    public void Check_for_hard_links_leaves_no_file_behind()
    {
        using var directory = new TemporaryFolder();
        var disk = new PosixDisk(directory.Path);
        disk.CreateFile("identity").Dispose();

        disk.VerifyHardLinks("identity");

        Assert.Equal(["identity"], disk.ListFiles());
    }

    [Fact]
    [Part(TestPart.Variants)]
    public void Check_for_hard_links_refuses_a_subdirectory_on_another_file_system()
    {
        using var directory = new TemporaryFolder();
        var disk = new PosixDisk(directory.Path);
        disk.CreateFile("identity").Dispose();
        using var other = SmallDisk.MountAt(directory[PosixDisk.HistoryDirectoryName], mebibytes: 1);

        var failure = Assert.Throws<IOException>(() => disk.VerifyHardLinks("identity"));

        Assert.Contains("one file system that has hard links", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Part(TestPart.Variants)]
    public void Disk_without_free_inodes_counts_as_full()
    {
        using var directory = new TemporaryFolder();
        using var small = SmallDisk.MountAt(directory["data"], mebibytes: 1);
        TestChildProcess.Run(".", "mount", "-o", "remount,nr_inodes=1", directory["data"]).AssertSuccess();

        Assert.Throws<DiskFullException>(() => new PosixDisk(directory["data"]).CreateFile("spare"));
    }

    [Fact]
    public void Log_recovers_without_a_clean_close()
    {
        using var directory = new TemporaryFolder();
        var disk = new PosixDisk(directory.Path);
        var abandoned = WalTestHelpers.OpenLog(disk, MediumSizeWalOptions);
        WalTestHelpers.WriteAndFlushRecord(abandoned, WalTestHelpers.CreatePayload(1));
        abandoned.Write(WalTestHelpers.CreatePayload(2));
        WalTestHelpers.AssertRecoveredRecordRange(WalTestHelpers.RecoverRecords(disk, MediumSizeWalOptions), 1, 2);
        abandoned.Dispose();
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Lock_is_released_while_another_thread_starts_processes()
    {
        Prerequisite.RequirePrograms("true");
        using var directory = new TemporaryFolder();
        var disk = new PosixDisk(directory.Path);

        var processes = Task.Run(StartProcesses, TestContext.Current.CancellationToken);
        while (!processes.IsCompleted)
        {
            using var held = disk.TryLockFile("lock");
            Assert.NotNull(held);
        }

        await processes;

        static void StartProcesses()
        {
            for (var count = 0; count < 20; count++)
            {
                Assert.Equal(0, TestChildProcess.Run(".", "true").ExitCode);
            }
        }
    }

    [Fact]
    public void Quarantined_file_moves_to_an_unlisted_folder()
    {
        using var directory = new TemporaryFolder();
        foreach (var disk in new IDisk[] { new PosixDisk(directory.Path), new MemoryDisk() })
        {
            AtomicFile.Save(disk, "one", [1]);
            AtomicFile.Save(disk, "other", [2]);
            using (var file = disk.OpenFile("other"))
            {
                file.DropPageCache(0, file.Length);
                Assert.Equal(1, file.Read(file.Length - 1, new byte[9]));
            }

            disk.QuarantineFile("one", "aside");
            disk.FlushDirectory();
            Assert.Equal(["other"], disk.ListFiles());
        }

        Assert.Equal([1], AtomicFile.TryLoad(new PosixDisk(Path.Combine(directory.Path, "aside")), "one"));
    }

    [Fact]
    public void Quarantine_keeps_earlier_files_of_the_same_name()
    {
        using var directory = new TemporaryFolder();
        var disk = new PosixDisk(directory.Path);
        for (byte content = 1; content <= 3; content++)
        {
            AtomicFile.Save(disk, "member", [content]);
            disk.QuarantineFile("member", "quarantine");
        }

        var quarantine = new PosixDisk(Path.Combine(directory.Path, "quarantine"));
        Assert.Equal([1], AtomicFile.TryLoad(quarantine, "member"));
        Assert.Equal([2], AtomicFile.TryLoad(quarantine, "member.2"));
        Assert.Equal([3], AtomicFile.TryLoad(quarantine, "member.3"));
    }

    [Fact]
    public void Snapshots_and_atomic_files_round_trip()
    {
        using var directory = new TemporaryFolder();
        var disk = new PosixDisk(directory.Path);
        AtomicFile.Save(disk, "identity", [1]);
        AtomicFile.Save(disk, "identity", [2]);
        var state = WalTestHelpers.CreatePayload(1, 1_000_000);
        var store = SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity);
        store.Save(4, 1, writer => writer.Write([1]));
        var file = store.Save(5, 1, writer => writer.Write(state)).StateFile;

        Assert.Equal([2], AtomicFile.TryLoad(disk, "identity"));
        Assert.Equal(file, SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity).Latest!.StateFile);
        Assert.Equal(state, store.Read(file).SelectMany(bytes => bytes.ToArray()).ToArray());
        Assert.Equal(["identity", file.Path, SnapshotStore.ManifestPath], disk.ListFiles());
    }

    [Fact]
    public void Quarantined_snapshot_keeps_its_directory()
    {
        using var directory = new TemporaryFolder();
        var disk = new PosixDisk(directory.Path);
        SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity).Save(4, 1, writer => writer.Write([1]));
        var names = disk.ListFiles();

        foreach (var name in names)
        {
            disk.QuarantineFile(name, "aside");
        }

        Assert.Empty(disk.ListFiles());
        Assert.Equal(names, new PosixDisk(Path.Combine(directory.Path, "aside")).ListFiles());
    }

    [Fact]
    public void Open_file_can_be_replaced_and_deleted()
    {
        using var directory = new TemporaryFolder();
        var disk = new PosixDisk(directory.Path);
        AtomicFile.Save(disk, "file", [1]);
        using var replaced = disk.OpenFile("file", FileAccess.Read);

        AtomicFile.Save(disk, "file", [2, 2]);
        using var deleted = disk.OpenFile("file", FileAccess.Read);
        disk.DeleteFile("file");

        Assert.Empty(disk.ListFiles());
        Assert.Equal(replaced.Length + 1, deleted.Length);
        disk.CreateFile("file").Dispose();
    }

    [Fact]
    public void Directory_lock_is_exclusive_until_released()
    {
        using var directory = new TemporaryFolder();
        var first = StorageLock.Acquire(new PosixDisk(directory.Path));
        var exception = Assert.Throws<DirectoryLockedException>(() =>
            StorageLock.Acquire(new PosixDisk(directory.Path))
        );
        Assert.Contains(directory.Path, exception.Message, StringComparison.Ordinal);
        first.Dispose();
        Assert.True(File.Exists(Path.Combine(directory.Path, StorageLock.FileName)));
        StorageLock.Acquire(new PosixDisk(directory.Path)).Dispose();
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public void Directory_lock_is_visible_to_other_processes()
    {
        using var directory = new TemporaryFolder();
        var file = Path.Combine(directory.Path, StorageLock.FileName);
        Prerequisite.RequirePrograms("flock");

        using (StorageLock.Acquire(new PosixDisk(directory.Path)))
        {
            Assert.Equal(1, TestChildProcess.Run(".", "flock", "--nonblock", file, "true").ExitCode);
        }

        Assert.Equal(0, TestChildProcess.Run(".", "flock", "--nonblock", file, "true").ExitCode);
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public void Log_resumes_on_a_full_file_system_after_segments_are_released()
    {
        using var directory = new TemporaryFolder();
        using var mount = SmallDisk.MountAt(directory.Path, mebibytes: 0.5);
        var disk = new PosixDisk(directory.Path);
        using var log = WalTestHelpers.OpenLog(disk, MediumSizeWalOptions);
        while (log.TryEnsureCapacity(1000))
        {
            WalTestHelpers.WriteAndFlushRecord(log, new byte[1000]);
        }

        Assert.Equal(SpareSegmentState.DiskFull, log.PreallocateSpareSegmentChunk());
        Assert.InRange(WalTestHelpers.MeasureFiles(disk), 3 * 128 * 1024, 4 * 128 * 1024);
        var store = SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity);
        Assert.Throws<DiskFullException>(() => store.Save(1, 1, writer => writer.Write(new byte[1_000_000])));
        Assert.All(disk.ListFiles(), name => Assert.StartsWith("wal-", name));

        log.ReleaseSegmentsBefore(log.ActiveSegmentNumber);
        Assert.True(log.TryEnsureCapacity(1000));
        WalTestHelpers.WriteAndFlushRecord(log, new byte[1000]);
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public void Write_to_a_full_file_system_throws_DiskFullException()
    {
        using var directory = new TemporaryFolder();
        using var mount = SmallDisk.MountAt(directory.Path, mebibytes: 1.0 / 16);
        var disk = new PosixDisk(directory.Path);
        using var file = disk.CreateFile("large");
        Assert.Throws<DiskFullException>(() => file.Write(0, new byte[1_000_000]));
        Assert.InRange(disk.FreeBytes, 0, 4096);
    }

    [Fact]
    public void CreateDirectory_creates_missing_parents()
    {
        using var directory = new TemporaryFolder();
        var disk = PosixDisk.CreateDirectory(Path.Combine(directory.Path, "a", "b", "c"));
        disk.CreateFile("file").Dispose();
        disk.FlushDirectory();
        Assert.Equal(["file"], PosixDisk.CreateDirectory(disk.ToString()).ListFiles());
        Assert.True(disk.FreeBytes > 0);
    }

    [Fact]
    public void Failures_are_reported_as_IOException()
    {
        using var directory = new TemporaryFolder();
        var disk = new PosixDisk(directory.Path);
        Assert.Throws<FileNotFoundException>(() => disk.OpenFile("missing"));
        disk.CreateFile("there").Dispose();
        Assert.Throws<IOException>(() => disk.CreateFile("there"));
        Directory.CreateDirectory(Path.Combine(directory.Path, "folder"));
        Assert.Throws<IOException>(() => disk.OpenFile("folder"));
        var missing = new PosixDisk(Path.Combine(directory.Path, "nowhere"));
        Assert.Throws<DirectoryNotFoundException>(() => missing.ListFiles());
        Assert.ThrowsAny<IOException>(() => missing.TryLockFile("lock"));

        // Windows flushes no directories, and has free space per drive.
        if (!OperatingSystem.IsWindows())
        {
            Assert.ThrowsAny<IOException>(missing.FlushDirectory);
            Assert.ThrowsAny<IOException>(() => missing.FreeBytes);
        }
    }

    [Fact]
    public void Rejects_a_file_name_that_contains_a_path()
    {
        using var directory = new TemporaryFolder();
        var disk = new PosixDisk(directory.Path);
        foreach (var name in new[] { "", "../up", "a/b" })
        {
            Assert.Throws<ArgumentException>(() => disk.CreateFile(name));
        }
    }

    [Fact]
    public void SetLength_truncates_and_extends_with_zeros()
    {
        using var directory = new TemporaryFolder();
        using var file = new PosixDisk(directory.Path).CreateFile("file");
        file.Write(0, "hello"u8);
        file.SetLength(3);
        file.SetLength(5);
        file.Flush();
        var bytes = new byte[10];
        Assert.Equal(5, file.Read(0, bytes));
        Assert.Equal("hel\0\0"u8, bytes.AsSpan(0, 5));
        Assert.Equal(5, file.Length);
    }
}
