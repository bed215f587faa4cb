using Ordo.Cli.Clients;
using Ordo.Cli.Locks;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Consumers;

/// <summary>Waits for the lock of a consumer.</summary>
/// <remarks>Unlike <see cref="LockWaiter"/>, it never reads the lock, which a consumer's user may not do.</remarks>
internal static class ConsumerLockWaiter
{
    private static readonly LockOptions Options = new()
    {
        Value = $"{Environment.MachineName}:{Environment.ProcessId}",
    };

    /// <summary>Returns null if <c>ordo lock</c> already holds the lock for this process.</summary>
    /// <param name="isWatching">Whether to wait without a limit, instead of only outlasting a dead holder.</param>
    public static ConsumerLock? Create(IOrdoClient client, string topic, string consumer, bool isWatching)
    {
        var name = ConsumerLock.GetName(topic, consumer);
        var inherited = Environment.GetEnvironmentVariable(LockedCommandRunner.FenceVariable) ?? "";
        if (inherited.StartsWith($"{name}=", StringComparison.Ordinal))
        {
            return null;
        }

        var wait = isWatching ? Timeout.InfiniteTimeSpan : 2 * Options.Ttl;
        return new ConsumerLock(() => AcquireAsync(client.GetLock(name, Options), wait));
    }

    private static async Task<IHeldLock> AcquireAsync(ILock consumerLock, TimeSpan wait)
    {
        if (await consumerLock.TryAcquireAsync() is { } held)
        {
            return held;
        }

        StandardError.WriteLine($"Waiting for the lock '{consumerLock.Name}'. If you hold it yourself, pass --fence.");
        return await consumerLock.TryAcquireAsync(wait)
            ?? throw new RequestFailedException(
                OrdoErrorCode.LockHeld,
                $"Another process holds the lock '{consumerLock.Name}', and handles the messages of this consumer.",
                LockedCommandRunner.BusyExitCode
            );
    }
}
