namespace Ordo.FaultInjector;

/// <summary>An ext4 file system on a loop device. Its methods must not be called concurrently.</summary>
internal sealed class Disk(string directory)
{
    private const string Size = "1G";

    private readonly string _image = Path.Combine(directory, "disk.img");
    private readonly string _mountPoint = Path.Combine(directory, "disk");

    /// <summary>The data directory of the server, which creates it.</summary>
    public string DataDirectory => Path.Combine(_mountPoint, "data");

    private string FillerPath => Path.Combine(_mountPoint, "filler");

    public async Task CreateAsync()
    {
        Directory.CreateDirectory(_mountPoint);
        await Linux.RunAsync("mkfs.ext4", "-q", "-m", "0", _image, Size);
        await MountAsync();
        await RemoveFillerAsync();
    }

    /// <summary>Discards every write that has not reached the device. The server must be down.</summary>
    public async Task LosePowerAsync()
    {
        Linux.ShutDownFileSystem(FillerPath);

        // A child process that is just starting can briefly hold a copy of the handle that the shutdown used.
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        await Retry.UntilSuccessAsync("Unmounting", () => Linux.RunAsync("umount", _mountPoint), timeout.Token);
        await MountAsync();
    }

    /// <summary>Allocates all free space to a filler file.</summary>
    public Task FillAsync()
    {
        // The allocation fails, but ext4 keeps the blocks that it has allocated up to that point.
        return Linux.RunAsync(
            "sh",
            "-ec",
            $"LC_ALL=C fallocate --length {Size} {FillerPath} 2>&1 | grep 'No space left'; sync {FillerPath}"
        );
    }

    public Task RemoveFillerAsync() => Linux.RunAsync("sh", "-ec", $": > {FillerPath}; sync {FillerPath}");

    /// <summary>Deletes the data directory. The server must be down.</summary>
    public async Task EraseAsync()
    {
        await Linux.RunAsync("rm", "-rf", DataDirectory);
        await Linux.RunAsync("sync", "--file-system", _mountPoint);
    }

    /// <summary>
    /// These options keep ext4 from hiding a missing flush by flushing on a timer or before a rename.
    /// </summary>
    private Task MountAsync() => Linux.RunAsync("mount", "-o", "loop,commit=600,noauto_da_alloc", _image, _mountPoint);
}
