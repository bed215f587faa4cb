using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that a batch has the same effect as its commands have in separate log entries.
/// <see cref="EventOrderChecker"/> compares the events.
/// </summary>
internal static class BatchEquivalenceChecker
{
    public static void CheckResult(CommandExecution separate, in CommandResult entryResult)
    {
        var batched = entryResult.ForRequest(separate.IndexInEntry);
        if (batched != separate.Result)
        {
            throw new InvariantViolationException(
                nameof(BatchEquivalenceChecker),
                $"{separate.Envelope.Command} at position {separate.Position} returned {batched} in a batch, but "
                    + $"{separate.Result} on its own"
            );
        }
    }

    /// <remarks>The hashes cannot be compared, because they depend on the number of log entries.</remarks>
    public static void CheckState(IStateView separate, IStateView batched)
    {
        if (Summarize(batched) != Summarize(separate))
        {
            throw new InvariantViolationException(
                nameof(BatchEquivalenceChecker),
                $"the position, time and size of the state are {Summarize(batched)} with batches, but "
                    + $"{Summarize(separate)} without them"
            );
        }
    }

    private static (ulong Position, long TimeMs, long MemoryBytes, long DiskBytes) Summarize(IStateView state) =>
        (state.Position, state.ClusterTimeMs, state.Quotas.Memory.UsedBytes, state.Quotas.Disk.UsedBytes);
}
