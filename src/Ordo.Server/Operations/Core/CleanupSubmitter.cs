using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>Submits the commands with which a member cleans up after clients that have stopped waiting.</summary>
/// <param name="trySubmit">Makes one attempt, and returns whether the command was applied.</param>
/// <param name="stopping">Canceled when the member stops.</param>
#pragma warning disable CA1001 // The semaphore needs no disposal, because its wait handle is never created.
internal sealed class CleanupSubmitter(
    Func<Command, Task<bool>> trySubmit,
    TimeProvider clock,
    CancellationToken stopping
)
#pragma warning restore CA1001
{
    /// <summary>Keeps a client from filling the member's proposal queue by canceling many calls at once.</summary>
    internal const int MaxConcurrentCommands = 256;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly SemaphoreSlim _slots = new(MaxConcurrentCommands);

    /// <summary>Retries an idempotent command through outages. A stopping member makes only one attempt.</summary>
    /// <exception cref="OperationCanceledException">The member stopped before the command was applied.</exception>
    public async Task SubmitUntilAppliedAsync(Command command)
    {
        await _slots.WaitAsync(CancellationToken.None);
        try
        {
            while (!await trySubmit(command))
            {
                await Task.Delay(RetryDelay, clock, stopping);
            }
        }
        finally
        {
            _slots.Release();
        }
    }
}
