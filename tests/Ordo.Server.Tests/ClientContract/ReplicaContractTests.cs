using System.Reflection;
using System.Runtime.CompilerServices;
using Ordo.Client;
using Ordo.Server.Tests.Topics;

namespace Ordo.Server.Tests.ClientContract;

/// <summary>
/// Tests that all replicas of a topic reach the same state, including after failed messages and restarts.
/// </summary>
[Kind(TestKind.RealTime)]
public sealed class ReplicaContractTests(ClientContractFixture clients) : IClassFixture<ClientContractFixture>
{
    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Submit_returns_the_result_of_applying_the_command_locally(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"counts-{transport}");
        await using var replica = await topic.JoinAsync<CounterState>(cancellationToken: TestCancellationToken);
        await using var otherReplica = await clients
            .GetOtherClient(transport)
            .GetTopic(topic.Name)
            .JoinAsync<CounterState>(cancellationToken: TestCancellationToken);
        var totals = await Task.WhenAll(
            Enumerable
                .Range(0, 50)
                .Select(index =>
                    (index % 2 == 0 ? replica : otherReplica).SubmitAsync(
                        new IncrementCommand("a", 1),
                        TestCancellationToken
                    )
                )
        );
        Assert.Equal(Enumerable.Range(1, 50), totals.Order());
        await replica.SyncAsync(TestCancellationToken);
        await otherReplica.SyncAsync(TestCancellationToken);
        Assert.Equal(
            (50, 50),
            (replica.Read(state => state.Counters["a"]), otherReplica.Read(state => state.Counters["a"]))
        );
        await Assert.ThrowsAsync<ArgumentException>(() => replica.Read(async _ => await Task.Yield()));
    }

    [Fact]
    public async Task Commands_have_a_plain_content_type()
    {
        var topic = clients.GetClient(Transport.Network).GetTopic("plain");
        await using var replica = await topic.JoinAsync<CounterState>(cancellationToken: TestCancellationToken);
        await replica.SubmitAsync(new IncrementCommand("a", 1), TestCancellationToken);
        await replica.SubmitAsync(new IncrementCommand("a", 1), "key", TestCancellationToken);

        var page = await topic.ReadAsync(cancellationToken: TestCancellationToken);
        Assert.Equal(["application/json", "application/json"], page.Messages.Select(message => message.ContentType));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Sync_waits_until_a_lagging_replica_has_applied_acknowledged_commands(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"lagging-{transport}");
        var laggingTopic = DispatchProxy.Create<ITopic, LaggingTopic>();
        var lag = (LaggingTopic)laggingTopic;
        lag.Inner = topic;
        await using var writer = await topic.JoinAsync<CounterState>(cancellationToken: TestCancellationToken);
        await using var replica = await laggingTopic.JoinAsync<CounterState>(cancellationToken: TestCancellationToken);
        await writer.SubmitAsync(new IncrementCommand("a", 1), TestCancellationToken);
        lag.Info = await topic.GetAsync(cancellationToken: TestCancellationToken);

        var sync = replica.SyncAsync(TestCancellationToken);

        Assert.False(sync.IsCompleted);
        Assert.Equal(0, replica.AppliedOffset);
        lag.Released.SetResult();
        await sync;
        Assert.Equal(1, replica.Read(state => state.Counters["a"]));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Skipped_command_ends_the_wait_of_its_submitter(Transport transport)
    {
        var topic = DispatchProxy.Create<ITopic, SkippingTopic>();
        ((SkippingTopic)topic).Inner = clients.GetClient(transport).GetTopic($"skipped-{transport}");
        await using var replica = await topic.JoinAsync<CounterState>(cancellationToken: TestCancellationToken);
        var exception = await Assert.ThrowsAsync<OrdoResultExpiredException>(() =>
            replica.SubmitAsync(new IncrementCommand("a", 1), TestCancellationToken)
        );
        Assert.Equal(1, exception.Offset);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Invalid_checkpoint_interval_is_rejected(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"invalid-interval-{transport}");
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            topic.JoinAsync<CounterState>(new ReplicaOptions { CheckpointInterval = 0 }, TestCancellationToken)
        );
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Late_replica_starts_from_the_latest_checkpoint(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"late-{transport}");
        var options = new ReplicaOptions { CheckpointInterval = 10 };
        await using var first = await topic.JoinAsync<CounterState>(options, TestCancellationToken);
        for (var count = 0; count < 100; count++)
        {
            await first.SubmitAsync(new IncrementCommand("a", 1), TestCancellationToken);
        }

        await Eventually.TrueAsync("the messages covered by checkpoints are trimmed", async () =>
            (await topic.GetAsync(cancellationToken: TestCancellationToken))!.FirstOffset > 1
        );
        await using var lateReplica = await topic.JoinAsync<CounterState>(options, TestCancellationToken);
        Assert.Equal(100, lateReplica.Read(state => state.Counters["a"]));
        Assert.Equal(100, lateReplica.AppliedOffset);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task A_command_that_cannot_be_applied_stops_every_replica_until_it_is_skipped(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"stops-{transport}");
        await using var replica = await topic.JoinAsync<CounterState>(cancellationToken: TestCancellationToken);
        Assert.Equal(5, await replica.SubmitAsync(new IncrementCommand("a", 5), TestCancellationToken));
        var exception = await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() =>
            replica.SubmitAsync(new IncrementCommand("a", -1), TestCancellationToken)
        );
        Assert.Contains("is stuck at offset 2: No negative counts.", exception.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            replica.SubmitAsync(new IncrementCommand("a", 1), TestCancellationToken)
        );
        await using var otherReplica = await topic.JoinAsync<CounterState>(cancellationToken: TestCancellationToken);
        await Eventually.TrueAsync("both replicas are at offset 1", () =>
            replica.AppliedOffset == 1 && otherReplica.AppliedOffset == 1
        );
        // The command changed the state before it threw. The replica must have discarded that change.
        Assert.Equal(5, otherReplica.Read(state => state.Counters["a"]));

        await topic.SkipAsync(2, TestCancellationToken);
        await Eventually.TrueAsync("both replicas reach offset 2", () =>
            replica.AppliedOffset == 2 && otherReplica.AppliedOffset == 2
        );
        Assert.Equal(6, await otherReplica.SubmitAsync(new IncrementCommand("a", 1), TestCancellationToken));
        await replica.SyncAsync(TestCancellationToken);
        Assert.Equal(6, replica.Read(state => state.Counters["a"]));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Command_with_an_unknown_field_is_reported_as_an_error(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"versions-{transport}");
        await using var replica = await topic.JoinAsync<CounterState>(cancellationToken: TestCancellationToken);
        await topic.PublishAsync("""{"name":"a","by":1,"reason":"new"}""", cancellationToken: TestCancellationToken);
        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() => replica.SyncAsync(TestCancellationToken));
        Assert.Equal(OrdoErrorCode.Invalid, rejection.ErrorCode);
        Assert.Contains("reason", rejection.Message, StringComparison.Ordinal);

        // A new replica must not start with the state before that command, as if nothing were wrong.
        await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            topic.JoinAsync<CounterState>(cancellationToken: TestCancellationToken)
        );
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Get_only_properties_and_private_fields_survive_trimming(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"private-{transport}");
        var options = new ReplicaOptions { CheckpointInterval = 5 };
        await using var first = await topic.JoinAsync<Tally>(options, TestCancellationToken);
        await Task.WhenAll(Enumerable.Range(1, 50).Select(number => first.SubmitAsync(number, TestCancellationToken)));
        await Eventually.TrueAsync("messages are trimmed", async () =>
            (await topic.GetAsync(cancellationToken: TestCancellationToken))!.FirstOffset > 1
        );

        await using var lateReplica = await topic.JoinAsync<Tally>(options, TestCancellationToken);
        Assert.Equal((50, 1275), lateReplica.Read(state => (state.Values.Count, state.Sum)));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task A_serializer_that_loses_state_never_causes_trimming(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"lossy-{transport}");
        var options = new ReplicaOptions { CheckpointInterval = 2 };
        await using var tally = await topic.JoinAsync(new Tally.LossySerializer(), options, TestCancellationToken);
        for (var number = 1; number <= 20; number++)
        {
            await tally.SubmitAsync(number, TestCancellationToken);
        }

        var topicInfo = await topic.GetAsync(cancellationToken: TestCancellationToken);
        Assert.Equal((1, null), (topicInfo!.FirstOffset, topicInfo.CheckpointOffset));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Idempotency_key_applies_a_command_once_across_replicas(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"keyed-{transport}");
        var options = new ReplicaOptions { CheckpointInterval = 3, MaxStoredResults = 2 };
        await using var first = await topic.JoinAsync<Tally>(options, TestCancellationToken);
        var results = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(_ => first.SubmitAsync(7, "a", TestCancellationToken))
        );
        Assert.Equal([7, 7, 7], results);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => first.SubmitAsync(1, TestCancellationToken)));
        await Eventually.TrueAsync("the command is trimmed", async () =>
            (await topic.GetAsync(cancellationToken: TestCancellationToken))!.FirstOffset > 1
        );

        await using var lateReplica = await clients
            .GetOtherClient(transport)
            .GetTopic(topic.Name)
            .JoinAsync<Tally>(options, TestCancellationToken);
        Assert.Equal(7, await lateReplica.SubmitAsync(7, "a", TestCancellationToken));
        var reused = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            lateReplica.SubmitAsync(8, "a", TestCancellationToken)
        );
        Assert.Equal(OrdoErrorCode.KeyReused, reused.ErrorCode);

        await lateReplica.SubmitAsync(1, "b", TestCancellationToken);
        await lateReplica.SubmitAsync(1, "c", TestCancellationToken);
        var expired = await Assert.ThrowsAsync<OrdoResultExpiredException>(() =>
            lateReplica.SubmitAsync(7, "a", TestCancellationToken)
        );
        Assert.Equal((1, 29), (expired.Offset, lateReplica.Read(state => state.Sum)));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task First_submission_gets_its_result_despite_concurrent_eviction(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"evicted-{transport}");
        await using var tally = await topic.JoinAsync<Tally>(
            new ReplicaOptions { MaxStoredResults = 1 },
            TestCancellationToken
        );
        var keys = Enumerable.Range(1, 50).ToList();
        var sums = await Task.WhenAll(keys.Select(key => tally.SubmitAsync(1, $"{key}", TestCancellationToken)));
        Assert.Equal(keys, sums.Order());
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Replica_resets_when_its_topic_is_removed_and_recreated(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"again-{transport}");
        await using var replica = await topic.JoinAsync<CounterState>(cancellationToken: TestCancellationToken);
        for (var count = 1; count <= 5; count++)
        {
            Assert.Equal(count, await replica.SubmitAsync(new IncrementCommand("a", 1), TestCancellationToken));
        }

        Assert.True(await topic.DeleteAsync(TestCancellationToken));
        await Eventually.TrueAsync("the replica has reset its state", () => replica.AppliedOffset == 0);
        Assert.Equal(1, await replica.SubmitAsync(new IncrementCommand("a", 1), TestCancellationToken));
        await replica.SyncAsync(TestCancellationToken);
        Assert.Equal(1, replica.Read(state => state.Counters["a"]));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Disposed_replica_throws_ObjectDisposedException(Transport transport)
    {
        var replica = await clients
            .GetClient(transport)
            .GetTopic($"closed-{transport}")
            .JoinAsync<CounterState>(cancellationToken: TestCancellationToken);
        await replica.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() =>
            replica.SubmitAsync(new IncrementCommand("a", 1), TestCancellationToken)
        );
        await clients
            .GetClient(transport)
            .GetTopic($"closed-{transport}")
            .PublishAsync("x", cancellationToken: TestCancellationToken);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => replica.SyncAsync(TestCancellationToken));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Join_is_rejected_for_a_topic_that_trims_without_a_checkpoint(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"trimmed-{transport}");
        await topic.CreateAsync(
            new TopicOptions { Retention = new TopicRetention { MaxMessages = 1 } },
            TestCancellationToken
        );
        await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            topic.JoinAsync<CounterState>(cancellationToken: TestCancellationToken)
        );

        await topic.PublishAsync(
            [new("1"u8.ToArray()), new("2"u8.ToArray())],
            cancellationToken: TestCancellationToken
        );
        await topic.UpdateAsync(new() { Retention = new() { RequireCheckpoint = true } }, TestCancellationToken);
        var exception = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            topic.JoinAsync<CounterState>(cancellationToken: TestCancellationToken)
        );
        Assert.Contains("RequireCheckpoint", exception.Message, StringComparison.Ordinal);
    }

    private sealed record IncrementCommand(string Name, int By);

    private sealed class CounterState : IReplicatedState<IncrementCommand, int>
    {
        public Dictionary<string, int> Counters { get; init; } = [];

        public int Apply(IncrementCommand command)
        {
            Counters[command.Name] = Counters.GetValueOrDefault(command.Name) + command.By;
            return command.By < 0 ? throw new ArgumentException("No negative counts.") : Counters[command.Name];
        }
    }

    /// <summary>
    /// Wraps a topic and marks every message that it returns as skipped. Replicas do not apply skipped messages.
    /// </summary>
    public class SkippingTopic : DispatchProxy
    {
        public ITopic? Inner { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            var result = targetMethod?.Invoke(Inner, args);
            return result is IAsyncEnumerable<TopicMessage> messages
                ? messages.Select(message => message with { Skipped = true })
                : result;
        }
    }

    /// <summary>Wraps a topic and withholds its messages until the test releases them.</summary>
    public class LaggingTopic : DispatchProxy
    {
        public ITopic? Inner { get; set; }

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>If set, it is returned synchronously, so that only the messages can delay a caller.</summary>
        public TopicInfo? Info { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (targetMethod?.Name == nameof(ITopic.GetAsync) && Info is not null)
            {
                Assert.Equal(ReadLevel.Linearizable, args?[0]);
                return Task.FromResult<TopicInfo?>(Info);
            }

            var result = targetMethod?.Invoke(Inner, args);
            return result is IAsyncEnumerable<TopicMessage> messages
                ? WithholdAsync(messages, args!.OfType<CancellationToken>().Single())
                : result;
        }

        private async IAsyncEnumerable<TopicMessage> WithholdAsync(
            IAsyncEnumerable<TopicMessage> messages,
            [EnumeratorCancellation] CancellationToken cancellationToken
        )
        {
            await foreach (var message in messages.WithCancellation(cancellationToken))
            {
                await Released.Task.WaitAsync(cancellationToken);
                yield return message;
            }
        }
    }
}
