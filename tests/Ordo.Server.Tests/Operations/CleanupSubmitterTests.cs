using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Operations;

public sealed class CleanupSubmitterTests
{
    private readonly TestClock _clock = new();

    private static readonly Command Withdrawal = new WithdrawLockClaimCommand(
        "nightly",
        LeaseId: 1,
        RequestPosition: 2
    );

    [Fact]
    public async Task Command_is_retried_until_it_is_applied()
    {
        var attempts = 0;
        var submitter = new CleanupSubmitter(_ => Task.FromResult(++attempts == 3), _clock, CancellationToken.None);

        await _clock.SkipUntilAsync(submitter.SubmitUntilAppliedAsync(Withdrawal));

        Assert.Equal(3, attempts);
    }

    [Fact]
    public async Task Stopping_member_makes_one_attempt()
    {
        var attempts = 0;
        var submitter = new CleanupSubmitter(
            _ => Task.FromResult(++attempts == 3),
            _clock,
            new CancellationToken(true)
        );

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => submitter.SubmitUntilAppliedAsync(Withdrawal));

        Assert.Equal(1, attempts);
    }
}
