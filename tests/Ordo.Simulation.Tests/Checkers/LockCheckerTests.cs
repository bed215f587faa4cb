using Ordo.Primitives;
using Ordo.StateMachine;
using static Ordo.Simulation.Tests.Checkers.CheckerTestHelpers;

namespace Ordo.Simulation.Tests.Checkers;

/// <summary>The checkers for leases and locks reject invalid histories that no injected bug produces.</summary>
public sealed class LockCheckerTests
{
    private readonly SimulationCounters _counters = new();

    [Fact]
    public void A_member_must_serve_for_a_full_ttl_after_it_regains_the_leadership()
    {
        var checker = new FullTtlChecker(_counters);
        Step(0, isServing: true);
        Step(800, isServing: true);
        Step(900, isServing: false);
        Step(1000, isServing: true);
        Step(1800, isServing: true);
        AssertViolation(nameof(FullTtlChecker), Expire);

        Step(2000, isServing: true);
        Expire();

        void Step(long timeMs, bool isServing) => checker.OnStep(Member1Id, 1, isServing, new Instant(timeMs * 1000));

        void Expire() => checker.OnExpired(1, TimeSpan.FromSeconds(1), renewedAt: default, new Origin(Member1Id, 1, 1));
    }

    [Fact]
    public void A_free_lock_must_be_granted()
    {
        var checker = CreateQueueCheckerWithOneLease();
        var acquire = CreateCommandExecution(2, new AcquireLockCommand("mutex", LeaseId: 1, Enqueue: true));

        AssertViolation(nameof(LockQueueChecker), () => checker.OnCommandApplied(acquire, holders: [], []));
    }

    [Fact]
    public void Tokens_must_rise_across_a_restore()
    {
        var acquire = CreateCommandExecution(2, new AcquireLockCommand("mutex", LeaseId: 1));
        var holder = new LockClaim("mutex", LeaseId: 1, OwnerUserId: 0, Limit: 1, "", 2, 2, Token: 2);
        CreateQueueCheckerWithOneLease().OnCommandApplied(acquire, [holder], []);

        var restored = CreateQueueCheckerWithOneLease();
        restored.OnRestore([], lastToken: 2);
        AssertViolation(nameof(LockQueueChecker), () => restored.OnCommandApplied(acquire, [holder], []));
    }

    [Fact]
    public void A_retry_of_a_successful_write_must_not_be_rejected_after_the_lock_is_lost()
    {
        var checker = new FencedWriteChecker(_counters);
        var write = new NextIdsCommand("orders", IdempotencyKey: "key") { Fence = new CommandFence("mutex", 1) };
        checker.OnWriteApplied(CreateCommandExecution(2, write, first: 1, last: 1), isLockHeld: true);
        var retry = CreateCommandExecution(4, write, result: CommandResult.FromStatus(CommandStatus.StaleFencingToken));

        AssertViolation(nameof(FencedWriteChecker), () => checker.OnWriteApplied(retry, isLockHeld: false));
    }

    private LockQueueChecker CreateQueueCheckerWithOneLease()
    {
        var leases = new LeaseChecker(new FullTtlChecker(_counters), _counters);
        var grant = CreateCommandExecution(
            1,
            new CreateLeaseCommand(1000),
            result: CommandResult.Ok(new GrantedLease(1))
        );
        leases.OnCommandApplied(grant, now: default);
        return new LockQueueChecker("mutex", limit: 1, leases, _counters);
    }
}
