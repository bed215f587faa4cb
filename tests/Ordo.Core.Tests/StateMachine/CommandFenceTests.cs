using static Ordo.StateMachine.Tests.LeaseDriverExtensions;

namespace Ordo.StateMachine.Tests;

/// <summary>Tests commands that are conditional on holding a lock.</summary>
public sealed class CommandFenceTests
{
    private readonly StateMachineDriver _driver = new();
    private readonly ulong _holder;
    private readonly CommandFence _fence;

    public CommandFenceTests()
    {
        _driver.Apply(new CreateRegisterCommand("invoices", "R{id}", new PeriodRule(PeriodKind.None)));
        _holder = _driver.AddContender();
        _fence = new CommandFence(LockName, _driver.GetToken(_holder));
        _driver.AddContender();
    }

    [Theory]
    [InlineData("release")]
    [InlineData("close")]
    [InlineData("revoke")]
    [InlineData("expire")]
    public void A_write_is_applied_only_while_the_lock_is_held(string ending)
    {
        var write = CreateWrite("ids", key: null);
        Assert.Equal(CommandStatus.Ok, _driver.Apply(write).Status);

        _driver.Apply(
            ending switch
            {
                "release" => new ReleaseLockCommand(LockName, _holder),
                "close" => new DeleteLeaseCommand(_holder),
                "revoke" => new RevokeLeaseCommand(_holder),
                _ => new ExpireLeaseCommand(_holder, RenewalPosition: _holder),
            }
        );

        AssertStale(write);
    }

    [Fact]
    public void Only_the_name_and_token_of_a_holder_are_accepted()
    {
        var write = CreateWrite("ids", key: null);

        AssertStale(write with { Fence = _fence with { LockName = "another" } });
        AssertStale(write with { Fence = _fence with { Token = _fence.Token + 1 } });
        AssertStale(write with { Fence = _fence with { Token = 0 } }); // The token of a waiter is 0.
    }

    [Theory]
    [InlineData("ids")]
    [InlineData("invoices")]
    [InlineData("events")]
    public void A_retry_with_an_idempotency_key_gets_its_result_after_the_lock_is_lost(string target)
    {
        var first = _driver.Apply(CreateWrite(target, "first"));
        _driver.ExpireLease(_holder);

        Assert.Equal(first with { Replay = ReplaySource.IdempotencyKey }, _driver.Apply(CreateWrite(target, "first")));
        AssertStale(CreateWrite(target, "second"));
    }

    [Fact]
    public void A_retry_in_a_session_gets_its_result_after_the_lock_is_lost()
    {
        var (write, session) = (CreateWrite("ids", key: null), _driver.OpenSession());
        var first = _driver.Apply(write, new SessionRequestId(session, 1, 1));
        _driver.ExpireLease(_holder);

        Assert.Equal(first.Ids, _driver.Apply(write, new SessionRequestId(session, 1, 1)).Ids);
        Assert.Equal(CommandStatus.StaleFencingToken, _driver.Apply(write, new SessionRequestId(session, 2, 1)).Status);
    }

    private Command CreateWrite(string target, string? key)
    {
        Command write = target switch
        {
            "ids" => new NextIdsCommand(target, IdempotencyKey: key),
            "invoices" => new IssueNumbersCommand(target, new DateOnly(2026, 1, 1), IdempotencyKey: key),
            _ => new PublishCommand(target, [new MessageContent(new byte[1])], IdempotencyKey: key),
        };
        return write with { Fence = _fence };
    }

    private void AssertStale(Command write)
    {
        var hash = _driver.State.ComputeHashExcludingApplyProgress();
        Assert.Equal(CommandStatus.StaleFencingToken, _driver.Apply(write).Status);
        Assert.Equal(hash, _driver.State.ComputeHashExcludingApplyProgress());
    }
}
