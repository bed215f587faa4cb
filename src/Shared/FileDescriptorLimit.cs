using System.Globalization;

namespace Ordo.Shared;

/// <summary>The number of files and sockets that this process may have open (<c>ulimit -n</c>).</summary>
/// <remarks>
/// A server must stay below this limit, because the runtime aborts a process when it cannot open a file.
/// </remarks>
internal static class FileDescriptorLimit
{
    /// <summary>
    /// How many file descriptors are reserved and unavailable to connections. The process needs them for data files and
    /// for the roughly 250 libraries that the .NET runtime keeps open.
    /// </summary>
    public const int ReservedDescriptors = 400;

    /// <summary>Returns the limit, or <see cref="int.MaxValue"/> if it is unlimited or this is not Linux.</summary>
    public static int Read()
    {
        const string name = "Max open files";
        const string path = "/proc/self/limits";
        if (!OperatingSystem.IsLinux() || !File.Exists(path))
        {
            return int.MaxValue;
        }

        var line = File.ReadLines(path).First(line => line.StartsWith(name, StringComparison.Ordinal));
        var softLimit = line[name.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0];
        return int.TryParse(softLimit, NumberStyles.None, CultureInfo.InvariantCulture, out var limit)
            ? limit
            : int.MaxValue;
    }
}
