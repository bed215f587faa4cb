using System.Diagnostics;
using Ordo.Client;
using Ordo.Protocol;

namespace Ordo.Server.Tests.ClientContract;

/// <summary>Tests message headers and the trace context that they carry.</summary>
[Kind(TestKind.RealTime)]
public sealed class HeaderContractTests(ClientContractFixture clients) : IClassFixture<ClientContractFixture>
{
    private static CancellationToken TestToken => TestContext.Current.CancellationToken;

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Keyed_retry_can_have_another_trace_but_no_other_headers(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"keyed-{transport}");
        using var original = new Activity("original") { TraceStateString = "a=b" }.Start();
        await topic.PublishAsync(WithHeader("é"), "key", cancellationToken: TestToken);
        original.Stop();
        using var retry = new Activity("retry").Start();

        Assert.Equal(1, await topic.PublishAsync(WithHeader("é"), "key", cancellationToken: TestToken));

        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
            await topic.PublishAsync(WithHeader("other"), "key", cancellationToken: TestToken)
        );
        Assert.Equal(OrdoErrorCode.KeyReused, rejection.ErrorCode);
        var message = await topic.WatchAsync(1, cancellationToken: TestToken).FirstAsync(TestToken);
        Assert.Equal(
            ("é", original.TraceId, "a=b"),
            (message.Headers["H"], message.TraceContext.TraceId, message.TraceContext.TraceState)
        );
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Trace_context_is_omitted_if_a_batch_has_no_space_for_it(Transport transport)
    {
        const int FullBytes = ProtocolLimits.MaxBatchBytes / 1000;
        var topic = clients.GetClient(transport).GetTopic($"batch-{transport}");
        using var activity = new Activity("publish").Start();
        var traceBytes = ClientLimits.GetHeadersSize(TraceHeaders.Capture());

        Assert.Equal(activity.TraceId, (await PublishBatchAsync(FullBytes - traceBytes)).TraceContext.TraceId);
        Assert.Empty((await PublishBatchAsync(FullBytes)).Headers);

        async Task<TopicMessage> PublishBatchAsync(long messageBytes)
        {
            var batch = Enumerable.Repeat(new NewMessage(new byte[messageBytes]), 1000).ToList();
            var offsets = await topic.PublishAsync(batch, cancellationToken: TestToken);
            return await topic.WatchAsync(offsets.Last, cancellationToken: TestToken).FirstAsync(TestToken);
        }
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Largest_message_with_the_largest_headers_survives_tracing_and_replay(Transport transport)
    {
        var topic = clients.GetClient(transport).GetTopic($"largest-{transport}");
        var value = new string('x', ProtocolLimits.MaxHeadersBytes - 33);
        using var activity = new Activity("publish").Start();
        await Assert.ThrowsAsync<ArgumentException>(async () =>
            await topic.PublishAsync(WithHeader(value + "x"), cancellationToken: TestToken)
        );
        await topic.PublishAsync(WithHeader(value) with { Data = new byte[1_000_000] }, cancellationToken: TestToken);
        var consumer = topic.GetConsumer("c");
        var message = Assert.Single(await consumer.FailAtMessageAsync(1));

        await consumer.DeadLetterAsync(message.AckId!, "dead", 1, new string('é', 100_000), TestToken);
        await consumer.ReplayAsync(cancellationToken: TestToken);

        var replayed = Assert.Single(await consumer.FailAtMessageAsync(1));
        Assert.Equal(value, Assert.Single(replayed.Headers).Value);
    }

    private static NewMessage WithHeader(string value) =>
        new("a"u8.ToArray()) { Headers = new Dictionary<string, string> { ["H"] = value } };
}
