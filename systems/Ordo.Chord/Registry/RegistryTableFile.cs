using Ordo.Chord.Core.Registry;
using Ordo.CommandLine;
using Ordo.Storage;

namespace Ordo.Chord.Registry;

/// <summary>
/// The table on disk. It is replaced as a whole: after a crash the file is the table before or after a change.
/// </summary>
internal sealed class RegistryTableFile(IDisk disk)
{
    private const string FileName = "table";
    private const string TempFileName = "table.tmp";

    /// <summary>
    /// Far above the largest table: <see cref="RegistryTable.MaxNodes"/> nodes with the longest host names are 18 MB.
    /// </summary>
    private const long MaxFileBytes = 32 * 1024 * 1024;

    /// <summary>Reads the table; null when none was ever written.</summary>
    /// <exception cref="CommandException">The file is not what was written.</exception>
    /// <exception cref="IOException">The disk fails.</exception>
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
                $"the table in '{disk}' is damaged: {error}. Remove that directory, or give another one with --data, and the nodes register anew."
            );
    }

    /// <summary>Writes a table; it is durable when this returns.</summary>
    /// <exception cref="IOException">
    /// The disk fails, or is full; the file holds the table before, or this one.
    /// </exception>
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
