namespace Ordo.StateMachine.Tests;

public sealed class StoredResultTests
{
    [Fact]
    public void Retry_in_a_session_gets_the_same_details_after_a_restart()
    {
        var driver = new StateMachineDriver();
        var session = driver.OpenSession();
        var issue = new IssueNumbersCommand("r", new DateOnly(2026, 5, 1), IdempotencyKey: "k", Series: "A");
        driver.Apply(new CreateRegisterCommand("r", "{series}-{id}", new PeriodRule(PeriodKind.None), MaxLength: 10));
        driver.Apply(issue);
        driver.Apply(issue with { IdempotencyKey = "unused" });
        Command[] commands =
        [
            new CreateSequenceCommand("a", StartId: 5, Step: 3),
            NextGroupTests.ForKeys("a", "x", "y", "x"),
            new AdvanceSequenceCommand("a", "100"),
            new AdvanceSequenceCommand("r", "unrecognized"),
            new AdvanceSequenceCommand("r", "A-99999999"),
            new AdvanceSequenceCommand("r", "A-999999999"),
            new AdvanceSequenceCommand("r", "a-2"),
            issue with
            {
                Count = 2,
            },
            new VoidNumberCommand("r", "A-2", "unused"),
            new TrimRegisterCommand("r", "all"),
        ];
        var results = ApplyAll(driver);

        var retries = ApplyAll(driver.Restart());

        Assert.Equal(results.Select(result => result with { Replay = ReplaySource.Session }), retries);
        Assert.All(retries, retry => Assert.NotNull(retry.Payload));

        List<CommandResult> ApplyAll(StateMachineDriver target) =>
            [
                .. commands.Select(
                    (command, index) => target.Apply(command, new SessionRequestId(session, (ulong)index + 1, 1))
                ),
            ];
    }
}
