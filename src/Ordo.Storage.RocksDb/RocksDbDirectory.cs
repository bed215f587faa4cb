using System.Text;
using Ordo.StateMachine;

namespace Ordo.Storage.RocksDb;

/// <summary>A file as RocksDB lists it.</summary>
/// <param name="Crc">The CRC-32C that RocksDB computed when it wrote or ingested a table.</param>
internal sealed record RocksDbFile(string Name, long SizeBytes, uint Crc);

/// <summary>The directory <c>history/rocksdb-N</c> of one live database, whose tables the snapshot shares.</summary>
internal sealed class RocksDbDirectory : IDisposable
{
    private const string NamePrefix = "rocksdb-";
    private const string CurrentName = "CURRENT";
    private const string ManifestPrefix = "MANIFEST-";

    /// <summary>The directories of this process. Others are left over from a crash. This is also the lock.</summary>
    private static readonly HashSet<string> PathsInUse = [];

    private readonly RocksDbDisk _disk;
    private Dictionary<string, SnapshotFile> _savedFiles = [];

    public RocksDbDirectory(RocksDbDisk disk)
    {
        _disk = disk;
        lock (PathsInUse)
        {
            FullPath = Enumerable
                .Range(1, int.MaxValue)
                .Select(number => Path.Combine(disk.HistoryPath, $"{NamePrefix}{number}"))
                .First(path => !PathsInUse.Contains(path) && !Path.Exists(path));
            PathsInUse.Add(FullPath);
        }
    }

    public string FullPath { get; }

    /// <summary>The names of the tables that were imported or exported last.</summary>
    public IEnumerable<string> SavedTables => _savedFiles.Keys.Where(IsTable);

    public static bool IsTable(string name) => name.EndsWith(".sst", StringComparison.Ordinal);

    /// <summary>Deletes the databases that are not open, such as those of earlier processes.</summary>
    public static void DeleteLeftovers(RocksDbDisk disk)
    {
        lock (PathsInUse)
        {
            var paths = Directory.Exists(disk.HistoryPath) ? Directory.GetDirectories(disk.HistoryPath) : [];
            foreach (var path in paths.Except(PathsInUse).Where(path => IsOwnName(Path.GetFileName(path))))
            {
                DeleteIfPossible(() => disk.DeleteDirectory(path));
            }
        }

        static bool IsOwnName(string name) =>
            name.StartsWith(NamePrefix, StringComparison.Ordinal)
            && name[NamePrefix.Length..] is [not '0', ..] number
            && number.All(char.IsAsciiDigit);
    }

    /// <summary>
    /// Ignores a failure to delete something that is no longer used. For example, NFS and Windows keep a file while
    /// another program has it open. <see cref="DeleteLeftovers"/> tries again when a store is opened.
    /// </summary>
    public static void DeleteIfPossible(Action delete)
    {
        try
        {
            delete();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The files only take space.
        }
    }

    /// <summary>Creates the directory with links to saved files. RocksDB never changes a file that it finds.</summary>
    public void Import(SnapshotStore snapshots, IReadOnlyList<SnapshotFile> files)
    {
        if (files.Count > 0 && !files.Any(file => file.Name == CurrentName))
        {
            throw new HistoryReadException("The history of the snapshot is not a RocksDB database.");
        }

        OwnerOnlyFiles.CreateDirectory(_disk.HistoryPath);
        OwnerOnlyFiles.CreateDirectory(FullPath);
        _disk.OnStep(RocksDbStep.CreateDirectory);
        foreach (var file in files)
        {
            var source = new FileInfo(Path.Combine(_disk.DataPath, file.Path));

            // Reading all tables would make the start slow. RocksDB verifies each block that it reads.
            if (!IsTable(file.Name) || !source.Exists || source.Length != file.SizeBytes)
            {
                snapshots.Verify(file);
            }

            HardLink.Create(source.FullName, Path.Combine(FullPath, Path.GetFileName(file.Name)));
            _disk.OnStep(RocksDbStep.ImportFile);
            _savedFiles[file.Name] = file;
        }
    }

    /// <summary>Copies RocksDB's manifest to the snapshot directory, and links the tables that it lists.</summary>
    public List<SnapshotFile> Export(SnapshotStore snapshots, List<RocksDbFile> liveFiles, CancellationToken stop)
    {
        var live = new PosixDisk(FullPath);
        var manifest = liveFiles.Single(file => file.Name.StartsWith(ManifestPrefix, StringComparison.Ordinal));
        var manifestBytes = new byte[manifest.SizeBytes];
        using (var handle = live.OpenFile(manifest.Name, FileAccess.Read))
        {
            if (handle.Read(0, manifestBytes) != manifestBytes.Length)
            {
                throw new HistoryReadException($"'{Path.Combine(FullPath, manifest.Name)}' is truncated.");
            }
        }

        List<SnapshotFile> files =
        [
            snapshots.AddFile(CurrentName, writer => writer.Write(Encoding.ASCII.GetBytes($"{manifest.Name}\n"))),
            snapshots.AddFile(manifest.Name, writer => writer.Write(manifestBytes)),
        ];
        foreach (var table in liveFiles.Where(file => IsTable(file.Name)))
        {
            stop.ThrowIfCancellationRequested();
            var isSaved =
                _savedFiles.TryGetValue(table.Name, out var saved)
                && File.Exists(Path.Combine(_disk.DataPath, saved.Path));
            files.Add(isSaved ? saved! : ExportTable(live, table));
        }

        _savedFiles = files.ToDictionary(file => file.Name);
        return files;
    }

    public void Dispose()
    {
        DeleteIfPossible(() => _disk.DeleteDirectory(FullPath));
        lock (PathsInUse)
        {
            PathsInUse.Remove(FullPath);

            // Deleting the parent fails unless it is empty. An operator's symbolic link would always be deleted.
            if (new DirectoryInfo(_disk.HistoryPath).LinkTarget is null)
            {
                DeleteIfPossible(() => Directory.Delete(_disk.HistoryPath));
            }
        }
    }

    private SnapshotFile ExportTable(PosixDisk live, RocksDbFile table)
    {
        var source = Path.Combine(FullPath, table.Name);
        using var handle = live.OpenFile(table.Name, FileAccess.Read);
        var (file, crc) = SnapshotFile.Describe(table.Name, handle);

        // Earlier damage would otherwise get a valid checksum, and spread to peers and backups.
        if (crc != table.Crc || file.SizeBytes != table.SizeBytes)
        {
            throw new HistoryReadException($"'{source}' does not match its size and checksum.");
        }

        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(source, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }

        HardLink.Create(source, Path.GetFullPath(file.Path, _disk.DataPath));
        _disk.OnStep(RocksDbStep.ExportTable);
        return file;
    }
}
