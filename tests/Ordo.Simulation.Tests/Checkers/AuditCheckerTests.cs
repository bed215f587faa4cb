using Ordo.StateMachine;
using static Ordo.Simulation.Tests.Checkers.CheckerTestHelpers;

namespace Ordo.Simulation.Tests.Checkers;

public sealed class AuditCheckerTests
{
    [Theory]
    [InlineData("new", 1, 0)]
    [InlineData("new", 1, 2)]
    [InlineData("old", 0, 1)]
    public void Detects_records_that_do_not_match_the_effect(string target, int correctCount, int wrongCount)
    {
        var advance = CreateCommandExecution(1, new AdvanceSequenceCommand("i", "5"), result: CommandResult.Ok());

        AuditChecker.OnCommandApplied(advance, new(0, "old"), new(correctCount, target));
        AssertViolation(nameof(AuditChecker), () =>
            AuditChecker.OnCommandApplied(advance, new(0, "old"), new(wrongCount, target))
        );
    }
}
