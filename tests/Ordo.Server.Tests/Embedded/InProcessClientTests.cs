using System.Diagnostics;
using Ordo.Client;
using Ordo.Server.Embedded;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Embedded;

/// <summary>How the client in the member's process ends a call, whatever the member says.</summary>
public sealed class InProcessClientTests : IAsyncDisposable
{
    private readonly FakeInProcessMember _member = new();
    private readonly ManualTimeProvider _clock = new();
    private readonly CancellationTokenSource _cancellation = new();
    private TimeSpan _timeout = TimeSpan.FromHours(1);

    [Fact]
    public async Task Retries_with_exponential_backoff_while_unavailable()
    {
        for (var attempt = 0; attempt < 30; attempt++)
        {
            _member.EnqueueUnavailable("Busy.");
        }

        _member.EnqueueSuccess(7);
        var id = GetOrdersSequence().NextAsync(cancellationToken: TestContext.Current.CancellationToken);
        for (var maxDelayMs = 10.0; _member.SubmittedCommands.Count < 31; maxDelayMs = Math.Min(320, 2 * maxDelayMs))
        {
            var timer = await _clock.WaitForNextTimerAsync();
            Assert.InRange(timer.DueTime.TotalMilliseconds, 1, maxDelayMs);
            timer.Fire();
            await timer.DisposedTask;
        }

        Assert.Equal(7, await id);
    }

    [Fact]
    public async Task Throws_unavailable_when_the_timeout_expires()
    {
        _timeout = TimeSpan.FromTicks(1);
        _member.EnqueueUnavailable("No leader.");
        Assert.Equal("No leader.", (await Assert.ThrowsAsync<OrdoUnavailableException>(NextIdAsync)).Message);
        Assert.Equal(
            "linearizable",
            (
                await Assert.ThrowsAsync<OrdoUnavailableException>(() =>
                    GetOrdersSequence().GetAsync(cancellationToken: _cancellation.Token)
                )
            ).Message
        );
        Assert.Equal(
            "local",
            (
                await Assert.ThrowsAsync<OrdoUnavailableException>(() =>
                    GetOrdersSequence().GetAsync(ReadLevel.Local, _cancellation.Token)
                )
            ).Message
        );
    }

    [Fact]
    public async Task Does_not_retry_after_the_member_has_stopped()
    {
        _member.CanRetry = false;
        _member.EnqueueUnavailable("Stopping.");
        await Assert.ThrowsAsync<OrdoUnavailableException>(NextIdAsync);
        Assert.Single(_member.SubmittedCommands);
    }

    [Fact]
    public async Task Does_not_retry_an_unknown_outcome_without_an_idempotency_key()
    {
        _member.EnqueueOutcomeUnknown("Not seen.");
        Assert.Equal("Not seen.", (await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(NextIdAsync)).Message);
        _member.EnqueueOutcomeUnknown("Not seen.");
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() =>
            GetOrdersSequence().RemoveAsync(_cancellation.Token)
        );
        Assert.Equal(2, _member.SubmittedCommands.Count);
    }

    [Fact]
    public async Task Retries_an_unknown_outcome_of_a_keyed_request_or_a_create()
    {
        _member.EnqueueOutcomeUnknown("Not seen.");
        _member.EnqueueSuccess(9);
        var id = GetOrdersSequence().NextAsync("invoice", _cancellation.Token);
        (await _clock.WaitForNextTimerAsync()).Fire();
        Assert.Equal(9, await id);

        _member.EnqueueOutcomeUnknown("Not seen.");
        _member.EnqueueSuccess(0);
        var created = GetOrdersSequence().CreateAsync(cancellationToken: _cancellation.Token);
        (await _clock.WaitForNextTimerAsync()).Fire();
        Assert.Equal("orders", (await created).Name);
    }

    [Fact]
    public async Task Ids_retried_after_an_unknown_outcome_are_not_marked_as_replayed()
    {
        var replayed = new CommandOutcome(
            new CommandResult
            {
                Status = CommandStatus.Ok,
                FirstIdOrOffset = 5,
                LastIdOrOffset = 5,
                SequenceStep = 1,
                IsReplayedByIdempotencyKey = true,
            },
            null
        );
        _member.EnqueueOutcomeUnknown("Not seen.");
        _member.EnqueuePending().SetResult(replayed);
        var ids = GetOrdersSequence().NextAsync(1, "invoice", _cancellation.Token);
        (await _clock.WaitForNextTimerAsync()).Fire();
        Assert.Equal(new IdRange(5, 5), await ids);

        _member.EnqueuePending().SetResult(replayed);
        Assert.True((await GetOrdersSequence().NextAsync(1, "invoice", _cancellation.Token)).IsReplayed);
    }

    [Fact]
    public async Task Outcome_stays_unknown_when_a_later_attempt_is_unavailable()
    {
        _member.EnqueueOutcomeUnknown("Not seen.");
        _member.EnqueueUnavailable("No leader.");
        var id = GetOrdersSequence().NextAsync("invoice", _cancellation.Token).AsTask();
        var timer = await _clock.WaitForNextTimerAsync();
        _member.CanRetry = false;
        timer.Fire();
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => id);
    }

    [Fact]
    public async Task Canceling_before_submission_throws_a_plain_cancellation()
    {
        await _cancellation.CancelAsync();
        Assert.IsNotType<OrdoCanceledException>(await Assert.ThrowsAnyAsync<OperationCanceledException>(NextIdAsync));
        Assert.Empty(_member.SubmittedCommands);
    }

    [Fact]
    public async Task Canceling_after_an_unavailable_attempt_throws_a_plain_cancellation()
    {
        _member.EnqueueUnavailable("Busy.");
        var id = NextIdAsync();
        await _clock.WaitForNextTimerAsync();
        await _cancellation.CancelAsync();
        Assert.IsNotType<OrdoCanceledException>(await Assert.ThrowsAnyAsync<OperationCanceledException>(() => id));
    }

    [Fact]
    public async Task Canceling_after_an_unknown_outcome_reports_the_outcome_as_unknown()
    {
        _member.EnqueueOutcomeUnknown("Not seen.");
        var id = GetOrdersSequence().NextAsync("invoice", _cancellation.Token).AsTask();
        await _clock.WaitForNextTimerAsync();
        await _cancellation.CancelAsync();
        var canceled = await Assert.ThrowsAsync<OrdoCanceledException>(() => id);
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => canceled.Outcome);
    }

    [Fact]
    public async Task Canceled_in_flight_call_exposes_its_eventual_outcome()
    {
        var (firstOutcome, secondOutcome) = (_member.EnqueuePending(), _member.EnqueuePending());
        var (first, second) = (NextIdAsync(), NextIdAsync());
        await _cancellation.CancelAsync();
        var (firstCanceled, secondCanceled) = (
            await Assert.ThrowsAsync<OrdoCanceledException>(() => first),
            await Assert.ThrowsAsync<OrdoCanceledException>(() => second)
        );
        Assert.Equal(_cancellation.Token, firstCanceled.CancellationToken);
        Assert.False(firstCanceled.Outcome.IsCompleted);
        firstOutcome.SetResult(
            new CommandOutcome(
                new CommandResult
                {
                    Status = CommandStatus.Ok,
                    FirstIdOrOffset = 5,
                    LastIdOrOffset = 5,
                    SequenceStep = 1,
                },
                null
            )
        );
        Assert.Equal(new IdRange(5, 5), await firstCanceled.Outcome);
        secondOutcome.SetResult(
            new CommandOutcome(default, new Replication.Failure(Replication.FailureKind.Unavailable, "Stopping."))
        );
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => secondCanceled.Outcome);
    }

    [Theory]
    [InlineData(CommandStatus.NotFound, OrdoErrorCode.SequenceNotFound)]
    [InlineData(CommandStatus.SequenceRemoved, OrdoErrorCode.SequenceRemoved)]
    [InlineData(CommandStatus.FencedAfterRestore, OrdoErrorCode.FencedAfterRestore)]
    [InlineData(CommandStatus.SequenceExhausted, OrdoErrorCode.SequenceExhausted)]
    [InlineData(CommandStatus.IdempotencyKeyReused, OrdoErrorCode.IdempotencyKeyReused)]
    [InlineData(CommandStatus.KeyQuotaExceeded, OrdoErrorCode.QuotaExceeded)]
    [InlineData(CommandStatus.SequenceQuotaExceeded, OrdoErrorCode.QuotaExceeded)]
    public async Task Rejection_is_thrown_with_its_error_code_and_not_retried(
        CommandStatus status,
        OrdoErrorCode expected
    )
    {
        _member.EnqueueRejection(status);
        var rejected = await Assert.ThrowsAsync<OrdoRejectedException>(NextIdAsync);
        Assert.Equal(expected, rejected.ErrorCode);
        Assert.NotEmpty(rejected.Message);
        Assert.Single(_member.SubmittedCommands);
    }

    [Fact]
    public async Task Mismatched_create_throws_and_removing_a_missing_sequence_returns_false()
    {
        _member.EnqueueRejection(CommandStatus.ConfigurationMismatch);
        Assert.Equal(
            OrdoErrorCode.ConfigurationMismatch,
            (
                await Assert.ThrowsAsync<OrdoRejectedException>(() =>
                    GetOrdersSequence().CreateAsync(cancellationToken: _cancellation.Token)
                )
            ).ErrorCode
        );
        _member.EnqueueRejection(CommandStatus.NotFound);
        Assert.False(await GetOrdersSequence().RemoveAsync(_cancellation.Token));
    }

    [Fact]
    public async Task Invalid_arguments_throw_before_anything_is_submitted()
    {
        using var client = CreateClient();
        Assert.Throws<ArgumentException>("name", () => client.GetSequence("no name"));
        var orders = client.GetSequence("orders");
        var cancellation = TestContext.Current.CancellationToken;
        await Assert.ThrowsAsync<ArgumentException>("idempotencyKey", async () =>
            await orders.NextAsync("", cancellation)
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("count", async () =>
            await orders.NextAsync(0, cancellation)
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("count", async () =>
            await orders.NextAsync(100_001, cancellation)
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("start", () =>
            orders.CreateAsync(start: -1, cancellationToken: cancellation)
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("step", () =>
            orders.CreateAsync(step: 0, cancellationToken: cancellation)
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("keyRetention", () =>
            orders.CreateAsync(keyRetention: TimeSpan.Zero, cancellationToken: cancellation)
        );
        await Assert.ThrowsAsync<ArgumentException>("idempotencyKey", () =>
            orders.GetByIdempotencyKeyAsync("two words", cancellationToken: cancellation)
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("readLevel", () =>
            orders.GetAsync((ReadLevel)7, cancellation)
        );
        Assert.Empty(_member.SubmittedCommands);
    }

    [Fact]
    public async Task Calls_are_traced_under_the_client_activity_source()
    {
        var activities = new System.Collections.Concurrent.ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == OrdoClientTelemetry.Name,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = activities.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        var name = $"traced-{Guid.NewGuid()}";
        _timeout = TimeSpan.FromTicks(1);
        _member.EnqueueSuccess(7);
        _member.EnqueueUnavailable("No leader.");
        var sequence = CreateClient().GetSequence(name);
        Assert.Equal(7, await sequence.NextAsync(_cancellation.Token));
        await Assert.ThrowsAsync<OrdoUnavailableException>(async () =>
            await sequence.NextAsync(3, _cancellation.Token)
        );
        var ownActivities = activities.Where(activity => name.Equals(activity.GetTagItem("ordo.sequence"))).ToList();
        Assert.Equal(
            [ActivityStatusCode.Unset, ActivityStatusCode.Error],
            ownActivities.Select(activity => activity.Status)
        );
        Assert.Equal([7L, null], ownActivities.Select(activity => activity.GetTagItem("ordo.first")));
    }

    [Fact]
    public async Task Disposed_client_throws_and_submits_nothing()
    {
        var client = CreateClient();
        var orders = client.GetSequence("orders");
        client.Dispose();
        Assert.Throws<ObjectDisposedException>(() => client.GetSequence("orders"));
        await Assert.ThrowsAsync<ObjectDisposedException>(async () =>
            await orders.NextAsync(TestContext.Current.CancellationToken)
        );
        Assert.Empty(_member.SubmittedCommands);
    }

    [Fact]
    public async Task Cluster_status_is_unavailable_before_the_member_starts()
    {
        using var client = CreateClient();
        await Assert.ThrowsAsync<OrdoUnavailableException>(() =>
            client.DescribeClusterAsync(TestContext.Current.CancellationToken)
        );
    }

    public ValueTask DisposeAsync()
    {
        _cancellation.Dispose();
        return ValueTask.CompletedTask;
    }

    private InProcessClient CreateClient() => new(_member, () => _timeout, _clock);

    private ISequence GetOrdersSequence() => CreateClient().GetSequence("orders");

    private Task<long> NextIdAsync() => GetOrdersSequence().NextAsync(_cancellation.Token).AsTask();
}
