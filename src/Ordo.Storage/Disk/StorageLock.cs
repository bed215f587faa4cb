namespace Ordo.Storage;

/// <summary>
/// The right to write in a member's directory: an operating-system lock, so that a leftover file blocks nothing.
/// </summary>
/// <remarks>It is taken before log, snapshots and identity are opened, and disposed after them.</remarks>
public sealed class StorageLock : IDisposable
{
    public const string FileName = "lock";

    private readonly IDisposable _held;

    private StorageLock(IDisposable held) => _held = held;

    /// <summary>Takes the lock, or throws when another member or process works in this directory.</summary>
    public static StorageLock Take(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        return disk.TryLock(FileName) is { } held
            ? new StorageLock(held)
            : throw new DirectoryLockedException(disk.ToString() ?? FileName);
    }

    public void Dispose() => _held.Dispose();
}
