using Ordo.Client;

namespace Ordo.Testing.Tests;

/// <summary>Each injected fault causes the same exception and the same state as the real fault.</summary>
[Kind(TestKind.RealTime)]
public sealed class OrdoFaultsTests : IAsyncLifetime
{
    private OrdoTestMember _member = null!;

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    private ISequence OrdersSequence => _member.Client.GetSequence("orders");

    public async ValueTask InitializeAsync() => _member = await OrdoTestMember.StartAsync();

    public ValueTask DisposeAsync() => _member.DisposeAsync();

    [Fact]
    public async Task Unavailable_calls_have_no_effect()
    {
        _member.Faults.FailAsUnavailable(2);
        Assert.Equal(2, _member.Faults.PendingCount);
        await Assert.ThrowsAsync<OrdoUnavailableException>(NextOrderIdAsync);
        await Assert.ThrowsAsync<OrdoUnavailableException>(() =>
            OrdersSequence.CreateAsync(new() { Start = 7 }, TestCancellationToken)
        );
        Assert.Equal(1, await NextOrderIdAsync());
    }

    [Fact]
    public async Task Dropped_request_has_unknown_outcome_and_no_effect()
    {
        _member.Faults.DropRequests();
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => NextOrderIdAsync("k"));
        Assert.Null(await OrdersSequence.GetIdempotencyKeyAsync("k", cancellationToken: TestCancellationToken));
        Assert.Equal(1, await NextOrderIdAsync("k"));
    }

    [Fact]
    public async Task Dropped_response_takes_effect_and_a_retry_returns_the_same_ID()
    {
        _member.Faults.DropResponses(2);
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => NextOrderIdAsync("k"));
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => NextOrderIdAsync());
        var replayed = await OrdersSequence.NextRangeAsync(1, "k", TestCancellationToken);
        Assert.Equal((1, true), (replayed.First, replayed.Replayed));
        Assert.Equal(3, await NextOrderIdAsync());
    }

    [Fact]
    public async Task Faults_are_consumed_in_order_and_not_by_reads()
    {
        _member.Faults.DropResponses();
        _member.Faults.FailAsUnavailable();
        Assert.Null(await OrdersSequence.GetAsync(cancellationToken: TestCancellationToken));
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() =>
            OrdersSequence.CreateAsync(new() { Start = 5 }, TestCancellationToken)
        );
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => OrdersSequence.DeleteAsync(TestCancellationToken));
        Assert.Equal(5, await NextOrderIdAsync());
    }

    [Fact]
    public async Task Invalid_arguments_consume_no_fault()
    {
        _member.Faults.FailAsUnavailable();
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(async () =>
            await OrdersSequence.NextRangeAsync(0, TestCancellationToken)
        );
        Assert.Equal(1, _member.Faults.PendingCount);
        Assert.Throws<ArgumentOutOfRangeException>(() => _member.Faults.FailAsUnavailable(0));
    }

    [Fact]
    public async Task Paused_call_waits_for_Resume_without_blocking_others()
    {
        var paused = _member.Faults.PauseNextCall();
        var id = NextOrderIdAsync();
        await paused.WhenPaused.WaitAsync(TestCancellationToken);
        Assert.Equal(1, await NextOrderIdAsync());
        Assert.False(id.IsCompleted);
        paused.Resume();
        Assert.Equal(2, await id);
    }

    [Fact]
    public async Task Canceled_paused_call_still_reports_its_ID()
    {
        var paused = _member.Faults.PauseNextCall();
        using var cancellation = new CancellationTokenSource();
        var id = OrdersSequence.NextAsync(cancellation.Token).AsTask();
        await paused.WhenPaused.WaitAsync(TestCancellationToken);
        await cancellation.CancelAsync();
        var canceled = await Assert.ThrowsAsync<OrdoCanceledException<long>>(() => id);
        Assert.False(canceled.Outcome.IsCompleted);
        paused.Resume();
        Assert.Equal(1, await canceled.Outcome);
    }

    [Fact]
    public async Task Leader_loss_makes_calls_unavailable_until_Reset()
    {
        Assert.Equal(1, await NextOrderIdAsync());
        _member.Faults.LoseLeader();
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => NextOrderIdAsync());
        await Assert.ThrowsAsync<OrdoUnavailableException>(() =>
            OrdersSequence.GetAsync(cancellationToken: TestCancellationToken)
        );
        Assert.Equal(1, (await OrdersSequence.GetAsync(ReadLevel.Local, TestCancellationToken))!.LastId);
        var cluster = await _member.Client.GetClusterAsync(TestCancellationToken);
        Assert.Equal((null, MemberRole.Candidate), (cluster.Leader, cluster.Members[0].Role));
        _member.Faults.Reset();
        Assert.Equal(2, await NextOrderIdAsync());
        Assert.Equal(1, (await _member.Client.GetClusterAsync(TestCancellationToken)).Leader);
    }

    [Fact]
    public async Task Reset_clears_pending_faults_and_resumes_paused_calls()
    {
        var paused = _member.Faults.PauseNextCall();
        _member.Faults.FailAsUnavailable(3);
        var id = NextOrderIdAsync();
        await paused.WhenPaused.WaitAsync(TestCancellationToken);
        _member.Faults.Reset();
        Assert.Equal(1, await id);
        Assert.Equal(0, _member.Faults.PendingCount);
        Assert.Equal(2, await NextOrderIdAsync());
    }

    [Fact]
    public async Task Faults_apply_to_calls_whose_session_has_expired()
    {
        await OrdersSequence.CreateAsync(cancellationToken: TestCancellationToken);
        Assert.Equal(1, await NextOrderIdAsync());
        _member.AdvanceTime(TimeSpan.FromDays(30));

        _member.Faults.DropResponses(2);
        _member.Faults.FailAsUnavailable();
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => NextOrderIdAsync());
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() =>
            OrdersSequence.UpdateAsync(new() { KeyRetention = TimeSpan.FromHours(1) }, TestCancellationToken)
        );
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => NextOrderIdAsync());
        var sequence = await OrdersSequence.GetAsync(cancellationToken: TestCancellationToken);
        Assert.Equal((2, TimeSpan.FromHours(1)), (sequence!.LastId, sequence.KeyRetention));
    }

    [Fact]
    public async Task Paused_call_stays_paused_across_a_restart_and_takes_effect_once()
    {
        var paused = _member.Faults.PauseNextCall();
        var id = NextOrderIdAsync();
        await paused.WhenPaused.WaitAsync(TestCancellationToken);
        await _member.RestartAsync();
        Assert.Equal(1, await NextOrderIdAsync());
        paused.Resume();
        Assert.Equal(2, await id);
        Assert.Equal(3, await NextOrderIdAsync());
    }

    [Fact]
    public async Task Leader_loss_fails_the_first_calls_of_a_client_and_uses_no_fault()
    {
        _member.Faults.DropRequests();
        _member.Faults.LoseLeader();
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => NextOrderIdAsync());
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => OrdersSequence.DeleteAsync(TestCancellationToken));
        Assert.Equal(1, _member.Faults.PendingCount);
    }

    private Task<long> NextOrderIdAsync() => NextOrderIdAsync(null);

    private Task<long> NextOrderIdAsync(string? idempotencyKey) =>
        OrdersSequence.NextAsync(idempotencyKey, TestCancellationToken).AsTask();
}
