using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Ordo.Client;
using Ordo.Testing;

namespace Ordo.Server.Tests.Leadership;

/// <summary>Tests <c>AddOrdoConsumer</c>, and <c>ConsumeAsync</c>, with which it shares its batches.</summary>
[Kind(TestKind.RealTime)]
public sealed class TopicConsumerTests : IAsyncLifetime
{
    private const string LockName = "orders:consumer:billing";

    private static readonly TopicConsumerOptions FastRetries = new()
    {
        Lock = LeadershipHarness.LongLock,
        RetryDelay = TimeSpan.FromMilliseconds(5),
        MaxRetryDelay = TimeSpan.FromMilliseconds(50),
        DeadLetterAfterAttempts = 2,
    };

    private static readonly TopicConsumerOptions WithDeadLetters = FastRetries with { DeadLetterTopic = "dead" };

    private readonly Inbox<Delivery> _deliveries = new();
    private LeadershipHarness _harness = null!;

    private static CancellationToken TestToken => TestContext.Current.CancellationToken;

    private ITopic Orders => _harness.Client.GetTopic("orders");

    private ITopicConsumer Billing => Orders.GetConsumer("billing");

    public async ValueTask InitializeAsync() => _harness = await LeadershipHarness.StartAsync();

    public ValueTask DisposeAsync() => _harness.DisposeAsync();

    [Fact]
    public async Task One_host_waits_for_the_topic_and_handles_each_message_in_its_own_scope()
    {
        await StartConsumerAsync();
        await StartConsumerAsync();
        await _harness.WaitForStandbyAsync(LockName);

        await PublishAsync("a", "b");

        var first = await ExpectAsync("a");
        first.Succeed();
        var second = await ExpectAsync("b");
        second.Succeed();
        await WaitForOffsetAsync(3);
        Assert.NotSame(first, second);
        Assert.Equal(first.Held.Fence, second.Held.Fence);
        Assert.True(_deliveries.IsEmpty);
    }

    [Theory]
    [InlineData(true, "b")]
    [InlineData(false, "a")]
    public async Task Shutdown_commits_a_message_only_if_its_handler_finishes(bool finishes, string expectedNext)
    {
        await PublishAsync("a", "b");
        var host = await StartConsumerAsync(WithDeadLetters with { DeadLetterAfterAttempts = 1 });
        (await ExpectAsync("a")).SucceedsWhenCanceled = finishes;

        await host.StopAsync(TestToken);

        Assert.True(_deliveries.IsEmpty);
        await StartConsumerAsync();
        await ExpectAsync(expectedNext);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Host_that_has_not_noticed_its_loss_can_neither_commit_nor_dead_letter(bool succeeds)
    {
        await PublishAsync("a", "b");
        await StartConsumerAsync(WithDeadLetters with { DeadLetterAfterAttempts = 1 });
        var delivery = await ExpectAsync("a");
        await _harness.Client.Admin.RevokeLeaseAsync(delivery.Held.LeaseId, TestToken);

        Action finish = succeeds ? delivery.Succeed : delivery.Fail;
        finish();

        await Eventually.TrueAsync("the term ends", () => !delivery.Held.IsHeld);
        Assert.Equal(1, (await Billing.GetAsync(TestToken))!.NextOffset);
        Assert.Null(await _harness.Client.GetTopic("dead").GetAsync(cancellationToken: TestToken));
        Assert.True(_deliveries.IsEmpty);
    }

    [Fact]
    public async Task Failing_message_blocks_the_consumer_until_it_succeeds()
    {
        await PublishAsync("a", "b");
        var host = await StartConsumerAsync();

        await FailAsync("a", times: 4);

        var retry = await ExpectAsync("a");
        Assert.Equal(HealthStatus.Degraded, await GetHealthAsync(host));
        await _harness.WaitForLogAsync("Failed to consume offset 1 of orders as billing");
        retry.Succeed();
        await ExpectAsync("b");
        Assert.Equal(HealthStatus.Healthy, await GetHealthAsync(host));
    }

    [Fact]
    public async Task Moving_the_offset_skips_a_failing_message()
    {
        await PublishAsync("a", "b");
        await StartConsumerAsync();
        var delivery = await ExpectAsync("a");

        await Billing.UpdateAsync(2, TestToken);
        delivery.Fail();

        await ExpectAsync("b");
    }

    [Fact]
    public async Task Dead_letter_names_its_origin_and_keeps_its_headers()
    {
        var headers = new Dictionary<string, string> { ["tenant"] = "acme" };
        await Orders.PublishAsync(
            new NewMessage("a"u8.ToArray(), "x/y") { Headers = headers },
            cancellationToken: TestToken
        );
        await StartConsumerAsync(WithDeadLetters);

        await FailAsync("a", times: 2);

        await WaitForOffsetAsync(2);
        var letter = await GetDeadLetterAsync();
        string[] names = ["topic", "offset", "consumer", "attempts", "error"];
        Assert.Equal(("a", "x/y", "acme"), (letter.Text, letter.ContentType, letter.Headers["tenant"]));
        Assert.Equal(
            ["orders", "1", "billing", "2", "IOException: The handler failed."],
            names.Select(name => letter.Headers[$"ordo-dead-letter-{name}"])
        );
    }

    [Fact]
    public async Task Replay_delivers_only_the_dead_letters_of_one_consumer_and_only_to_it()
    {
        await PublishAsync("a", "b");
        await StartConsumerAsync(WithDeadLetters);
        (await ExpectAsync("a")).Succeed();
        await FailAsync("b", times: 2);
        await WaitForOffsetAsync(3);
        var shipping = Orders.GetConsumer("shipping");
        await shipping.CreateAsync(cancellationToken: TestToken);
        foreach (var message in (await shipping.FetchAsync(cancellationToken: TestToken)).Messages)
        {
            await shipping.DeadLetterAsync(message.AckId!, "dead", 1, "Failed.", TestToken);
        }

        await Billing.ReplayAsync(cancellationToken: TestToken);

        var replayed = await ExpectAsync("b");
        Assert.Equal((2, 0), (replayed.Message.Offset, replayed.Message.Headers.Count));
        Assert.Empty((await shipping.FetchAsync(cancellationToken: TestToken)).Messages);
        replayed.Succeed();
        await PublishAsync("c");
        await ExpectAsync("c");
        Assert.True(await Billing.GetAsync(TestToken) is { DeadLetterCount: 0, Replaying: false });
    }

    [Fact]
    public async Task Message_that_keeps_ending_the_term_is_dead_lettered()
    {
        await PublishAsync("a", "b");
        await StartConsumerAsync(WithDeadLetters);

        // Nothing is suspected during the first delivery, so it is not counted.
        for (var attempts = 0; attempts <= 2; attempts++)
        {
            await ExpectAsync("a");
            Assert.Equal(attempts, await GetAttemptsAsync());
            await _harness.Member.LoseLockAsync(LockName);
        }

        await ExpectAsync("b");
        Assert.Contains(
            "crashed",
            (await GetDeadLetterAsync()).Headers["ordo-dead-letter-error"],
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Attempts_are_recorded_before_delivery_only_until_the_term_has_progressed()
    {
        await PublishAsync("a", "b");
        await Billing.CreateAsync(cancellationToken: TestToken);
        await StartConsumerAsync(WithDeadLetters);

        var first = await ExpectAsync("a");
        Assert.Equal(1, await GetAttemptsAsync());
        first.Succeed();

        await ExpectAsync("b");
        Assert.Equal(0, await GetAttemptsAsync());
    }

    [Fact]
    public async Task Clean_shutdown_does_not_count_as_an_attempt()
    {
        await PublishAsync("a");
        for (var run = 0; run < 3; run++)
        {
            var host = await StartConsumerAsync(WithDeadLetters);
            await ExpectAsync("a");
            await host.StopAsync(TestToken);
            Assert.Equal(0, await GetAttemptsAsync());
        }
    }

    [Fact]
    public async Task Stale_fence_of_another_lock_is_an_ordinary_failure()
    {
        var ids = _harness.Client.GetSequence("ids").WithFence(new LockFence("other", 1));
        var stale = await Assert.ThrowsAsync<OrdoRejectedException>(async () => await ids.NextAsync(TestToken));
        await PublishAsync("a", "b");
        await StartConsumerAsync(WithDeadLetters);

        var first = await ExpectAsync("a");
        first.FailWith(stale);
        (await ExpectAsync("a")).FailWith(stale);

        Assert.Equal(first.Held.Fence, (await ExpectAsync("b")).Held.Fence);
        Assert.Equal("a", (await GetDeadLetterAsync()).Text);
    }

    [Fact]
    public async Task New_consumer_is_blocked_if_its_failing_first_message_is_trimmed()
    {
        await PublishAsync("a", "b", "c");
        var host = await StartConsumerAsync();
        var delivery = await ExpectAsync("a");

        await Orders.TrimAsync(3, TestToken);
        delivery.Fail();

        await _harness.WaitForLogAsync("Failed to consume the next message");
        Assert.Equal(HealthStatus.Degraded, await GetHealthAsync(host));
        Assert.Equal(2, (await Billing.GetAsync(TestToken))!.TrimmedCount);
        Assert.True(_deliveries.IsEmpty);
    }

    [Fact]
    public async Task Running_consumer_can_be_rewound_while_idle_and_while_handling_a_message()
    {
        await PublishAsync("a", "b");
        await StartConsumerAsync();
        (await ExpectAsync("a")).Succeed();
        (await ExpectAsync("b")).Succeed();
        await WaitForOffsetAsync(3);

        await Billing.UpdateAsync(2, TestToken);
        var running = await ExpectAsync("b");
        await Billing.UpdateAsync(1, TestToken);
        running.Succeed();

        await ExpectAsync("a");
    }

    [Fact]
    public async Task Start_applies_only_to_a_new_consumer()
    {
        var options = FastRetries with { Start = TopicStart.End };
        await PublishAsync("old");
        var host = await StartConsumerAsync(options);
        await WaitForOffsetAsync(2);
        await host.StopAsync(TestToken);

        await PublishAsync("new");
        await StartConsumerAsync(options);

        await ExpectAsync("new");
    }

    [Fact]
    public async Task Handler_runs_in_the_trace_of_the_publisher()
    {
        await StartConsumerAsync();
        using var publisher = new Activity("publish").Start();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == OrdoClientTelemetry.Name,
            Sample = (ref options) =>
                options.Parent.TraceId == publisher.TraceId
                    ? ActivitySamplingResult.AllData
                    : ActivitySamplingResult.None,
        };
        ActivitySource.AddActivityListener(listener);

        await PublishAsync("a");

        Assert.Equal(publisher.TraceId, (await ExpectAsync("a")).TraceId);
    }

    [Fact]
    public async Task Outage_during_a_commit_does_not_repeat_the_message()
    {
        await PublishAsync("a", "b");
        await StartConsumerAsync();
        var delivery = await ExpectAsync("a");

        _harness.Member.IsAvailable = false;
        delivery.Succeed();
        await _harness.WaitForLogAsync("Failed to consume offset 1");
        _harness.Member.IsAvailable = true;

        await ExpectAsync("b");
    }

    [Fact]
    public async Task Recreated_topic_is_read_from_its_start()
    {
        await PublishAsync("old");
        await StartConsumerAsync();
        var delivery = await ExpectAsync("old");

        await Orders.DeleteAsync(TestToken);
        await PublishAsync("a", "b");
        delivery.Succeed();

        await ExpectAsync("a");
    }

    [Fact]
    public async Task Trimmed_unread_messages_block_the_consumer_until_its_offset_is_moved()
    {
        await PublishAsync("a", "b", "c");
        await Billing.CreateAsync(1, TestToken);
        await Orders.TrimAsync(3, TestToken);

        var host = await StartConsumerAsync();

        await _harness.WaitForLogAsync("Failed to consume the next message");
        Assert.Equal(HealthStatus.Degraded, await GetHealthAsync(host));
        Assert.True(_deliveries.IsEmpty);
        await Billing.UpdateAsync(3, TestToken);
        await ExpectAsync("c");
    }

    [Fact]
    public async Task Two_new_consumers_in_one_host_each_start_at_the_first_retained_message()
    {
        await PublishAsync("a", "b");
        await Orders.TrimAsync(2, TestToken);

        var host = await _harness.StartHostAsync(services =>
            services
                .AddSingleton(_deliveries)
                .AddOrdoConsumer<Delivery>("orders", "billing", FastRetries)
                .AddOrdoConsumer<Delivery>("orders", "shipping", FastRetries)
        );

        var first = await ExpectAsync("b");
        var second = await ExpectAsync("b");
        Assert.NotEqual(first.Held.Fence.LockName, second.Held.Fence.LockName);
        Assert.Equal(HealthStatus.Healthy, await GetHealthAsync(host));
    }

    [Fact]
    public async Task Service_key_selects_the_cluster_of_the_topic()
    {
        await using var other = await LeadershipHarness.StartAsync();
        var host = await other.StartHostAsync(services =>
            services
                .AddSingleton(_deliveries)
                .AddKeyedSingleton("keyed", _harness.Client)
                .AddOrdoConsumer<Delivery>("orders", "billing", FastRetries)
                .AddOrdoConsumer<Delivery>("orders", "billing", FastRetries, serviceKey: "keyed")
        );
        await PublishAsync("keyed");
        await FailAsync("keyed", times: 4);
        var blocked = await ExpectAsync("keyed");

        // The progress of the consumer with the same name must not hide the blocked one.
        var otherOrders = other.Client.GetTopic("orders");
        await otherOrders.PublishAsync("a", cancellationToken: TestToken);
        await otherOrders.PublishAsync("b", cancellationToken: TestToken);
        (await ExpectAsync("a")).Succeed();
        await ExpectAsync("b");
        Assert.Equal(HealthStatus.Degraded, await GetHealthAsync(host));

        blocked.Succeed();
        await WaitForOffsetAsync(2);
    }

    [Fact]
    public async Task Backlog_is_acknowledged_in_batches()
    {
        const int Count = 500;
        NewMessage[] backlog = [.. Enumerable.Repeat(new NewMessage("a"u8.ToArray()), Count)];
        await Orders.PublishAsync(backlog, cancellationToken: TestToken);
        await StartConsumerAsync();

        HashSet<long> storedOffsets = [];
        for (var i = 0; i < Count; i++)
        {
            var delivery = await ExpectAsync("a");
            storedOffsets.Add((await Billing.GetAsync(TestToken))!.NextOffset);
            delivery.Succeed();
        }

        await WaitForOffsetAsync(Count + 1);
        Assert.InRange(storedOffsets.Count, 1, Count / 5);
    }

    [Fact]
    public async Task Failure_within_a_batch_counts_for_its_own_message_and_repeats_no_other()
    {
        await PublishAsync("a", "b", "c", "d");
        var host = await StartConsumerAsync(WithDeadLetters);
        (await ExpectAsync("a")).Succeed();
        (await ExpectAsync("b")).Succeed();

        await FailAsync("c", times: 1);

        var retry = await ExpectAsync("c");
        Assert.True(await Billing.GetAsync(TestToken) is { NextOffset: 3, Attempts: 1 });
        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(TestToken);
        Assert.EndsWith("threw IOException.", report.Entries["ordo-consumers"].Description, StringComparison.Ordinal);
        retry.Fail();
        await ExpectAsync("d");
        Assert.Equal("c", (await GetDeadLetterAsync()).Text);
    }

    [Fact]
    public async Task Message_that_keeps_ending_the_term_within_a_batch_is_the_only_dead_letter()
    {
        await PublishAsync("a", "b", "poison", "last");
        await StartConsumerAsync(WithDeadLetters);

        for (var delivery = await _deliveries.NextAsync(); delivery.Message.Text != "last"; )
        {
            if (delivery.Message.Text == "poison")
            {
                await _harness.Member.LoseLockAsync(LockName);
            }
            else
            {
                delivery.Succeed();
            }

            delivery = await _deliveries.NextAsync();
        }

        Assert.Equal("poison", (await GetDeadLetterAsync()).Text);
    }

    [Fact]
    public async Task Slow_handler_does_not_hold_back_finished_messages_and_a_canceled_one_is_not_acknowledged()
    {
        await PublishAsync("a", "b", "c");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestToken);
        var consuming = Billing.ConsumeAsync(
            (message, token) => message.Text == "a" ? Task.CompletedTask : Task.Delay(Timeout.Infinite, token),
            stop.Token
        );

        await WaitForOffsetAsync(2);

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => consuming);
        Assert.Equal(2, (await Billing.GetAsync(TestToken))!.NextOffset);
    }

    [Fact]
    public async Task Handler_that_returns_after_a_cancellation_is_the_last_and_is_acknowledged()
    {
        await PublishAsync("a", "b");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestToken);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            Billing.ConsumeAsync((_, _) => stop.CancelAsync(), stop.Token)
        );

        Assert.Equal(2, (await Billing.GetAsync(TestToken))!.NextOffset);
    }

    [Fact]
    public async Task Only_one_read_handles_messages_and_another_continues_when_it_ends()
    {
        var handled = new Inbox<(int Reader, string Text)>();
        using var first = CancellationTokenSource.CreateLinkedTokenSource(TestToken);
        using var second = CancellationTokenSource.CreateLinkedTokenSource(TestToken);
        CancellationTokenSource[] stops = [first, second];
        Task[] reads = [ConsumeAsync(0), ConsumeAsync(1)];
        await PublishAsync("a");
        var (active, _) = await handled.NextAsync();
        await _harness.WaitForStandbyAsync(LockName);

        await stops[active].CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reads[active]);
        await PublishAsync("b");

        Assert.Equal((1 - active, "b"), await handled.NextAsync());
        await stops[1 - active].CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reads[1 - active]);

        Task ConsumeAsync(int reader) =>
            Billing.ConsumeAsync(
                (message, _) =>
                {
                    handled.Add((reader, message.Text));
                    return Task.CompletedTask;
                },
                stops[reader].Token
            );
    }

    [Fact]
    public async Task Read_that_loses_its_lock_acquires_it_again_and_repeats_nothing()
    {
        await PublishAsync("a", "b");
        List<(string Text, long? Token)> handled = [];

        await Assert.ThrowsAsync<EndOfStreamException>(() => Billing.ConsumeAsync(HandleAsync, TestToken));

        Assert.Equal(["a", "b"], handled.Select(entry => entry.Text));
        Assert.True(handled[1].Token > handled[0].Token);

        async Task HandleAsync(TopicMessage message, CancellationToken token)
        {
            var state = await _harness.Client.GetLock(LockName).GetAsync(cancellationToken: token);
            handled.Add((message.Text, state.Holders[0].Token));
            await (message.Text == "a" ? _harness.Member.LoseLockAsync(LockName) : throw new EndOfStreamException());
        }
    }

    [Fact]
    public async Task Caller_that_holds_the_lock_must_pass_its_fence()
    {
        await PublishAsync("a");
        await using var held = await _harness.Client.GetLock(LockName).AcquireAsync(TestToken);

        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            Billing.ConsumeAsync((_, _) => Task.CompletedTask, TestToken)
        );

        Assert.Single(await Orders.WithFence(held.Fence).GetConsumer("billing").FailAtMessageAsync(1));
    }

    [Fact]
    public async Task Deleted_consumer_is_reported_instead_of_being_created_again()
    {
        await PublishAsync("a", "b");
        var host = await StartConsumerAsync();
        var delivery = await ExpectAsync("a");

        await Billing.DeleteAsync(TestToken);
        delivery.Succeed();

        await WaitForHealthAsync(host, "was deleted while it was running");
        Assert.Null(await Billing.GetAsync(TestToken));
        await Billing.CreateAsync(2, TestToken);
        await ExpectAsync("b");
    }

    [Fact]
    public async Task Backlog_in_an_earlier_dead_letter_topic_is_reported_until_it_is_replayed()
    {
        await PublishAsync("a", "b");
        await Billing.CreateAsync(cancellationToken: TestToken);
        var page = await Billing.FetchAsync(cancellationToken: TestToken);
        await Billing.DeadLetterAsync(page.Messages[0].AckId!, "old", 1, "Failed.", TestToken);
        var host = await StartConsumerAsync(WithDeadLetters);

        await FailAsync("b", times: 2);

        var retry = await ExpectAsync("b");
        await WaitForHealthAsync(host, "dead letters in another topic");
        await Billing.ReplayAsync(cancellationToken: TestToken);
        retry.Fail();
        await ExpectAsync("a");
        Assert.Equal("b", (await GetDeadLetterAsync()).Text);
    }

    [Fact]
    public void Invalid_registrations_are_rejected()
    {
        AssertRejected("a:b", new());
        AssertRejected(new string('a', 185), new());
        AssertRejected("billing", new() { Lock = new() { MaxHolders = 2 } });
        AssertRejected("billing", new() { DeadLetterTopic = "orders" });
        AssertRejected("billing", new() { DeadLetterAfterAttempts = 0 });
        AssertRejected("billing", new() { RetryDelay = TimeSpan.Zero });
        AssertRejected("billing", new() { MaxRetryDelay = TimeSpan.Zero });

        static void AssertRejected(string name, TopicConsumerOptions options) =>
            Assert.Throws<ArgumentException>(() =>
                new ServiceCollection().AddOrdoConsumer<Delivery>("orders", name, options)
            );
    }

    private static async Task<HealthStatus> GetHealthAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(TestToken)).Status;

    private static Task WaitForHealthAsync(IHost host, string text) =>
        Eventually.TrueAsync($"the health check says '{text}'", async () =>
        {
            var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(TestToken);
            return report.Entries["ordo-consumers"].Description?.Contains(text, StringComparison.Ordinal) is true;
        });

    private Task<IHost> StartConsumerAsync(TopicConsumerOptions? options = null) =>
        _harness.StartHostAsync(services =>
            services.AddSingleton(_deliveries).AddOrdoConsumer<Delivery>("orders", "billing", options ?? FastRetries)
        );

    private async Task PublishAsync(params string[] texts)
    {
        foreach (var text in texts)
        {
            await Orders.PublishAsync(text, cancellationToken: TestToken);
        }
    }

    private async Task<Delivery> ExpectAsync(string text)
    {
        var delivery = await _deliveries.NextAsync();
        Assert.Equal(text, delivery.Message.Text);
        return delivery;
    }

    private async Task FailAsync(string text, int times)
    {
        for (var attempt = 0; attempt < times; attempt++)
        {
            (await ExpectAsync(text)).Fail();
        }
    }

    private Task WaitForOffsetAsync(long offset) =>
        Eventually.TrueAsync($"the stored offset is {offset}", async () =>
            (await Billing.GetAsync(TestToken))?.NextOffset == offset
        );

    private async Task<int> GetAttemptsAsync() => (await Billing.GetAsync(TestToken))!.Attempts;

    private async Task<TopicMessage> GetDeadLetterAsync() =>
        Assert.Single((await _harness.Client.GetTopic("dead").ReadAsync(cancellationToken: TestToken)).Messages);

    /// <summary>Handles one message by waiting for the test to choose the outcome.</summary>
    private sealed class Delivery(Inbox<Delivery> deliveries, IHeldLock held) : ITopicMessageHandler
    {
        private readonly TaskCompletionSource _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IHeldLock Held => held;

        public TopicMessage Message { get; private set; } = null!;

        public ActivityTraceId? TraceId { get; private set; }

        public bool SucceedsWhenCanceled { get; set; }

        public void Succeed() => _outcome.SetResult();

        public void Fail() => FailWith(new IOException("The handler failed."));

        public void FailWith(Exception failure) => _outcome.SetException(failure);

        public async Task HandleAsync(TopicMessage message, CancellationToken cancellationToken)
        {
            Message = message;
            TraceId = Activity.Current?.TraceId;
            deliveries.Add(this);
            try
            {
                await _outcome.Task.WaitAsync(cancellationToken);
            }
            catch (OperationCanceledException) when (SucceedsWhenCanceled)
            {
                // This handler finishes its work although the host is stopping.
            }
        }
    }
}
