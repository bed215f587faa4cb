namespace Ordo.Client;

/// <summary>Keeps other processes from handling a consumer's messages, and is acquired again after a loss.</summary>
/// <remarks>
/// Acknowledgments do not use its fence. They cover only finished messages and never move a consumer back, so a late
/// one is harmless. With the fence, a message whose handler outlasts an outage would be handled again.
/// </remarks>
/// <param name="acquire">Waits for the lock.</param>
internal sealed class ConsumerLock(Func<Task<IHeldLock>> acquire) : IAsyncDisposable
{
    private IHeldLock? _held;

    public bool IsHeld => _held is { IsHeld: true };

    /// <summary>Members know this form, so that a permission on the consumer covers the lock.</summary>
    /// <exception cref="ArgumentException">The result would be too long for the name of a lock.</exception>
    public static string GetName(string topic, string consumer)
    {
        var name = $"{topic}:consumer:{consumer}";
        return name.Length <= ProtocolLimits.MaxNameLength
            ? name
            : throw new ArgumentException(
                "The names of the topic and the consumer are too long for the consumer's lock. Use at most 190 "
                    + "characters for both together."
            );
    }

    public async Task EnsureHeldAsync()
    {
        if (!IsHeld)
        {
            await DisposeAsync().ConfigureAwait(false);
            _held = await acquire().ConfigureAwait(false);
        }
    }

    public ValueTask DisposeAsync() => _held?.DisposeAsync() ?? ValueTask.CompletedTask;
}
