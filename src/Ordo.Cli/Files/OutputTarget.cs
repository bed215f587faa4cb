using Microsoft.Win32.SafeHandles;
using Ordo.CommandLine;
using Ordo.Storage;

namespace Ordo.Cli.Files;

/// <summary>The regular file that an output path refers to. It need not exist yet.</summary>
/// <param name="FullPath">The path after following symbolic links.</param>
/// <param name="Status">The existing Unix file, or null.</param>
internal sealed record OutputTarget(string FullPath, UnixFileStatus? Status = null)
{
    public const string StandardOutputArgument = "-";

    private const string DescriptorDirectory = "/dev/fd";
    private const string StandardOutputPath = "/dev/fd/1";
    private const string WindowsDevicePrefix = @"\\.\";
    private const int MaxLinks = 40; // Linux has the same limit.

    /// <exception cref="IOException">The path cannot be used, or refers to a stream such as a pipe.</exception>
    public static OutputTarget ResolveRegularFile(string path)
    {
        if (path == StandardOutputArgument)
        {
            throw NotRegularFile(path);
        }

        if (OperatingSystem.IsWindows())
        {
            return ResolveOnWindows(path);
        }

        var standardOutput = UnixFiles.GetStatus(StandardOutputPath);

        // .NET reads "link/.." as ".", unlike the kernel. A command must write where its other calls list and read.
        var status = UnixFiles.GetStatus(Path.GetFullPath(path));
        return status?.IsSameFile(standardOutput) == true ? throw NotRegularFile(path) : FollowLinks(path, status);
    }

    /// <exception cref="IOException">The caller has closed standard output.</exception>
    public static Stream OpenStandardOutput() =>
        OperatingSystem.IsWindows() || UnixFiles.IsInherited(StandardOutput.Descriptor)
            ? StandardOutput.OpenStream()
            : throw new IOException("Standard output is not open.");

    /// <summary>On Unix, flushes standard output to disk if it is redirected to a file or a block device.</summary>
    public static void FlushStandardOutput()
    {
        var status = OperatingSystem.IsWindows() ? null : UnixFiles.GetStatus(StandardOutputPath);
        if (status is { IsRegularFile: true } or { IsBlockDevice: true })
        {
            using var handle = new SafeFileHandle(StandardOutput.Descriptor, ownsHandle: false);
            FileFlush.FlushFile(handle, StandardOutputPath);
        }
    }

    private static IOException NotRegularFile(string path) =>
        new($"'{path}' is not a regular file, and was not changed. Choose another path.");

    private static OutputTarget ResolveOnWindows(string path)
    {
        var file = new FileInfo(path);
        if (file.FullName.StartsWith(WindowsDevicePrefix, StringComparison.Ordinal))
        {
            throw NotRegularFile(path);
        }

        var target = file.LinkTarget is null ? file : file.ResolveLinkTarget(returnFinalTarget: true)!;
        return new OutputTarget(target.FullName);
    }

    private static OutputTarget FollowLinks(string path, UnixFileStatus? status)
    {
        var descriptors = Directory.Exists(DescriptorDirectory) ? UnixFiles.GetRealPath(DescriptorDirectory) : null;
        var current = Path.GetFullPath(path);
        for (var links = 0; links <= MaxLinks; links++)
        {
            var directory = Path.GetDirectoryName(current) ?? current;
            if (UnixFiles.GetStatus(directory) is null)
            {
                return new OutputTarget(Path.GetFullPath(current));
            }

            directory = UnixFiles.GetRealPath(directory);
            var name = Path.GetFileName(current);
            if (directory == descriptors)
            {
                throw NotRegularFile(path);
            }

            current = Path.Combine(directory, name);
            RejectForeignFileInSharedDirectory(current, UnixFiles.GetStatus(current, followLink: false));
            if (new FileInfo(current).LinkTarget is not { } next)
            {
                // Check the status that will be used too, because the file may have been removed since it was read.
                RejectForeignFileInSharedDirectory(current, status);
                return status is { IsRegularFile: false }
                    ? throw NotRegularFile(path)
                    : new OutputTarget(current, status);
            }

            current = Path.Combine(directory, next);
        }

        throw new IOException($"'{path}' has too many levels of symbolic links.");
    }

    /// <summary>
    /// In a directory such as /tmp, another user could create a link, a pipe or a file in order to receive the data.
    /// </summary>
    private static void RejectForeignFileInSharedDirectory(string path, UnixFileStatus? file)
    {
        if (
            UnixFiles.GetStatus(Path.GetDirectoryName(path) ?? path) is { } parent
            && parent.Permissions.HasFlag(UnixFileMode.StickyBit | UnixFileMode.OtherWrite)
            && file is not null
            && file.UserId != parent.UserId
            && file.UserId != UnixFiles.GetEffectiveUserId()
        )
        {
            throw new IOException(
                $"'{path}' is in a shared directory and belongs to another user. Choose another path."
            );
        }
    }
}
