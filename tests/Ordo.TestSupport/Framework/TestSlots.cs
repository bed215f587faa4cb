namespace Ordo.TestSupport;

/// <summary>Keeps the kinds of tests apart, even if they are in different test programs.</summary>
/// <remarks>
/// Each slot is a lock file, so the operating system frees the slots of a program that is killed. A real-time test
/// locks one slot, an exclusive test locks all, and deterministic tests hold a shared lock on all. Slots are acquired
/// only while holding one more lock, the turnstile. It prevents a deadlock between two callers that each need all slots.
/// </remarks>
/// <param name="directory">The directory of the lock files.</param>
/// <param name="count">How many real-time tests may run at once.</param>
public sealed class TestSlots(string directory, int count)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    public int Count => count;

    /// <summary>Waits until a test of this kind may run. Dispose of the result when the test has ended.</summary>
    public async Task<IDisposable> AcquireAsync(TestKind kind, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Directory.CreateDirectory(directory);
        return kind switch
        {
            TestKind.Deterministic => await LockAllSlotsAsync(FileShare.Read, cancellationToken),
            TestKind.RealTime => await PollAsync(TryLockAnySlot, cancellationToken),
            TestKind.Exclusive => await LockAllSlotsAsync(FileShare.None, cancellationToken),
            _ => throw new ArgumentOutOfRangeException(nameof(kind)),
        };
    }

    private static async Task<FileStream> PollAsync(Func<FileStream?> tryLock, CancellationToken cancellationToken)
    {
        while (true)
        {
            if (tryLock() is { } file)
            {
                return file;
            }

            await Task.Delay(PollInterval, cancellationToken);
        }
    }

    /// <summary>Keeps the turnstile while it waits, so that new real-time tests cannot overtake the caller.</summary>
    private async Task<LockedFiles> LockAllSlotsAsync(FileShare share, CancellationToken cancellationToken)
    {
        await using var turnstile = await PollAsync(TryLockTurnstile, cancellationToken);
        var slots = new LockedFiles();
        try
        {
            foreach (var slot in Enumerable.Range(0, count))
            {
                slots.Add(await PollAsync(() => TryLockSlot(slot, share), cancellationToken));
            }

            return slots;
        }
        catch
        {
            slots.Dispose();
            throw;
        }
    }

    private FileStream? TryLockAnySlot()
    {
        using var turnstile = TryLockTurnstile();
        if (turnstile is null)
        {
            return null;
        }

        var attempts = Enumerable.Range(0, count).Select(slot => TryLockSlot(slot, FileShare.None));
        return attempts.FirstOrDefault(file => file is not null);
    }

    private FileStream? TryLockTurnstile() => TryLock("turnstile", FileShare.None);

    private FileStream? TryLockSlot(int slot, FileShare share) => TryLock($"slot-{slot}", share);

    /// <summary>On Unix, .NET implements <see cref="FileShare"/> with flock(2).</summary>
    private FileStream? TryLock(string name, FileShare share)
    {
        var path = Path.Combine(directory, name);
        try
        {
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.Read, share);
        }
        catch (IOException) when (File.Exists(path))
        {
            return null;
        }
    }

    private sealed class LockedFiles : List<FileStream>, IDisposable
    {
        public void Dispose() => ForEach(file => file.Dispose());
    }
}
