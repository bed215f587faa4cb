using System.Runtime.InteropServices;

namespace Ordo.Transfer.Storage;

/// <summary>Renames files atomically. On Linux, a move across file systems fails instead of copying the file.</summary>
internal static partial class AtomicRename
{
    /// <summary>AT_FDCWD, which resolves relative paths against the working directory.</summary>
    private const int AtFdCwd = -100;

    /// <summary>RENAME_NOREPLACE, which makes a rename fail if the destination exists.</summary>
    private const uint RenameNoReplaceFlag = 1;

    /// <summary>EEXIST, the Linux error code for a destination that already exists.</summary>
    private const int FileExistsErrno = 17;

    /// <summary>EXDEV, the Linux error code for a destination on another file system.</summary>
    private const int CrossDeviceErrno = 18;

    /// <summary>Renames a file. Returns false if the destination already exists.</summary>
    /// <exception cref="IOException">The file cannot be renamed.</exception>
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
            // The C library has no renameat2, which requires glibc 2.28 or later. Use the fallback below.
        }

        // The rename with RENAME_NOREPLACE did not work. Try a hard link, which also never replaces an existing file.
        // If that does not work either, check for the destination and then rename. Those two steps are not atomic.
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

    /// <summary>Renames a file and replaces any file at the destination.</summary>
    /// <exception cref="IOException">The file cannot be renamed.</exception>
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

    public static IOException CreateCrossDeviceException(string path) =>
        new(
            $"'{path}' is not on the same file system as --dir, so received files cannot be moved there atomically. "
                + $"To receive files there, run a second receiver with --dir on the same file system as '{path}'."
        );

    /// <summary>Checks whether the last system call failed because the destination exists.</summary>
    /// <exception cref="IOException">The destination is on another file system.</exception>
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
