using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Ordo.Client;

namespace Ordo.Server.Tests.Leadership;

/// <summary>Tests <c>AddTopicConsumer</c>.</summary>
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

    private readonly Inbox<Delivery> _deliveries = new();
    private LeadershipHarness _harness = null!;

    private static CancellationToken TestToken => TestContext.Current.CancellationToken;

    private ITopic Orders => _harness.Client.GetTopic("orders");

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
        var host = await StartConsumerAsync(FastRetries with { DeadLetterTopic = "dead", DeadLetterAfterAttempts = 1 });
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
        await StartConsumerAsync(FastRetries with { DeadLetterTopic = "dead", DeadLetterAfterAttempts = 1 });
        var delivery = await ExpectAsync("a");
        await _harness.Client.Admin.RevokeLeaseAsync(delivery.Held.LeaseId, TestToken);

        Action finish = succeeds ? delivery.Succeed : delivery.Fail;
        finish();

        await Eventually.TrueAsync("the term ends", () => !delivery.Held.IsHeld);
        Assert.Empty((await Orders.GetAsync(cancellationToken: TestToken))!.ConsumerOffsets);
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

        await Orders.SetConsumerOffsetAsync("billing", 2, cancellationToken: TestToken);
        delivery.Fail();

        await ExpectAsync("b");
    }

    [Fact]
    public async Task Failing_messages_are_dead_lettered_once_even_if_they_are_delivered_again()
    {
        await PublishAsync("a", "b");
        for (var run = 0; run < 2; run++)
        {
            await Orders.SetConsumerOffsetAsync("billing", 1, allowRewind: true, TestToken);
            var host = await StartConsumerAsync(FastRetries with { DeadLetterTopic = "dead" });
            await FailAsync("a", times: 2);
            await FailAsync("b", times: 2);
            await WaitForOffsetAsync(3);
            await host.StopAsync(TestToken);
        }

        var page = await _harness.Client.GetTopic("dead").ReadPageAsync(cancellationToken: TestToken);
        Assert.Equal(
            [("a", "text/plain"), ("b", "text/plain")],
            page.Messages.Select(message => (message.Text, message.ContentType))
        );
    }

    [Fact]
    public async Task Outage_during_a_commit_does_not_repeat_the_message()
    {
        await PublishAsync("a", "b");
        await StartConsumerAsync();
        var delivery = await ExpectAsync("a");

        _harness.Member.Faults.LoseLeader();
        delivery.Succeed();
        await _harness.WaitForLogAsync("Failed to consume offset 1");
        _harness.Member.Faults.Reset();

        await ExpectAsync("b");
    }

    [Fact]
    public async Task Recreated_topic_is_read_from_its_start()
    {
        await PublishAsync("old");
        await StartConsumerAsync();
        var delivery = await ExpectAsync("old");

        await Orders.RemoveAsync(TestToken);
        await PublishAsync("a", "b");
        delivery.Succeed();

        await ExpectAsync("a");
    }

    [Fact]
    public async Task Trimmed_unread_messages_block_the_consumer_until_its_offset_is_moved()
    {
        await PublishAsync("a", "b", "c");
        await Orders.SetConsumerOffsetAsync("billing", 1, cancellationToken: TestToken);
        await Orders.TrimAsync(3, TestToken);

        var host = await StartConsumerAsync();

        await _harness.WaitForLogAsync("Failed to consume offset 1");
        Assert.Equal(HealthStatus.Degraded, await GetHealthAsync(host));
        Assert.True(_deliveries.IsEmpty);
        await Orders.SetConsumerOffsetAsync("billing", 3, cancellationToken: TestToken);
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
                .AddTopicConsumer<Delivery>("orders", "billing", FastRetries)
                .AddTopicConsumer<Delivery>("orders", "shipping", FastRetries)
        );

        var first = await ExpectAsync("b");
        var second = await ExpectAsync("b");
        Assert.NotEqual(first.Held.Fence.LockName, second.Held.Fence.LockName);
        Assert.Equal(HealthStatus.Healthy, await GetHealthAsync(host));
    }

    [Fact]
    public void Invalid_registrations_are_rejected()
    {
        AssertRejected("a:b", new());
        AssertRejected(new string('a', 185), new());
        AssertRejected("billing", new() { Lock = new() { Limit = 2 } });
        AssertRejected("billing", new() { DeadLetterTopic = "orders" });
        AssertRejected("billing", new() { DeadLetterAfterAttempts = 0 });
        AssertRejected("billing", new() { RetryDelay = TimeSpan.Zero });
        AssertRejected("billing", new() { MaxRetryDelay = TimeSpan.Zero });

        static void AssertRejected(string name, TopicConsumerOptions options) =>
            Assert.Throws<ArgumentException>(() =>
                new ServiceCollection().AddTopicConsumer<Delivery>("orders", name, options)
            );
    }

    private static async Task<HealthStatus> GetHealthAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(TestToken)).Status;

    private Task<IHost> StartConsumerAsync(TopicConsumerOptions? options = null) =>
        _harness.StartHostAsync(services =>
            services.AddSingleton(_deliveries).AddTopicConsumer<Delivery>("orders", "billing", options ?? FastRetries)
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
        Assert.Equal(text, delivery.Text);
        return delivery;
    }

    private async Task FailAsync(string text, int times)
    {
        for (var attempt = 0; attempt < times; attempt++)
        {
            (await ExpectAsync(text)).Fail();
        }
    }

    private Task WaitForOffsetAsync(long offset) => Eventually.TrueAsync($"the stored offset is {offset}", async () =>
        {
            var info = await Orders.GetAsync(cancellationToken: TestToken);
            return info!.ConsumerOffsets.GetValueOrDefault("billing") == offset;
        });

    /// <summary>Handles one message by waiting for the test to choose the outcome.</summary>
    private sealed class Delivery(Inbox<Delivery> deliveries, IHeldLock held) : ITopicMessageHandler
    {
        private readonly TaskCompletionSource _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IHeldLock Held => held;

        public string? Text { get; private set; }

        public bool SucceedsWhenCanceled { get; set; }

        public void Succeed() => _outcome.SetResult();

        public void Fail() => _outcome.SetException(new IOException("The handler failed."));

        public async Task HandleAsync(TopicMessage message, CancellationToken cancellationToken)
        {
            Text = message.Text;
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
