using System.CommandLine;
using Ordo.Replication;

namespace Ordo.Cli.Backups;

/// <summary>The backup that a command reads.</summary>
internal static class BackupInput
{
    public static Argument<string> CreateArgument() =>
        new("backup")
        {
            Description =
                "A file or directory written by 'ordo backup'. From a directory, the newest complete backup is used. "
                + "To use an older one, name its .manifest file.",
            HelpName = "BACKUP",
        };

    /// <exception cref="InvalidDataException">The path has no usable backup.</exception>
    public static T Read<T>(string path, Func<Backup, T> read)
    {
        if (Directory.Exists(path))
        {
            return read(BackupDirectory.OpenNewestComplete(path));
        }

        if (path.EndsWith(BackupManifest.Extension, StringComparison.Ordinal))
        {
            return read(BackupDirectory.Open(path));
        }

        using var input = File.OpenRead(path);
        return read(BackupArchive.Open(input));
    }
}
