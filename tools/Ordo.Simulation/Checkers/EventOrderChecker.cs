using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that a process delivers exactly the events of the reference state, in order, and that it delivers each one
/// before any reply or read that can show its change.
/// </summary>
/// <param name="member">The member of the process.</param>
/// <param name="referenceEvents">The events of the reference state. The list grows during the run.</param>
internal sealed class EventOrderChecker(MemberId member, IReadOnlyList<StateEvent> referenceEvents) : IStateListener
{
    private int _nextEventIndex;

    /// <summary>Skips the events that a loaded snapshot covers, because they are never delivered.</summary>
    public void OnStateLoaded(ulong position)
    {
        while (IsUndeliveredEventAtOrBefore(position))
        {
            _nextEventIndex++;
        }
    }

    public void OnEvents(IReadOnlyList<StateEvent> events, IStateView state)
    {
        foreach (var delivered in events)
        {
            if (delivered is SnapshotInstalled)
            {
                OnStateLoaded(delivered.Position);
            }
            else if (referenceEvents.ElementAtOrDefault(_nextEventIndex++) is var expected && delivered != expected)
            {
                throw CreateViolation($"delivers {delivered} instead of {expected}");
            }
        }
    }

    /// <summary>Checks that all events up to the position of a reply or read have been delivered.</summary>
    public void OnAnswer(ulong position)
    {
        if (IsUndeliveredEventAtOrBefore(position))
        {
            throw CreateViolation(
                $"answers at position {position} before it has delivered {referenceEvents[_nextEventIndex]}"
            );
        }
    }

    private bool IsUndeliveredEventAtOrBefore(ulong position) =>
        _nextEventIndex < referenceEvents.Count && referenceEvents[_nextEventIndex].Position <= position;

    private InvariantViolationException CreateViolation(string description) =>
        new(nameof(EventOrderChecker), $"M{member} {description}");
}
