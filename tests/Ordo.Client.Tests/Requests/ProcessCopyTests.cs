using System.Collections.Concurrent;
using Ordo.Client.Tests.Fakes;
using Ordo.Protocol.V1;

namespace Ordo.Client.Tests.Requests;

/// <summary>A copy of a process has the same session and request numbers as the original.</summary>
public sealed class ProcessCopyTests
{
    [Fact]
    public async Task Request_moves_to_a_new_session_if_a_copy_has_used_its_number()
    {
        await using var harness = await ClientHarness.StartAsync();
        var orders = harness.Client.GetSequence("orders");
        var sent = new ConcurrentQueue<RequestItem>();
        harness.FakeMembers[0].OnNextIdRequestReceived = sent.Enqueue;
        Assert.Equal(1, await orders.NextAsync());

        // The copy even knows the latest nonce.
        var copy = new RequestItem(sent.Single()) { RequestNumber = 2 };
        Assert.Equal(2, harness.Cluster.ApplyStreamRequest(harness.Client.WriteInvoker.SessionId, 2, copy).Next.First);

        Assert.Equal(3, await orders.NextAsync());
    }

    [Theory]
    [InlineData(OrdoErrorCode.ResponseDiscarded)]
    [InlineData(OrdoErrorCode.OutcomeUnknown, OrdoErrorCode.RequestNumberReused)]
    public async Task Request_that_was_never_executed_is_repeated_in_a_new_session(params OrdoErrorCode[] errors)
    {
        await using var harness = await StartWithErrorsAsync(errors);
        var orders = harness.Client.GetSequence("orders");

        await harness.Client.SkipBackoffsAsync(orders.CreateAsync());
        Assert.Equal(1, await harness.Client.SkipBackoffsAsync(orders.NextAsync()));

        Assert.Equal(3, harness.Cluster.OpenSessionCount);
    }

    [Fact]
    public async Task Outcome_is_unknown_if_a_lost_response_has_been_discarded()
    {
        await using var harness = await StartWithErrorsAsync(
            OrdoErrorCode.OutcomeUnknown,
            OrdoErrorCode.ResponseDiscarded
        );
        var client = harness.Client;
        var orders = client.GetSequence("orders");

        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => client.SkipBackoffsAsync(orders.CreateAsync()));
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => client.SkipBackoffsAsync(orders.NextAsync()));
    }

    /// <summary>The first attempts to create a sequence get these errors, and so do the first for an ID.</summary>
    private static async Task<ClientHarness> StartWithErrorsAsync(params OrdoErrorCode[] errors)
    {
        var harness = await ClientHarness.StartAsync();
        var member = harness.FakeMembers[0];
        var unaryErrors = new ConcurrentQueue<OrdoErrorCode>(errors);
        var streamErrors = new ConcurrentQueue<OrdoErrorCode>(errors);
        member.UnaryCallErrorSelector = method =>
            method == "CreateSequence" && unaryErrors.TryDequeue(out var code)
                ? FakeCluster.CreateRpcException(code)
                : null;
        member.NextIdHandlingSelector = _ =>
            streamErrors.IsEmpty ? NextIdRequestHandling.Apply : NextIdRequestHandling.Drop;
        member.NextIdReplyOverride = item =>
            streamErrors.TryDequeue(out var code) ? FakeCluster.CreateErrorReply(item, code) : null;
        return harness;
    }
}
