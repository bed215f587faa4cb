using Ordo.Replication;
using Ordo.StateMachine;
using static Ordo.Simulation.Tests.Checkers.CheckerTestHelpers;

namespace Ordo.Simulation.Tests.Checkers;

public sealed class MemoryBudgetCheckerTests
{
    private const string CheckerName = nameof(MemoryBudgetChecker);
    private const long BudgetBytes = 100;

    [Fact]
    public void Detects_a_learner_that_changes_the_budget()
    {
        var origin = new Origin(Member1Id, 1, 1);
        var voter = new MemberEntry(Member1Id, Guid.NewGuid());

        MemoryBudgetChecker.CheckProposer(origin, new(Guid.Empty, [voter]));
        AssertViolation(CheckerName, () =>
            MemoryBudgetChecker.CheckProposer(origin, new(Guid.Empty, [voter with { IsVoter = false }]))
        );
    }

    [Fact]
    public void Detects_a_document_number_beyond_the_budget()
    {
        var issue = CreateCommandExecution(1, new IssueNumbersCommand("i", new DateOnly(2026, 1, 1)));

        MemoryBudgetChecker.OnCommandApplied(issue, usedBefore: 90, usedAfter: 100, BudgetBytes);
        AssertViolation(CheckerName, () =>
            MemoryBudgetChecker.OnCommandApplied(issue, usedBefore: 90, usedAfter: 101, BudgetBytes)
        );
    }

    [Fact]
    public void Detects_a_purge_that_takes_memory()
    {
        var purge = CreateCommandExecution(1, new PurgeArchivedEntriesCommand(), result: CommandResult.Ok());

        MemoryBudgetChecker.OnCommandApplied(purge, usedBefore: 50, usedAfter: 50, BudgetBytes);
        AssertViolation(CheckerName, () =>
            MemoryBudgetChecker.OnCommandApplied(purge, usedBefore: 50, usedAfter: 51, BudgetBytes)
        );
    }
}
