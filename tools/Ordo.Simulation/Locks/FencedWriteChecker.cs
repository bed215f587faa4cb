using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that a fenced write is rejected as stale exactly if its token no longer holds the lock. The exception is a
/// retry of a successful write, which must get the original result.
/// </summary>
internal sealed class FencedWriteChecker(SimulationCounters counters)
{
    private readonly Dictionary<(string Name, string Key), CommandResult> _resultsByKey = [];

    public void OnWriteApplied(CommandExecution execution, bool isLockHeld)
    {
        var result = execution.Result;
        var key = ExactlyOnceChecker.GetScopedIdempotencyKey(execution.Envelope.Command);
        if (key is not null && _resultsByKey.TryGetValue(key.Value, out var original))
        {
            if (result != original with { Replay = ReplaySource.IdempotencyKey })
            {
                throw CreateViolation(execution, $"an earlier attempt returned {original}");
            }

            counters.FencedWritesReplayedAfterLoss += isLockHeld ? 0 : 1;
            return;
        }

        if (isLockHeld == (result.Status == CommandStatus.StaleFencingToken))
        {
            throw CreateViolation(execution, isLockHeld ? "the lock is held" : "the lock was lost");
        }

        counters.FencedWritesRejected += isLockHeld ? 0 : 1;
        counters.FencedWritesApplied += result.Status == CommandStatus.Ok ? 1 : 0;
        if (key is not null && result.Status == CommandStatus.Ok)
        {
            _resultsByKey.Add(key.Value, result);
        }
    }

    private static InvariantViolationException CreateViolation(CommandExecution execution, string reason) =>
        new(
            nameof(FencedWriteChecker),
            $"a write with {execution.Envelope.Command.Fence} returned {execution.Result.Status} at position "
                + $"{execution.Position}, although {reason}"
        );
}
