using System.Runtime.CompilerServices;
using Ordo.StateMachine;
using Ordo.Storage;
using Ordo.Storage.RocksDb;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Tests which files the store creates, keeps and deletes.</summary>
public sealed class RocksDbFileTests : IDisposable
{
    private readonly RocksDbDriver _driver = new();

    private string HistoryPath => _driver.Disk.HistoryPath;

    [Fact]
    public void Store_without_items_has_no_files()
    {
        var update = _driver.Freeze() with { Tails = [] };

        Assert.Empty(_driver.Store.Save(update, _driver.Snapshots, CancellationToken.None));

        Assert.False(Path.Exists(HistoryPath));
        Assert.Null(_driver.Store.Find(HistoryTable.Records, default));
        Assert.Equal(0UL, _driver.Store.FindPresent(HistoryTable.PermanentKeys, [default]));
        Assert.Empty(_driver.Store.ReadAll(HistoryTable.Records));
    }

    [Fact]
    public void Restart_deletes_leftover_databases_and_nothing_else()
    {
        string[] foreign = ["backup-1", "lost+found", "rocksdb-", "rocksdb-01", "rocksdb-1.old", "rocksdb-x"];
        foreach (var name in foreign.Concat(["rocksdb-2", "rocksdb-10"]))
        {
            Directory.CreateDirectory(Path.Combine(HistoryPath, name));
            File.WriteAllText(Path.Combine(HistoryPath, name, "CURRENT"), "");
        }

        File.WriteAllText(Path.Combine(HistoryPath, "rocksdb-1"), "");

        _driver.Restart();
        SaveRecord(stamp: 1);
        _driver.Store.Dispose();

        var names = Directory.GetFileSystemEntries(HistoryPath).Select(Path.GetFileName);
        Assert.Equivalent(foreign.Append("rocksdb-1"), names, strict: true);
    }

    [Fact]
    public void Leftover_that_cannot_be_deleted_is_skipped_until_a_later_start()
    {
        SaveRecord(stamp: 1);
        _driver.Disk.CanDeleteDirectories = false;

        _driver.Restart();
        SaveRecord(stamp: 2);
        Assert.Equal(2, Directory.GetDirectories(HistoryPath).Length);

        _driver.Disk.CanDeleteDirectories = true;
        _driver.Restart();
        Assert.Single(Directory.GetDirectories(HistoryPath));
        Assert.Equal(2, _driver.CountStored(HistoryTable.Records));
    }

    [Fact]
    public void Only_failures_of_the_file_system_are_ignored_in_a_deletion()
    {
        RocksDbDirectory.DeleteIfPossible(() => throw new IOException());
        RocksDbDirectory.DeleteIfPossible(() => throw new UnauthorizedAccessException());

        Assert.Throws<InvalidOperationException>(() =>
            RocksDbDirectory.DeleteIfPossible(() => throw new InvalidOperationException())
        );
    }

    [Fact]
    public void Symbolic_link_to_the_history_directory_is_kept()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Creating a symbolic link needs a privilege on Windows.");
        var target = Directory.CreateDirectory(Path.Combine(_driver.Disk.DataPath, "elsewhere"));
        Directory.CreateSymbolicLink(HistoryPath, target.FullName);
        SaveRecord(stamp: 1);

        _driver.Store.Dispose();

        Assert.Equal(target.FullName, new DirectoryInfo(HistoryPath).LinkTarget);
    }

    [Fact]
    public void Second_store_leaves_the_database_of_the_first_alone()
    {
        SaveRecord(stamp: 1);

        using (var second = new RocksDbHistoryStore(_driver.Disk, _driver.Snapshots, GetSavedFiles()))
        {
            Assert.Equal(2, Directory.GetDirectories(HistoryPath).Length);
            Assert.Single(second.ReadAll(HistoryTable.Records));
        }

        SaveRecord(stamp: 2);
        _driver.Restart();
        Assert.Equal(2, _driver.CountStored(HistoryTable.Records));
    }

    [Fact]
    public void Store_holds_only_the_files_that_it_saved_last_and_only_while_it_is_open()
    {
        SaveRecord(stamp: 1);
        _driver.Restart();
        SaveRecord(stamp: 2);
        var files = GetSavedFiles();

        // This is like a snapshot from a peer, which lists none of the store's files.
        _driver.Snapshots.Save(index: 10, term: 1, writer => writer.Write([1]));
        Assert.Equivalent(files.Select(file => file.Path), ListUnlistedFiles(), strict: true);

        _driver.Store.Dispose();
        _driver.Snapshots.DeleteUnusedFiles();
        Assert.Empty(ListUnlistedFiles());

        IEnumerable<string> ListUnlistedFiles() =>
            _driver.Disk.ListFiles().Where(SnapshotFile.IsPath).Except([_driver.Snapshots.Latest!.StateFile.Path]);
    }

    [Fact]
    public void Save_writes_only_new_tables_and_restores_a_lost_link()
    {
        SaveRecord(stamp: 1);
        var lost = Assert.Single(_driver.SavedTables);
        SaveRecord(stamp: 2);
        _driver.Restart();
        _driver.Disk.DeleteFile(lost.Path);
        var exportCount = 0;
        _driver.Disk.RunAt(RocksDbStep.ExportTable, () => exportCount++);

        SaveRecord(stamp: 3);

        Assert.Equal(2, exportCount);
        Assert.All(GetSavedFiles(), _driver.Snapshots.Verify);
    }

    [Fact]
    public void Files_are_private_and_include_no_diagnostic_log()
    {
        SaveRecord(stamp: 1);

        Assert.False(File.Exists(Path.Combine(_driver.LivePath, "LOG")));
        if (!OperatingSystem.IsWindows())
        {
            const UnixFileMode ReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            var table = Path.Combine(_driver.Disk.DataPath, Assert.Single(_driver.SavedTables).Path);
            Assert.Equal(ReadWrite, File.GetUnixFileMode(table));
            Assert.Equal(ReadWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(HistoryPath));
            Assert.Equal(ReadWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(_driver.LivePath));
        }
    }

    /// <remarks>The names of the column families are part of the format of a snapshot.</remarks>
    [Fact]
    public void Each_table_has_a_column_family_that_compacts_automatically()
    {
        SaveRecord(stamp: 1);

        var options = File.ReadAllLines(Directory.GetFiles(_driver.LivePath, "OPTIONS-*").Max()!);

        var families = options.Where(line => line.StartsWith("[CFOptions", StringComparison.Ordinal));
        Assert.Equal(
            ["default", "permanent-keys", "expiring-keys", "messages"],
            families.Select(line => line.Split('"')[1])
        );
        Assert.Equal(4, options.Count(line => line.Trim() == "disable_auto_compactions=false"));
    }

    [Theory]
    [InlineData(HistoryTable.Records, true)]
    [InlineData(HistoryTable.PermanentKeys, false)]
    [InlineData(HistoryTable.Messages, false)]
    public void Only_records_are_compressed(HistoryTable table, bool isCompressed)
    {
        _driver.Add(table, stamp: 1, count: 100, valueBytes: 1000);

        _driver.FreezeAndSave();

        Assert.Equal(isCompressed, Assert.Single(_driver.SavedTables).SizeBytes < 100 * 1000);
    }

    [Fact]
    public void Closed_store_leaves_no_directory_open_file_or_native_reference()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test needs /proc.");
        SaveRecord(stamp: 1);
        _driver.Add(HistoryTable.Records, stamp: 2, count: 1);
        _driver.Freeze();
        _driver.Disk.FailAt(RocksDbStep.WriteItem, new IOException());
        Assert.Throws<IOException>(() => _driver.Save(CancellationToken.None));
        Assert.Empty(Directory.GetFiles(_driver.LivePath, "tail-*"));
        _driver.Store.Dispose();

        var store = UseAndCloseStore();

        Assert.False(Path.Exists(HistoryPath));
        Assert.DoesNotContain(Directory.GetFiles("/proc/self/fd"), IsInDataDirectory);
        GC.Collect();
        Assert.False(store.IsAlive);

        bool IsInDataDirectory(string descriptor) =>
            new FileInfo(descriptor).LinkTarget?.StartsWith(_driver.Disk.DataPath, StringComparison.Ordinal) == true;
    }

    public void Dispose() => _driver.Dispose();

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference UseAndCloseStore()
    {
        using var store = new RocksDbHistoryStore(_driver.Disk, _driver.Snapshots, GetSavedFiles());
        Assert.Single(store.ReadAll(HistoryTable.Records));
        return new WeakReference(store);
    }

    private IReadOnlyList<SnapshotFile> GetSavedFiles() => [.. _driver.Snapshots.Latest!.HistoryFiles];

    private void SaveRecord(long stamp)
    {
        _driver.Add(HistoryTable.Records, stamp, count: 1);
        _driver.FreezeAndSave();
    }
}
