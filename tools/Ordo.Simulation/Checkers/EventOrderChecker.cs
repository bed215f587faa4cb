using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that a member's process delivers the same state change events, in the same order, as the reference state (the
/// checkers' own copy of the state machine). The process must deliver each event before any reply or read that can show
/// the change.
/// </summary>
/// <param name="member">The member of the process.</param>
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
    /// Checks, when the member answers a command or read, that it has already delivered the events of all commands
    /// whose effects the answer can show.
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
