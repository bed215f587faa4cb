using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Ordo.FaultInjector;

/// <summary>An ext4 file system on a loop device. Its methods must not be called concurrently.</summary>
/// <param name="image">The sparse file that holds the file system.</param>
/// <param name="size">The size of the file system, such as <c>1G</c>.</param>
internal sealed partial class Disk(string mountPoint, string image, string size)
{
    /// <summary>The data directory of the server, which creates it.</summary>
    public string DataDirectory => Path.Combine(mountPoint, "data");

    private string FillerPath => Path.Combine(mountPoint, "filler");

    public async Task CreateAsync()
    {
        Directory.CreateDirectory(mountPoint);
        await TestChildProcess.RunCheckedAsync("mkfs.ext4", "-q", "-m", "0", image, size);
        await MountAsync();
        await RemoveFillerAsync();
    }

    /// <summary>Discards every write that has not reached the device. The server must be down.</summary>
    public async Task LosePowerAsync()
    {
        ShutDownFileSystem(FillerPath);

        // A child process that is just starting can briefly hold a copy of the handle that the shutdown used.
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        await Retry.UntilSuccessAsync(
            "Unmounting",
            () => TestChildProcess.RunCheckedAsync("umount", mountPoint),
            timeout.Token
        );
        await MountAsync();
    }

    /// <summary>Allocates all free space to a filler file.</summary>
    public Task FillAsync()
    {
        // The allocation fails, but ext4 keeps the blocks that it has allocated up to that point.
        return TestChildProcess.RunCheckedAsync(
            "sh",
            "-ec",
            $"LC_ALL=C fallocate --length {size} {FillerPath} 2>&1 | grep 'No space left'; sync {FillerPath}"
        );
    }

    public Task RemoveFillerAsync() =>
        TestChildProcess.RunCheckedAsync("sh", "-ec", $": > {FillerPath}; sync {FillerPath}");

    /// <summary>Deletes the data directory. The server must be down.</summary>
    public async Task EraseAsync()
    {
        await TestChildProcess.RunCheckedAsync("rm", "-rf", DataDirectory);
        await TestChildProcess.RunCheckedAsync("sync", "--file-system", mountPoint);
    }

    /// <summary>
    /// These options keep ext4 from hiding a missing flush by flushing on a timer or before a rename.
    /// </summary>
    private Task MountAsync() =>
        TestChildProcess.RunCheckedAsync("mount", "-o", "loop,commit=600,noauto_da_alloc", image, mountPoint);

    /// <summary>Stops an ext4 file system at once, without writing its dirty pages or its journal.</summary>
    /// <param name="file">Any file in the file system.</param>
    private static void ShutDownFileSystem(string file)
    {
        const nuint Shutdown = 0x8004587D; // EXT4_IOC_SHUTDOWN
        const uint NoLogFlush = 2; // EXT4_GOING_FLAGS_NOLOGFLUSH
        using var handle = File.OpenHandle(file);
        if (Ioctl(handle, Shutdown, NoLogFlush) != 0)
        {
            throw new Win32Exception();
        }
    }

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Ioctl(SafeHandle file, nuint request, in uint flags);
}
