namespace Ordo.TestKit;

/// <summary>A small tmpfs file system for tests that fill a disk.</summary>
public sealed class TmpfsDisk : IDisposable
{
    private readonly string _mountPath;

    private TmpfsDisk(string path) => _mountPath = path;

    /// <summary>Creates a directory and mounts the file system on it. The test needs permission to mount.</summary>
    public static TmpfsDisk MountAt(string path, double mebibytes)
    {
        Directory.CreateDirectory(path);
        Prerequisite.Require(
            TestChildProcess
                .Run(".", "mount", "-t", "tmpfs", "-o", $"size={mebibytes * 1024:0}k", "none", path)
                .ExitCode == 0,
            "permission to mount a file system"
        );
        return new TmpfsDisk(path);
    }

    public void Resize(int mebibytes) =>
        TestChildProcess.Run(".", "mount", "-o", $"remount,size={mebibytes}m", _mountPath).AssertSuccess();

    /// <inheritdoc/>
    public void Dispose() => TestChildProcess.Run(".", "umount", "--lazy", _mountPath);
}
