using System.Diagnostics.Metrics;

namespace Ordo.Server.Metrics;

/// <summary>The file system that holds a member's data.</summary>
internal sealed class DiskMetrics(string directory)
{
    // Elsewhere than on Windows any directory stands for its file system.
    private readonly string _drivePath = OperatingSystem.IsWindows()
        ? Path.GetPathRoot(Path.GetFullPath(directory))!
        : Path.GetFullPath(directory);

    /// <summary>Adds what it tells to the meter of its member.</summary>
    public void RegisterInstruments(Meter meter)
    {
        meter.CreateObservableGauge(
            "ordo.disk.info",
            () =>
                GetFileSystemType() is { } format
                    ? [new Measurement<int>(1, new KeyValuePair<string, object?>("fstype", format))]
                    : Array.Empty<Measurement<int>>(),
            description: "Always 1; the label is the type of the file system of the data directory."
        );
        meter.CreateObservableGauge(
            "ordo.disk.free",
            () => GetFreeBytes() is { } free ? [new Measurement<long>(free)] : Array.Empty<Measurement<long>>(),
            "By",
            "Bytes that this process may still write to the file system of the data directory."
        );
    }

    /// <summary>The bytes that this process may still write there; null when the system does not tell.</summary>
    public long? GetFreeBytes() => QueryDrive(drive => (long?)drive.AvailableFreeSpace);

    /// <summary>The type of the file system, such as <c>ext4</c>; null when the system does not tell.</summary>
    public string? GetFileSystemType() => QueryDrive(drive => drive.DriveFormat);

    private T? QueryDrive<T>(Func<DriveInfo, T> query)
    {
        try
        {
            return query(new DriveInfo(_drivePath));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return default; // The directory is gone, or its disk is: the member itself finds that out.
        }
    }
}
