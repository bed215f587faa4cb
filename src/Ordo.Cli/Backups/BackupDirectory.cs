using System.Globalization;
using System.Text.RegularExpressions;
using Ordo.Cli.Backups.Format4;
using Ordo.Cli.Files;
using Ordo.CommandLine;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Cli.Backups;

/// <summary>A locked directory of backups. Each backup is a manifest, and the backups share their files.</summary>
/// <remarks>
/// <para>
/// A manifest is written after its files are durable, and is durably deleted before them. An interrupted backup or
/// pruning therefore leaves only unused files behind, which the next backup deletes.
/// </para>
/// <para>The name of a manifest starts with a counter, so a wrong clock cannot change which backup is newest.</para>
/// </remarks>
internal sealed partial class BackupDirectory : IDisposable
{
    private readonly PosixDisk _root;
    private readonly PosixDisk _files;
    private readonly IDisposable _lock;

    /// <exception cref="IOException">The directory cannot be created, or is in use.</exception>
    public BackupDirectory(string path)
    {
        _root = PosixDisk.CreateDirectory(path);
        _files = PosixDisk.CreateDirectory(Path.Combine(path, BackupManifest.FilesDirectory));
        _lock = _root.TryLockFile(StorageLock.FileName)
            ?? throw new IOException("Another process is using the directory. Wait for it, or use another directory.");
    }

    /// <summary>The manifest of the newest backup that can be read, or null.</summary>
    public BackupManifest? FindNewest() =>
        ListManifests(_root).Select(TryReadManifest).FirstOrDefault(manifest => manifest is not null);

    /// <summary>Opens the newest backup for a verification. It never falls back to an older one.</summary>
    /// <exception cref="InvalidDataException">There is no backup, or the newest one is incomplete.</exception>
    public static Backup OpenNewest(string path)
    {
        var backups = ListBackups(path);
        if (backups.Count == 0)
        {
            throw new InvalidDataException($"The directory '{path}' has no backup. Check the path.");
        }

        var newest = backups[0].Path;
        if (HasSeveralClusters(backups))
        {
            StandardError.WriteLine($"warning: '{path}' has backups of several clusters. Only '{newest}' is checked.");
            PrintClusters(path, backups);
        }

        try
        {
            return Open(newest);
        }
        catch (InvalidDataException failure)
        {
            throw new InvalidDataException($"Its newest backup, '{newest}', is invalid. {failure.Message}", failure);
        }
    }

    /// <summary>Opens the newest backup that has all its files. A copy of a directory may lack some.</summary>
    /// <remarks>
    /// Only the operator can choose between clusters. The newest backup could be that of a drill, or of an empty
    /// cluster that was initialized by mistake.
    /// </remarks>
    /// <exception cref="InvalidDataException">There is no such backup, or there are several clusters.</exception>
    public static Backup OpenNewestComplete(string path)
    {
        var backups = ListBackups(path);
        if (HasSeveralClusters(backups))
        {
            PrintClusters(path, backups);
            throw new InvalidDataException(
                $"'{path}' has backups of several clusters. Pass one of the listed manifests instead of the "
                    + "directory. Choose the cluster that your applications used last."
            );
        }

        foreach (var backup in backups)
        {
            try
            {
                return Open(backup.Path);
            }
            catch (InvalidDataException failure)
            {
                StandardError.WriteLine($"warning: Skipped '{backup.Path}'. {failure.Message}");
            }
        }

        throw new InvalidDataException($"The directory '{path}' has no complete backup. Check the path.");
    }

    /// <exception cref="InvalidDataException">The manifest is invalid, or a file is missing or truncated.</exception>
    public static Backup Open(string manifestPath)
    {
        var directory = Path.GetDirectoryName(manifestPath)!;
        var manifest = ReadManifest(manifestPath);
        return FindMissingFile(directory, manifest) is { } file
            ? throw new InvalidDataException($"The file '{GetFilePath(directory, file)}' is missing or truncated.")
            : Open(directory, manifest);
    }

    /// <summary>Lists the manifests that come after a chosen one in its directory, newest first.</summary>
    /// <returns>One list for each cluster. There is none if the path is not that of a readable manifest.</returns>
    public static IEnumerable<List<string>> ListLaterBackupsByCluster(string manifestPath)
    {
        if (!manifestPath.EndsWith(BackupManifest.Extension, StringComparison.Ordinal) || !File.Exists(manifestPath))
        {
            return [];
        }

        var backups = ListBackups(Path.GetDirectoryName(manifestPath)!);
        var index = backups.FindIndex(backup => backup.Path == manifestPath);
        var chosen = index < 0 ? null : backups[index].Manifest;

        // The counters of two directories that were copied together say nothing about their order.
        return backups
            .Where(
                (backup, position) =>
                    chosen is not null
                    && backup.Manifest is not null
                    && (position < index || backup.Manifest.Time > chosen.Time)
            )
            .GroupBy(backup => backup.Manifest!.ClusterId, backup => backup.Path)
            .Select(paths => paths.ToList());
    }

    /// <summary>Opens the files that a manifest lists. The manifest need not be committed yet.</summary>
    public Backup Open(BackupManifest manifest) => Open(_root.DirectoryPath, manifest);

    /// <summary>Reads the files of a backup, and returns the names of those that match their checksums.</summary>
    public HashSet<string> FindIntactFiles(BackupManifest manifest, CancellationToken stop)
    {
        using var progress = new BackupProgress("checking stored files", stop);
        HashSet<string> names = [];
        foreach (var file in manifest.Snapshot.Files)
        {
            var name = BackupManifest.GetFileName(file);
            try
            {
                progress.Copy(Open(manifest).Read(file), Stream.Null);
                using var handle = _files.OpenFile(name, FileAccess.Read);
                handle.DropPageCache(0, file.SizeBytes); // The next check must read from the disk.
                names.Add(name);
            }
            catch (Exception failure) when (IsUnreadable(failure))
            {
                StandardError.WriteLine(
                    $"warning: '{GetFilePath(_root.DirectoryPath, file)}' is damaged or missing, and is not reused. "
                        + "Check the disk, and verify earlier backups before you rely on them."
                );
            }
        }

        return names;
    }

    /// <summary>Stores the files of an archive. This also repairs a damaged file of the same name.</summary>
    /// <param name="omittedFiles">The names of the files that the archive omits.</param>
    public void AddFiles(Backup archive, HashSet<string> omittedFiles, CancellationToken stop)
    {
        using var progress = new BackupProgress("downloading", stop);
        foreach (var file in archive.Manifest.Snapshot.Files)
        {
            if (!omittedFiles.Contains(BackupManifest.GetFileName(file)))
            {
                using var output = new PendingFile(GetFilePath(_root.DirectoryPath, file), isSecret: true);
                progress.Copy(archive.Read(file), output.Stream);
                output.Commit();
            }
        }
    }

    /// <summary>Completes a backup whose files have been added, and returns the name of its manifest.</summary>
    public string Commit(BackupManifest manifest)
    {
        var counter = ListManifests(_root).Select(GetCounter).FirstOrDefault() + 1;
        var time = manifest.Time.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        var name = $"{counter:D8}-{time}{BackupManifest.Extension}";
        using var output = new PendingFile(Path.Combine(_root.DirectoryPath, name), isSecret: true);
        output.Stream.Write(manifest.Encode());
        output.Commit();
        return name;
    }

    /// <summary>Deletes old backups, except for the last of each cluster and those that the operator named.</summary>
    /// <param name="lastCount">How many of the newest backups to keep.</param>
    /// <param name="dayCount">For how many of the newest days that have backups to keep the last one.</param>
    public void Prune(int lastCount, int dayCount)
    {
        var names = ListManifests(_root).FindAll(name => GeneratedNameRegex().IsMatch(name));
        var complete = names.FindAll(IsComplete);

        // A drill or an empty cluster may be writing to this directory, so no cluster displaces another entirely.
        var lastOfEachCluster = complete.DistinctBy(name => TryReadManifest(name)?.ClusterId);

        // An incomplete backup gets the usual time, because it may be repairable. It displaces no complete one.
        foreach (var name in names.Except([.. SelectKept(names), .. SelectKept(complete), .. lastOfEachCluster]))
        {
            _root.DeleteFile(name);
        }

        DeleteUnusedFiles();

        bool IsComplete(string name) =>
            TryReadManifest(name) is { } manifest && FindMissingFile(_root.DirectoryPath, manifest) is null;

        List<string> SelectKept(List<string> candidates)
        {
            var daily = candidates
                .DistinctBy(name => GeneratedNameRegex().Match(name).Groups["day"].Value)
                .Take(dayCount);
            return [.. candidates.Take(lastCount), .. daily];
        }
    }

    /// <summary>Deletes the files that no manifest lists, and those of interrupted writes.</summary>
    public void DeleteUnusedFiles()
    {
        _root.FlushDirectory();
        var unused = _files.ListFiles().Where(name => StoredFileRegex().IsMatch(name)).ToHashSet();
        foreach (var name in ListManifests(_root))
        {
            var path = Path.Combine(_root.DirectoryPath, name);
            try
            {
                unused.ExceptWith(ReadManifest(path).Snapshot.Files.Select(BackupManifest.GetFileName));
            }
            catch (Exception failure) when (IsUnreadable(failure))
            {
                var advice = failure switch
                {
                    UnauthorizedAccessException => "Access is denied. Give it the owner of the other manifests.",
                    IOException => $"{failure.Message} Check the disk.",
                    _ => "It is damaged or has another format version. Delete it if you no longer need that backup.",
                };
                StandardError.WriteLine(
                    $"warning: No space is freed, because '{path}' cannot be read and may need any file. {advice}"
                );
                return;
            }
        }

        foreach (var name in unused)
        {
            _files.DeleteFile(name);
        }

        foreach (var name in _root.ListFiles().Where(name => PartialManifestRegex().IsMatch(name)))
        {
            _root.DeleteFile(name);
        }
    }

    public void Dispose() => _lock.Dispose();

    /// <summary>Returns the names of the manifests, newest first. Those without a counter come last.</summary>
    private static List<string> ListManifests(PosixDisk root) =>
        [
            .. root.ListFiles()
                .Where(name => name.EndsWith(BackupManifest.Extension, StringComparison.Ordinal))
                .OrderByDescending(GetCounter),
        ];

    /// <summary>Returns the backups, newest first. Those without a counter come last, ordered by their times.</summary>
    private static List<StoredBackup> ListBackups(string directory) =>
        [
            .. ListManifests(new PosixDisk(directory))
                .Select(name => new StoredBackup(Path.Combine(directory, name), TryReadManifest(directory, name)))
                .OrderByDescending(backup => GetCounter(Path.GetFileName(backup.Path)))
                .ThenByDescending(backup => backup.Manifest?.Time ?? DateTimeOffset.MaxValue)
                .ThenByDescending(backup => backup.Manifest?.Snapshot.LastIncludedIndex),
        ];

    private static bool HasSeveralClusters(List<StoredBackup> backups) =>
        backups.Select(backup => backup.Manifest?.ClusterId).OfType<Guid>().Distinct().Count() > 1;

    /// <summary>Prints the newest complete backup of each cluster, and every newer one that is unusable.</summary>
    private static void PrintClusters(string directory, List<StoredBackup> backups)
    {
        StandardError.WriteLine("The newest backup of each cluster:");
        HashSet<Guid> completeClusters = [];
        foreach (var (path, manifest) in backups)
        {
            if (manifest is null)
            {
                StandardError.WriteLine($"  unknown cluster  {path}  (unreadable)");
            }
            else if (!completeClusters.Contains(manifest.ClusterId))
            {
                var time = ConvertedBackup.IsNeededFor(manifest)
                    ? $"backup format {manifest.FormatVersion}"
                    : $"{manifest.Time:yyyy-MM-dd HH:mm:ss} UTC";
                var line = $"  cluster {manifest.ClusterId}  {time, -23}  {path}";
                var isComplete = FindMissingFile(directory, manifest) is null;
                StandardError.WriteLine(isComplete ? line : $"{line}  (incomplete)");
                if (isComplete)
                {
                    completeClusters.Add(manifest.ClusterId);
                }
            }
        }
    }

    private static SnapshotFile? FindMissingFile(string directory, BackupManifest manifest) =>
        manifest.Snapshot.Files.FirstOrDefault(file =>
            new FileInfo(GetFilePath(directory, file)) is not { Exists: true } stored || stored.Length != file.SizeBytes
        );

    private static bool IsUnreadable(Exception failure) =>
        failure is InvalidDataException or IOException or UnauthorizedAccessException;

    private static long GetCounter(string name) =>
        long.TryParse(GeneratedNameRegex().Match(name).Groups["counter"].Value, out var counter) ? counter : 0;

    private static string GetFilePath(string directory, SnapshotFile file) =>
        Path.Combine(directory, BackupManifest.FilesDirectory, BackupManifest.GetFileName(file));

    private static Backup Open(string directory, BackupManifest manifest) =>
        new(manifest, file => File.OpenRead(GetFilePath(directory, file)));

    private static BackupManifest ReadManifest(string path)
    {
        using var input = File.OpenRead(path);
        return Format4Manifest.ReadThisOrCurrentFormat(input);
    }

    private static BackupManifest? TryReadManifest(string directory, string name)
    {
        try
        {
            return ReadManifest(Path.Combine(directory, name));
        }
        catch (Exception failure) when (IsUnreadable(failure))
        {
            return null;
        }
    }

    private BackupManifest? TryReadManifest(string name) => TryReadManifest(_root.DirectoryPath, name);

    [GeneratedRegex(@"^(?<counter>\d{8,18})-(?<day>\d{8})T\d{6}Z\.manifest$")]
    private static partial Regex GeneratedNameRegex();

    [GeneratedRegex(@"Z\.manifest\.\d+\.partial$")]
    private static partial Regex PartialManifestRegex();

    [GeneratedRegex(@"^[0-9a-f]{32}(\.\d+\.partial)?$")]
    private static partial Regex StoredFileRegex();

    /// <param name="Manifest">Null if the manifest cannot be read.</param>
    private sealed record StoredBackup(string Path, BackupManifest? Manifest);
}
