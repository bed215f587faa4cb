using System.Text;
using Ordo.CommandLine;
using Ordo.Storage;

namespace Ordo.Systems.Olympics.Scores;

/// <summary>
/// The directory of the score files. A lock ensures that only one database server uses the directory at a time.
/// </summary>
internal sealed class ScoreDirectory(IDisk disk) : IDisposable
{
    private const int MaxFileBytes = 4096;

    private readonly StorageLock _directoryLock = StorageLock.Acquire(disk);

    /// <summary>Locks a directory, which is created if it is missing.</summary>
    /// <exception cref="CommandException">The directory is in use or inaccessible.</exception>
    public static ScoreDirectory CreateAndLock(string path)
    {
        try
        {
            return new ScoreDirectory(PosixDisk.CreateDirectory(path));
        }
        catch (DirectoryLockedException)
        {
            throw new CommandException(
                $"The directory {path} is in use by another database. "
                    + "Stop that database, or choose another directory with --data."
            );
        }
        catch (IOException error)
        {
            throw new CommandException($"Cannot open the score files in {path}: {error.Message}");
        }
    }

    /// <summary>Returns the row that a score file holds, or null if the file does not exist.</summary>
    /// <exception cref="CommandException">The file is invalid or cannot be read.</exception>
    public IReadOnlyDictionary<string, ScoreCell>? LoadRow(ScoreFile file) =>
        ReadFile(file.FileName) is { } content ? file.Parse(content, GetFilePath(file.FileName)) : null;

    /// <summary>Returns the content of a file, or null if it does not exist.</summary>
    /// <exception cref="CommandException">The file cannot be read.</exception>
    private string? ReadFile(string name)
    {
        try
        {
            if (!disk.ListFiles().Contains(name))
            {
                return null;
            }

            using var file = disk.OpenFile(name, FileAccess.Read);
            var content = new byte[MaxFileBytes];
            var length = file.Read(0, content);
            return Encoding.UTF8.GetString(content, 0, length);
        }
        catch (IOException error)
        {
            throw new CommandException($"Cannot read {GetFilePath(name)}: {error.Message}");
        }
    }

    /// <summary>Replaces a file durably, so that a crash leaves either its old or its new content.</summary>
    public void ReplaceFile(string name, string content)
    {
        var temporary = $"{name}.new";
        disk.DeleteFile(temporary);
        using (var file = disk.CreateFile(temporary))
        {
            file.Write(0, Encoding.UTF8.GetBytes(content));
            file.Flush();
        }

        disk.RenameFile(temporary, name);
        disk.FlushDirectory();
    }

    /// <summary>Returns the path of a file, for error messages.</summary>
    private string GetFilePath(string name) => Path.Combine($"{disk}", name);

    public void Dispose() => _directoryLock.Dispose();
}
