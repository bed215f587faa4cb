namespace Ordo.Storage;

/// <summary>
/// The right to write in a member's directory: an operating-system lock, so that a leftover file blocks nothing.
/// </summary>
/// <remarks>It is taken before log, snapshots and identity are opened, and disposed after them.</remarks>
public sealed class StorageLock : IDisposable
{
    public const string FileName = "lock";

    private readonly IDisposable _handle;

    private StorageLock(IDisposable handle) => _handle = handle;

    /// <summary>Takes the lock, or throws when another member or process works in this directory.</summary>
    public static StorageLock Acquire(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        return disk.TryLockFile(FileName) is { } handle
            ? new StorageLock(handle)
            : throw new DirectoryLockedException(disk.ToString() ?? FileName);
    }

    public void Dispose() => _handle.Dispose();
}
