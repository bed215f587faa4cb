using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Ordo.Transfer.Storage;

/// <summary>What the system knows of a file beside its size and times.</summary>
/// <param name="IsRegularFile">Whether it is a file of bytes: no pipe, device, socket or directory.</param>
/// <param name="Inode">Its number there: two names with one number are one file.</param>
internal readonly partial record struct FileStatus(bool IsRegularFile, ulong DeviceId, ulong Inode)
{
    /// <summary>AT_FDCWD: a path that is not absolute begins at the current directory.</summary>
    private const int AtFdCwd = -100;

    /// <summary>AT_EMPTY_PATH: the open file itself is meant.</summary>
    private const int AtEmptyPath = 0x1000;

    /// <summary>STATX_TYPE and STATX_INO.</summary>
    private const uint StatxTypeAndInodeMask = 0x101;

    /// <summary>The bytes of struct statx (statx(2)), the same on every architecture.</summary>
    private const int StatxStructSize = 256;

    /// <summary>Where stx_mode stands in it.</summary>
    private const int StatxModeOffset = 28;

    /// <summary>Where stx_ino stands in it.</summary>
    private const int StatxInodeOffset = 32;

    /// <summary>Where stx_dev_major and stx_dev_minor stand in it.</summary>
    private const int StatxDeviceOffset = 136;

    /// <summary>S_IFMT: the bits of the mode that are the type.</summary>
    private const int FileTypeMask = 0xF000;

    /// <summary>S_IFREG.</summary>
    private const int RegularFileType = 0x8000;

    /// <summary>
    /// Asks without opening the file, which would wait at a pipe until somebody writes into it; links are followed.
    /// </summary>
    /// <returns>Null where the system does not tell, or there is no such file.</returns>
    public static FileStatus? FromPath(string path)
    {
        Span<byte> status = stackalloc byte[StatxStructSize];
        return OperatingSystem.IsLinux() && Statx(AtFdCwd, path, flags: 0, StatxTypeAndInodeMask, status) == 0
            ? Parse(status)
            : null;
    }

    /// <summary>Whether a path leads to a file that is open, and not to another that got its name.</summary>
    /// <returns>Where the system does not tell, whether there is anything.</returns>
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
