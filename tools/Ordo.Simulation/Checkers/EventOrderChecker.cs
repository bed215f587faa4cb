using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks the events with which a member reports state changes. The checkers run their own copy of the state machine,
/// called the reference state. The member must deliver the same events as that copy, in the same order. It must deliver
/// each event before any response that can show the change.
/// </summary>
/// <param name="member">The member to check.</param>
/// <param name="referenceEvents">The events of the reference state. The list grows during the run.</param>
internal sealed class EventOrderChecker(MemberId member, IReadOnlyList<StateEvent> referenceEvents) : IStateListener
{
    private int _nextEventIndex;

    /// <summary>
    /// Skips the expected events of the commands that a loaded snapshot already contains. The member does not apply
    /// those commands, so it never delivers their events.
    /// </summary>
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

    /// <summary>
    /// Runs when the member responds to a command or read. The response can reflect earlier commands, so the member
    /// must already have delivered the events of those commands.
    /// </summary>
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
