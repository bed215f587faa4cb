using Ordo.Transfer.Storage;

namespace Ordo.Transfer.Tests.Storage;

public sealed class InboxTests : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public void Creates_a_missing_directory_and_its_parents()
    {
        Inbox.OpenAndRemoveStaleFiles(new InboxOptions(_tempFolder["a/b"]));
        Assert.True(Directory.Exists(_tempFolder["a/b"]));
    }

    [Fact]
    public void Throws_if_the_directory_cannot_be_created()
    {
        File.WriteAllText(_tempFolder["a"], "");
        Assert.ThrowsAny<IOException>(() => Inbox.OpenAndRemoveStaleFiles(new InboxOptions(_tempFolder["a/b"])));
    }

    [Fact]
    public void File_stays_hidden_until_it_is_published()
    {
        var inbox = OpenInbox();
        using var partial = inbox.CreatePartialFile("a.txt", "0123");
        partial.Write(0, "abc"u8);
        Assert.Equal([".a.txt.0123.ordo-part"], _tempFolder.FileAndFolderNames);
        Assert.Equal("a.txt", inbox.CommitPartialFile(partial, "a.txt"));
        Assert.Equal(["a.txt"], _tempFolder.FileAndFolderNames);
        Assert.Equal("abc", File.ReadAllText(_tempFolder["a.txt"]));
    }

    [Fact]
    public void Appends_the_next_free_number_if_the_name_exists()
    {
        var inbox = OpenInbox();
        File.WriteAllText(_tempFolder["a"], "old");
        Directory.CreateDirectory(_tempFolder["a.1"]);
        File.CreateSymbolicLink(_tempFolder["a.2"], "nowhere");
        Assert.Equal("a.3", CreateAndPublishFile(inbox, "a"));
        Assert.Equal("a.4", CreateAndPublishFile(inbox, "a"));
        Assert.Equal("old", File.ReadAllText(_tempFolder["a"]));
    }

    [Fact]
    public void Overwrite_replaces_a_file_but_never_a_directory()
    {
        var inbox = OpenInbox(new InboxOptions(_tempFolder.Path) { Overwrite = true, Fsync = true });
        File.WriteAllText(_tempFolder["a"], "old");
        Directory.CreateDirectory(_tempFolder["b"]);
        Assert.Equal("a", CreateAndPublishFile(inbox, "a"));
        Assert.Equal("b.1", CreateAndPublishFile(inbox, "b"));
        Assert.Equal("new", File.ReadAllText(_tempFolder["a"]));
    }

    [Fact]
    public void Never_follows_a_symlink_out_of_the_inbox()
    {
        using var outside = new TemporaryFolder();
        File.WriteAllText(outside["secret"], "secret");
        File.CreateSymbolicLink(_tempFolder["a"], outside["secret"]);
        Directory.CreateSymbolicLink(_tempFolder["folder"], outside.Path);
        Assert.Equal("a.1", CreateAndPublishFile(OpenInbox(), "a"));
        var overwritingInbox = OpenInbox(new InboxOptions(_tempFolder.Path) { Overwrite = true });
        Assert.Equal("a", CreateAndPublishFile(overwritingInbox, "a"));
        Assert.Throws<IOException>(() => CreateAndPublishFile(overwritingInbox, "folder", "b"));
        Assert.Equal("secret", File.ReadAllText(outside["secret"]));
        Assert.Equal(["secret"], outside.FileAndFolderNames);
    }

    [Fact]
    public void Creates_subfolders()
    {
        Assert.Equal(Path.Combine("x", "y", "a"), CreateAndPublishFile(OpenInbox(), "x", "y", "a"));
        Assert.Equal("new", File.ReadAllText(_tempFolder["x/y/a"]));
    }

    [Fact]
    public void Concurrent_uploads_of_one_name_get_distinct_names()
    {
        var inbox = OpenInbox();
        var names = new System.Collections.Concurrent.ConcurrentBag<string>();
        Parallel.For(0, 40, new ParallelOptions { MaxDegreeOfParallelism = 8 }, _ =>
            names.Add(CreateAndPublishFile(inbox, "a"))
        );
        Assert.Equal(40, names.Distinct(StringComparer.Ordinal).Count());
        Assert.Equal(names.Order(StringComparer.Ordinal), _tempFolder.FileAndFolderNames);
    }

    [Fact]
    public void Longest_name_still_fits_with_its_suffixes()
    {
        var inbox = OpenInbox();
        var name = new string('ж', 125);
        Assert.Equal(name, CreateAndPublishFile(inbox, name));
        Assert.Equal($"{name}.1", CreateAndPublishFile(inbox, name));
    }

    [Fact]
    public void Open_removes_only_stale_partial_files()
    {
        File.WriteAllText(_tempFolder[".old.01.ordo-part"], "");
        File.WriteAllText(_tempFolder[".new.02.ordo-part"], "");
        File.WriteAllText(_tempFolder[".hidden"], "");
        foreach (var name in new[] { ".old.01.ordo-part", ".hidden" })
        {
            File.SetLastWriteTimeUtc(
                _tempFolder[name],
                DateTime.UtcNow - InboxOptions.StalePartialFileAge - TimeSpan.FromMinutes(1)
            );
        }

        OpenInbox();
        Assert.Equal([".hidden", ".new.02.ordo-part"], _tempFolder.FileAndFolderNames);
    }

    [Fact]
    public void Existing_partial_file_can_be_resumed_but_not_recreated()
    {
        var inbox = OpenInbox();
        using (var partial = inbox.CreatePartialFile("a", "77"))
        {
            partial.Write(0, "abc"u8);
        }

        Assert.Throws<IOException>(() => inbox.CreatePartialFile("a", "77"));
        using var resumed = inbox.TryOpenOrCreatePartialFile("a", "77");
        Assert.Equal(3, resumed!.Length);
    }

    [Fact]
    public void Cannot_resume_a_partial_file_locked_by_another_receiver()
    {
        using (var partial = OpenInbox().TryOpenOrCreatePartialFile("a", "77"))
        {
            Assert.NotNull(partial);
            Assert.Null(OpenInbox().TryOpenOrCreatePartialFile("a", "77"));
        }

        using var reopened = OpenInbox().TryOpenOrCreatePartialFile("a", "77");
        Assert.NotNull(reopened);
    }

    [Fact]
    public void IsSameFile_detects_a_renamed_or_replaced_file()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs statx");
        File.WriteAllText(_tempFolder["a"], "");
        using var handle = File.OpenHandle(_tempFolder["a"], FileMode.Open, FileAccess.ReadWrite);
        Assert.True(FileStatus.IsSameFile(_tempFolder["a"], handle));
        File.Move(_tempFolder["a"], _tempFolder["b"]);
        Assert.False(FileStatus.IsSameFile(_tempFolder["a"], handle));
        File.WriteAllText(_tempFolder["a"], "");
        Assert.False(FileStatus.IsSameFile(_tempFolder["a"], handle));
        Assert.True(FileStatus.IsSameFile(_tempFolder["b"], handle));
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public void Offset_beyond_the_file_system_limit_throws_IOException()
    {
        const long OversizedOffset = 1L << 60;
        using var partial = OpenInbox().CreatePartialFile("a", "77");
        Prerequisite.Require(
            Record.Exception(() => RandomAccess.Write(partial.Handle, "x"u8, OversizedOffset))
                is ArgumentOutOfRangeException,
            "a file system whose files are limited to less than an exabyte"
        );
        Assert.Throws<IOException>(() => partial.Write(OversizedOffset, "x"u8));
        Assert.Throws<IOException>(() => partial.SetLength(OversizedOffset));
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public void Rename_across_file_systems_fails_without_copying()
    {
        const string OtherFileSystemPath = "/dev/shm";
        Prerequisite.Require(Directory.Exists(OtherFileSystemPath), "a second file system at /dev/shm");
        File.WriteAllText(_tempFolder["a"], "abc");
        var destination = Path.Combine(OtherFileSystemPath, $"ordo-transfer-{Guid.NewGuid():N}");
        Assert.Contains(
            "not on the same file system",
            Assert
                .Throws<IOException>(() => AtomicRename.TryMoveWithoutOverwrite(_tempFolder["a"], destination))
                .Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "not on the same file system",
            Assert.Throws<IOException>(() => AtomicRename.Replace(_tempFolder["a"], destination)).Message,
            StringComparison.Ordinal
        );
        Assert.False(File.Exists(destination));
        Assert.Equal("abc", File.ReadAllText(_tempFolder["a"]));
    }

    [Fact]
    public void Publish_flushes_every_parent_folder_when_fsync_is_on()
    {
        var flushed = new List<string>();
        var inbox = OpenInbox(new InboxOptions(_tempFolder.Path) { Fsync = true, FlushFolder = flushed.Add });
        CreateAndPublishFile(inbox, "x", "y", "a");
        Assert.Equal([_tempFolder.Path, _tempFolder["x"], _tempFolder["x/y"]], flushed);
    }

    [Fact]
    public void Reservation_respects_the_max_file_size_and_free_space()
    {
        var inbox = OpenInbox(new InboxOptions(_tempFolder.Path) { MaxFileSize = 100 });
        Assert.True(inbox.TryReserveDiskSpace(100, out _));
        Assert.False(inbox.TryReserveDiskSpace(101, out var sizeError));
        Assert.Equal("the file has 101 bytes, but the receiver's --max-size limit is 100", sizeError);

        var freeSpace = new DriveInfo(_tempFolder.Path).AvailableFreeSpace;
        var noMarginInbox = OpenInbox(new InboxOptions(_tempFolder.Path) { MinFreeSpace = 0 });
        Assert.True(noMarginInbox.TryReserveDiskSpace(freeSpace / 2, out var error), error);
        Assert.False(noMarginInbox.TryReserveDiskSpace(freeSpace, out error));
        Assert.Contains("not enough disk space", error, StringComparison.Ordinal);
        noMarginInbox.ReleaseDiskReservation(freeSpace / 2);
        Assert.True(noMarginInbox.TryReserveDiskSpace(freeSpace / 2, out error), error);
    }

    private Inbox OpenInbox(InboxOptions? options = null) =>
        Inbox.OpenAndRemoveStaleFiles(options ?? new InboxOptions(_tempFolder.Path));

    private static string CreateAndPublishFile(Inbox inbox, params string[] components)
    {
        using var partial = inbox.CreatePartialFile(components[^1], Guid.NewGuid().ToString("N"));
        partial.Write(0, "new"u8);
        return inbox.CommitPartialFile(partial, components);
    }

    [Fact]
    public void Reservation_does_not_overflow_and_excludes_existing_bytes()
    {
        var inbox = OpenInbox();
        Assert.True(inbox.TryReserveDiskSpace(1, out _));
        Assert.False(inbox.TryReserveDiskSpace(long.MaxValue, out _));
        Assert.True(inbox.DiskSpaceTracker.TryReserve(long.MaxValue, existingBytes: long.MaxValue - 1, out _, out _));
    }

    [Fact]
    public void Reservation_fails_without_throwing_if_the_directory_is_deleted()
    {
        var inbox = Inbox.OpenAndRemoveStaleFiles(new InboxOptions(_tempFolder["gone"]));
        Directory.Delete(_tempFolder["gone"]);
        Assert.False(inbox.DiskSpaceTracker.TryReserve(1, existingBytes: 0, out var error, out var senderMessage));
        Assert.NotEmpty(error);
        Assert.Equal("the target directory is unavailable", senderMessage);
    }
}
