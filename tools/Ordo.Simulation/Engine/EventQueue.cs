using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>
/// Simulated time: what is to happen, in the order of its instant and, at the same instant, of its arrival. Nothing
/// else makes time pass.
/// </summary>
public sealed class EventQueue
{
    private readonly PriorityQueue<Action, EventPriority> _pendingEvents = new();
    private long _nextSequenceNumber;

    /// <summary>The instant of the event that runs now, from 0.</summary>
    public Instant Now { get; private set; }

    /// <summary>
    /// How many events have run: a second name for a place in a run, exact where several share an instant.
    /// </summary>
    public long ExecutedEventCount { get; private set; }

    /// <summary>Lets something happen at an instant; at once when that has passed.</summary>
    public void ScheduleAt(Instant dueAt, Action action) =>
        _pendingEvents.Enqueue(
            action,
            new EventPriority(Math.Max(dueAt.Microseconds, Now.Microseconds), _nextSequenceNumber++)
        );

    /// <summary>Lets something happen after a span.</summary>
    public void ScheduleAfter(TimeSpan delay, Action action) => ScheduleAt(Now + delay, action);

    /// <summary>
    /// Runs the next event that is due before an instant; false when there is none, and then it is that instant.
    /// </summary>
    public bool RunNext(Instant before)
    {
        if (!_pendingEvents.TryPeek(out _, out var due) || due.Microseconds >= before.Microseconds)
        {
            Now = before;
            return false;
        }

        Now = new Instant(due.Microseconds);
        ExecutedEventCount++;
        _pendingEvents.Dequeue()();
        return true;
    }

    private readonly record struct EventPriority(long Microseconds, long SequenceNumber) : IComparable<EventPriority>
    {
        public int CompareTo(EventPriority other) =>
            Microseconds != other.Microseconds
                ? Microseconds.CompareTo(other.Microseconds)
                : SequenceNumber.CompareTo(other.SequenceNumber);
    }
}
