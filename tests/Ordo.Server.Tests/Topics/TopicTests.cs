using System.Globalization;
using Ordo.Client;

namespace Ordo.Server.Tests.Topics;

/// <summary>What the client library says of topics holds inside of a program and over gRPC alike.</summary>
public sealed class TopicTests(Clients clients) : IClassFixture<Clients>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task What_is_published_is_read_in_order_and_then_as_it_comes(bool remote)
    {
        var topic = clients.Of(remote).Topic($"order-{remote}");
        Assert.Equal(1, await topic.PublishAsync("one", cancellationToken: Cancellation));
        Assert.Equal(
            new IdRange(2, 3),
            await topic.PublishAsync(
                [new(new byte[] { 1 }), new(new byte[] { 2 }, "x/y")],
                cancellationToken: Cancellation
            )
        );
        var messages = topic.ReadAsync(cancellationToken: Cancellation).GetAsyncEnumerator(Cancellation);
        await using var end = messages;
        Assert.Equal(("one", "text/plain", 1L), Shown(await NextAsync(messages)));
        Assert.Equal([1], (await NextAsync(messages)).Data.ToArray());
        Assert.Equal("x/y", (await NextAsync(messages)).Type);
        var coming = NextAsync(messages);
        Assert.False(coming.IsCompleted);
        Assert.Equal(4, await topic.PublishAsync("four", cancellationToken: Cancellation));
        var four = await coming;
        Assert.Equal(("four", "text/plain", 4L), Shown(four));
        Assert.Equal(new TopicPlace(5, four.Topic), four.Next);
        Assert.InRange(four.Time, DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_key_gets_its_offsets_again(bool remote)
    {
        var topic = clients.Of(remote).Topic($"keys-{remote}");
        var first = await topic.PublishAsync([new("a"u8.ToArray())], "k", Cancellation);
        var again = await topic.PublishAsync([new("a"u8.ToArray())], "k", Cancellation);
        Assert.Equal((1, 1, true), (first.First, again.First, again.Repeated));
        var refused = await Assert.ThrowsAsync<OrdoRefusedException>(async () =>
            await topic.PublishAsync([new("b"u8.ToArray())], "k", Cancellation)
        );
        Assert.Equal(OrdoRefusal.KeyReused, refused.Refusal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_topic_is_created_changed_listed_and_removed(bool remote)
    {
        var client = clients.Of(remote);
        var topic = client.Topic($"admin-{remote}", mustExist: true);
        Assert.Null(await topic.GetAsync(cancellationToken: Cancellation));
        Assert.Equal(
            OrdoRefusal.UnknownTopic,
            (
                await Assert.ThrowsAsync<OrdoRefusedException>(async () =>
                    await topic.PublishAsync("x", cancellationToken: Cancellation)
                )
            ).Refusal
        );
        Assert.Equal(
            OrdoRefusal.UnknownTopic,
            (
                await Assert.ThrowsAsync<OrdoRefusedException>(async () =>
                    await NextAsync(topic.ReadAsync(cancellationToken: Cancellation).GetAsyncEnumerator(Cancellation))
                )
            ).Refusal
        );
        var limits = new TopicLimits(MaxMessages: 2, MaxAge: TimeSpan.FromDays(1));
        var created = await topic.CreateAsync(limits, Cancellation);
        Assert.Equal((topic.Name, 1, 0, limits), (created.Name, created.First, created.Last, created.Limits));
        Assert.Equal(created.Id, (await topic.CreateAsync(limits, Cancellation)).Id);
        Assert.Equal(
            OrdoRefusal.Differs,
            (
                await Assert.ThrowsAsync<OrdoRefusedException>(() => topic.CreateAsync(cancellationToken: Cancellation))
            ).Refusal
        );
        Assert.Equal(
            new TopicLimits(MaxMessages: 3),
            (await topic.SetLimitsAsync(new TopicLimits(MaxMessages: 3), Cancellation)).Limits
        );

        for (var message = 0; message < 5; message++)
        {
            await topic.PublishAsync($"{message}", cancellationToken: Cancellation);
        }

        var gone = await Assert.ThrowsAsync<OrdoHistoryGoneException>(async () =>
            await NextAsync(topic.ReadAsync(1, Cancellation).GetAsyncEnumerator(Cancellation))
        );
        Assert.Equal((0, new TopicPlace(3, created.Id)), (gone.Checkpoint, gone.Next));
        Assert.Contains(await client.ListTopicsAsync(cancellationToken: Cancellation).ToListAsync(Cancellation), each =>
            each.Name == topic.Name && each is { First: 3, Last: 5 }
        );
        Assert.True(await topic.RemoveAsync(Cancellation));
        Assert.False(await topic.RemoveAsync(Cancellation));
        Assert.NotEqual(created.Id, (await topic.CreateAsync(cancellationToken: Cancellation)).Id);
        await Assert.ThrowsAsync<OrdoHistoryGoneException>(async () =>
            await NextAsync(topic.ReadAsync(gone.Next, Cancellation).GetAsyncEnumerator(Cancellation))
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_reader_with_a_name_goes_on_where_it_left_off(bool remote)
    {
        var topic = clients.Of(remote).Topic($"readers-{remote}");
        await topic.PublishAsync(
            [.. Enumerable.Range(1, 5).Select(number => new NewMessage(BitConverter.GetBytes(number)))],
            cancellationToken: Cancellation
        );
        Assert.Equal("1 2 3", await TakeAsync(topic, 3));
        Assert.Equal("3 4", await TakeAsync(topic, 2)); // The last one was not done with: nobody had asked for the next.
        Assert.Equal(4, (await topic.GetAsync(cancellationToken: Cancellation))!.Readers["billing"]);
        await topic.MoveReaderAsync("billing", 2, back: true, Cancellation);
        Assert.Equal("2", await TakeAsync(topic, 1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_checkpoint_of_many_parts_comes_back_whole(bool remote)
    {
        var topic = clients.Of(remote).Topic($"checkpoints-{remote}");
        Assert.Null(await topic.GetCheckpointAsync(Cancellation));
        await topic.PublishAsync([new("1"u8.ToArray()), new("2"u8.ToArray())], cancellationToken: Cancellation);
        var state = new byte[1_300_000];
        new Random(1).NextBytes(state);
        await topic.CheckpointAsync(new TopicCheckpoint(1, new byte[] { 7 }, Topic: 0), Cancellation);
        var last = await topic.ReadAsync(2, Cancellation).FirstAsync(Cancellation);
        await topic.CheckpointAsync(last, state, Cancellation);
        var found = await topic.GetCheckpointAsync(Cancellation);
        Assert.Equal((2, 3), (found!.Offset, found.Next.Next));
        Assert.True(state.AsSpan().SequenceEqual(found.State.Span));
        Assert.Equal(
            OrdoRefusal.CheckpointOld,
            (
                await Assert.ThrowsAsync<OrdoRefusedException>(() =>
                    topic.CheckpointAsync(found with { Offset = 1 }, Cancellation)
                )
            ).Refusal
        );
        Assert.Equal(
            OrdoRefusal.NoMessage,
            (
                await Assert.ThrowsAsync<OrdoRefusedException>(() =>
                    topic.CheckpointAsync(found with { Offset = 3 }, Cancellation)
                )
            ).Refusal
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Large_messages_and_many_callers_share_the_way(bool remote)
    {
        var topic = clients.Of(remote).Topic($"large-{remote}");
        var sizes = Enumerable.Range(0, 40).Select(index => index % 10 == 0 ? 1_000_000 : index * 1000).ToList();
        var offsets = await Task.WhenAll(
            sizes.Select(size => topic.PublishAsync(new byte[size], cancellationToken: Cancellation).AsTask())
        );
        Assert.Equal(Enumerable.Range(1, 40).Select(offset => (long)offset), offsets.Order());
        var read = await topic.ReadAsync(cancellationToken: Cancellation).Take(40).ToListAsync(Cancellation);
        Assert.Equal(
            offsets.Zip(sizes).OrderBy(each => each.First).Select(each => each.Second),
            read.Select(message => message.Data.Length)
        );
        await Assert.ThrowsAsync<ArgumentException>(async () =>
            await topic.PublishAsync(new byte[1_000_001], cancellationToken: Cancellation)
        );
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Following_a_topic_that_does_not_exist_yet_waits_for_it(bool remote, bool isConsumer)
    {
        var topic = clients.Of(remote).Topic($"later-{remote}-{isConsumer}");
        var reading = isConsumer ? topic.ReadAsync("billing", Cancellation) : topic.ReadAsync(1, Cancellation);
        var first = reading.FirstAsync(Cancellation).AsTask();
        for (var roundTrip = 0; roundTrip < 20; roundTrip++)
        {
            Assert.Null(await topic.GetAsync(cancellationToken: Cancellation)); // Reading does not create it.
        }

        await topic.PublishAsync("one", cancellationToken: Cancellation);
        Assert.Equal("one", (await first).Text);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_offset_beyond_the_end_is_rejected(bool remote)
    {
        var topic = clients.Of(remote).Topic($"beyond-{remote}");
        await Assert.ThrowsAsync<OrdoRefusedException>(async () =>
            await topic.ReadAsync(3, Cancellation).FirstAsync(Cancellation)
        );
        await topic.PublishAsync("one", cancellationToken: Cancellation);
        var gone = await Assert.ThrowsAsync<OrdoHistoryGoneException>(async () =>
            await topic.ReadAsync(3, Cancellation).FirstAsync(Cancellation)
        );
        Assert.Contains("beyond the end", gone.Message, StringComparison.Ordinal);
        Assert.Equal(1, gone.Next.Next);
        var rejected = await Assert.ThrowsAsync<OrdoRefusedException>(() =>
            topic.MoveReaderAsync("billing", 3, cancellationToken: Cancellation)
        );
        Assert.Equal(OrdoRefusal.NoMessage, rejected.Refusal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_checkpoint_of_a_removed_topic_is_not_stored_in_its_successor(bool remote)
    {
        var topic = clients.Of(remote).Topic($"successor-{remote}");
        var removed = await topic.CreateAsync(cancellationToken: Cancellation);
        await topic.RemoveAsync(Cancellation);
        await topic.PublishAsync("new", cancellationToken: Cancellation);
        await Assert.ThrowsAsync<OrdoRefusedException>(() =>
            topic.CheckpointAsync(new TopicCheckpoint(1, new byte[1], removed.Id), Cancellation)
        );
        Assert.Null(await topic.GetCheckpointAsync(Cancellation));
    }

    private static async Task<string> TakeAsync(ITopic topic, int count) =>
        string.Join(
            ' ',
            await topic
                .ReadAsync("billing", Cancellation)
                .Take(count)
                .Select(message => BitConverter.ToInt32(message.Data.Span))
                .ToListAsync(Cancellation)
        );

    private static async Task<TopicMessage> NextAsync(IAsyncEnumerator<TopicMessage> messages)
    {
        Assert.True(await messages.MoveNextAsync());
        return messages.Current;
    }

    private static (string, string, long) Shown(TopicMessage message) =>
        (message.Text.ToString(CultureInfo.InvariantCulture), message.Type, message.Offset);
}
