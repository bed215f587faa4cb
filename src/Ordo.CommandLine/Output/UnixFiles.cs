using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Ordo.CommandLine;

/// <summary>The type, permissions, owner and identity of a Unix file.</summary>
public sealed record UnixFileStatus(int Mode, uint UserId, uint GroupId, ulong Device, ulong Inode)
{
    private const int TypeMask = 0xF000; // S_IFMT
    private const int RegularFileType = 0x8000; // S_IFREG
    private const int BlockDeviceType = 0x6000; // S_IFBLK

    public bool IsRegularFile => (Mode & TypeMask) == RegularFileType;

    public bool IsBlockDevice => (Mode & TypeMask) == BlockDeviceType;

    public UnixFileMode Permissions => (UnixFileMode)(Mode & ~TypeMask);

    public bool IsSameFile(UnixFileStatus? other) => Device == other?.Device && Inode == other.Inode;
}

/// <summary>The file functions of Linux and macOS that .NET does not offer.</summary>
public static partial class UnixFiles
{
    private const int NoSuchFileErrno = 2; // ENOENT
    private const int CurrentDirectory = -100; // AT_FDCWD
    private const int DoNotFollowLink = 0x100; // AT_SYMLINK_NOFOLLOW
    private const uint BasicFields = 0x7FF; // STATX_BASIC_STATS
    private const int GetDescriptorFlags = 1; // F_GETFD

    /// <summary>Returns the status of a file, or null if the file does not exist.</summary>
    public static UnixFileStatus? GetStatus(string path, bool followLink = true)
    {
        var status = OperatingSystem.IsMacOS() ? GetMacStatus(path, followLink) : GetLinuxStatus(path, followLink);
        return status is not null || Marshal.GetLastPInvokeError() == NoSuchFileErrno
            ? status
            : throw CreateError(path);
    }

    /// <summary>Returns the absolute path of an existing file or directory, without any symbolic links.</summary>
    public static string GetRealPath(string path) => RealPath(path, buffer: 0) ?? throw CreateError(path);

    /// <summary>
    /// Returns whether the parent process has passed this descriptor. The runtime marks its own as close-on-exec.
    /// </summary>
    public static bool IsInherited(int descriptor) => Fcntl(descriptor, GetDescriptorFlags) == 0;

    /// <summary>Changes the owner and the group of a file and, only if that succeeds, its permissions.</summary>
    public static bool TrySetAccess(SafeFileHandle file, uint userId, uint groupId, UnixFileMode permissions) =>
        Fchown(file, userId, groupId) == 0 && Fchmod(file, permissions) == 0;

    public static uint GetEffectiveUserId() => Geteuid();

    private static UnixFileStatus? GetLinuxStatus(string path, bool followLink) =>
        Statx(CurrentDirectory, path, followLink ? 0 : DoNotFollowLink, BasicFields, out var file) == 0
            ? new UnixFileStatus(file.Mode, file.UserId, file.GroupId, file.Device, file.Inode)
            : null;

    private static UnixFileStatus? GetMacStatus(string path, bool followLink)
    {
        var result = followLink ? Stat64(path, out var file) : Lstat64(path, out file);
        return result == 0 ? new UnixFileStatus(file.Mode, file.UserId, file.GroupId, file.Device, file.Inode) : null;
    }

    private static IOException CreateError(string path) =>
        new($"'{path}' cannot be accessed: {Marshal.GetLastPInvokeErrorMessage()}.");

    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, uint fields, out LinuxStatus status);

    [LibraryImport("libc", EntryPoint = "stat64", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Stat64(string path, out MacStatus status);

    [LibraryImport("libc", EntryPoint = "lstat64", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Lstat64(string path, out MacStatus status);

    [LibraryImport("libc", EntryPoint = "realpath", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial string? RealPath(string path, nint buffer);

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int Fcntl(int descriptor, int command);

    [LibraryImport("libc", EntryPoint = "fchown")]
    private static partial int Fchown(SafeFileHandle file, uint userId, uint groupId);

    [LibraryImport("libc", EntryPoint = "fchmod")]
    private static partial int Fchmod(SafeFileHandle file, UnixFileMode mode);

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint Geteuid();

    /// <summary><c>struct statx</c>, which is the same on all processors.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private readonly record struct LinuxStatus(
        [field: FieldOffset(20)] uint UserId,
        [field: FieldOffset(24)] uint GroupId,
        [field: FieldOffset(28)] ushort Mode,
        [field: FieldOffset(32)] ulong Inode,
        [field: FieldOffset(136)] ulong Device
    );

    /// <summary><c>struct stat64</c> of macOS.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 144)]
    private readonly record struct MacStatus(
        [field: FieldOffset(0)] uint Device,
        [field: FieldOffset(4)] ushort Mode,
        [field: FieldOffset(8)] ulong Inode,
        [field: FieldOffset(16)] uint UserId,
        [field: FieldOffset(20)] uint GroupId
    );
}
