using System.Runtime.InteropServices;

namespace Ordo.Transfer.Storage;

/// <summary>
/// Gives a file its name in one step that nobody can come between; it never copies, so other file systems are refused.
/// </summary>
internal static partial class AtomicRename
{
    /// <summary>AT_FDCWD: paths count from the working directory.</summary>
    private const int AtFdCwd = -100;

    /// <summary>RENAME_NOREPLACE.</summary>
    private const uint RenameNoReplaceFlag = 1;

    /// <summary>EEXIST.</summary>
    private const int FileExistsErrno = 17;

    /// <summary>EXDEV.</summary>
    private const int CrossDeviceErrno = 18;

    /// <summary>Renames a file unless the new name is taken, by whatever it may be.</summary>
    /// <returns>False when it is taken.</returns>
    /// <exception cref="IOException">It cannot be renamed.</exception>
    public static bool TryMoveWithoutOverwrite(string from, string to)
    {
        if (!OperatingSystem.IsLinux())
        {
            return TryMovePortable(from, to);
        }

        try
        {
            if (Rename(AtFdCwd, from, AtFdCwd, to, RenameNoReplaceFlag) == 0)
            {
                return true;
            }

            if (IsLastErrorFileExists(to))
            {
                return false;
            }
        }
        catch (EntryPointNotFoundException)
        {
            // The C library is older than the call (glibc 2.28).
        }

        // A file system that does not know this flag mostly knows a second name for one file, and a very old one
        // neither.
        if (CreateHardLink(from, to) == 0)
        {
            File.Delete(from);
            return true;
        }

        if (IsLastErrorFileExists(to) || Path.Exists(to))
        {
            return false;
        }

        Replace(from, to);
        return true;
    }

    /// <summary>Renames a file; one that has the name makes room.</summary>
    /// <exception cref="IOException">It cannot be renamed.</exception>
    public static void Replace(string from, string to)
    {
        if (!OperatingSystem.IsLinux())
        {
            File.Move(from, to, overwrite: true);
        }
        else if (Rename(from, to) != 0)
        {
            _ = IsLastErrorFileExists(to);
            throw new IOException($"'{from}' cannot be renamed to '{to}': {Marshal.GetLastPInvokeErrorMessage()}.");
        }
    }

    /// <summary>What is said where only copying would help.</summary>
    public static IOException CreateCrossDeviceException(string path) =>
        new($"'{path}' is on another file system than the directory: let a receiver of its own write there.");

    /// <summary>Whether the last call failed for the name was taken.</summary>
    /// <exception cref="IOException">It failed for the name is on another file system.</exception>
    private static bool IsLastErrorFileExists(string to) =>
        Marshal.GetLastPInvokeError() switch
        {
            FileExistsErrno => true,
            CrossDeviceErrno => throw CreateCrossDeviceException(to),
            _ => false,
        };

    private static bool TryMovePortable(string from, string to)
    {
        try
        {
            File.Move(from, to, overwrite: false);
            return true;
        }
        catch (IOException) when (Path.Exists(to))
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "renameat2", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Rename(int fromDirectory, string from, int toDirectory, string to, uint flags);

    [LibraryImport("libc", EntryPoint = "rename", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Rename(string from, string to);

    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int CreateHardLink(string from, string to);
}
