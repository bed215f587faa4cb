using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Ordo.Client;
using Ordo.Server.Tests.Hosting;
using static Ordo.Server.Tests.Access.TestUsers;
using static Ordo.Server.Tests.Http.LockRequests;

namespace Ordo.Server.Tests.Access;

/// <summary>Tests what a user with limited permissions can do to consumers and the log.</summary>
[Kind(TestKind.RealTime)]
public sealed class TopicAccessTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new(1);
    private TestApiClient _api = null!;
    private (string, string) _admin;
    private (string, string) _app;

    private static CancellationToken TestToken => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await _cluster.StartMemberAsync(1);
        _api = _cluster.CreateApiClient(1);
        _admin = await CreateUserAndGetAuthHeaderAsync(_api, "root", "admin");
        _app = await CreateUserAndGetAuthHeaderAsync(_api, "app", "read", _admin);
        await GrantWriteAsync("orders/billing");
        for (var i = 0; i < 3; i++)
        {
            await _api.SendAsync("POST", "/v1/topics/orders/messages", "order", "text/plain", _admin);
        }

        await _api.PutAsync("/v1/topics/orders/consumers/billing2", "{}", _admin);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData("PATCH", "topics/orders/consumers/billing2", """{"start":{"last":0}}""", "on 'orders/billing2'")]
    [InlineData("DELETE", "topics/orders/consumers/billing2", null, "'write' permission on 'orders/billing2'")]
    [InlineData("GET", "topics/orders/consumers/billing2/messages", null, "on 'orders/billing2'")]
    [InlineData("POST", "topics/orders/consumers/billing2/replay", "{}", "on 'orders/billing2'")]
    [InlineData("PUT", "topics/orders/consumers/new", "{}", "on 'orders/new'")]
    [InlineData("PUT", "topics/own.events", "{}", "'admin' permission on 'own.events'")]
    [InlineData("PUT", "sequences/own.ids", "{}", "'admin' permission on 'own.ids'")]
    [InlineData("PUT", "sequences/own.bills", """{"format":"B{id}"}""", "'admin' permission on 'own.bills'")]
    public async Task A_forbidden_request_stays_out_of_the_log(string method, string path, string? body, string advice)
    {
        // Send several requests, because the member can add an entry of its own in the meantime.
        const int RequestCount = 10;
        var before = await GetPositionAsync();

        for (var i = 0; i < RequestCount; i++)
        {
            var response = await _api.SendAsync(method, $"/v1/{path}", body, "application/json", _app);
            AssertError(403, "forbidden", response);
            Assert.Contains(advice, (string)response.BodyJson["detail"]!, StringComparison.Ordinal);
        }

        Assert.InRange(await GetPositionAsync(), before, before + RequestCount - 1);
    }

    [Fact]
    public async Task Metrics_report_all_consumers_but_name_only_those_of_readable_topics()
    {
        await _api.SendAsync("POST", "/v1/topics/secret-topic/messages", "plan", "text/plain", _admin);
        await _api.PutAsync("/v1/topics/secret-topic/consumers/secret-consumer", "{}", _admin);

        await _cluster.Clock.AdvanceUntilAsync(
            "the lag is reported",
            async () => (await ScrapeAsync()).Contains("ordo_consumer_lag{consumer=\"#", StringComparison.Ordinal),
            TestClockExtensions.LongStep
        );

        var metrics = await ScrapeAsync();
        Assert.Contains(
            """ordo_consumer_lag{consumer="billing2",topic="orders"} 3""",
            metrics,
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("secret", metrics, StringComparison.Ordinal);

        async Task<string> ScrapeAsync() => (await _api.SendAsync("GET", "/metrics", headers: _app)).BodyText;
    }

    [Fact]
    public async Task A_user_can_use_its_consumer_and_confirm_an_existing_topic()
    {
        const string Billing = "/v1/topics/orders/consumers/billing";
        await _api.PutAsync(Billing, "{}", _app);
        AssertOk(await _api.SendAsync("GET", $"{Billing}/messages", headers: _app));
        AssertOk(await _api.SendAsync("PATCH", Billing, """{"start":{"offset":2}}""", headers: _app));
        AssertNoContent(await _api.DeleteAsync(Billing, _app));

        await _api.PutAsync("/v1/topics/own.events", "{}", _admin);
        AssertOk(await _api.PutAsync("/v1/topics/own.events", "{}", _app));
    }

    [Fact]
    public async Task Dead_lettering_needs_the_write_permission_on_the_dead_letter_topic()
    {
        var billing = _cluster.CreateClient(1, "token-of-app").GetTopic("orders").GetConsumer("billing");
        await billing.CreateAsync(cancellationToken: TestToken);
        var ackId = (await billing.FetchAsync(cancellationToken: TestToken)).Messages[0].AckId!;

        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            billing.DeadLetterAsync(ackId, "foreign", 1, "Failed.", TestToken)
        );

        Assert.Equal(OrdoErrorCode.Forbidden, rejection.ErrorCode);
        await billing.DeadLetterAsync(ackId, "own.dead", 1, "Failed.", TestToken);
    }

    [Fact]
    public async Task The_permission_on_a_consumer_covers_the_lock_of_a_read()
    {
        var topic = _cluster.CreateClient(1, "token-of-app").GetTopic("orders");
        await GrantWriteAsync("orders/billing");

        Assert.Single(await topic.GetConsumer("billing").FailAtMessageAsync(1));
    }

    [Fact]
    public async Task Even_a_short_read_of_the_client_reports_a_forbidden_consumer()
    {
        var topic = _cluster.CreateClient(1, "token-of-app").GetTopic("orders");

        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
            await topic.GetConsumer("billing2").ConsumeAsync((_, _) => Task.CompletedTask, TestToken)
        );

        Assert.Equal(OrdoErrorCode.Forbidden, rejection.ErrorCode);
    }

    [Theory]
    [InlineData("orders/billing", true)]
    [InlineData("orders/billing2", false)]
    public async Task Only_those_who_may_operate_a_consumer_see_its_errors(string permission, bool isVisible)
    {
        // The first message fails twice: in its topic, and again in a consumer of the dead-letter topic.
        var admin = _cluster.CreateClient(1, "token-of-root");
        await FailAsync("orders", deadLetterTopic: "orders.dead");
        await FailAsync("orders.dead", deadLetterTopic: "orders.twice");
        var billing = admin.GetTopic("orders").GetConsumer("billing");
        var next = (await billing.FetchAsync(cancellationToken: TestToken)).Messages[0];
        await billing.RecordAttemptsAsync(next.AckId!, 2, "secret of orders", TestToken);
        var grants = $"read=orders&write={permission}&write=orders.dead/audit";
        AssertOk(await _api.PatchAsync($"/v1/users/app?{grants}", "", _admin));

        var app = _cluster.CreateClient(1, "token-of-app");
        var (orders, dead) = (app.GetTopic("orders"), app.GetTopic("orders.dead"));
        await dead.GetConsumer("audit").CreateAsync(cancellationToken: TestToken);
        var twice = (await app.GetTopic("orders.twice").ReadAsync(cancellationToken: TestToken)).Messages[0];
        TopicMessage[] letters =
        [
            (await dead.ReadAsync(cancellationToken: TestToken)).Messages[0],
            await dead.WatchAsync(cancellationToken: TestToken).FirstAsync(TestToken),
            (await dead.GetConsumer("audit").FetchAsync(cancellationToken: TestToken)).Messages[0],
        ];
        string?[] descriptions =
        [
            (await orders.GetConsumer("billing").GetAsync(TestToken))!.ErrorMessage,
            (await orders.ListConsumersAsync(TestToken).FirstAsync(TestToken)).ErrorMessage,
        ];
        string?[] errors =
        [
            twice.Headers.GetValueOrDefault("ordo-dead-letter-previous-error"),
            .. letters.Select(letter => letter.Headers.GetValueOrDefault("ordo-dead-letter-error")),
        ];

        const string hidden = "The text of this error needs the write permission on the consumer.";
        Assert.All(descriptions, error => Assert.Equal(isVisible ? "secret of orders" : hidden, error));
        Assert.All(errors, error => Assert.Equal(isVisible ? "secret of orders" : null, error));
        Assert.False(twice.Headers.ContainsKey("ordo-dead-letter-error"));

        async Task FailAsync(string topic, string deadLetterTopic)
        {
            var consumer = admin.GetTopic(topic).GetConsumer("billing");
            await consumer.CreateAsync(cancellationToken: TestToken);
            var message = (await consumer.FetchAsync(cancellationToken: TestToken)).Messages[0];
            await consumer.DeadLetterAsync(message.AckId!, deadLetterTopic, 1, $"secret of {topic}", TestToken);
        }
    }

    [Fact]
    public async Task A_hosted_consumer_waits_for_its_permission_without_repeating_a_message()
    {
        await GrantWriteAsync("orders:consumer:billing");
        var handler = new RecordingHandler();
        var client = _cluster.CreateClient(1, "token-of-app");
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        var options = new TopicConsumerOptions
        {
            Lock = new LockOptions { Ttl = TimeSpan.FromHours(1) },
            RetryDelay = TimeSpan.FromMilliseconds(5),
        };
        builder.Services.AddSingleton<IOrdoClient>(client).AddSingleton(handler);
        builder.Services.AddOrdoConsumer<RecordingHandler>("orders", "billing", options);
        using var host = builder.Build();
        await host.StartAsync(TestToken);
        var health = host.Services.GetRequiredService<HealthCheckService>();
        await Eventually.TrueAsync("the consumer reports the failure", async () =>
            (await health.CheckHealthAsync(TestToken)).Status == HealthStatus.Degraded
        );

        await GrantWriteAsync("orders/billing");

        await _cluster.Clock.RunUntilAsync(handler.Finished.Task);
        await host.StopAsync(TestToken);
        Assert.Equal([1, 2, 3], handler.Offsets);
        await _api.HoldLockAsync("orders:consumer:billing", _app);
    }

    [Fact]
    public async Task Waiting_for_a_lock_does_not_reveal_the_leases_of_other_users()
    {
        var (lease, _) = await _api.HoldLockAsync("secret", _admin);
        var response = await _api.SendAsync("GET", $"/v1/locks/own.job/grant?leaseId={lease}", headers: _app);
        AssertError(404, "lease-not-found", response);
    }

    private async Task GrantWriteAsync(string name) =>
        AssertOk(await _api.PatchAsync($"/v1/users/app?read=orders&write=own.&write={name}", "", _admin));

    private async Task<ulong> GetPositionAsync() =>
        (await _cluster.GetHost(1).ReadAsync(state => state.Position, local: false, Eventually.DefaultTimeout)).Value;

    private sealed class RecordingHandler : ITopicMessageHandler
    {
        public List<long> Offsets { get; } = [];

        public TaskCompletionSource Finished { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task HandleAsync(TopicMessage message, CancellationToken cancellationToken)
        {
            Offsets.Add(message.Offset);
            if (message.Offset == 3)
            {
                Finished.TrySetResult();
            }

            return Task.CompletedTask;
        }
    }
}
