using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Ordo.Benchmarks;

/// <summary>Blocks a thread for less than a millisecond, which .NET's timers cannot do.</summary>
internal static class PreciseSleep
{
    /// <summary>Sleeps until a <see cref="Stopwatch"/> timestamp.</summary>
    public static void Until(long timestamp)
    {
        while (-Stopwatch.GetElapsedTime(timestamp).TotalMicroseconds is >= 1 and var microseconds)
        {
            _ = Sleep((uint)microseconds);
        }
    }

    [DllImport("libc", EntryPoint = "usleep")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Sleep(uint microseconds);
}
