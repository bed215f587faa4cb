using Ordo.CommandLine;
using Ordo.Transfer.Core.Names;
using Ordo.Transfer.Core.Records;
using Ordo.Transfer.Storage;

namespace Ordo.Transfer.Sending;

/// <summary>What the words of a command line send.</summary>
internal static class SendItemCollector
{
    /// <summary>Reads the words.</summary>
    /// <param name="arguments">
    /// A file or folder, and what to call it; or, with <paramref name="all"/>, files and folders.
    /// </param>
    /// <param name="all">Whether every word is a file or a folder.</param>
    /// <returns>The files, at least one, those of a folder in the order of their names.</returns>
    /// <exception cref="CommandException">
    /// A word stands for nothing that can be sent, or there are too many words or files.
    /// </exception>
    public static IReadOnlyList<SendItem> FromArguments(
        IReadOnlyList<string> arguments,
        bool all,
        int maxFiles = FileOffer.MaxFilesPerSession
    )
    {
        if (arguments.FirstOrDefault(argument => argument is ['-', _, ..]) is { } option)
        {
            throw new CommandException(
                $"there is no option '{option}'; a file of that name is './{option}'.",
                CommandException.UsageExitCode
            );
        }

        if (!all && arguments.Count > 2)
        {
            throw new CommandException(
                "without --all there is one FILE and one NAME: put --all before several files.",
                CommandException.UsageExitCode
            );
        }

        var items = all
            ? arguments.SelectMany(argument => CollectItems(argument, GetFileName(argument))).ToList()
            : CollectItems(arguments[0], arguments.Count == 2 ? arguments[1] : GetFileName(arguments[0]));
        if (items.Count > maxFiles)
        {
            throw new CommandException(
                $"these are {items.Count} files, and one session takes {maxFiles}: send them folder by folder."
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
                : throw new CommandException($"there is no file in '{path}': put one there, or leave the folder out.");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"the folder '{path}' cannot be read: {exception.Message}");
        }
    }

    private static SendItem CreateFileItem(string path, string name)
    {
        if (!File.Exists(path))
        {
            throw new CommandException($"there is no file '{path}'.");
        }

        return IsRegularFile(path)
            ? new SendItem(path, name)
            : throw new CommandException(
                $"'{path}' is no regular file: write what comes out of it into one, and send that."
            );
    }

    /// <summary>Whether something in a folder is sent; what is not is named.</summary>
    private static bool IsRegularFileOrWarn(string path)
    {
        var isRegular = IsRegularFile(path);
        if (!isRegular)
        {
            StandardError.WriteLine($"'{path}' is no regular file: it is left out.");
        }

        return isRegular;
    }

    /// <summary>
    /// Whether it is no pipe, device or socket; true also where the system does not tell: who opens it learns more.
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
