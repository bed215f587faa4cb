using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Ordo.Storage;

/// <summary>System calls that .NET does not expose, such as fdatasync and fsync on a directory.</summary>
/// <remarks>The constants are those of Linux on x64 and arm64. Values that macOS also needs are properties.</remarks>
internal static partial class Libc
{
    public const int FlockExclusiveFlag = 2;
    public const int FlockNonBlockingFlag = 4;
    public const int FlockUnlockFlag = 8;
    public const int OpenCreateFlag = 0x40;

    public const int ErrnoWouldBlock = 11; // EWOULDBLOCK: the lock is already held.

    public const int FadviseDontNeed = 4; // POSIX_FADV_DONTNEED

    private const uint CreatedFileMode = 0x180; // Octal 600, so that no other user can hold the lock file.

    public static bool IsAvailable => OperatingSystem.IsLinux() || OperatingSystem.IsMacOS();

    /// <summary>O_RDONLY and O_CLOEXEC. This omits O_DIRECTORY, whose value varies by CPU type.</summary>
    public static int OpenReadOnlyCloseOnExecFlags => OperatingSystem.IsMacOS() ? 0x1000000 : 0x80000;

    private static int ErrnoNoSpace => 28; // ENOSPC

    private static int ErrnoQuotaExceeded => OperatingSystem.IsMacOS() ? 69 : 122; // EDQUOT

    public static bool IsDiskFull(int errno) => errno == ErrnoNoSpace || errno == ErrnoQuotaExceeded;

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    public static partial int Fcntl(SafeFileHandle file, int command);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    public static partial int Fdatasync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    public static partial int Fsync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    public static partial int Flock(SafeFileHandle file, int operation);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    public static partial int PosixFadvise(SafeFileHandle file, long offset, long length, int advice);

    /// <summary>
    /// Calls open(2) directly, because .NET cannot open directories and takes a shared lock on files.
    /// </summary>
    /// <remarks>Create files this way only on Linux. macOS on arm64 passes the variadic mode differently.</remarks>
    public static SafeFileHandle Open(string path, int flags)
    {
        var descriptor = Open(path, flags, CreatedFileMode);
        return descriptor >= 0
            ? new SafeFileHandle(descriptor, ownsHandle: true)
            : throw CreateExceptionFromErrno("Opening", path);
    }

    /// <summary>Creates an exception from this thread's errno.</summary>
    public static IOException CreateExceptionFromErrno(string operation, string file)
    {
        var error = Marshal.GetLastPInvokeError();
        return IsDiskFull(error)
            ? new DiskFullException(file)
            : new IOException($"{operation} failed for '{file}': {Marshal.GetPInvokeErrorMessage(error)}.", error);
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags, uint mode);
}
