using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that two states have the same hash at the same position. A state's position counts the commands that it has
/// executed. The expected hashes come from the checkers' own state machine, which applies every committed command and
/// never installs a snapshot.
/// </summary>
/// <param name="initialPosition">The position at which the cluster starts.</param>
internal sealed class StateConsistencyChecker(ulong initialPosition = 0)
{
    /// <summary>The hash at each position. It is null inside a batch, where no member may stop.</summary>
    private readonly List<StateHash?> _referenceHashes = [];

    /// <summary>
    /// Records the expected state hash. Call this once for the initial state, and then after each executed command,
    /// batch and configuration change.
    /// </summary>
    public void AddReferenceHash(StateHash hash, int commandCount = 1)
    {
        _referenceHashes.AddRange(new StateHash?[commandCount - 1]);
        _referenceHashes.Add(hash);
    }

    public void CheckHash(MemberId member, ulong position, StateHash hash)
    {
        if (position == 0 && initialPosition > 0)
        {
            return; // A member that joins a restored cluster is empty until it receives a snapshot.
        }

        var index = position - initialPosition;
        if (index >= (ulong)_referenceHashes.Count)
        {
            throw new InvariantViolationException(
                nameof(StateConsistencyChecker),
                $"M{member} is at position {position}, but only {_referenceHashes.Count - 1} commands were committed"
            );
        }

        if (_referenceHashes[(int)index] != hash)
        {
            throw new InvariantViolationException(
                nameof(StateConsistencyChecker),
                $"M{member} has {hash} at position {position} instead of {_referenceHashes[(int)index]}"
            );
        }
    }
}
