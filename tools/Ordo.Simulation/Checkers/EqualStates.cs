using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// PROMISES 3: states at the same position have the same hash. The measure is a state that applies the delivered
/// commands one by one and is never saved, loaded or replaced.
/// </summary>
/// <param name="first">The position at which the cluster starts.</param>
internal sealed class EqualStates(ulong first = 0)
{
    private readonly List<StateHash> _hashes = [];

    /// <summary>The measure has reached the next position (its initial one first).</summary>
    public void Measure(StateHash hash) => _hashes.Add(hash);

    /// <summary>A member's state shows position and hash.</summary>
    public void At(MemberId member, ulong position, StateHash hash)
    {
        if (position == 0 && first > 0)
        {
            return; // A member that joins a restored cluster is empty until it receives a snapshot.
        }

        var index = position - first;
        if (index >= (ulong)_hashes.Count)
        {
            throw new Violation(
                nameof(EqualStates),
                $"M{member} is at position {position}, but only {_hashes.Count - 1} commands were delivered"
            );
        }

        if (_hashes[(int)index] != hash)
        {
            throw new Violation(
                nameof(EqualStates),
                $"M{member} has {hash} at position {position} instead of {_hashes[(int)index]}"
            );
        }
    }
}
