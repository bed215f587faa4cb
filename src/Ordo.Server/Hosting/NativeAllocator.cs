using System.Runtime.InteropServices;

namespace Ordo.Server;

/// <summary>Configures <c>malloc</c>, from which RocksDB gets its memory.</summary>
internal static partial class NativeAllocator
{
    private const int MmapThresholdParameter = -3; // M_MMAP_THRESHOLD
    private const int DefaultMmapThresholdBytes = 128 * 1024;

    private static readonly TimeSpan TrimInterval = TimeSpan.FromSeconds(30);

    /// <summary>Makes glibc return freed memory to the system. This affects the whole process.</summary>
    /// <remarks>
    /// <para>
    /// glibc maps each allocation above a threshold separately, and unmaps it when it is freed. By default, it raises
    /// that threshold to the largest buffer freed so far, and then lets each of its arenas keep twice as much unused
    /// memory. The buffers of a compaction grow with the history, so the unused memory would grow too. Setting the
    /// threshold turns this adjustment off. See <see href="https://man7.org/linux/man-pages/man3/mallopt.3.html"/>.
    /// </para>
    /// <para>
    /// Smaller allocations come from the arenas, which shrink only at their end. Long-lived blocks, such as those in
    /// RocksDB's caches, therefore keep the freed pages below them resident. A timer releases those pages with
    /// <see href="https://man7.org/linux/man-pages/man3/malloc_trim.3.html">malloc_trim</see>.
    /// </para>
    /// </remarks>
    /// <returns>The timer, or null without glibc.</returns>
    public static ITimer? StartReleasingFreedMemory(TimeProvider clock)
    {
        if (!OperatingSystem.IsLinux())
        {
            return null;
        }

        try
        {
            _ = SetParameter(MmapThresholdParameter, DefaultMmapThresholdBytes);
            return clock.CreateTimer(_ => _ = Trim(keepBytes: 0), state: null, TrimInterval, TrimInterval);
        }
        catch (EntryPointNotFoundException)
        {
            // The C library is not glibc. The member reports that when it loads RocksDB.
            return null;
        }
    }

    [LibraryImport("libc", EntryPoint = "mallopt")]
    private static partial int SetParameter(int parameter, int value);

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int Trim(nuint keepBytes);
}
