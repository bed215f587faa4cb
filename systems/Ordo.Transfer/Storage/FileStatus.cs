using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Ordo.Transfer.Storage;

/// <summary>The type and identity of a file. Paths with the same device ID and inode refer to the same file.</summary>
internal readonly partial record struct FileStatus(bool IsRegularFile, ulong DeviceId, ulong Inode)
{
    /// <summary>AT_FDCWD, which resolves relative paths against the working directory.</summary>
    private const int AtFdCwd = -100;

    /// <summary>AT_EMPTY_PATH, which queries the file descriptor itself.</summary>
    private const int AtEmptyPath = 0x1000;

    /// <summary>STATX_TYPE and STATX_INO, which ask statx for the file's type and inode number.</summary>
    private const uint StatxTypeAndInodeMask = 0x101;

    /// <summary>The size of struct statx, which is the same on every architecture. See statx(2).</summary>
    private const int StatxStructSize = 256;

    /// <summary>The offset of stx_mode.</summary>
    private const int StatxModeOffset = 28;

    /// <summary>The offset of stx_ino.</summary>
    private const int StatxInodeOffset = 32;

    /// <summary>The offset of the device ID, which consists of the fields stx_dev_major and stx_dev_minor.</summary>
    private const int StatxDeviceOffset = 136;

    /// <summary>S_IFMT, the mask that extracts the file type from stx_mode.</summary>
    private const int FileTypeMask = 0xF000;

    /// <summary>S_IFREG, the file type of a regular file.</summary>
    private const int RegularFileType = 0x8000;

    /// <summary>
    /// Queries a path and follows symbolic links. The file is not opened, because opening a pipe can block.
    /// </summary>
    /// <returns>Null if the query fails or the platform is not Linux.</returns>
    public static FileStatus? FromPath(string path)
    {
        Span<byte> status = stackalloc byte[StatxStructSize];
        return OperatingSystem.IsLinux() && Statx(AtFdCwd, path, flags: 0, StatxTypeAndInodeMask, status) == 0
            ? Parse(status)
            : null;
    }

    /// <summary>
    /// Checks whether a path and an open handle refer to the same file. If the statx system call is unavailable, this
    /// method checks only that the path exists.
    /// </summary>
    public static bool IsSameFile(string path, SafeFileHandle file)
    {
        if (!OperatingSystem.IsLinux())
        {
            return File.Exists(path);
        }

        Span<byte> status = stackalloc byte[StatxStructSize];
        return Statx(file, "", AtEmptyPath, StatxTypeAndInodeMask, status) == 0
            ? FromPath(path) == Parse(status)
            : File.Exists(path);
    }

    private static FileStatus Parse(ReadOnlySpan<byte> status) =>
        new(
            (MemoryMarshal.Read<ushort>(status[StatxModeOffset..]) & FileTypeMask) == RegularFileType,
            MemoryMarshal.Read<ulong>(status[StatxDeviceOffset..]),
            MemoryMarshal.Read<ulong>(status[StatxInodeOffset..])
        );

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, uint mask, Span<byte> status);

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(SafeFileHandle file, string path, int flags, uint mask, Span<byte> status);
}
