using Grpc.Core;
using Ordo.Client.Tests.Fakes;
using Ordo.Protocol.V1;

namespace Ordo.Client.Tests.Requests;

/// <summary>The client never reports that a request had no effect if it may have been applied.</summary>
public sealed class OutcomeUnknownTests
{
    [Theory]
    [InlineData(OrdoErrorCode.QuotaExceeded)]
    [InlineData(OrdoErrorCode.ResponseQuotaExceeded)]
    public async Task Quota_error_on_a_retry_does_not_reject_an_applied_request(OrdoErrorCode code)
    {
        await using var harness = await ClientHarness.StartAsync();
        var member = harness.FakeMembers[0];
        var attempts = 0;
        member.NextIdHandlingSelector = _ =>
            Interlocked.Increment(ref attempts) switch
            {
                1 => NextIdRequestHandling.ApplyAndDisconnect,
                2 => NextIdRequestHandling.Drop,
                _ => NextIdRequestHandling.Apply,
            };
        member.NextIdReplyOverride = item =>
            Volatile.Read(ref attempts) == 2 ? FakeCluster.CreateErrorReply(item, code) : null;
        var id = await harness.Client.SkipBackoffsAsync(harness.Client.GetSequence("orders").NextAsync());
        Assert.Equal((1, 1), (id, harness.Cluster.GetIssuedIdCount("orders")));
    }

    [Fact]
    public async Task Quota_error_on_the_first_attempt_is_a_rejection()
    {
        await using var harness = await ClientHarness.StartAsync();
        harness.FakeMembers[0].NextIdHandlingSelector = _ => NextIdRequestHandling.Drop;
        harness.FakeMembers[0].NextIdReplyOverride = item =>
            FakeCluster.CreateErrorReply(item, OrdoErrorCode.QuotaExceeded);
        var rejected = await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
            await harness.Client.GetSequence("orders").NextAsync()
        );
        Assert.Equal(OrdoErrorCode.QuotaExceeded, rejected.ErrorCode);
    }

    [Theory]
    [InlineData(StatusCode.ResourceExhausted)]
    [InlineData(StatusCode.FailedPrecondition)]
    [InlineData(StatusCode.NotFound)]
    [InlineData(StatusCode.InvalidArgument)]
    internal async Task Status_without_an_Ordo_error_code_is_retried(StatusCode code)
    {
        await using var harness = await ClientHarness.StartAsync();
        var member = harness.FakeMembers[0];
        var calls = 0;
        var items = 0;
        member.UnaryCallErrorSelector = method =>
            method is "CreateSequence" or "GetSequence" && Interlocked.Increment(ref calls) % 2 == 1
                ? new RpcException(new Status(code, "Said on the way."))
                : null;
        member.NextIdReplyOverride = item =>
            Interlocked.Increment(ref items) == 1
                ? new ResponseItem
                {
                    RequestNumber = item.RequestNumber,
                    Problem = new Problem { Detail = "Said on the way." },
                }
                : null;
        var orders = harness.Client.GetSequence("orders");
        Assert.Equal(9, (await harness.Client.SkipBackoffsAsync(orders.CreateAsync(new() { Start = 10 }))).LastId);
        Assert.Equal(10, await harness.Client.SkipBackoffsAsync(orders.NextAsync()));
        Assert.Equal(10, (await harness.Client.SkipBackoffsAsync(orders.GetAsync()))!.LastId);
    }

    [Theory]
    [InlineData(OrdoErrorCode.QuotaExceeded)]
    [InlineData(OrdoErrorCode.Invalid)]
    [InlineData(OrdoErrorCode.NodeAccessDenied)]
    [InlineData(null)]
    internal async Task In_doubt_write_has_unknown_outcome_if_only_its_retry_is_rejected(OrdoErrorCode? code)
    {
        var rejection = code is null
            ? new RpcException(new Status(StatusCode.Unimplemented, "There is no method CreateSequence."))
            : FakeCluster.CreateRpcException(code.Value);
        await using var harness = await ClientHarness.StartAsync();
        var calls = 0;
        harness.FakeMembers[0].UnaryCallErrorSelector = method =>
            method != "CreateSequence" ? null
            : Interlocked.Increment(ref calls) == 1
                ? new RpcException(new Status(StatusCode.Unavailable, "Broken by the test."))
            : rejection;
        var call = harness.Client.GetSequence("orders").CreateAsync();
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => harness.Client.SkipBackoffsAsync(call));
    }

    [Fact]
    public async Task In_doubt_write_is_rejected_by_its_stored_response()
    {
        await using var harness = await ClientHarness.StartAsync();
        var calls = 0;
        harness.FakeMembers[0].UnaryCallErrorSelector = method =>
            method != "CreateSequence" ? null
            : Interlocked.Increment(ref calls) == 1
                ? new RpcException(new Status(StatusCode.Unavailable, "Broken by the test."))
            : FakeCluster.CreateRpcException(OrdoErrorCode.ConfigurationMismatch);
        var call = harness.Client.GetSequence("orders").CreateAsync();
        Assert.Equal(
            OrdoErrorCode.ConfigurationMismatch,
            (await Assert.ThrowsAsync<OrdoRejectedException>(() => harness.Client.SkipBackoffsAsync(call))).ErrorCode
        );
    }

    [Fact]
    public async Task In_doubt_write_has_unknown_outcome_after_a_cluster_mismatch()
    {
        var (cluster, otherCluster) = (new FakeCluster(), new FakeCluster());
        await using var member = await FakeMember.StartAsync(cluster);
        await using var client = ClientHarness.CreateClient(ClientHarness.CreateClientOptions(members: member));
        var received = new TaskCompletionSource();
        member.OnUnaryCallReceived = method =>
        {
            if (method == "CreateSequence")
            {
                received.TrySetResult();
            }
        };
        member.BeforeUnaryCallHook = method =>
            method == "CreateSequence" ? new TaskCompletionSource().Task : Task.CompletedTask;
        var call = client.GetSequence("orders").CreateAsync();
        await received.Task.WaitAsync(Eventually.DefaultTimeout);
        await member.StopAsync();
        await using var foreignMember = await FakeMember.StartAsync(otherCluster, port: member.Port);
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => client.SkipBackoffsAsync(call));
    }

    [Fact]
    public async Task Timeout_of_a_write_includes_its_time_in_the_queue()
    {
        await using var harness = await ClientHarness.StartAsync();
        var creates = 0;
        harness.FakeMembers[0].OnUnaryCallReceived = method =>
            Interlocked.Add(ref creates, method == "CreateSequence" ? 1 : 0);
        harness.FakeMembers[0].BeforeUnaryCallHook = method =>
            method == "CreateSequence" ? new TaskCompletionSource().Task : Task.CompletedTask;
        var calls = Enumerable.Range(0, 12).Select(_ => harness.Client.GetSequence("orders").CreateAsync()).ToList();
        await Wait.UntilTrueAsync(() => Volatile.Read(ref creates) == 1);
        harness.Clock.Advance(ClientHarness.LongTimeout);

        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => calls[0]);
        foreach (var queued in calls.Skip(1))
        {
            await Assert.ThrowsAsync<OrdoUnavailableException>(() => queued);
        }

        Assert.Equal(1, Volatile.Read(ref creates));
    }
}
