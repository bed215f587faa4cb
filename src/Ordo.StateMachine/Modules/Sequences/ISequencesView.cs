using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>Read-only access to the sequences.</summary>
public interface ISequencesView
{
    int Count { get; }

    /// <summary>
    /// Finds a sequence. If the sequence has a register, the reported last ID comes from the latest period that has
    /// issued a number.
    /// </summary>
    bool TryGet(string name, out SequenceState info);

    /// <summary>Finds the IDs of an idempotency key that has not expired by the given cluster time.</summary>
    bool TryGetIdempotencyKeyInfo(string name, string key, long timeMs, out IdempotencyKeyInfo info);

    /// <summary>Returns the sequences whose names follow <paramref name="after"/>, in ordinal order.</summary>
    IReadOnlyList<SequenceState> List(string after, int limit);

    /// <summary>
    /// Returns the blocks (fences) that keep sequences from issuing numbers after a restore, ordered by name and
    /// period. The list is empty unless the cluster was restored.
    /// </summary>
    IReadOnlyList<RestoreFence> ListActiveRestoreFences();
}

/// <summary>Adds the sequences to <see cref="IStateView"/>.</summary>
public static class SequencesViewExtensions
{
    extension(IStateView state)
    {
        public ISequencesView Sequences => state.GetView<ISequencesView>();
    }
}
