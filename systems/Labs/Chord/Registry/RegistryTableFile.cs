using Ordo.CommandLine;
using Ordo.Storage;
using Ordo.Systems.Labs.Chord.Core.Registry;

namespace Ordo.Systems.Labs.Chord.Registry;

/// <summary>
/// Stores the table in a file that is replaced atomically, so a crash leaves either the old or the new table.
/// </summary>
internal sealed class RegistryTableFile(IDisk disk)
{
    private const string FileName = "table";
    private const string TempFileName = "table.tmp";

    /// <summary>
    /// The size of the largest file that the registry reads, in bytes. A full table with the longest possible host
    /// names takes 18 MB.
    /// </summary>
    private const long MaxFileBytes = 32 * 1024 * 1024;

    /// <summary>Reads the table, or returns null if the file does not exist.</summary>
    /// <exception cref="CommandException">The file is corrupt or has an unsupported format.</exception>
    /// <exception cref="IOException">The file could not be read.</exception>
    public RegistryTable? Load()
    {
        if (!disk.ListFiles().Contains(FileName))
        {
            return null;
        }

        using var file = disk.OpenFile(FileName, FileAccess.Read);
        var bytes = new byte[Math.Min(file.Length, MaxFileBytes)];
        var read = file.Read(0, bytes);
        return RegistryTableCodec.TryDecode(bytes.AsSpan(0, read), out var error)
            ?? throw new CommandException(
                $"the registry's list of nodes in '{disk}' is damaged: {error}. Remove that directory, or "
                    + "choose another one with --data, and then restart the registry. The nodes will register "
                    + "again automatically."
            );
    }

    /// <summary>Writes a table and flushes it to disk before returning.</summary>
    /// <exception cref="IOException">The write failed. The file holds either the old or the new table.</exception>
    public void Save(RegistryTable table)
    {
        disk.DeleteFile(TempFileName);
        using (var file = disk.CreateFile(TempFileName))
        {
            file.Write(0, RegistryTableCodec.Encode(table));
            file.Flush();
        }

        disk.RenameFile(TempFileName, FileName);
        disk.FlushDirectory();
    }
}
