using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Connections;

/// <summary>A client never returns IDs from two different clusters.</summary>
public sealed class ClusterMismatchTests
{
    [Fact]
    public async Task Rejects_endpoints_of_two_clusters_before_issuing_an_ID()
    {
        var (cluster, otherCluster) = (new FakeCluster(), new FakeCluster());
        await using var member = await FakeMember.StartAsync(cluster);
        await using var foreignMember = await FakeMember.StartAsync(otherCluster);

        // After a restore, both clusters can list the same addresses.
        cluster.Members.Add(foreignMember);
        otherCluster.Members.Add(member);
        await using var client = ClientHarness.CreateClient(
            ClientHarness.CreateClientOptions(members: [member, foreignMember])
        );
        var rejected = await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
            await client.GetSequence("orders").NextAsync()
        );
        Assert.Equal(OrdoErrorCode.ClusterMismatch, rejected.ErrorCode);
        Assert.Contains(member.Address, rejected.Message, StringComparison.Ordinal);
        Assert.Contains(foreignMember.Address, rejected.Message, StringComparison.Ordinal);
        Assert.Equal(
            OrdoErrorCode.ClusterMismatch,
            (
                await Assert.ThrowsAsync<OrdoRejectedException>(() =>
                    client.GetClusterAsync(TestContext.Current.CancellationToken)
                )
            ).ErrorCode
        );
        Assert.Equal((0, 0), (cluster.GetIssuedIdCount("orders"), otherCluster.GetIssuedIdCount("orders")));
    }

    [Fact]
    public async Task Configured_cluster_ID_skips_members_of_other_clusters()
    {
        var (cluster, otherCluster) = (new FakeCluster(), new FakeCluster());
        await using var member = await FakeMember.StartAsync(cluster);
        await using var foreignMember = await FakeMember.StartAsync(otherCluster);
        await using var client = ClientHarness.CreateClient(
            CreateOptionsWithClusterId(cluster.ClusterId, foreignMember, member)
        );
        Assert.Equal(1, await client.GetSequence("orders").NextAsync());
        Assert.Equal(0, otherCluster.GetIssuedIdCount("orders"));
    }

    [Fact]
    public async Task Rejects_a_member_that_restarts_in_another_cluster()
    {
        var (cluster, otherCluster) = (new FakeCluster(), new FakeCluster());
        await using var member = await FakeMember.StartAsync(cluster);
        await using var client = ClientHarness.CreateClient(ClientHarness.CreateClientOptions(members: member));
        Assert.Equal(1, await client.GetSequence("orders").NextAsync());
        await member.StopAsync();
        await using var foreignMember = await FakeMember.StartAsync(otherCluster, port: member.Port);
        await Wait.UntilTrueAsync(() => client.ConnectionManager.CurrentConnection is null);
        var rejected = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            client.SkipBackoffsAsync(client.GetSequence("orders").NextAsync())
        );
        Assert.Equal(OrdoErrorCode.ClusterMismatch, rejected.ErrorCode);
        Assert.Equal(0, otherCluster.GetIssuedIdCount("orders"));
    }

    [Fact]
    public async Task Does_not_use_another_cluster_behind_a_proxy_that_drops_the_cluster_ID()
    {
        await using var harness = await ClientHarness.StartAsync();
        harness.Cluster.ClusterId = Guid.NewGuid();
        harness.FakeMembers[0].IgnoresClusterId = true;

        Assert.Null(await harness.Client.ConnectionManager.TryGetOrCreateConnectionAsync());

        harness.Cluster.ClusterId = harness.Client.Settings.ClusterId!.Value;
        Assert.Equal(1, await harness.Client.SkipBackoffsAsync(harness.Client.GetSequence("orders").NextAsync()));
    }

    [Fact]
    public async Task Accepts_two_endpoints_for_the_same_member()
    {
        await using var member = await FakeMember.StartAsync(new FakeCluster());
        await using var client = ClientHarness.CreateClient(
            new OrdoClientOptions
            {
                Endpoints = [$"localhost:{member.Port}", member.Address],
                Timeout = ClientHarness.LongTimeout,
            }
        );
        Assert.Equal(1, await client.GetSequence("orders").NextAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Rejects_another_cluster_behind_the_same_connection(bool useSessions)
    {
        await using var harness = await ClientHarness.StartAsync(configure: options =>
        {
            options.ClusterId = null;
            options.UseSessions = useSessions;
        });
        var orders = harness.Client.GetSequence("orders");
        Assert.Null(await orders.GetAsync());

        // A proxy keeps the client's connection open while its backend changes.
        harness.Cluster.ClusterId = Guid.NewGuid();

        var rejected = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            harness.Client.SkipBackoffsAsync(orders.NextAsync())
        );
        Assert.Equal(OrdoErrorCode.ClusterMismatch, rejected.ErrorCode);
    }

    [Fact]
    public async Task In_flight_request_has_unknown_outcome_when_all_members_mismatch()
    {
        var (cluster, otherCluster) = (new FakeCluster(), new FakeCluster());
        await using var member = await FakeMember.StartAsync(cluster);
        await using var client = ClientHarness.CreateClient(ClientHarness.CreateClientOptions(members: member));
        var received = new TaskCompletionSource();
        member.NextIdHandlingSelector = _ => NextIdRequestHandling.ApplyWithoutReply;
        member.OnNextIdRequestReceived = _ => received.TrySetResult();
        var call = client.GetSequence("orders").NextAsync().AsTask();
        await received.Task;
        await member.StopAsync();
        await using var foreignMember = await FakeMember.StartAsync(otherCluster, port: member.Port);
        var exception = await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => client.SkipBackoffsAsync(call));
        var cause = Assert.IsType<OrdoRejectedException>(exception.InnerException);
        Assert.Equal(OrdoErrorCode.ClusterMismatch, cause.ErrorCode);
        Assert.Equal((1, 0), (cluster.GetIssuedIdCount("orders"), otherCluster.GetIssuedIdCount("orders")));
    }

    [Fact]
    public async Task Uninitialized_cluster_is_described_without_an_ID()
    {
        var cluster = new FakeCluster { IsInitialized = false };
        await using var member = await FakeMember.StartAsync(cluster);
        await using var client = ClientHarness.CreateClient(ClientHarness.CreateClientOptions(members: member));
        Assert.Null((await client.GetClusterAsync(TestContext.Current.CancellationToken)).Id);
        cluster.IsInitialized = true;
        Assert.Equal(1, await client.SkipBackoffsAsync(client.GetSequence("orders").NextAsync()));
        Assert.Equal(cluster.ClusterId, (await client.GetClusterAsync(TestContext.Current.CancellationToken)).Id);
    }

    [Fact]
    public async Task Unresponsive_endpoint_does_not_block_the_first_ID()
    {
        await using var member = await FakeMember.StartAsync(new FakeCluster());
        await using var unresponsive = await FakeMember.StartAsync(new FakeCluster());
        unresponsive.BeforeUnaryCallHook = _ => new TaskCompletionSource().Task;
        var clock = new TestClock();
        var checkTimeout = TimeSpan.FromMilliseconds(250);
        var options = ClientHarness.CreateClientOptions(member, unresponsive);
        var settings = ClientHarness.CreateSettings(options, new AlwaysPickFirstMemberRandom(), clock);
        await using var client = new OrdoClient(settings with { ClusterIdCheckTimeout = checkTimeout });

        var call = client.GetSequence("orders").NextAsync().AsTask();
        await clock.AdvanceToTimerAsync(checkTimeout);
        Assert.Equal(1, await call);
    }

    private static OrdoClientOptions CreateOptionsWithClusterId(Guid clusterId, params ReadOnlySpan<FakeMember> members)
    {
        var options = ClientHarness.CreateClientOptions(members);
        options.ClusterId = clusterId;
        return options;
    }

    /// <summary>Makes the member selector always choose the first available member.</summary>
    private sealed class AlwaysPickFirstMemberRandom : Random
    {
        public override int Next(int maxValue) => 1;
    }
}
