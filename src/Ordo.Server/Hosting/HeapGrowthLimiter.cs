using System.Runtime;

namespace Ordo.Server;

/// <summary>Starts a garbage collection whenever the heap has grown by an eighth.</summary>
/// <remarks>
/// On its own, .NET lets a heap of long-lived objects grow to several times their size before it collects. Each saved
/// tail of the history becomes such garbage. Only a standalone member uses this class, because the heap of an embedded
/// member belongs to the application.
/// </remarks>
internal static class HeapGrowthLimiter
{
    /// <summary>The growth that is always allowed, so that a small heap is not collected all the time.</summary>
    private const long MinGrowthBytes = 32L * 1024 * 1024;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Limits the growth of the heap until the result is disposed.</summary>
    public static IAsyncDisposable Start(TimeProvider clock) =>
        clock.CreateTimer(_ => CollectIfNeeded(), null, CheckInterval, CheckInterval);

    /// <summary>Returns the garbage of the startup to the system. An idle member would otherwise keep it for hours.</summary>
    public static void ReleaseStartupGarbage()
    {
        // This collection blocks all threads, which is brief only if the heap is small.
        if (GC.GetTotalMemory(forceFullCollection: false) < MinGrowthBytes)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }
    }

    private static void CollectIfNeeded()
    {
        if (GCSettings.LatencyMode == GCLatencyMode.Batch)
        {
            return; // Background collections are disabled, so a full collection would stop all requests.
        }

        // Collecting the young generations blocks briefly, and is often enough. A full collection runs in the
        // background.
        for (var generation = 1; generation <= GC.MaxGeneration && HasHeapGrownTooMuch(); generation++)
        {
            GC.Collect(generation, GCCollectionMode.Forced, blocking: false);
        }
    }

    private static bool HasHeapGrownTooMuch()
    {
        var background = GC.GetGCMemoryInfo(GCKind.Background);
        var blocking = GC.GetGCMemoryInfo(GCKind.FullBlocking);
        var latest = background.Index > blocking.Index ? background : blocking;
        var liveBytes = latest.HeapSizeBytes - latest.FragmentedBytes;
        return GC.GetTotalMemory(forceFullCollection: false) > liveBytes + Math.Max(liveBytes / 8, MinGrowthBytes);
    }
}
