using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Ordo.Storage;

/// <summary>Flushes files and directories to disk with the system call that each platform needs.</summary>
/// <remarks>
/// Use this class instead of <see cref="FileStream.Flush(bool)"/> and <see cref="RandomAccess.FlushToDisk"/>. In .NET
/// 10.0.12, those methods return normally when fsync fails.
/// </remarks>
public static class FileFlush
{
    /// <summary>Writes the buffer of a stream to its file, and flushes the file to disk.</summary>
    /// <exception cref="IOException">The write or the flush failed, so the data may not be on disk.</exception>
    public static void FlushToDisk(this FileStream stream)
    {
        ArgumentNullException.ThrowIfNull(stream);
        stream.Flush();
        FlushFile(stream.SafeFileHandle, stream.Name);
    }

    /// <summary>Flushes a file to disk. The name is used in the error message.</summary>
    /// <exception cref="IOException">The flush failed, so the data may not be on disk.</exception>
    public static void FlushFile(SafeFileHandle file, string name)
    {
        if (!Libc.IsAvailable)
        {
            RandomAccess.FlushToDisk(file);
            return;
        }

        var result = OperatingSystem.IsMacOS() ? FlushOnMacOS(file) : Libc.Fdatasync(file);
        if (result != 0)
        {
            throw Libc.CreateExceptionFromErrno("Flushing", name);
        }
    }

    /// <summary>Makes the entries of a directory durable.</summary>
    internal static void FlushDirectory(string path)
    {
        if (!Libc.IsAvailable)
        {
            FlushDirectoryOnWindows(path);
            return;
        }

        using var directory = Libc.Open(path, Libc.OpenReadOnlyCloseOnExecFlags);
        var result = OperatingSystem.IsMacOS() ? FlushOnMacOS(directory) : Libc.Fsync(directory);
        if (result != 0)
        {
            throw Libc.CreateExceptionFromErrno("Flushing the directory", path);
        }
    }

    /// <summary>Calls FlushFileBuffers on a writable handle of the directory.</summary>
    private static void FlushDirectoryOnWindows(string path)
    {
        const FileOptions backupSemantics = (FileOptions)0x0200_0000; // FILE_FLAG_BACKUP_SEMANTICS opens a directory.
        const FileShare everyone = FileShare.ReadWrite | FileShare.Delete;
        try
        {
            using var directory = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, everyone, backupSemantics);
            RandomAccess.FlushToDisk(directory);
        }
        catch (UnauthorizedAccessException) when (Path.GetDirectoryName(path) is null)
        {
            // An ordinary user may create a directory in the root of a drive, but may not open that root for writing.
        }
        catch (UnauthorizedAccessException failure)
        {
            throw new IOException($"Flushing the directory {path} failed. {failure.Message}", failure);
        }
    }

    /// <summary>
    /// On macOS, fsync leaves the data in the cache of the drive. It is used only on file systems that do not support
    /// F_FULLFSYNC. Other errors are not retried, because a second flush can succeed although the data is lost.
    /// </summary>
    private static int FlushOnMacOS(SafeFileHandle handle)
    {
        const int fullFsync = 51; // F_FULLFSYNC
        const int invalidArgument = 22; // EINVAL
        const int inappropriateIoctl = 25; // ENOTTY
        const int notSupported = 45; // ENOTSUP

        if (Libc.Fcntl(handle, fullFsync) != -1)
        {
            return 0;
        }

        var isUnsupported = Marshal.GetLastPInvokeError() is invalidArgument or inappropriateIoctl or notSupported;
        return isUnsupported ? Libc.Fsync(handle) : -1;
    }
}
