using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>Submits the commands with which a member cleans up after clients that have stopped waiting.</summary>
/// <param name="trySubmit">Makes one attempt, and returns whether the command was applied.</param>
/// <param name="stopping">Canceled when the member stops.</param>
internal sealed class CleanupSubmitter(
    Func<Command, Task<bool>> trySubmit,
    TimeProvider clock,
    CancellationToken stopping
)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Submits a command, and retries until it is applied, however long an outage lasts. The command must be safe to
    /// apply twice. If the member is stopping, a failed attempt is not repeated.
    /// </summary>
    /// <exception cref="OperationCanceledException">The member stopped before the command was applied.</exception>
    public async Task SubmitUntilAppliedAsync(Command command)
    {
        while (!await trySubmit(command))
        {
            await Task.Delay(RetryDelay, clock, stopping);
        }
    }
}
