using Ordo.CommandLine;
using Ordo.Transfer.Core.Names;
using Ordo.Transfer.Core.Records;
using Ordo.Transfer.Storage;

namespace Ordo.Transfer.Sending;

/// <summary>Converts command-line arguments to a list of files to send.</summary>
internal static class SendItemCollector
{
    /// <summary>Expands directories and validates all names.</summary>
    /// <param name="arguments">
    /// If <paramref name="all"/> is true, every argument is a local path. Otherwise, the first is a local path, and the
    /// optional second is its name on the receiver.
    /// </param>
    /// <returns>At least one file. The files of a directory are sorted by name.</returns>
    /// <exception cref="CommandException">An argument is invalid, or there are too many arguments or files.</exception>
    public static IReadOnlyList<SendItem> FromArguments(
        IReadOnlyList<string> arguments,
        bool all,
        int maxFiles = FileOffer.MaxFilesPerSession
    )
    {
        if (arguments.FirstOrDefault(argument => argument is ['-', _, ..]) is { } option)
        {
            throw new CommandException(
                $"Unknown option '{option}'. To send a file with this name, use './{option}'.",
                CommandException.UsageExitCode
            );
        }

        if (!all && arguments.Count > 2)
        {
            throw new CommandException(
                "Too many arguments for FILE [NAME]. Specify one file. A second argument sets its name on the "
                    + "receiver. Use --all to send several files.",
                CommandException.UsageExitCode
            );
        }

        var items = all
            ? arguments.SelectMany(argument => CollectItems(argument, GetFileName(argument))).ToList()
            : CollectItems(arguments[0], arguments.Count == 2 ? arguments[1] : GetFileName(arguments[0]));
        if (items.Count > maxFiles)
        {
            throw new CommandException(
                $"Found {items.Count} files, but the limit per session is {maxFiles}. Send fewer files at a time."
            );
        }

        foreach (var item in items)
        {
            EnsureValidName(item);
        }

        return items;
    }

    private static List<SendItem> CollectItems(string path, string name)
    {
        if (!Directory.Exists(path))
        {
            return [CreateFileItem(path, name)];
        }

        try
        {
            var enumerationOptions = new EnumerationOptions
            {
                RecurseSubdirectories = true,
                AttributesToSkip = FileAttributes.ReparsePoint,
                IgnoreInaccessible = false,
            };
            var items = Directory
                .EnumerateFiles(path, "*", enumerationOptions)
                .Where(IsRegularFileOrWarn)
                .Order(StringComparer.Ordinal)
                .Select(file => new SendItem(
                    file,
                    $"{name}/{Path.GetRelativePath(path, file).Replace(Path.DirectorySeparatorChar, '/')}",
                    IsFromFolder: true
                ))
                .ToList();
            return items.Count > 0
                ? items
                : throw new CommandException($"The directory '{path}' contains no files to send.");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"Cannot read the directory '{path}': {exception.Message}");
        }
    }

    private static SendItem CreateFileItem(string path, string name)
    {
        if (!File.Exists(path))
        {
            throw new CommandException($"File not found: '{path}'.");
        }

        return IsRegularFile(path)
            ? new SendItem(path, name)
            : throw new CommandException(
                $"'{path}' is not a regular file. Save its content to a file, and send that file."
            );
    }

    private static bool IsRegularFileOrWarn(string path)
    {
        var isRegular = IsRegularFile(path);
        if (!isRegular)
        {
            StandardError.WriteLine($"Skipped '{path}' because it is not a regular file.");
        }

        return isRegular;
    }

    /// <summary>
    /// Returns false for pipes, devices and sockets. A file of unknown type is assumed to be regular.
    /// </summary>
    private static bool IsRegularFile(string path) => FileStatus.FromPath(path) is not { IsRegularFile: false };

    private static string GetFileName(string path) =>
        path.Length == 0 ? "" : Path.GetFileName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)));

    private static void EnsureValidName(SendItem item)
    {
        if (!PathValidator.TryValidateAndSplit(item.RemoteName, out _, out var error, allowHidden: true))
        {
            throw new CommandException(
                $"'{item.LocalPath}' cannot be sent as '{item.RemoteName}': {error}.",
                CommandException.UsageExitCode
            );
        }
    }
}
