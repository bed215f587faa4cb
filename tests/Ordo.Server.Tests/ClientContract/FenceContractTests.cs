using Ordo.Client;

namespace Ordo.Server.Tests.ClientContract;

[Kind(TestKind.RealTime)]
public sealed class InProcessFenceContractTests(ClientContractFixture clients) : FenceContractTests
{
    protected override IOrdoClient Client => clients.GetClient(Transport.InProcess);
}

public sealed class NetworkFenceContractTests(ClientContractFixture clients) : FenceContractTests
{
    protected override IOrdoClient Client => clients.GetClient(Transport.Network);

    [Fact]
    public async Task Longest_fences_and_messages_stay_within_the_frame_and_command_limits()
    {
        var name = new string('n', 200);
        await using var held = await AcquireAsync(name);
        var topic = Client.GetTopic(name).WithFence(held.Fence);
        var sequence = Client.GetSequence(name).WithFence(held.Fence);

        // The first message keeps the stream busy, so that the other requests are batched.
        Task<long>[] offsets = [PublishAsync("a"), PublishAsync("b")];
        var ids = await Task.WhenAll(
            Enumerable.Range(0, 1000).Select(index => sequence.NextAsync($"{index:D200}", Cancellation).AsTask())
        );

        Assert.Equal(1000, ids.Max());
        Assert.Equal(2, (await Task.WhenAll(offsets)).Max());

        Task<long> PublishAsync(string key) =>
            topic
                .PublishAsync(new byte[1_000_000], name, key.PadRight(200, 'k'), cancellationToken: Cancellation)
                .AsTask();
    }
}

public sealed class SessionlessFenceContractTests(ClientContractFixture clients) : FenceContractTests, IAsyncDisposable
{
    private readonly OrdoClient _client = clients.CreateNetworkClient(Eventually.DefaultTimeout, useSessions: false);

    protected override IOrdoClient Client => _client;

    public ValueTask DisposeAsync() => _client.DisposeAsync();
}

/// <summary>Tests that fenced handles write only while their lock is held.</summary>
public abstract class FenceContractTests : IClassFixture<ClientContractFixture>
{
    private static readonly DateOnly Date = new(2026, 12, 31);
    private static readonly SequenceOptions Format = new()
    {
        Format = "INV-{yyyy}-{id:00000}",
        Period = NumberPeriod.Year,
    };

    protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    protected abstract IOrdoClient Client { get; }

    [Fact]
    public async Task Every_sequence_write_is_rejected_after_the_lock_has_a_new_holder()
    {
        var held = await AcquireAsync("ids");
        var sequence = Client.GetSequence("ids");
        var fenced = sequence.WithFence(held.Fence);
        await fenced.CreateAsync(cancellationToken: Cancellation);
        Assert.Equal(1, await fenced.NextAsync(cancellationToken: Cancellation));
        await held.DisposeAsync();
        await using var successor = await AcquireAsync("ids");

        await AssertStaleAsync(fenced.NextAsync(cancellationToken: Cancellation).AsTask());
        await AssertStaleAsync(fenced.NextRangeAsync(5, "new-key", Cancellation).AsTask());
        await AssertStaleAsync(fenced.NextNumberAsync(Date, cancellationToken: Cancellation).AsTask());
        await AssertStaleAsync(fenced.CreateAsync(cancellationToken: Cancellation));
        await AssertStaleAsync(fenced.CreateAsync(Format, Cancellation));
        await AssertStaleAsync(fenced.UpdateAsync(new() { KeyRetention = TimeSpan.FromDays(1) }, Cancellation));
        await AssertStaleAsync(fenced.AdvanceAsync(41, cancellationToken: Cancellation));
        await AssertStaleAsync(fenced.UpdateAsync(new() { Format = Format.Format }, Cancellation));
        await AssertStaleAsync(fenced.VoidNumberAsync("INV-2026-00001", "mistake", Cancellation));
        await AssertStaleAsync(fenced.ClosePeriodAsync("2026", Cancellation));
        await AssertStaleAsync(fenced.ReopenPeriodAsync("2026", Cancellation));
        await AssertStaleAsync(fenced.ExpireKeysAsync(Cancellation));
        await AssertStaleAsync(fenced.ClosePeriodsAsync("2026", Cancellation));
        await AssertStaleAsync(fenced.TrimAsync("2026", Cancellation));
        await AssertStaleAsync(fenced.DeleteAsync(Cancellation));

        Assert.NotNull(await fenced.GetAsync(cancellationToken: Cancellation));
        Assert.Equal(2, await sequence.NextAsync(cancellationToken: Cancellation));
        Assert.Equal(3, await fenced.WithFence(successor.Fence).NextAsync(cancellationToken: Cancellation));
    }

    [Fact]
    public async Task Every_topic_write_is_rejected_after_the_lock_is_released()
    {
        var held = await AcquireAsync("events");
        var fenced = Client.GetTopic("events").WithFence(held.Fence);
        await fenced.PublishAsync("first", cancellationToken: Cancellation);
        var audit = fenced.GetConsumer("audit");
        await audit.CreateAsync(cancellationToken: Cancellation);
        var message = Assert.Single((await audit.FetchAsync(cancellationToken: Cancellation)).Messages);
        await held.DisposeAsync();

        await AssertStaleAsync(fenced.PublishAsync("second", cancellationToken: Cancellation).AsTask());
        await AssertStaleAsync(
            fenced.PublishAsync([new NewMessage(message.Data)], cancellationToken: Cancellation).AsTask()
        );
        await AssertStaleAsync(fenced.CreateAsync(cancellationToken: Cancellation));
        await AssertStaleAsync(fenced.UpdateAsync(new() { Clear = [RetentionLimit.MaxAge] }, Cancellation));
        await AssertStaleAsync(fenced.UpdateAsync(new() { Retention = new() { MaxMessages = 5 } }, Cancellation));
        await AssertStaleAsync(fenced.ExpireKeysAsync(Cancellation));
        await AssertStaleAsync(fenced.TrimAsync(message.NextCursor, Cancellation));
        await AssertStaleAsync(audit.CreateAsync(cancellationToken: Cancellation));
        await AssertStaleAsync(audit.UpdateAsync(message.NextCursor, Cancellation));
        await AssertStaleAsync(audit.AcknowledgeAsync(message.AckId!, Cancellation));
        await AssertStaleAsync(audit.RecordAttemptsAsync(message.AckId!, 1, "Failed.", Cancellation));
        await AssertStaleAsync(audit.DeadLetterAsync(message.AckId!, "dead", 1, "Failed.", Cancellation));
        await AssertStaleAsync(audit.ReplayAsync(cancellationToken: Cancellation));
        await AssertStaleAsync(audit.ConsumeAsync((_, _) => Task.CompletedTask, Cancellation));
        await AssertStaleAsync(audit.DeleteAsync(Cancellation));
        await AssertStaleAsync(fenced.DeleteAsync(Cancellation));

        Assert.Single((await fenced.ReadAsync(cancellationToken: Cancellation)).Messages);
        Assert.Equal(1, (await audit.GetAsync(Cancellation))!.NextOffset);
    }

    [Fact]
    public async Task A_retry_gets_the_stored_result_after_the_lock_is_lost()
    {
        var held = await AcquireAsync("retries");
        var sequence = Client.GetSequence("retried-ids").WithFence(held.Fence);
        var register = Client.GetSequence("retried-numbers").WithFence(held.Fence);
        var topic = Client.GetTopic("retried-messages").WithFence(held.Fence);
        await sequence.CreateAsync(new() { Start = 10, Step = 5 }, Cancellation);
        await register.CreateAsync(Format, Cancellation);
        NewMessage[] messages = [new("a"u8.ToArray()), new("b"u8.ToArray())];
        var originals = await WriteAllAsync();
        await held.DisposeAsync();

        var retries = await WriteAllAsync();
        Assert.Equal(originals, retries);
        Assert.True(retries is { Ids.Replayed: true, Number.Replayed: true, Offsets.Replayed: true });

        // A different request with the same idempotency key is not a retry.
        await AssertStaleAsync(sequence.NextRangeAsync(4, "key", Cancellation).AsTask());
        await AssertStaleAsync(register.NextRangeAsync(2, "key", Cancellation).AsTask());
        await AssertStaleAsync(topic.PublishAsync("other", "key", cancellationToken: Cancellation).AsTask());

        async Task<(IdRange Ids, DocumentNumber Number, OffsetRange Offsets)> WriteAllAsync() =>
            (
                await sequence.NextRangeAsync(3, "key", Cancellation),
                (await register.NextNumbersAsync(Date, 2, "key", cancellationToken: Cancellation))[1],
                await topic.PublishAsync(messages, "key", expectedOffset: 1, Cancellation)
            );
    }

    [Fact]
    public async Task A_retry_reports_a_voided_number_after_the_lock_is_lost()
    {
        var held = await AcquireAsync("voided");
        var register = Client.GetSequence("voided").WithFence(held.Fence);
        await register.CreateAsync(Format, Cancellation);
        await register.VoidNumberAsync((await IssueAsync()).Number, "mistake", Cancellation);
        var whileHeld = await Assert.ThrowsAsync<OrdoRejectedException>(IssueAsync);
        await held.DisposeAsync();

        var afterLoss = await Assert.ThrowsAsync<OrdoRejectedException>(IssueAsync);

        Assert.Equal((OrdoErrorCode.NumberVoided, whileHeld.Message), (afterLoss.ErrorCode, afterLoss.Message));

        Task<DocumentNumber> IssueAsync() =>
            register.NextNumberAsync(Date, "key", cancellationToken: Cancellation).AsTask();
    }

    [Theory]
    [InlineData("a=b", 1)]
    [InlineData("job", 0)]
    public void An_invalid_fence_is_rejected_at_once(string name, long token)
    {
        Assert.ThrowsAny<ArgumentException>(() => Client.GetSequence("a").WithFence(new LockFence(name, token)));
        Assert.ThrowsAny<ArgumentException>(() => Client.GetTopic("a").WithFence(new LockFence(name, token)));
    }

    protected Task<IHeldLock> AcquireAsync(string name) =>
        Client.GetLock(name, new LockOptions { Ttl = TimeSpan.FromHours(1) }).AcquireAsync(Cancellation);

    private static async Task AssertStaleAsync(Task write)
    {
        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            write.WaitAsync(Eventually.DefaultTimeout, Cancellation)
        );
        Assert.Equal(OrdoErrorCode.StaleFencingToken, rejection.ErrorCode);
    }
}
