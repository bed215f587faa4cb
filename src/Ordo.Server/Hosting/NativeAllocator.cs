using System.Runtime.InteropServices;

namespace Ordo.Server;

/// <summary>Configures <c>malloc</c>, from which RocksDB gets its memory.</summary>
internal static partial class NativeAllocator
{
    private const int MmapThresholdParameter = -3; // M_MMAP_THRESHOLD
    private const int DefaultMmapThresholdBytes = 128 * 1024;

    /// <summary>Makes glibc return large buffers to the system. This affects the whole process.</summary>
    /// <remarks>
    /// glibc maps each allocation above a threshold separately, and unmaps it when it is freed. By default, it raises
    /// that threshold to the largest buffer freed so far, and then lets each of its arenas keep twice as much unused
    /// memory. The buffers of a compaction grow with the history, so the unused memory would grow too. Setting the
    /// threshold turns this adjustment off. See <see href="https://man7.org/linux/man-pages/man3/mallopt.3.html"/>.
    /// </remarks>
    public static void ReleaseLargeBuffersWhenFreed()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        try
        {
            _ = SetParameter(MmapThresholdParameter, DefaultMmapThresholdBytes);
        }
        catch (EntryPointNotFoundException)
        {
            // The C library is not glibc. The member reports that when it loads RocksDB.
        }
    }

    [LibraryImport("libc", EntryPoint = "mallopt")]
    private static partial int SetParameter(int parameter, int value);
}
