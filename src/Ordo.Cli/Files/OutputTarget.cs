using Microsoft.Win32.SafeHandles;
using Ordo.CommandLine;
using Ordo.Storage;

namespace Ordo.Cli.Files;

/// <summary>What an output path refers to. It is a regular file, which need not exist yet, or a stream.</summary>
/// <param name="FullPath">The path. For a regular file, symbolic links have been followed.</param>
/// <param name="IsStream">Whether the target is not a file that may be replaced, such as a pipe or a device.</param>
/// <param name="Status">The existing Unix file, or null.</param>
internal sealed record OutputTarget(string FullPath, bool IsStream, UnixFileStatus? Status = null)
{
    public const string StandardOutputArgument = "-";

    private const string DescriptorDirectory = "/dev/fd";
    private const string StandardOutputPath = "/dev/fd/1";
    private const string WindowsDevicePrefix = @"\\.\";
    private const int MaxLinks = 40; // Linux has the same limit.

    /// <summary>Examines a path. The path <c>-</c> means standard output.</summary>
    /// <exception cref="IOException">The path cannot be used.</exception>
    public static OutputTarget Resolve(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            return ResolveOnWindows(path);
        }

        var standardOutput = UnixFiles.GetStatus(StandardOutputPath);

        // .NET reads "link/.." as ".", unlike the kernel. A command must write where its other calls list and read.
        var status = path == StandardOutputArgument ? standardOutput : UnixFiles.GetStatus(Path.GetFullPath(path));
        return path == StandardOutputArgument || status?.IsSameFile(standardOutput) == true
            ? new OutputTarget(path, IsStream: true, status)
            : FollowLinks(path, status);
    }

    /// <summary>Examines a path that must not refer to a stream.</summary>
    /// <exception cref="IOException">The path cannot be used.</exception>
    public static OutputTarget ResolveRegularFile(string path) =>
        Resolve(path) is { IsStream: false } target
            ? target
            : throw new IOException($"'{path}' is not a regular file, and was not changed. Choose another path.");

    /// <exception cref="IOException">The caller has closed standard output.</exception>
    public static Stream OpenStandardOutput() =>
        OperatingSystem.IsWindows() || UnixFiles.IsInherited(StandardOutput.Descriptor)
            ? StandardOutput.OpenStream()
            : throw new IOException("Standard output is not open.");

    /// <summary>On Unix, flushes standard output to disk if it is redirected to a file or a block device.</summary>
    public static void FlushStandardOutput()
    {
        if (Resolve(StandardOutputArgument).Status is { IsRegularFile: true } or { IsBlockDevice: true })
        {
            using var handle = new SafeFileHandle(StandardOutput.Descriptor, ownsHandle: false);
            FileFlush.FlushFile(handle, StandardOutputPath);
        }
    }

    private static OutputTarget ResolveOnWindows(string path)
    {
        if (path == StandardOutputArgument)
        {
            return new OutputTarget(path, IsStream: true);
        }

        var file = new FileInfo(path);
        if (file.FullName.StartsWith(WindowsDevicePrefix, StringComparison.Ordinal))
        {
            return new OutputTarget(file.FullName, IsStream: true);
        }

        var target = file.LinkTarget is null ? file : file.ResolveLinkTarget(returnFinalTarget: true)!;
        return new OutputTarget(target.FullName, IsStream: false);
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
                return new OutputTarget(Path.GetFullPath(current), IsStream: false);
            }

            directory = UnixFiles.GetRealPath(directory);
            var name = Path.GetFileName(current);
            if (directory == descriptors)
            {
                return new OutputTarget(path, IsStream: true, status);
            }

            current = Path.Combine(directory, name);
            RejectForeignFileInSharedDirectory(current, UnixFiles.GetStatus(current, followLink: false));
            if (new FileInfo(current).LinkTarget is not { } next)
            {
                // Check the status that will be used too, because the file may have been removed since it was read.
                RejectForeignFileInSharedDirectory(current, status);
                var isStream = status is { IsRegularFile: false };
                return new OutputTarget(isStream ? path : current, isStream, status);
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
