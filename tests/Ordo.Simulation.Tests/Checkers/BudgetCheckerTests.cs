using Ordo.Replication;
using Ordo.StateMachine;
using static Ordo.Simulation.Tests.Checkers.CheckerTestHelpers;

namespace Ordo.Simulation.Tests.Checkers;

public sealed class BudgetCheckerTests
{
    private const string CheckerName = nameof(BudgetChecker);
    private const long BudgetBytes = 100;

    [Fact]
    public void Detects_a_learner_that_changes_the_budget()
    {
        var origin = new Origin(Member1Id, 1, 1);
        var voter = new MemberEntry(Member1Id, Guid.NewGuid());

        BudgetChecker.CheckProposer(origin, new(Guid.Empty, [voter]));
        AssertViolation(CheckerName, () =>
            BudgetChecker.CheckProposer(origin, new(Guid.Empty, [voter with { IsVoter = false }]))
        );
    }

    [Fact]
    public void Detects_a_document_number_beyond_the_budget()
    {
        var issue = CreateCommandExecution(1, new IssueNumbersCommand("i", new DateOnly(2026, 1, 1)));

        BudgetChecker.OnCommandApplied(issue, usedBefore: 90, usedAfter: 100, BudgetBytes);
        AssertViolation(CheckerName, () =>
            BudgetChecker.OnCommandApplied(issue, usedBefore: 90, usedAfter: 101, BudgetBytes)
        );
    }

    [Fact]
    public void Detects_a_trim_that_takes_space()
    {
        var trim = CreateCommandExecution(1, new TrimRegisterCommand("i", "2026"), result: CommandResult.Ok());

        BudgetChecker.OnCommandApplied(trim, usedBefore: 50, usedAfter: 50, BudgetBytes);
        AssertViolation(CheckerName, () =>
            BudgetChecker.OnCommandApplied(trim, usedBefore: 50, usedAfter: 51, BudgetBytes)
        );
    }
}
