using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>
/// Runs events in order of their due time, and then in scheduling order. Only this queue advances simulated time.
/// </summary>
public sealed class EventQueue
{
    private readonly PriorityQueue<Action, EventPriority> _pendingEvents = new();
    private long _nextSequenceNumber;

    /// <summary>The current simulated time, which starts at 0.</summary>
    public Instant Now { get; private set; }

    /// <summary>
    /// The number of events that have run. It identifies a point in a run even if events share a time.
    /// </summary>
    public long ExecutedEventCount { get; private set; }

    /// <summary>Schedules an action. A time in the past is treated as the current time.</summary>
    public void ScheduleAt(Instant dueAt, Action action) =>
        _pendingEvents.Enqueue(
            action,
            new EventPriority(Math.Max(dueAt.Microseconds, Now.Microseconds), _nextSequenceNumber++)
        );

    public void ScheduleAfter(TimeSpan delay, Action action) => ScheduleAt(Now + delay, action);

    /// <summary>
    /// Runs the next event that is due before the given time. If no event is due, advances the clock to that time and
    /// returns false.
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
