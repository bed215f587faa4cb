using Ordo.Client;
using Ordo.Client.Connections;

namespace Ordo.Server.Tests.Hosting;

#pragma warning disable xUnit1051 // The client has its own timeout.

/// <summary>A client that reaches a limit loses only the calls that do not fit.</summary>
[Kind(TestKind.RealTime)]
public sealed class ClientLimitTests : IAsyncLifetime
{
    private const int DiskBytes = 256 * 1024;

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    private readonly TestCluster _cluster = new(1)
    {
        ConfigureOptions = options => options with { DiskBytes = DiskBytes },
    };

    public async ValueTask InitializeAsync() => await _cluster.StartMemberAsync(1);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Waits_for_messages_beyond_the_limit_fail_at_once_while_all_other_calls_work()
    {
        const int moreThanAConnectionAllows = 1100;
        await using var client = _cluster.CreateClient(1);
        var news = client.GetTopic("news");
        await news.CreateAsync();
        var billing = news.GetConsumer("billing");
        await billing.CreateAsync();
        var connection = client.ConnectionManager.CurrentConnection;
        var position = (await client.GetNode("/").ListChildrenAsync()).Position;
        Func<Task>[] kinds =
        [
            () => news.WatchAsync().FirstAsync().AsTask(),
            () => news.ReadAsync(wait: LongWait),
            () => billing.FetchAsync(wait: LongWait),
        ];

        var nodeWatches = Enumerable
            .Range(0, 500)
            .Select(_ => client.GetNode("/flag").WatchAsync(afterPosition: position).FirstAsync().AsTask())
            .ToList();
        var waits = Enumerable.Range(0, moreThanAConnectionAllows).Select(i => kinds[i % kinds.Length]()).ToList();

        foreach (var excess in waits.Skip(MessageWaitLimit.MaxWaits))
        {
            Assert.True(excess.IsCompleted);
            var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() => excess);
            Assert.Equal(OrdoErrorCode.QuotaExceeded, rejection.ErrorCode);
            Assert.Contains("limit of 400 subscriptions", rejection.Message, StringComparison.Ordinal);
        }

        Assert.Equal(1, (await client.GetClusterAsync()).Leader);
        Assert.Empty((await news.ReadAsync()).Messages);
        Assert.Equal(1, await client.GetSequence("ids").NextAsync());
        await client.GetNode("/flag").CreateAsync();
        await news.PublishAsync("first");
        await Task.WhenAll(waits.Take(MessageWaitLimit.MaxWaits).Concat(nodeWatches));
        Assert.Same(connection, client.ConnectionManager.CurrentConnection);
    }

    [Fact]
    public async Task Subscriptions_free_their_slots_however_they_end()
    {
        await using var client = _cluster.CreateClient(1);
        var news = client.GetTopic("news");
        await news.PublishAsync("first");

        await Task.WhenAll(FillAllSlots(news, TopicStart.Oldest));

        foreach (var failed in FillAllSlots(client.GetTopic("missing", mustExist: true), TopicStart.Oldest))
        {
            var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() => failed);
            Assert.Equal(OrdoErrorCode.TopicNotFound, rejection.ErrorCode);
        }

        using var cancellation = new CancellationTokenSource();
        var canceled = FillAllSlots(news, new TopicCursor(2), cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(canceled));

        await Task.WhenAll(FillAllSlots(news, TopicStart.Oldest));
    }

    [Fact]
    public async Task Consumer_keeps_its_slot_while_its_caller_processes_a_message()
    {
        await using var client = _cluster.CreateClient(1);
        var news = client.GetTopic("news");
        await news.PublishAsync("first");
        List<Task> subscriptions = [];

        var consuming = news.GetConsumer("billing").ConsumeAsync(HandleAsync);

        await Assert.ThrowsAsync<EndOfStreamException>(() => consuming);
        await Task.WhenAll(subscriptions[..^1]);

        async Task HandleAsync(TopicMessage message, CancellationToken cancellationToken)
        {
            if (message.Offset == 2)
            {
                throw new EndOfStreamException();
            }

            subscriptions.AddRange(FillAllSlots(news, new TopicCursor(2), CancellationToken.None));
            Assert.True(subscriptions[^1].IsFaulted);
            await news.PublishAsync("second", cancellationToken: cancellationToken);
        }
    }

    [Fact]
    public async Task Quota_rejects_only_those_concurrent_messages_that_do_not_fit()
    {
        await using var client = _cluster.CreateClient(1);
        await Eventually.TrueAsync("the member has set its budget", async () =>
            (await client.Admin.GetQuotasAsync()).Disk.Bytes <= DiskBytes
        );
        var news = client.GetTopic("news");
        var message = new NewMessage(new byte[200]);

        var calls = Enumerable.Range(0, 2048).Select(_ => news.PublishAsync(message).AsTask()).ToList();

        await Assert.ThrowsAsync<OrdoRejectedException>(() => Task.WhenAll(calls));
        var offsets = await Task.WhenAll(calls.Where(call => call.IsCompletedSuccessfully));
        Assert.Equal(Enumerable.Sequence(1, (await news.GetAsync())!.LastOffset, step: 1), offsets.Order());
        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() => news.PublishAsync(message).AsTask());
        Assert.Equal(OrdoErrorCode.QuotaExceeded, rejection.ErrorCode);
    }

    private static List<Task<TopicMessage>> FillAllSlots(
        ITopic topic,
        TopicStart start,
        CancellationToken cancellationToken = default
    ) =>
        [
            .. Enumerable
                .Range(0, MessageWaitLimit.MaxWaits)
                .Select(_ => topic.WatchAsync(start).FirstAsync(cancellationToken).AsTask()),
        ];
}
