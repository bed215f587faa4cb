using System.CommandLine;
using Ordo.Cli.Backups.Format4;
using Ordo.Replication;

namespace Ordo.Cli.Backups;

/// <summary>The backup that a command reads.</summary>
internal static class BackupInput
{
    /// <param name="directoryRule">A sentence that says which backup of a directory the command uses.</param>
    public static Argument<string> CreateArgument(string directoryRule) =>
        new("backup")
        {
            Description =
                $"A file or directory written by 'ordo backup'. {directoryRule} "
                + "To choose a backup, name its .manifest file.",
            HelpName = "BACKUP",
        };

    /// <exception cref="InvalidDataException">The path has no usable backup.</exception>
    public static T Read<T>(string path, Func<string, Backup> openDirectory, Func<Backup, T> read)
    {
        if (Directory.Exists(path))
        {
            return read(openDirectory(path));
        }

        if (path.EndsWith(BackupManifest.Extension, StringComparison.Ordinal))
        {
            return read(BackupDirectory.Open(path));
        }

        using var input = File.OpenRead(path);
        return read(BackupArchive.Open(input, Format4Manifest.ReadThisOrCurrentFormat));
    }
}
