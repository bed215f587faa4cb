using Ordo.Client;

namespace Ordo.Server.Tests.Topics;

/// <summary>A state of a user's is the same in every process, whatever becomes of messages and processes.</summary>
public sealed class ReplicaTests(Clients clients) : IClassFixture<Clients>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_submitter_gets_what_applying_it_here_returned(bool remote)
    {
        var topic = clients.Of(remote).Topic($"counts-{remote}");
        await using var one = await topic.JoinAsync<Counts>(cancellationToken: Cancellation);
        await using var other = await clients
            .Of(!remote)
            .Topic(topic.Name)
            .JoinAsync<Counts>(cancellationToken: Cancellation);
        var totals = await Task.WhenAll(
            Enumerable
                .Range(0, 50)
                .Select(index => (index % 2 == 0 ? one : other).SubmitAsync(new Counted("a", 1), Cancellation))
        );
        Assert.Equal(Enumerable.Range(1, 50), totals.Order());
        await one.SyncAsync(Cancellation);
        await other.SyncAsync(Cancellation);
        Assert.Equal((50, 50), (one.Read(state => state.All["a"]), other.Read(state => state.All["a"])));
    }

    [Fact]
    public async Task One_that_joins_late_begins_with_the_last_checkpoint()
    {
        var topic = clients.Embedded.Topic("late");
        var options = new ReplicaOptions { CheckpointEvery = 10 };
        await using var first = await topic.JoinAsync<Counts>(options, Cancellation);
        for (var count = 0; count < 100; count++)
        {
            await first.SubmitAsync(new Counted("a", 1), Cancellation);
        }

        await Until.TrueAsync("the first messages go", async () =>
            (await topic.GetAsync(cancellationToken: Cancellation))!.First > 1
        ); // The first messages are gone, and two checkpoints stand for them.
        await using var late = await topic.JoinAsync<Counts>(options, Cancellation);
        Assert.Equal(100, late.Read(state => state.All["a"]));
        Assert.Equal(100, late.Offset);
    }

    [Fact]
    public async Task A_command_that_cannot_be_applied_stops_every_replica_until_it_is_skipped()
    {
        var topic = clients.Remote.Topic("stops");
        await using var one = await topic.JoinAsync<Counts>(cancellationToken: Cancellation);
        Assert.Equal(5, await one.SubmitAsync(new Counted("a", 5), Cancellation));
        var unknown = await Assert.ThrowsAsync<OrdoUnknownException>(() =>
            one.SubmitAsync(new Counted("a", -1), Cancellation)
        );
        Assert.Contains("stands still at offset 2: No negative counts.", unknown.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<OrdoRefusedException>(() => one.SubmitAsync(new Counted("a", 1), Cancellation));
        await using var other = await topic.JoinAsync<Counts>(cancellationToken: Cancellation);
        await Until.TrueAsync("both are back at 1", () => one.Offset == 1 && other.Offset == 1);
        Assert.Equal(5, other.Read(state => state.All["a"])); // Nothing of the half-done change is left.

        await topic.SkipAsync(2, Cancellation);
        await Until.TrueAsync("both go on", () => one.Offset == 2 && other.Offset == 2);
        Assert.Equal(6, await other.SubmitAsync(new Counted("a", 1), Cancellation));
        await one.SyncAsync(Cancellation);
        Assert.Equal(6, one.Read(state => state.All["a"]));
    }

    [Fact]
    public async Task What_another_version_wrote_is_told_and_not_guessed()
    {
        var topic = clients.Embedded.Topic("versions");
        await using var one = await topic.JoinAsync<Counts>(cancellationToken: Cancellation);
        await topic.PublishAsync("""{"name":"a","by":1,"reason":"new"}""", cancellationToken: Cancellation);
        await Until.TrueAsync("it says what it does not know", async () =>
            (await Record.ExceptionAsync(() => one.SyncAsync(Cancellation)))?.Message.Contains(
                "reason",
                StringComparison.Ordinal
            ) == true
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Get_only_properties_and_private_fields_survive_trimming(bool remote)
    {
        var topic = clients.Of(remote).Topic($"private-{remote}");
        var options = new ReplicaOptions { CheckpointEvery = 5 };
        await using var first = await topic.JoinAsync<Tally>(options, Cancellation);
        await Task.WhenAll(Enumerable.Range(1, 50).Select(number => first.SubmitAsync(number, Cancellation)));
        await Until.TrueAsync("messages are trimmed", async () =>
            (await topic.GetAsync(cancellationToken: Cancellation))!.First > 1
        );

        await using var late = await topic.JoinAsync<Tally>(options, Cancellation);
        Assert.Equal((50, 1275), late.Read(state => (state.All.Count, state.Sum)));
    }

    [Fact]
    public async Task A_serializer_that_loses_state_never_causes_trimming()
    {
        var topic = clients.Embedded.Topic("lossy");
        var options = new ReplicaOptions { CheckpointEvery = 2 };
        await using var tally = await topic.JoinAsync(new Tally.LossySerializer(), options, Cancellation);
        for (var number = 1; number <= 20; number++)
        {
            await tally.SubmitAsync(number, Cancellation);
        }

        var found = await topic.GetAsync(cancellationToken: Cancellation);
        Assert.Equal((1, 0), (found!.First, found.Checkpoint));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_key_applies_a_command_once_and_returns_its_result_in_any_process(bool remote)
    {
        var topic = clients.Of(remote).Topic($"keyed-{remote}");
        var options = new ReplicaOptions { CheckpointEvery = 3, MaxStoredResults = 2 };
        await using var first = await topic.JoinAsync<Tally>(options, Cancellation);
        var results = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => first.SubmitAsync(7, "a", Cancellation)));
        Assert.Equal([7, 7, 7], results);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => first.SubmitAsync(1, Cancellation)));
        await Until.TrueAsync("the command is trimmed", async () =>
            (await topic.GetAsync(cancellationToken: Cancellation))!.First > 1
        );

        await using var late = await clients.Of(!remote).Topic(topic.Name).JoinAsync<Tally>(options, Cancellation);
        Assert.Equal(7, await late.SubmitAsync(7, "a", Cancellation));
        var reused = await Assert.ThrowsAsync<OrdoRefusedException>(() => late.SubmitAsync(8, "a", Cancellation));
        Assert.Equal(OrdoRefusal.KeyReused, reused.Refusal);

        await late.SubmitAsync(1, "b", Cancellation);
        await late.SubmitAsync(1, "c", Cancellation);
        var expired = await Assert.ThrowsAsync<OrdoResultExpiredException>(() =>
            late.SubmitAsync(7, "a", Cancellation)
        );
        Assert.Equal((1, 29), (expired.Offset, late.Read(state => state.Sum)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_first_submission_gets_its_result_although_concurrent_commands_evict_it(bool remote)
    {
        var topic = clients.Of(remote).Topic($"evicted-{remote}");
        await using var tally = await topic.JoinAsync<Tally>(new ReplicaOptions { MaxStoredResults = 1 }, Cancellation);
        var keys = Enumerable.Range(1, 50).ToList();
        var sums = await Task.WhenAll(keys.Select(key => tally.SubmitAsync(1, $"{key}", Cancellation)));
        Assert.Equal(keys, sums.Order());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task When_its_topic_is_removed_and_created_again_it_begins_again(bool remote)
    {
        var topic = clients.Of(remote).Topic($"again-{remote}");
        await using var counts = await topic.JoinAsync<Counts>(cancellationToken: Cancellation);
        for (var count = 1; count <= 5; count++)
        {
            Assert.Equal(count, await counts.SubmitAsync(new Counted("a", 1), Cancellation));
        }

        Assert.True(await topic.RemoveAsync(Cancellation));
        await Until.TrueAsync("it has begun again", () => counts.Offset == 0);
        Assert.Equal(1, await counts.SubmitAsync(new Counted("a", 1), Cancellation));
        await counts.SyncAsync(Cancellation);
        Assert.Equal(1, counts.Read(state => state.All["a"]));
    }

    [Fact]
    public async Task Once_closed_it_says_so()
    {
        var counts = await clients.Embedded.Topic("closed").JoinAsync<Counts>(cancellationToken: Cancellation);
        await counts.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => counts.SubmitAsync(new Counted("a", 1), Cancellation));
        await clients.Embedded.Topic("closed").PublishAsync("x", cancellationToken: Cancellation);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => counts.SyncAsync(Cancellation));
    }

    [Fact]
    public async Task A_topic_whose_beginning_is_gone_without_a_checkpoint_is_refused_with_the_reason()
    {
        var topic = clients.Embedded.Topic("trimmed");
        await topic.CreateAsync(new TopicLimits(MaxMessages: 1), Cancellation);
        await topic.PublishAsync([new("1"u8.ToArray()), new("2"u8.ToArray())], cancellationToken: Cancellation);
        var refused = await Assert.ThrowsAsync<OrdoRefusedException>(() =>
            topic.JoinAsync<Counts>(cancellationToken: Cancellation)
        );
        Assert.Contains("OnlyCovered", refused.Message, StringComparison.Ordinal);
    }

    private sealed record Counted(string Name, int By);

    private sealed class Counts : IReplicated<Counted, int>
    {
        public Dictionary<string, int> All { get; init; } = [];

        public int Apply(Counted command)
        {
            All[command.Name] = All.GetValueOrDefault(command.Name) + command.By;
            return command.By < 0 ? throw new ArgumentException("No negative counts.") : All[command.Name];
        }
    }
}
