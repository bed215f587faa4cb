using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Ordo.Client.Hosting;

/// <summary>Lends the lock of a <see cref="LeaderElection"/> to the services of one scope.</summary>
/// <remarks>
/// A scope disposes of every service that it has provided. If it provided the lock itself, the end of the first
/// message's scope would release the lock.
/// </remarks>
internal sealed class ScopedHeldLock : IHeldLock
{
    private IHeldLock? _held;

    public long Token => Held.Token;

    public LockFence Fence => Held.Fence;

    public long LeaseId => Held.LeaseId;

    public bool IsHeld => Held.IsHeld;

    public CancellationToken Lost => Held.Lost;

    private IHeldLock Held =>
        _held
        ?? throw new InvalidOperationException(
            "This scope has no lock. Inject IHeldLock into a leader service or a topic message handler, and pass it "
                + "to code that runs in other scopes."
        );

    public static void Register(IServiceCollection services)
    {
        services.TryAddScoped(_ => new ScopedHeldLock());
        services.TryAddScoped<IHeldLock>(provider => provider.GetRequiredService<ScopedHeldLock>());
    }

    /// <summary>Runs an action in a new scope that provides the given lock.</summary>
    public static async Task RunInScopeAsync(
        IServiceProvider services,
        IHeldLock held,
        Func<IServiceProvider, Task> action
    )
    {
        var scope = services.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            scope.ServiceProvider.GetRequiredService<ScopedHeldLock>()._held = held;
            await action(scope.ServiceProvider).ConfigureAwait(false);
        }
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
