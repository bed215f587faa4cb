using Ordo.Cli.Backups.Format4;
using Ordo.Client;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Cli.Backups;

/// <summary>A readable state that exists besides the source of a restore.</summary>
/// <param name="Path">A member's data directory, or the manifest of a backup.</param>
/// <param name="Records">The audit records that <see cref="DiscardedNumbers"/> needs.</param>
internal sealed record OtherState(
    string Path,
    bool IsBackup,
    StateSummary Summary,
    List<ExportedSequence> Sequences,
    List<AuditRecord> Records
);

/// <summary>Reads the retired data and the later backups that a restore can see.</summary>
/// <remarks>
/// Damage is the usual reason for a restore, so data that cannot be read never prevents one. The states are read one
/// after another and before the source, so they need no more memory and disk space than the largest of them.
/// </remarks>
internal sealed class OtherStates
{
    private readonly PendingRestore _restore;

    private OtherStates(PendingRestore restore) => _restore = restore;

    public List<OtherState> Readable { get; } = [];

    /// <summary>Sentences about the data that was not compared.</summary>
    public List<string> Notes { get; } = [];

    /// <param name="sourcePath">The backup or the directory that is restored.</param>
    /// <exception cref="IOException">An old member still runs, or the disk has no space to read a state.</exception>
    public static OtherStates Read(PendingRestore restore, RestoreTarget target, string sourcePath)
    {
        var states = new OtherStates(restore);
        var source = Path.TrimEndingDirectorySeparator(Path.GetFullPath(sourcePath));
        foreach (var path in target.FindOldDataDirectories().Where(path => path != source))
        {
            states.TryRead(path, () => states.ReadDirectory(path));
        }

        foreach (var manifests in BackupDirectory.ListLaterBackupsByCluster(source))
        {
            // The newest readable backup of a cluster has the numbers of the earlier ones.
            foreach (var path in manifests)
            {
                if (states.TryRead(path, () => states.ReadBackup(path)))
                {
                    break;
                }
            }
        }

        return states;
    }

    private void ReadDirectory(string path)
    {
        if (RetiredData.HasMemberData(path))
        {
            Add(path, import =>
            {
                using var progress = new BackupProgress($"reading {path}", CancellationToken.None);
                var member = MemberRecovery.Read(new PosixDisk(path), path, import, onProgress: progress.Report);
                return new RestoreSource(member.Configuration.ClusterId, member.State, Backup: null);
            });
        }
    }

    private void ReadBackup(string path)
    {
        var original = BackupDirectory.Open(path);
        using var converted = ConvertedBackup.IsNeededFor(original.Manifest)
            ? ConvertedBackup.Create(original, CancellationToken.None)
            : null;
        var backup = converted?.Backup ?? original;
        Add(path, import =>
        {
            using var progress = new BackupProgress($"reading {path}", CancellationToken.None);
            var state = backup.Load(import, onProgress: progress.Report);
            return new RestoreSource(backup.Manifest.ClusterId, state, backup.Manifest);
        });
    }

    private void Add(string path, Func<SnapshotImport, RestoreSource> load) =>
        Readable.Add(
            _restore.ReadTemporarily(import =>
            {
                var source = load(import);
                return new OtherState(
                    path,
                    source.Backup is not null,
                    StateSummary.Of(source),
                    StateExport.Read(source.State),
                    [.. StoredAuditLog.Read(source.State).Where(DiscardedNumbers.IsNeeded)]
                );
            })
        );

    private bool TryRead(string path, Action read)
    {
        try
        {
            read();
            return true;
        }
        catch (IOException failure) when (failure is DiskFullException || failure.InnerException is DiskFullException)
        {
            throw new IOException(
                $"'{path}' may be newer, but there is no space to read it. Enlarge the volume. {failure.Message}",
                failure
            );
        }
        catch (DirectoryLockedException failure)
        {
            throw new IOException(
                $"A member is still running in '{path}', and its data may be newer. Stop that member, and repeat the "
                    + "command.",
                failure
            );
        }
        catch (FormatTooOldException)
        {
            Notes.Add(
                $"An earlier version of Ordo wrote the data in {path}, so it was not compared with this backup. If "
                    + "the cluster was used after the backup, do not start the restored member. Take a new backup of "
                    + "that data with the earlier version, and restore that one."
            );
        }
        catch (Exception failure) when (IsDamage(failure))
        {
            Notes.Add($"The data in {path} cannot be read, so it was not compared. {Describe(failure)}");
        }

        return false;
    }

    /// <remarks>
    /// The advice in the messages is for a member that does not start, and is wrong during a restore.
    /// </remarks>
    private static string Describe(Exception failure) =>
        failure is CorruptFileException damage ? damage.MessageWithoutAdvice : failure.Message;

    private static bool IsDamage(Exception failure) =>
        failure
            is IOException
                or UnauthorizedAccessException
                or InvalidDataException
                or StorageException
                or StateCorruptException
                or SnapshotFormatException
                or HistoryReadException
                or MalformedCommandException
                or MemberInvariantException;
}
