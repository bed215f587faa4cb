using System.Text;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

/// <summary>A file as RocksDB lists it.</summary>
/// <param name="Crc">The CRC-32C that RocksDB computed when it wrote or ingested a table.</param>
internal sealed record RocksDbFile(string Name, long SizeBytes, uint Crc);

/// <summary>The directory <c>history/N</c> of one live database. It shares its tables with the snapshot.</summary>
internal sealed class RocksDbDirectory : IDisposable
{
    private const string CurrentName = "CURRENT";
    private const string ManifestPrefix = "MANIFEST-";

    /// <summary>The directories of this process. Others are left over from a crash. This is also the lock.</summary>
    private static readonly HashSet<string> PathsInUse = [];

    private readonly string _dataPath;
    private readonly string _parentPath;
    private Dictionary<string, SnapshotFile> _savedFiles = [];

    public RocksDbDirectory(PosixDisk disk)
    {
        _dataPath = disk.DirectoryPath;
        _parentPath = Path.Combine(_dataPath, PosixDisk.HistoryDirectoryName);
        lock (PathsInUse)
        {
            FullPath = Enumerable
                .Range(1, int.MaxValue)
                .Select(number => Path.Combine(_parentPath, $"{number}"))
                .First(path => !PathsInUse.Contains(path) && !Directory.Exists(path));
            PathsInUse.Add(FullPath);
        }
    }

    public string FullPath { get; }

    public static bool IsTable(string name) => name.EndsWith(".sst", StringComparison.Ordinal);

    /// <summary>Deletes the live databases of earlier processes.</summary>
    public static void DeleteLeftovers(PosixDisk disk)
    {
        var parent = Path.Combine(disk.DirectoryPath, PosixDisk.HistoryDirectoryName);
        List<string> paths = Directory.Exists(parent) ? [.. Directory.GetDirectories(parent)] : [];
        lock (PathsInUse)
        {
            paths.RemoveAll(path => PathsInUse.Contains(path) || !Path.GetFileName(path).All(char.IsAsciiDigit));
        }

        paths.ForEach(path => Directory.Delete(path, recursive: true));
    }

    /// <summary>Creates the directory with links to saved files. RocksDB never changes a file that it finds.</summary>
    public void Import(SnapshotStore snapshots, IReadOnlyList<SnapshotFile> files)
    {
        if (files.Count > 0 && !files.Any(file => file.Name == CurrentName))
        {
            throw new HistoryReadException("The history of the snapshot is not a RocksDB database.");
        }

        OwnerOnlyFiles.CreateDirectory(_parentPath);
        OwnerOnlyFiles.CreateDirectory(FullPath);
        foreach (var file in files)
        {
            var source = new FileInfo(Path.Combine(_dataPath, file.Path));

            // Reading all tables would make the start slow. RocksDB verifies each block that it reads.
            if (!IsTable(file.Name) || !source.Exists || source.Length != file.SizeBytes)
            {
                snapshots.Verify(file);
            }

            HardLink.Create(source.FullName, Path.Combine(FullPath, Path.GetFileName(file.Name)));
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
                _savedFiles.TryGetValue(table.Name, out var saved) && File.Exists(Path.Combine(_dataPath, saved.Path));
            files.Add(isSaved ? saved! : ExportTable(live, table));
        }

        _savedFiles = files.ToDictionary(file => file.Name);
        return files;
    }

    public void Dispose()
    {
        try
        {
            Directory.Delete(FullPath, recursive: true);
            Directory.Delete(_parentPath);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Usually, the parent holds another database. The next start deletes anything else that remains.
        }

        lock (PathsInUse)
        {
            PathsInUse.Remove(FullPath);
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

        HardLink.Create(source, Path.GetFullPath(file.Path, _dataPath));
        return file;
    }
}
