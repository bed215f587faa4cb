using System.Diagnostics.Metrics;

namespace Ordo.Server.Metrics;

/// <summary>The file system that holds a member's data.</summary>
internal sealed class DataDisk(string directory)
{
    // Elsewhere than on Windows any directory stands for its file system.
    private readonly string _place = OperatingSystem.IsWindows()
        ? Path.GetPathRoot(Path.GetFullPath(directory))!
        : Path.GetFullPath(directory);

    /// <summary>Adds what it tells to the meter of its member.</summary>
    public void AddTo(Meter member)
    {
        member.CreateObservableGauge(
            "ordo.disk.info",
            () =>
                Format() is { } format
                    ? [new Measurement<int>(1, new KeyValuePair<string, object?>("fstype", format))]
                    : Array.Empty<Measurement<int>>(),
            description: "Always 1; the label is the type of the file system of the data directory."
        );
        member.CreateObservableGauge(
            "ordo.disk.free",
            () => FreeBytes() is { } free ? [new Measurement<long>(free)] : Array.Empty<Measurement<long>>(),
            "By",
            "Bytes that this process may still write to the file system of the data directory."
        );
    }

    /// <summary>The bytes that this process may still write there; null when the system does not tell.</summary>
    public long? FreeBytes() => Ask(drive => (long?)drive.AvailableFreeSpace);

    /// <summary>The type of the file system, such as <c>ext4</c>; null when the system does not tell.</summary>
    public string? Format() => Ask(drive => drive.DriveFormat);

    private T? Ask<T>(Func<DriveInfo, T> question)
    {
        try
        {
            return question(new DriveInfo(_place));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return default; // The directory is gone, or its disk is: the member itself finds that out.
        }
    }
}
