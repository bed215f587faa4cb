using Ordo.Client.Connections;
using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Connections;

public sealed class LeaderFollowingTests
{
    private static readonly TimeSpan LongestLeaderCheckInterval = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task Busy_client_follows_each_new_leader_without_resending_or_leaking_connections()
    {
        await using var harness = await ClientHarness.StartAsync(members: 3);
        long requestedIdCount = 0;
        foreach (var member in harness.FakeMembers)
        {
            member.OnNextIdRequestReceived = item =>
                Interlocked.Add(ref requestedIdCount, Math.Max(item.Next.Count, 1));
        }

        foreach (var leaderId in new[] { 1, 2, 3, 1, 2 })
        {
            await MoveLeaderAsync(harness, leaderId);
        }

        Assert.Equal(harness.Cluster.GetIssuedIdCount("orders"), requestedIdCount);
        await Wait.UntilTrueAsync(() => harness.FakeMembers.All(member => member.OpenConnectionCount == 1));
        await harness.Client.DisposeAsync();
        await Wait.UntilTrueAsync(() => harness.FakeMembers.All(member => member.OpenConnectionCount == 0));
    }

    [Fact]
    public async Task Call_in_flight_completes_at_the_previous_member()
    {
        await using var harness = await ClientHarness.StartAsync(members: 2);
        await MoveLeaderAsync(harness, leaderId: 1);
        var (received, mayReply) = (new TaskCompletionSource(), new TaskCompletionSource());
        harness.FakeMembers[0].BeforeUnaryCallHook = method =>
            method == "GetSequence" && received.TrySetResult() ? mayReply.Task : Task.CompletedTask;
        var read = harness.Client.GetSequence("orders").GetAsync();
        await Wait.UntilTrueAsync(() => received.Task.IsCompleted);

        await MoveLeaderAsync(harness, leaderId: 2);
        var lastId = await harness.Client.GetSequence("orders").NextAsync();
        mayReply.SetResult();

        Assert.Equal(lastId, (await read)!.LastId);
    }

    [Fact]
    public async Task Client_leaves_a_stopped_leader_and_returns_after_its_restart()
    {
        await using var harness = await ClientHarness.StartAsync(members: 2);
        await MoveLeaderAsync(harness, leaderId: 1);
        await MoveLeaderAsync(harness, leaderId: 2);

        await harness.FakeMembers[1].StopAsync();
        await WriteUntilServedByAsync(harness, harness.FakeMembers[0]);
        await harness.FakeMembers[1].StartGrpcServerAsync();
        await WriteUntilServedByAsync(harness, harness.FakeMembers[1]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_does_not_move_to_the_leader_of_another_cluster(bool proxyDropsClusterId)
    {
        await using var harness = await ClientHarness.StartAsync(members: 2);
        await MoveLeaderAsync(harness, leaderId: 2);
        await harness.FakeMembers[0].StopAsync();
        await using var foreign = await FakeMember.StartAsync(new FakeCluster(), port: harness.FakeMembers[0].Port);
        foreign.IgnoresClusterId = proxyDropsClusterId;
        harness.Cluster.LeaderId = 1;

        // A second connection shows that the client has rejected the first.
        await WriteUntilAsync(harness, () => foreign is { TotalAcceptedConnectionCount: > 0, OpenConnectionCount: 0 });
        await WriteUntilAsync(harness, () => foreign.TotalAcceptedConnectionCount >= 2);
        Assert.Empty(foreign.RequestCountsPerReceivedFrame);
    }

    [Fact]
    public async Task Client_stays_at_its_only_endpoint()
    {
        await using var harness = await ClientHarness.StartAsync(members: 2, options => options.Endpoints.RemoveAt(0));
        var frames = harness.FakeMembers[1].RequestCountsPerReceivedFrame;

        await WriteUntilAsync(harness, () => frames.Count > 5 * LeaderFollower.FramesPerLeaderCheck);
        Assert.Equal(0, harness.FakeMembers[0].TotalAcceptedConnectionCount);
    }

    [Fact]
    public async Task Client_leaves_a_silent_member_once_the_cluster_has_and_resends_only_what_is_safe()
    {
        await using var harness = await ClientHarness.StartAsync(members: 2);
        await MoveLeaderAsync(harness, leaderId: 1);
        var (silent, other) = (harness.FakeMembers[0], harness.FakeMembers[1]);
        var orders = harness.Client.GetSequence("orders");
        var issuedCount = harness.Cluster.GetIssuedIdCount("orders");
        var thawed = new TaskCompletionSource();
        silent.NextIdHandlingSelector = _ => NextIdRequestHandling.ApplyWithoutReply;
        silent.BeforeUnaryCallHook = _ => thawed.Task;
        var callsAtOther = new System.Collections.Concurrent.ConcurrentQueue<string>();
        other.OnUnaryCallReceived = callsAtOther.Enqueue;
        var next = orders.NextAsync().AsTask();
        var creation = harness.Client.GetSequence("other").CreateAsync();
        var read = orders.GetAsync();
        var removal = harness.Client.Admin.RemoveMemberAsync(3);
        await Wait.UntilTrueAsync(() => silent.ActiveUnaryCallCount >= 3);

        // While the cluster still counts on the member, its silence may only be a slow link.
        harness.Clock.Advance(harness.Client.Settings.MinSilence);
        var step = TimeSpan.FromMilliseconds(100);
        await harness.Clock.AdvanceUntilAsync(Wait.UntilTrueAsync(() => callsAtOther.Count >= 2), step);
        Assert.All(callsAtOther, method => Assert.Equal("GetCluster", method));

        (harness.Cluster.LeaderId, harness.Cluster.StaleMemberId) = (2, 1);
        await harness.Clock.AdvanceUntilAsync(Task.WhenAll(next, creation, read), step);
        Assert.Equal(issuedCount + 1, await next);
        Assert.False(removal.IsCompleted);

        thawed.SetResult();
        await removal;
        Assert.DoesNotContain("RemoveMember", callsAtOther);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Successful_reads_do_not_keep_a_client_at_a_member_that_cannot_write(bool isStreamed)
    {
        await using var harness = await ClientHarness.StartAsync(members: 2);
        await MoveLeaderAsync(harness, leaderId: 1);
        var orders = harness.Client.GetSequence("orders");
        var full = harness.FakeMembers[0];

        // A read succeeds before each failure of the write.
        full.BeforeUnaryCallHook = method => method == "CreateSequence" ? TryReadAsync() : Task.CompletedTask;
        full.UnaryCallErrorSelector = method =>
            method == "CreateSequence" ? FakeCluster.CreateRpcException(OrdoErrorCode.Unavailable) : null;
        full.NextIdHandlingSelector = _ =>
        {
            TryReadAsync().GetAwaiter().GetResult();
            return NextIdRequestHandling.ReplyUnavailable;
        };

        Task write = isStreamed ? orders.NextAsync().AsTask() : harness.Client.GetSequence("other").CreateAsync();
        await harness.Client.SkipBackoffsAsync(write);

        Assert.Equal(2, (await harness.Client.GetClusterAsync()).Responder);

        Task TryReadAsync() => Task.WhenAny(orders.GetAsync());
    }

    private static Task MoveLeaderAsync(ClientHarness harness, int leaderId)
    {
        harness.Cluster.LeaderId = leaderId;
        return WriteUntilServedByAsync(harness, harness.FakeMembers[leaderId - 1]);
    }

    private static Task WriteUntilServedByAsync(ClientHarness harness, FakeMember member)
    {
        var framesBefore = member.RequestCountsPerReceivedFrame.Count;
        return WriteUntilAsync(harness, () => member.RequestCountsPerReceivedFrame.Count > framesBefore);
    }

    private static async Task WriteUntilAsync(ClientHarness harness, Func<bool> isDone)
    {
        harness.Clock.Advance(LongestLeaderCheckInterval);
        var writers = Enumerable.Range(0, 4).Select(_ => WriteAsync());
        await harness.Client.SkipBackoffsAsync(Task.WhenAll(writers));

        async Task WriteAsync()
        {
            while (!isDone())
            {
                await harness.Client.GetSequence("orders").NextAsync();
            }
        }
    }
}
