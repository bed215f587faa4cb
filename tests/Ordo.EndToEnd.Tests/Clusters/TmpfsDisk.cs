using System.Diagnostics;

namespace Ordo.EndToEnd.Tests.Clusters;

/// <summary>A small tmpfs file system for tests that fill a disk.</summary>
internal sealed class TmpfsDisk : IDisposable
{
    private readonly string _mountPath;

    private TmpfsDisk(string path) => _mountPath = path;

    /// <summary>Creates a directory and mounts the file system on it. The test needs permission to mount.</summary>
    public static TmpfsDisk MountAt(string path, int mebibytes)
    {
        Directory.CreateDirectory(path);
        Prerequisite.Require(
            RunProgram("mount", "-t", "tmpfs", "-o", $"size={mebibytes}m", "none", path) == 0,
            "permission to mount a file system"
        );
        return new TmpfsDisk(path);
    }

    public void Resize(int mebibytes) =>
        Assert.Equal(0, RunProgram("mount", "-o", $"remount,size={mebibytes}m", _mountPath));

    /// <inheritdoc/>
    public void Dispose() => RunProgram("umount", "--lazy", _mountPath);

    private static int RunProgram(string program, params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments) { UseShellExecute = false, RedirectStandardError = true }
        )!;
        process.StandardError.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode;
    }
}
