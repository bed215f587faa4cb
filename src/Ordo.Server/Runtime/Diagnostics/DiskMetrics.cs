using System.Diagnostics.Metrics;

namespace Ordo.Server.Runtime;

/// <summary>Measures the file system that holds a member's data directory.</summary>
internal sealed class DiskMetrics(string directory)
{
    // Windows needs the root of the drive. Other systems accept any directory of the file system.
    private readonly string _drivePath = OperatingSystem.IsWindows()
        ? Path.GetPathRoot(Path.GetFullPath(directory))!
        : Path.GetFullPath(directory);

    /// <summary>Adds the disk gauges to a member's meter.</summary>
    public void RegisterInstruments(Meter meter)
    {
        meter.CreateObservableGauge(
            "ordo.disk.info",
            () =>
                GetFileSystemType() is { } format
                    ? [new Measurement<int>(1, new KeyValuePair<string, object?>("fstype", format))]
                    : Array.Empty<Measurement<int>>(),
            description: "The label fstype names the file system type of the data directory. The value is always 1."
        );
        meter.CreateObservableGauge(
            "ordo.disk.free",
            () => GetFreeBytes() is { } free ? [new Measurement<long>(free)] : Array.Empty<Measurement<long>>(),
            "By",
            "Bytes that this process may still write to the file system of the data directory."
        );
    }

    /// <summary>Returns the free bytes that are available to this process, or null if the query fails.</summary>
    public long? GetFreeBytes() => QueryDrive(drive => (long?)drive.AvailableFreeSpace);

    /// <summary>Returns the file system type, such as <c>ext4</c>, or null if the query fails.</summary>
    public string? GetFileSystemType() => QueryDrive(drive => drive.DriveFormat);

    private T? QueryDrive<T>(Func<DriveInfo, T> query)
    {
        try
        {
            return query(new DriveInfo(_drivePath));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return default; // Ignore the error. The storage layer reports a missing directory or disk.
        }
    }
}
