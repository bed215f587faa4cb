using Ordo.StateMachine;
using static Ordo.Simulation.Tests.Checkers.CheckerTestHelpers;

namespace Ordo.Simulation.Tests.Checkers;

/// <summary>Tests the checkers of client responses with valid and invalid histories.</summary>
public sealed class ClientHistoryCheckerTests
{
    private static readonly NextIdsCommand NextIdsWithoutIdempotencyKey = new("a");
    private static readonly NextIdsCommand NextIdsWithIdempotencyKey = new("a", IdempotencyKey: "k");

    [Fact]
    public void Detects_skipped_or_repeated_ids()
    {
        var checker = new IdOrderChecker();
        checker.OnCommandApplied(CreateCommandExecution(1, NextIdsWithoutIdempotencyKey, 1, 1));
        checker.OnCommandApplied(CreateCommandExecution(2, NextIdsWithoutIdempotencyKey with { Count = 2 }, 2, 3));
        AssertViolation(nameof(IdOrderChecker), () =>
            checker.OnCommandApplied(CreateCommandExecution(3, NextIdsWithoutIdempotencyKey, 5, 5))
        );
        AssertViolation(nameof(IdOrderChecker), () =>
            checker.OnCommandApplied(CreateCommandExecution(3, NextIdsWithoutIdempotencyKey, 3, 3))
        );
        checker.OnCommandApplied(
            CreateCommandExecution(
                3,
                new DeleteSequenceCommand("a"),
                result: CommandResult.FromStatus(CommandStatus.Ok)
            )
        );
        var restart = CreateCommandExecution(5, NextIdsWithoutIdempotencyKey, 1, 1);
        AssertViolation(nameof(IdOrderChecker), () => checker.OnCommandApplied(restart));

        var purge = new DeleteSequenceCommand("a", Purge: true);
        checker.OnCommandApplied(CreateCommandExecution(4, purge, result: CommandResult.Ok()));
        checker.OnCommandApplied(restart);
    }

    [Fact]
    public void Detects_ids_that_ignore_the_configured_start_or_step()
    {
        var checker = new IdOrderChecker();
        checker.OnCommandApplied(
            CreateCommandExecution(
                1,
                new CreateSequenceCommand("a", 10, 5),
                result: CommandResult.Ok(new SequenceSettings(10, 5, 5, 1000, AlreadyExisted: false))
            )
        );
        AssertViolation(nameof(IdOrderChecker), () =>
            checker.OnCommandApplied(CreateCommandExecution(2, NextIdsWithoutIdempotencyKey, 1, 1))
        );
        checker.OnCommandApplied(
            CreateCommandExecution(2, NextIdsWithoutIdempotencyKey, result: CreateIdsResult(10, 10, step: 5))
        );
        AssertViolation(nameof(IdOrderChecker), () =>
            checker.OnCommandApplied(CreateCommandExecution(3, NextIdsWithoutIdempotencyKey, 11, 11))
        );
    }

    [Fact]
    public void Detects_ids_returned_twice_or_never_issued()
    {
        var checker = new IdOrderChecker();
        checker.OnCommandApplied(CreateCommandExecution(1, NextIdsWithoutIdempotencyKey, 1, 1));
        Assert.Equal(1ul, checker.CheckResponse("a", CreateIdsResult(1, 1)).Position);
        AssertViolation(nameof(IdOrderChecker), () => checker.CheckResponse("a", CreateIdsResult(1, 1)));
        AssertViolation(nameof(IdOrderChecker), () => checker.CheckResponse("a", CreateIdsResult(2, 2)));
        checker.OnCommandApplied(CreateCommandExecution(2, NextIdsWithoutIdempotencyKey, 2, 2));
        AssertViolation(nameof(IdOrderChecker), () => checker.CheckResponse("a", CreateIdsResult(2, 3)));
    }

    [Fact]
    public void Detects_a_response_that_violates_real_time_order()
    {
        var checker = new LinearizabilityChecker();
        checker.OnCommandCompleted(startPosition: 0, position: 5, "first");
        Assert.Equal(5ul, checker.HighestAcknowledgedPosition);
        checker.OnCommandCompleted(startPosition: 0, position: 3, "one that began with it");
        checker.OnReadCompleted(startPosition: 5, position: 5, "a read");
        AssertViolation(nameof(LinearizabilityChecker), () =>
            checker.OnCommandCompleted(startPosition: 5, position: 5, "a command")
        );
        AssertViolation(nameof(LinearizabilityChecker), () =>
            checker.OnReadCompleted(startPosition: 5, position: 4, "a stale read")
        );
    }

    [Fact]
    public void Detects_a_read_of_the_wrong_value_for_its_position()
    {
        var checker = new ReadValueChecker();
        checker.CheckRead("a", position: 3, last: null);
        checker.OnSequenceLastIdChanged("a", position: 4, last: 1);
        checker.OnSequenceLastIdChanged("a", position: 6, last: 2);
        checker.OnSequenceLastIdChanged("a", position: 8, last: null);
        checker.CheckRead("a", position: 5, last: 1);
        checker.CheckRead("a", position: 7, last: 2);
        checker.CheckRead("a", position: 9, last: null);
        AssertViolation(nameof(ReadValueChecker), () => checker.CheckRead("a", position: 5, last: 2));
        AssertViolation(nameof(ReadValueChecker), () => checker.CheckRead("a", position: 3, last: 1));
    }

    [Fact]
    public void Detects_non_monotonic_local_reads()
    {
        var checker = new ReadValueChecker();
        checker.CheckLocalReadIsMonotonic("M1 boot 1", 4);
        checker.CheckLocalReadIsMonotonic("M1 boot 1", 4);
        checker.CheckLocalReadIsMonotonic("M1 boot 2", 3);
        AssertViolation(nameof(ReadValueChecker), () => checker.CheckLocalReadIsMonotonic("M1 boot 1", 3));
    }

    [Fact]
    public void Detects_a_command_applied_twice_or_out_of_order()
    {
        var checker = new ExactlyOnceChecker();
        checker.CheckCommandNumberIsConsecutive(
            CreateCommandExecution(1, NextIdsWithoutIdempotencyKey, 1, 1, commandNumber: 1)
        );
        AssertViolation(nameof(ExactlyOnceChecker), () =>
            checker.CheckCommandNumberIsConsecutive(
                CreateCommandExecution(2, NextIdsWithoutIdempotencyKey, 2, 2, commandNumber: 1)
            )
        );
        AssertViolation(nameof(ExactlyOnceChecker), () =>
            checker.CheckCommandNumberIsConsecutive(
                CreateCommandExecution(2, NextIdsWithoutIdempotencyKey, 2, 2, commandNumber: 3)
            )
        );
        checker.CheckCommandNumberIsConsecutive(
            CreateCommandExecution(2, NextIdsWithoutIdempotencyKey, 2, 2, commandNumber: 2)
        );
    }

    [Fact]
    public void Detects_an_idempotency_key_applied_twice_or_with_different_results()
    {
        var checker = new ExactlyOnceChecker();
        AssertViolation(nameof(ExactlyOnceChecker), () => checker.CheckResponse("a", "k", CreateIdsResult(1, 1)));
        checker.OnCommandApplied(CreateCommandExecution(1, NextIdsWithIdempotencyKey, 1, 1));
        checker.OnCommandApplied(
            CreateCommandExecution(
                2,
                NextIdsWithIdempotencyKey,
                result: CreateIdsResult(1, 1) with
                {
                    Replay = ReplaySource.IdempotencyKey,
                }
            )
        );
        checker.OnCommandApplied(
            CreateCommandExecution(
                3,
                NextIdsWithIdempotencyKey with
                {
                    Count = 2,
                },
                result: CommandResult.FromStatus(CommandStatus.IdempotencyKeyReused)
            )
        );
        Assert.Equal(
            1ul,
            checker
                .CheckResponse("a", "k", CreateIdsResult(1, 1) with { Replay = ReplaySource.IdempotencyKey })
                .Position
        );
        AssertViolation(nameof(ExactlyOnceChecker), () => checker.CheckResponse("a", "k", CreateIdsResult(2, 2)));
        AssertViolation(nameof(ExactlyOnceChecker), () =>
            checker.OnCommandApplied(CreateCommandExecution(4, NextIdsWithIdempotencyKey, 2, 2))
        );
        AssertViolation(nameof(ExactlyOnceChecker), () =>
            checker.OnCommandApplied(
                CreateCommandExecution(
                    5,
                    NextIdsWithIdempotencyKey,
                    result: CreateIdsResult(7, 7) with
                    {
                        Replay = ReplaySource.IdempotencyKey,
                    }
                )
            )
        );
        AssertViolation(nameof(ExactlyOnceChecker), () => checker.CheckKeyReuseRejection("a", "other"));
    }

    [Fact]
    public void Detects_a_session_request_applied_twice_or_with_different_results()
    {
        var checker = new ExactlyOnceChecker();
        var request = new SessionRequestId(7, 1, 1);
        AssertViolation(nameof(ExactlyOnceChecker), () => checker.CheckResponse(request, CreateIdsResult(1, 1)));
        checker.OnCommandApplied(
            CreateCommandExecution(1, NextIdsWithoutIdempotencyKey, 1, 1, sessionRequestId: request)
        );
        checker.OnCommandApplied(
            CreateCommandExecution(
                2,
                NextIdsWithoutIdempotencyKey,
                result: CommandResult.FromStatus(CommandStatus.ResponseDiscarded),
                sessionRequestId: request
            )
        );
        Assert.Equal(1ul, checker.CheckResponse(request, CreateIdsResult(1, 1)).Position);
        AssertViolation(nameof(ExactlyOnceChecker), () => checker.CheckResponse(request, CreateIdsResult(2, 2)));
        AssertViolation(nameof(ExactlyOnceChecker), () =>
            checker.OnCommandApplied(
                CreateCommandExecution(3, NextIdsWithoutIdempotencyKey, 2, 2, sessionRequestId: request)
            )
        );
    }

    [Fact]
    public void Detects_an_applied_request_that_was_reported_as_unavailable()
    {
        var checker = new ExactlyOnceChecker();
        checker.CheckNeverApplied("a", "k");
        checker.OnCommandApplied(CreateCommandExecution(1, NextIdsWithIdempotencyKey, 1, 1));
        AssertViolation(nameof(ExactlyOnceChecker), () => checker.CheckNeverApplied("a", "k"));
    }

    [Fact]
    public void Detects_a_mismatch_between_applied_and_acknowledged_requests()
    {
        var checker = new ExactlyOnceChecker();
        checker.OnCommandApplied(CreateCommandExecution(1, NextIdsWithoutIdempotencyKey, 1, 1));
        AssertViolation(nameof(ExactlyOnceChecker), checker.CheckFinalState);
        checker.OnAtMostOnceRequestCompleted(Member1Id, 1, NextIdsWithoutIdempotencyKey, acknowledged: false);
        checker.CheckFinalState();
        checker.OnAtMostOnceRequestCompleted(Member1Id, 1, NextIdsWithoutIdempotencyKey, acknowledged: true);
        checker.CheckFinalState();
        checker.OnAtMostOnceRequestCompleted(Member1Id, 1, NextIdsWithoutIdempotencyKey, acknowledged: true);
        AssertViolation(nameof(ExactlyOnceChecker), checker.CheckFinalState);
    }
}
