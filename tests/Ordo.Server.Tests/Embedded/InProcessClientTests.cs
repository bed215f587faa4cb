using System.Diagnostics;
using Ordo.Client;
using Ordo.Server.Embedded;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Embedded;

/// <summary>How the client in the member's process ends a call, whatever the member says.</summary>
public sealed class InProcessClientTests : IAsyncDisposable
{
    private readonly FakeInProcessMember _fakeMember = new();
    private readonly ManualTimeProvider _clock = new();
    private readonly CancellationTokenSource _cancellationSource = new();
    private TimeSpan _clientCallTimeout = TimeSpan.FromHours(1);

    [Fact]
    public async Task Retries_with_exponential_backoff_while_unavailable()
    {
        for (var attempt = 0; attempt < 30; attempt++)
        {
            _fakeMember.EnqueueUnavailable("Busy.");
        }

        _fakeMember.EnqueueSuccess(7);
        var id = GetOrdersSequence().NextAsync(cancellationToken: TestContext.Current.CancellationToken);
        for (
            var maxDelayMs = 10.0;
            _fakeMember.SubmittedCommands.Count < 31;
            maxDelayMs = Math.Min(320, 2 * maxDelayMs)
        )
        {
            var timer = await _clock.WaitForNextCreatedTimerAsync();
            Assert.InRange(timer.DueTime.TotalMilliseconds, 1, maxDelayMs);
            timer.Fire();
            await timer.DisposedTask;
        }

        Assert.Equal(7, await id);
    }

    [Fact]
    public async Task Throws_unavailable_when_the_timeout_expires()
    {
        _clientCallTimeout = TimeSpan.FromTicks(1);
        _fakeMember.EnqueueUnavailable("No leader.");
        Assert.Equal("No leader.", (await Assert.ThrowsAsync<OrdoUnavailableException>(NextIdAsync)).Message);
        Assert.Equal(
            "linearizable",
            (
                await Assert.ThrowsAsync<OrdoUnavailableException>(() =>
                    GetOrdersSequence().GetAsync(cancellationToken: _cancellationSource.Token)
                )
            ).Message
        );
        Assert.Equal(
            "local",
            (
                await Assert.ThrowsAsync<OrdoUnavailableException>(() =>
                    GetOrdersSequence().GetAsync(ReadLevel.Local, _cancellationSource.Token)
                )
            ).Message
        );
    }

    [Fact]
    public async Task Does_not_retry_after_the_member_has_stopped()
    {
        _fakeMember.CanRetryCalls = false;
        _fakeMember.EnqueueUnavailable("Stopping.");
        await Assert.ThrowsAsync<OrdoUnavailableException>(NextIdAsync);
        Assert.Single(_fakeMember.SubmittedCommands);
    }

    [Fact]
    public async Task Does_not_retry_an_unknown_outcome_without_an_idempotency_key()
    {
        _fakeMember.EnqueueOutcomeUnknown("Not seen.");
        Assert.Equal("Not seen.", (await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(NextIdAsync)).Message);
        _fakeMember.EnqueueOutcomeUnknown("Not seen.");
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() =>
            GetOrdersSequence().RemoveAsync(_cancellationSource.Token)
        );
        Assert.Equal(2, _fakeMember.SubmittedCommands.Count);
    }

    [Fact]
    public async Task Retries_an_unknown_outcome_of_a_keyed_request_or_a_create()
    {
        _fakeMember.EnqueueOutcomeUnknown("Not seen.");
        _fakeMember.EnqueueSuccess(9);
        var id = GetOrdersSequence().NextAsync("invoice", _cancellationSource.Token);
        (await _clock.WaitForNextCreatedTimerAsync()).Fire();
        Assert.Equal(9, await id);

        _fakeMember.EnqueueOutcomeUnknown("Not seen.");
        _fakeMember.EnqueueSuccess(0);
        var created = GetOrdersSequence().CreateAsync(cancellationToken: _cancellationSource.Token);
        (await _clock.WaitForNextCreatedTimerAsync()).Fire();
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
        _fakeMember.EnqueueOutcomeUnknown("Not seen.");
        _fakeMember.EnqueuePendingOutcome().SetResult(replayed);
        var ids = GetOrdersSequence().NextAsync(1, "invoice", _cancellationSource.Token);
        (await _clock.WaitForNextCreatedTimerAsync()).Fire();
        Assert.Equal(new IdRange(5, 5), await ids);

        _fakeMember.EnqueuePendingOutcome().SetResult(replayed);
        Assert.True((await GetOrdersSequence().NextAsync(1, "invoice", _cancellationSource.Token)).IsReplayed);
    }

    [Fact]
    public async Task Outcome_stays_unknown_when_a_later_attempt_is_unavailable()
    {
        _fakeMember.EnqueueOutcomeUnknown("Not seen.");
        _fakeMember.EnqueueUnavailable("No leader.");
        var id = GetOrdersSequence().NextAsync("invoice", _cancellationSource.Token).AsTask();
        var timer = await _clock.WaitForNextCreatedTimerAsync();
        _fakeMember.CanRetryCalls = false;
        timer.Fire();
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => id);
    }

    [Fact]
    public async Task Canceling_before_submission_throws_a_plain_cancellation()
    {
        await _cancellationSource.CancelAsync();
        Assert.IsNotType<OrdoCanceledException>(await Assert.ThrowsAnyAsync<OperationCanceledException>(NextIdAsync));
        Assert.Empty(_fakeMember.SubmittedCommands);
    }

    [Fact]
    public async Task Canceling_after_an_unavailable_attempt_throws_a_plain_cancellation()
    {
        _fakeMember.EnqueueUnavailable("Busy.");
        var id = NextIdAsync();
        await _clock.WaitForNextCreatedTimerAsync();
        await _cancellationSource.CancelAsync();
        Assert.IsNotType<OrdoCanceledException>(await Assert.ThrowsAnyAsync<OperationCanceledException>(() => id));
    }

    [Fact]
    public async Task Canceling_after_an_unknown_outcome_reports_the_outcome_as_unknown()
    {
        _fakeMember.EnqueueOutcomeUnknown("Not seen.");
        var id = GetOrdersSequence().NextAsync("invoice", _cancellationSource.Token).AsTask();
        await _clock.WaitForNextCreatedTimerAsync();
        await _cancellationSource.CancelAsync();
        var canceled = await Assert.ThrowsAsync<OrdoCanceledException>(() => id);
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => canceled.Outcome);
    }

    [Fact]
    public async Task Canceled_in_flight_call_exposes_its_eventual_outcome()
    {
        var (firstOutcome, secondOutcome) = (_fakeMember.EnqueuePendingOutcome(), _fakeMember.EnqueuePendingOutcome());
        var (first, second) = (NextIdAsync(), NextIdAsync());
        await _cancellationSource.CancelAsync();
        var (firstCanceled, secondCanceled) = (
            await Assert.ThrowsAsync<OrdoCanceledException>(() => first),
            await Assert.ThrowsAsync<OrdoCanceledException>(() => second)
        );
        Assert.Equal(_cancellationSource.Token, firstCanceled.CancellationToken);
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
        _fakeMember.EnqueueRejection(status);
        var rejected = await Assert.ThrowsAsync<OrdoRejectedException>(NextIdAsync);
        Assert.Equal(expected, rejected.ErrorCode);
        Assert.NotEmpty(rejected.Message);
        Assert.Single(_fakeMember.SubmittedCommands);
    }

    [Fact]
    public async Task Mismatched_create_throws_and_removing_a_missing_sequence_returns_false()
    {
        _fakeMember.EnqueueRejection(CommandStatus.ConfigurationMismatch);
        Assert.Equal(
            OrdoErrorCode.ConfigurationMismatch,
            (
                await Assert.ThrowsAsync<OrdoRejectedException>(() =>
                    GetOrdersSequence().CreateAsync(cancellationToken: _cancellationSource.Token)
                )
            ).ErrorCode
        );
        _fakeMember.EnqueueRejection(CommandStatus.NotFound);
        Assert.False(await GetOrdersSequence().RemoveAsync(_cancellationSource.Token));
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
        Assert.Empty(_fakeMember.SubmittedCommands);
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
        _clientCallTimeout = TimeSpan.FromTicks(1);
        _fakeMember.EnqueueSuccess(7);
        _fakeMember.EnqueueUnavailable("No leader.");
        var sequence = CreateClient().GetSequence(name);
        Assert.Equal(7, await sequence.NextAsync(_cancellationSource.Token));
        await Assert.ThrowsAsync<OrdoUnavailableException>(async () =>
            await sequence.NextAsync(3, _cancellationSource.Token)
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
        Assert.Empty(_fakeMember.SubmittedCommands);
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
        _cancellationSource.Dispose();
        return ValueTask.CompletedTask;
    }

    private InProcessClient CreateClient() => new(_fakeMember, () => _clientCallTimeout, _clock);

    private ISequence GetOrdersSequence() => CreateClient().GetSequence("orders");

    private Task<long> NextIdAsync() => GetOrdersSequence().NextAsync(_cancellationSource.Token).AsTask();
}
