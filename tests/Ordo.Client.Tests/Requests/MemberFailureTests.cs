using Grpc.Core;
using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Requests;

/// <summary>
/// When members fail, each request is applied at most once, and the client distinguishes "unavailable" from "outcome
/// unknown".
/// </summary>
public sealed class MemberFailureTests
{
    [Theory]
    [InlineData(NextIdRequestHandling.ApplyAndDisconnect)]
    [InlineData(NextIdRequestHandling.ApplyAndReplyOutcomeUnknown)]
    [InlineData(NextIdRequestHandling.ApplyWithoutReply)]
    [InlineData(NextIdRequestHandling.ReplyUnavailable)]
    [InlineData(NextIdRequestHandling.Drop)]
    internal async Task Unresolved_requests_are_retried_and_applied_once(NextIdRequestHandling behavior)
    {
        await using var harness = await ClientHarness.StartAsync(members: 2, options =>
            options.StallTimeout = ClientHarness.ShortStallTimeout
        );
        var failures = 0;
        foreach (var member in harness.FakeMembers)
        {
            member.NextIdHandlingSelector = item =>
                item.RequestNumber % 7 == 3 && Interlocked.Increment(ref failures) <= 10
                    ? behavior
                    : NextIdRequestHandling.Apply;
        }

        var orders = harness.Client.GetSequence("orders");
        var calls = Enumerable.Range(0, 300).Select(_ => orders.NextUnmergedAsync()).ToList();
        if (behavior is NextIdRequestHandling.ApplyWithoutReply or NextIdRequestHandling.Drop)
        {
            await Wait.UntilTrueAsync(() => harness.PendingWriteCount == 10);
            harness.Clock.Advance(ClientHarness.ShortStallTimeout + ClientHarness.TickInterval);
        }

        Assert.Equal(
            Enumerable.Range(1, 300).Select(id => (long)id),
            (await harness.Client.SkipBackoffsAsync(Task.WhenAll(calls))).Order()
        );
        Assert.Equal(300, harness.Cluster.GetIssuedIdCount("orders"));
    }

    [Fact]
    public async Task Backup_fails_over_from_a_hung_member()
    {
        await using var harness = await ClientHarness.StartAsync(members: 2, options =>
            options.StallTimeout = ClientHarness.ShortStallTimeout
        );
        var attempts = 0;
        foreach (var member in harness.FakeMembers)
        {
            member.BeforeBackupHook = () =>
                Interlocked.Increment(ref attempts) == 1 ? new TaskCompletionSource().Task : Task.CompletedTask;
        }

        using var backup = new MemoryStream();
        var call = harness.Client.Admin.BackupAsync(backup, cancellationToken: TestContext.Current.CancellationToken);
        await Wait.UntilTrueAsync(() => Volatile.Read(ref attempts) == 1);
        await harness.Clock.AdvanceToTimerAsync(ClientHarness.ShortStallTimeout);
        await harness.Client.SkipBackoffsAsync(call);
        Assert.Equal("backup"u8.ToArray(), backup.ToArray());
    }

    [Fact]
    public async Task Learner_is_not_discovered()
    {
        await using var harness = await ClientHarness.StartAsync(members: 3, options => options.Endpoints.RemoveAt(2));
        harness.FakeMembers[2].IsLearner = true;

        await harness.Client.GetClusterAsync(TestContext.Current.CancellationToken);

        Assert.Equal(2, harness.Client.ConnectionManager.GetKnownAddresses().Count);
    }

    [Fact]
    public async Task Fails_over_to_a_discovered_member()
    {
        await using var harness = await ClientHarness.StartAsync(members: 3, options => options.Endpoints.RemoveAt(2));
        var orders = harness.Client.GetSequence("orders");
        Assert.Equal(1, await orders.NextAsync());
        await harness.FakeMembers[0].StopAsync();
        await harness.FakeMembers[1].StopAsync();
        Assert.Equal(2, await harness.Client.SkipBackoffsAsync(orders.NextAsync()));
        Assert.Equal(1, harness.FakeMembers[2].TotalAcceptedConnectionCount);
    }

    [Fact]
    public async Task Calls_fail_as_unavailable_when_no_member_is_reachable()
    {
        await using var harness = await ClientHarness.StartAsync();
        await harness.FakeMembers[0].StopAsync();
        var call = harness.Client.GetSequence("orders").NextAsync().AsTask();
        await harness.Client.WaitForReconnectBackoffAsync();
        harness.Clock.Advance(ClientHarness.LongTimeout);
        var failure = await Assert.ThrowsAsync<OrdoUnavailableException>(() => call);
        Assert.Contains(harness.FakeMembers[0].Address, failure.Message, StringComparison.Ordinal);
        var read = harness.Client.GetClusterAsync(TestContext.Current.CancellationToken);
        await Assert.ThrowsAsync<OrdoUnavailableException>(() =>
            harness.Clock.AdvanceUntilAsync(read, ClientHarness.LongTimeout)
        );
    }

    [Fact]
    public async Task Sent_request_that_times_out_has_an_unknown_outcome()
    {
        await using var harness = await ClientHarness.StartAsync();
        harness.FakeMembers[0].NextIdHandlingSelector = _ => NextIdRequestHandling.ApplyWithoutReply;
        var call = harness.Client.GetSequence("orders").NextAsync().AsTask();
        await Wait.UntilTrueAsync(() => harness.Cluster.GetIssuedIdCount("orders") == 1);
        harness.Clock.Advance(ClientHarness.LongTimeout);
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => call);
        Assert.Equal(1, harness.Cluster.GetIssuedIdCount("orders"));
    }

    [Fact]
    public async Task Request_fails_as_unavailable_if_every_attempt_was_unavailable()
    {
        var (random, clock, rejections) = (new ThreadSafeRandom(1), new TestClock(), 0);
        await using var member = await FakeMember.StartAsync(new FakeCluster());
        await using var client = ClientHarness.CreateClient(
            ClientHarness.CreateClientOptions(members: member),
            random,
            clock
        );
        member.NextIdHandlingSelector = _ => NextIdRequestHandling.ReplyUnavailable;

        // The client calls NextDouble to choose its backoff delay after a rejection. Advancing the clock in this
        // callback makes the deadline pass while no attempt is in flight.
        random.OnNextDouble = () =>
            clock.AdvanceWithoutFiringTimers(
                Interlocked.Increment(ref rejections) == 2 ? ClientHarness.LongTimeout : TimeSpan.Zero
            );
        await Assert.ThrowsAsync<OrdoUnavailableException>(() =>
            client.SkipBackoffsAsync(client.GetSequence("orders").NextAsync())
        );
        Assert.Equal(0, member.Cluster.GetIssuedIdCount("orders"));
    }

    [Fact]
    public async Task Invalid_publication_is_rejected_without_a_retry()
    {
        await using var harness = await ClientHarness.StartAsync();
        var member = harness.FakeMembers[0];
        member.NextIdHandlingSelector = _ => NextIdRequestHandling.Drop;
        member.NextIdReplyOverride = item => FakeCluster.CreateErrorReply(item, OrdoErrorCode.Invalid);

        var rejected = await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
            await harness
                .Client.GetTopic("news")
                .PublishAsync("hello", cancellationToken: TestContext.Current.CancellationToken)
        );
        Assert.Equal(OrdoErrorCode.Invalid, rejected.ErrorCode);
        Assert.Single(member.RequestCountsPerReceivedFrame);
    }

    [Fact]
    public async Task Expired_session_is_replaced()
    {
        await using var harness = await ClientHarness.StartAsync();
        var orders = harness.Client.GetSequence("orders");
        Assert.Equal(1, await orders.NextAsync());
        harness.Cluster.EndAllSessions();
        var calls = Enumerable.Range(0, 50).Select(_ => orders.NextAsync().AsTask()).ToList();
        Assert.Equal(Enumerable.Range(2, 50).Select(id => (long)id), (await Task.WhenAll(calls)).Order());
    }

    [Fact]
    public async Task In_flight_request_has_unknown_outcome_when_its_session_expires()
    {
        await using var harness = await ClientHarness.StartAsync(members: 2);
        var orders = harness.Client.GetSequence("orders");
        Assert.Equal(1, await orders.NextAsync());
        foreach (var member in harness.FakeMembers)
        {
            member.NextIdHandlingSelector = _ => NextIdRequestHandling.ApplyAndDisconnect;
            member.OnNextIdRequestReceived = _ =>
            {
                harness.Cluster.EndAllSessions();
                foreach (var clusterMember in harness.FakeMembers)
                {
                    clusterMember.NextIdHandlingSelector = _ => NextIdRequestHandling.Apply;
                }
            };
        }

        var call = orders.NextAsync().AsTask();
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => harness.Client.SkipBackoffsAsync(call));
        Assert.Equal(3, await orders.NextAsync().AsTask());
    }

    [Fact]
    public async Task Reads_and_writes_are_retried_after_transport_errors()
    {
        await using var harness = await ClientHarness.StartAsync(members: 2);
        var orders = harness.Client.GetSequence("orders");
        var failures = 0;
        foreach (var member in harness.FakeMembers)
        {
            member.UnaryCallErrorSelector = method =>
                method is "CreateSequence" or "UpdateSequence" or "DeleteSequence" or "GetSequence"
                && Interlocked.Increment(ref failures) % 2 == 1
                    ? new RpcException(new Status(StatusCode.Unavailable, "Broken by the test."))
                    : null;
        }

        var created = await harness.Client.SkipBackoffsAsync(orders.CreateAsync(new() { Start = 10, Step = 5 }));
        Assert.Equal((10, 5, 5), (created.Start, created.Step, created.LastId));
        Assert.Equal(new IdRange(10, 15, 5), await orders.NextRangeAsync(2));
        Assert.Equal(15, (await harness.Client.SkipBackoffsAsync(orders.GetAsync()))!.LastId);
        var updated = await harness.Client.SkipBackoffsAsync(
            orders.UpdateAsync(new SequenceUpdate { KeyRetention = TimeSpan.FromDays(30) })
        );
        Assert.Equal(TimeSpan.FromDays(30), updated.KeyRetention);
        Assert.True(await harness.Client.SkipBackoffsAsync(orders.DeleteAsync()));
        Assert.False(await harness.Client.SkipBackoffsAsync(orders.DeleteAsync()));
        Assert.Null(await harness.Client.SkipBackoffsAsync(orders.GetAsync()));
    }

    [Fact]
    public async Task Fails_over_when_all_calls_to_a_member_are_unavailable()
    {
        await using var harness = await ClientHarness.StartAsync(members: 3);
        var orders = harness.Client.GetSequence("orders");
        Assert.Equal(1, await orders.NextAsync());
        var member = harness.FakeMembers.Single(candidate => candidate.OpenStreamCount == 1);
        member.UnaryCallErrorSelector = method =>
            method == "GetCluster" ? null : FakeCluster.CreateRpcException(OrdoErrorCode.Unavailable);
        member.NextIdHandlingSelector = _ => NextIdRequestHandling.ReplyUnavailable;
        Assert.Equal(1, (await harness.Client.SkipBackoffsAsync(orders.GetAsync()))!.LastId);
        Assert.Equal(2, await harness.Client.SkipBackoffsAsync(orders.NextAsync()));
        await harness.Client.SkipBackoffsAsync(orders.DeleteAsync());
    }

    [Fact]
    public async Task Fails_over_when_stream_requests_are_unavailable()
    {
        await using var harness = await ClientHarness.StartAsync(members: 2);
        var orders = harness.Client.GetSequence("orders");
        Assert.Equal(1, await orders.NextAsync());
        harness.FakeMembers.Single(candidate => candidate.OpenStreamCount == 1).NextIdHandlingSelector = _ =>
            NextIdRequestHandling.ReplyUnavailable;
        Assert.Equal(2, await harness.Client.SkipBackoffsAsync(orders.NextAsync()));
    }

    [Fact]
    public async Task Write_is_retried_in_a_new_session_after_expiry()
    {
        await using var harness = await ClientHarness.StartAsync();
        var orders = harness.Client.GetSequence("orders");
        await orders.CreateAsync();
        harness.Cluster.EndAllSessions();
        Assert.True(await orders.DeleteAsync());
    }
}
