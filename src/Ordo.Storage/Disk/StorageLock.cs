namespace Ordo.Storage;

/// <summary>
/// An exclusive lock on a data directory. The operating system releases it when the process exits, so a leftover lock
/// file is harmless.
/// </summary>
/// <remarks>Acquire it before opening any other file in the directory, and dispose it after closing them.</remarks>
public sealed class StorageLock : IDisposable
{
    public const string FileName = "lock";

    private readonly IDisposable _handle;

    private StorageLock(IDisposable handle) => _handle = handle;

    /// <summary>Acquires the lock, or throws if another member or process holds it.</summary>
    public static StorageLock Acquire(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        return disk.TryLockFile(FileName) is { } handle
            ? new StorageLock(handle)
            : throw new DirectoryLockedException(disk.ToString() ?? FileName);
    }

    public void Dispose() => _handle.Dispose();
}
