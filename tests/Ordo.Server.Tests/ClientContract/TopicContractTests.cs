using System.Globalization;
using Ordo.Client;

namespace Ordo.Server.Tests.ClientContract;

/// <summary>Tests publishing, reading and consumers over both transports.</summary>
[Kind(TestKind.RealTime)]
public sealed class TopicContractTests(ClientContractFixture clients) : IClassFixture<ClientContractFixture>
{
    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Reads_existing_messages_in_order_and_then_follows_new_ones(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"order-{transport}");
        Assert.Equal(1, await topic.PublishAsync("one", cancellationToken: TestCancellationToken));
        Assert.Equal(
            new OffsetRange(2, 3),
            await topic.PublishAsync(
                [new(new byte[] { 1 }), new(new byte[] { 2 }, "x/y")],
                cancellationToken: TestCancellationToken
            )
        );
        var messages = topic
            .WatchAsync(cancellationToken: TestCancellationToken)
            .GetAsyncEnumerator(TestCancellationToken);
        await using var enumeratorScope = messages;
        Assert.Equal(("one", "text/plain", 1L), GetTextContentTypeAndOffset(await ReadNextMessageAsync(messages)));
        Assert.Equal([1], (await ReadNextMessageAsync(messages)).Data.ToArray());
        Assert.Equal("x/y", (await ReadNextMessageAsync(messages)).ContentType);
        var pendingRead = ReadNextMessageAsync(messages);
        Assert.False(pendingRead.IsCompleted);
        Assert.Equal(4, await topic.PublishAsync("four", cancellationToken: TestCancellationToken));
        var fourth = await pendingRead;
        Assert.Equal(("four", "text/plain", 4L), GetTextContentTypeAndOffset(fourth));
        Assert.Equal(new TopicCursor(5, fourth.TopicId), fourth.NextCursor);
        Assert.InRange(fourth.PublishedAt, DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Retry_with_the_same_idempotency_key_returns_the_same_offsets(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"keys-{transport}");
        var first = await topic.PublishAsync([new("a"u8.ToArray())], "k", cancellationToken: TestCancellationToken);
        var retry = await topic.PublishAsync([new("a"u8.ToArray())], "k", cancellationToken: TestCancellationToken);
        Assert.Equal((1, 1, true), (first.First, retry.First, retry.Replayed));
        Assert.NotNull(first.KeyRetentionEndsAt);
        var rejected = await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
            await topic.PublishAsync([new("b"u8.ToArray())], "k", cancellationToken: TestCancellationToken)
        );
        Assert.Equal(OrdoErrorCode.KeyReused, rejected.ErrorCode);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Key_retention_is_confirmed_and_changed_only_if_it_is_sent(Transport transport)
    {
        var token = TestCancellationToken;
        var (hour, day) = (TimeSpan.FromHours(1), TimeSpan.FromDays(1));
        var topic = clients.GetClient(transport).GetTopic($"key-retention-{transport}");
        Assert.Equal(hour, (await topic.CreateAsync(new() { KeyRetention = hour }, token)).KeyRetention);
        Assert.Equal(hour, (await topic.CreateAsync(cancellationToken: token)).KeyRetention);
        var rejected = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            topic.CreateAsync(new() { KeyRetention = day }, token)
        );
        Assert.Contains("exists with a key retention of 3600000 ms", rejected.Message, StringComparison.Ordinal);

        var limited = await topic.UpdateAsync(new() { Retention = new() { MaxMessages = 3 } }, token);
        Assert.Equal(hour, limited.KeyRetention);
        Assert.Equal(limited with { KeyRetention = day }, await topic.UpdateAsync(new() { KeyRetention = day }, token));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("keyRetention", () =>
            topic.UpdateAsync(new() { KeyRetention = TimeSpan.Zero }, token)
        );
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Trim_removes_old_messages_and_rejects_the_cursor_of_another_topic(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"trim-by-hand-{transport}");
        var messages = Enumerable.Repeat(new NewMessage("a"u8.ToArray()), 5).ToList();
        await topic.PublishAsync(messages, cancellationToken: TestCancellationToken);

        var trimmed = await topic.TrimAsync(2, TestCancellationToken);
        Assert.Equal((2, 5), (trimmed.FirstOffset, trimmed.LastOffset));
        Assert.Equal(2, (await topic.TrimAsync(1, TestCancellationToken)).FirstOffset);

        var rejected = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            topic.TrimAsync(new TopicCursor(6, trimmed.Id + 1), TestCancellationToken)
        );
        Assert.Equal(OrdoErrorCode.TopicNotFound, rejected.ErrorCode);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Topic_can_be_created_updated_listed_and_deleted(Transport transport)
    {
        var client = clients.GetClient(transport);
        var topic = client.GetTopic($"admin-{transport}", mustExist: true);
        Assert.Null(await topic.GetAsync(cancellationToken: TestCancellationToken));
        Assert.Equal(
            OrdoErrorCode.TopicNotFound,
            (
                await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
                    await topic.PublishAsync("x", cancellationToken: TestCancellationToken)
                )
            ).ErrorCode
        );
        Assert.Equal(
            OrdoErrorCode.TopicNotFound,
            (
                await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
                    await ReadNextMessageAsync(
                        topic
                            .WatchAsync(cancellationToken: TestCancellationToken)
                            .GetAsyncEnumerator(TestCancellationToken)
                    )
                )
            ).ErrorCode
        );
        var retention = new TopicRetention { MaxMessages = 2, MaxAge = TimeSpan.FromDays(1) };
        var created = await topic.CreateAsync(new() { Retention = retention }, TestCancellationToken);
        Assert.Equal(
            (topic.Name, 1, 0, retention),
            (created.Name, created.FirstOffset, created.LastOffset, created.Retention)
        );
        Assert.Equal(created.Id, (await topic.CreateAsync(new() { Retention = retention }, TestCancellationToken)).Id);
        Assert.Equal(
            OrdoErrorCode.ConfigurationMismatch,
            (
                await Assert.ThrowsAsync<OrdoRejectedException>(() =>
                    topic.CreateAsync(cancellationToken: TestCancellationToken)
                )
            ).ErrorCode
        );
        Assert.Equal(
            new TopicRetention { MaxMessages = 3 },
            (
                await topic.UpdateAsync(
                    new()
                    {
                        Retention = new TopicRetention { MaxMessages = 3 },
                        Clear = [RetentionLimit.MaxAge],
                    },
                    TestCancellationToken
                )
            ).Retention
        );

        for (var i = 0; i < 5; i++)
        {
            await topic.PublishAsync($"{i}", cancellationToken: TestCancellationToken);
        }

        var outOfRange = await Assert.ThrowsAsync<OrdoOffsetOutOfRangeException>(async () =>
            await ReadNextMessageAsync(
                topic.WatchAsync(1, cancellationToken: TestCancellationToken).GetAsyncEnumerator(TestCancellationToken)
            )
        );
        Assert.Equal(new TopicCursor(3, created.Id), outOfRange.ResumeCursor);
        Assert.Contains(
            await client.ListTopicsAsync(cancellationToken: TestCancellationToken).ToListAsync(TestCancellationToken),
            info => info.Name == topic.Name && info is { FirstOffset: 3, LastOffset: 5 }
        );
        Assert.True(await topic.DeleteAsync(TestCancellationToken));
        Assert.False(await topic.DeleteAsync(TestCancellationToken));
        Assert.NotEqual(created.Id, (await topic.CreateAsync(cancellationToken: TestCancellationToken)).Id);
        await Assert.ThrowsAsync<OrdoOffsetOutOfRangeException>(async () =>
            await ReadNextMessageAsync(
                topic
                    .WatchAsync(outOfRange.ResumeCursor, cancellationToken: TestCancellationToken)
                    .GetAsyncEnumerator(TestCancellationToken)
            )
        );
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Consumer_resumes_from_its_stored_offset(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"consumers-{transport}");
        await topic.PublishAsync(
            [.. Enumerable.Range(1, 5).Select(number => new NewMessage(BitConverter.GetBytes(number)))],
            cancellationToken: TestCancellationToken
        );
        Assert.Equal("1 2 3", await ReadAsConsumerAndJoinValuesAsync(topic, 3));
        // Message 3 is delivered again, because its handler has failed.
        Assert.Equal("3 4", await ReadAsConsumerAndJoinValuesAsync(topic, 2));
        var info = await topic.ListConsumersAsync(TestCancellationToken).SingleAsync(TestCancellationToken);
        Assert.Equal(("billing", 4, 2), (info.Name, info.NextOffset, info.Lag));
        var billing = topic.GetConsumer("billing");
        await billing.UpdateAsync(2, TestCancellationToken);
        Assert.Equal("2", await ReadAsConsumerAndJoinValuesAsync(topic, 1));
        Assert.True(await billing.DeleteAsync(TestCancellationToken));
        Assert.False(await billing.DeleteAsync(TestCancellationToken));
        Assert.Null(await billing.GetAsync(TestCancellationToken));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Publishes_large_and_small_messages_concurrently(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"large-{transport}");
        var sizes = Enumerable.Range(0, 40).Select(index => index % 10 == 0 ? 1_000_000 : index * 1000).ToList();
        var offsets = await Task.WhenAll(
            sizes.Select(size => topic.PublishAsync(new byte[size], cancellationToken: TestCancellationToken).AsTask())
        );
        Assert.Equal(Enumerable.Range(1, 40).Select(offset => (long)offset), offsets.Order());
        var read = await topic
            .WatchAsync(cancellationToken: TestCancellationToken)
            .Take(40)
            .ToListAsync(TestCancellationToken);
        Assert.Equal(
            offsets.Zip(sizes).OrderBy(pair => pair.First).Select(pair => pair.Second),
            read.Select(message => message.Data.Length)
        );
        await Assert.ThrowsAsync<ArgumentException>(async () =>
            await topic.PublishAsync(new byte[1_000_001], cancellationToken: TestCancellationToken)
        );
    }

    [Theory]
    [InlineData(Transport.InProcess, false)]
    [InlineData(Transport.InProcess, true)]
    [InlineData(Transport.Network, false)]
    [InlineData(Transport.Network, true)]
    public async Task Following_a_topic_that_does_not_exist_yet_waits_for_it(Transport transport, bool isConsumer)
    {
        var topic = clients.GetClient(transport).GetTopic($"later-{transport}-{isConsumer}");
        var reading = isConsumer
            ? topic.GetConsumer("billing").FailAtMessageAsync(1)
            : topic
                .WatchAsync(1, cancellationToken: TestCancellationToken)
                .Take(1)
                .ToListAsync(TestCancellationToken)
                .AsTask();
        for (var roundTrip = 0; roundTrip < 20; roundTrip++)
        {
            // The waiting reader must not create the topic.
            Assert.Null(await topic.GetAsync(cancellationToken: TestCancellationToken));
        }

        await topic.PublishAsync("one", cancellationToken: TestCancellationToken);
        Assert.Equal("one", Assert.Single(await reading).Text);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task An_offset_beyond_the_end_is_rejected(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"beyond-{transport}");
        var missing = await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
            await topic.WatchAsync(3, cancellationToken: TestCancellationToken).FirstAsync(TestCancellationToken)
        );
        Assert.Equal(OrdoErrorCode.TopicNotFound, missing.ErrorCode);
        await topic.PublishAsync("one", cancellationToken: TestCancellationToken);
        var outOfRange = await Assert.ThrowsAsync<OrdoOffsetOutOfRangeException>(async () =>
            await topic.WatchAsync(3, cancellationToken: TestCancellationToken).FirstAsync(TestCancellationToken)
        );
        Assert.Contains("beyond the end", outOfRange.Message, StringComparison.Ordinal);
        Assert.Equal(1, outOfRange.ResumeCursor.Offset);
        var rejected = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            topic.GetConsumer("billing").CreateAsync(3, TestCancellationToken)
        );
        Assert.Equal(OrdoErrorCode.NotFound, rejected.ErrorCode);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Pages_continue_at_their_cursor_until_retention_trims_it(Transport transport)
    {
        var token = TestCancellationToken;
        var topic = clients.GetClient(transport).GetTopic($"pages-{transport}");
        await topic.CreateAsync(new TopicOptions { Retention = new TopicRetention { MaxBytes = 1_000_000 } }, token);
        await topic.PublishAsync([new("a"u8.ToArray()), new("b"u8.ToArray())], cancellationToken: token);
        var first = await topic.ReadAsync(limit: 1, cancellationToken: token);
        var second = await topic.ReadAsync(first.NextCursor, cancellationToken: token);
        Assert.Equal(("a", "b"), (first.Messages.Single().Text, second.Messages.Single().Text));

        var waiting = topic.ReadAsync(second.NextCursor, wait: TimeSpan.FromMinutes(1), cancellationToken: token);
        await topic.PublishAsync("c", cancellationToken: token);
        Assert.Equal("c", (await waiting).Messages.Single().Text);

        var updated = await topic.UpdateAsync(new() { Retention = new() { MaxMessages = 1 } }, token);
        Assert.Equal(new TopicRetention { MaxMessages = 1, MaxBytes = 1_000_000 }, updated.Retention);
        var trimmed = await Assert.ThrowsAsync<OrdoOffsetOutOfRangeException>(() =>
            topic.ReadAsync(first.NextCursor, cancellationToken: token)
        );
        Assert.Equal(second.NextCursor, trimmed.ResumeCursor);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Publishing_at_an_expected_offset_succeeds_only_at_the_end_of_the_topic(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"expected-{transport}");
        Assert.Equal(1, await topic.PublishAsync("one", "k", expectedOffset: 1, TestCancellationToken));
        foreach (var wrongOffset in new[] { 1, 3 })
        {
            var rejected = await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
                await topic.PublishAsync("two", expectedOffset: wrongOffset, cancellationToken: TestCancellationToken)
            );
            Assert.Equal(OrdoErrorCode.OffsetMismatch, rejected.ErrorCode);
        }

        NewMessage[] batch = [new("2"u8.ToArray()), new("3"u8.ToArray())];
        Assert.Equal(
            new OffsetRange(2, 3),
            await topic.PublishAsync(batch, expectedOffset: 2, cancellationToken: TestCancellationToken)
        );
        Assert.Equal(4, await topic.PublishAsync("unconditional", cancellationToken: TestCancellationToken));

        // A retry with the same idempotency key gets the original result, although offset 1 is no longer the next
        // offset.
        Assert.Equal(1, await topic.PublishAsync("one", "k", expectedOffset: 1, TestCancellationToken));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("expectedOffset", async () =>
            await topic.PublishAsync("zero", expectedOffset: 0, cancellationToken: TestCancellationToken)
        );
    }

    private static async Task<string> ReadAsConsumerAndJoinValuesAsync(ITopic topic, int count)
    {
        var messages = await topic.GetConsumer("billing").FailAtMessageAsync(count);
        return string.Join(' ', messages.Select(message => BitConverter.ToInt32(message.Data.Span)));
    }

    private static async Task<TopicMessage> ReadNextMessageAsync(IAsyncEnumerator<TopicMessage> messages)
    {
        Assert.True(await messages.MoveNextAsync());
        return messages.Current;
    }

    private static (string, string, long) GetTextContentTypeAndOffset(TopicMessage message) =>
        (message.Text.ToString(CultureInfo.InvariantCulture), message.ContentType, message.Offset);
}
