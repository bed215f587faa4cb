using System.Diagnostics;
using Ordo.Storage;

namespace Ordo.Cli.Local;

/// <summary>
/// Lets <c>ordo up</c> start while its previous run is still stopping. Members that have their own processes can hold
/// their locks even after that <c>ordo up</c> has been killed.
/// </summary>
internal static class PreviousRun
{
    public static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Waits until neither the cluster's directory nor one of its subdirectories is locked, or until the timeout. This
    /// method reports no errors, because opening the directories does that afterward.
    /// </summary>
    public static async Task WaitForExitAsync(string directory, TimeSpan timeout)
    {
        var waiting = Stopwatch.StartNew();
        while (IsInUse(directory) && waiting.Elapsed < timeout)
        {
            await Task.Delay(PollInterval);
        }
    }

    private static bool IsInUse(string directory)
    {
        try
        {
            return Directory.Exists(directory)
                && (IsLocked(directory) || Directory.EnumerateDirectories(directory).Any(IsLocked));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or StorageException)
        {
            return false;
        }
    }

    private static bool IsLocked(string directory)
    {
        if (!File.Exists(Path.Combine(directory, StorageLock.FileName)))
        {
            return false;
        }

        using var handle = new PosixDisk(directory).TryLockFile(StorageLock.FileName);
        return handle is null;
    }
}
