using Ordo.Primitives;

namespace Ordo.Simulation.Tests.Engine;

public sealed class EventQueueTests
{
    [Fact]
    public void Runs_events_by_due_time_and_then_in_scheduling_order()
    {
        var events = new EventQueue();
        var executed = new List<string>();
        events.ScheduleAt(new Instant(20), () => executed.Add("late"));
        events.ScheduleAt(new Instant(10), () =>
        {
            executed.Add("early");
            events.ScheduleAt(new Instant(5), () => executed.Add("overdue"));
            events.ScheduleAfter(TimeSpan.FromMicroseconds(10), () => executed.Add("as late, arrived later"));
        });
        while (events.RunNext(new Instant(100))) { }

        Assert.Equal(["early", "overdue", "late", "as late, arrived later"], executed);
        Assert.Equal(4, events.ExecutedEventCount);
        Assert.Equal(new Instant(100), events.Now);
    }

    [Fact]
    public void RunNext_does_not_advance_past_the_time_limit()
    {
        var events = new EventQueue();
        events.ScheduleAt(new Instant(50), () => Assert.Fail("The event ran too early."));
        Assert.False(events.RunNext(new Instant(50)));
        Assert.Equal(new Instant(50), events.Now);
    }
}
