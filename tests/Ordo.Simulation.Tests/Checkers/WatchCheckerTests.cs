using Ordo.StateMachine;
using static Ordo.Simulation.Tests.Checkers.CheckerTestHelpers;

namespace Ordo.Simulation.Tests.Checkers;

/// <summary>The watch checker rejects missing, late, reordered and repeated events.</summary>
public sealed class WatchCheckerTests
{
    private static readonly ModelEvent Creation = new(WatchEventKind.Created, new ModelNode("/a", default), 1);
    private static readonly ModelEvent Deletion = Creation with { Kind = WatchEventKind.Deleted, Position = 2 };

    private readonly WatchChecker _checker = new([Creation, Deletion], AclIdentity.Anyone, new SimulationCounters());

    public WatchCheckerTests() => _checker.OnWatchAdded(new ClientWatch("/a", WatchKinds.Data, AwaitsCreation: true));

    [Fact]
    public void An_event_must_precede_the_reply_that_shows_the_change() =>
        AssertViolation(nameof(WatchChecker), () => _checker.OnReply(Creation.Position));

    [Fact]
    public void Events_must_arrive_in_order() =>
        AssertViolation(nameof(WatchChecker), () => _checker.OnEvent(Deletion.ToWatchEvent()));

    [Fact]
    public void A_one_time_watch_must_not_fire_twice()
    {
        _checker.OnEvent(Creation.ToWatchEvent());

        AssertViolation(nameof(WatchChecker), () => _checker.OnEvent(Deletion.ToWatchEvent()));
    }

    [Fact]
    public void A_reconnect_must_report_a_missed_creation() =>
        AssertViolation(nameof(WatchChecker), () => _checker.OnResumed([], Creation.Position));

    [Fact]
    public void A_reconnect_keeps_the_watch_on_a_node_that_was_created_and_deleted_again()
    {
        _checker.OnResumed([], Deletion.Position);

        Assert.Single(_checker.Watches);
    }
}
