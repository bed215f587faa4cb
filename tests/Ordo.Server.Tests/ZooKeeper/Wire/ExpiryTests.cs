using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Wire;

/// <summary>Tests what happens as time passes. Ordo gets a member of its own, whose clock the tests advance.</summary>
public abstract class ExpiryTests(Task<int> port) : WireTest(port)
{
    [Collection(nameof(ExpiryTests))]
    public sealed class OnOrdo(WireServers servers)
        : ExpiryTests(servers.GetOrdoPortAsync()),
            IClassFixture<WireServers>
    {
        [Fact]
        public async Task Client_that_never_reads_does_not_block_others_and_is_disconnected()
        {
            await Client.SucceedsAsync(SetData(Root, new byte[1_000_000]));
            await using var stream = await ZkConnection.OpenStreamAsync(Port, cancellationToken: TestCancellationToken);
            var reads = Enumerable.Range(1, 500).SelectMany(xid => Jute.Frame(xid, OpCode.GetData, Root, true));
            byte[] requests = [.. new ConnectRequest { TimeoutMs = 4_000 }.ToFrame(), .. reads];
            await stream.WriteAsync(requests, TestCancellationToken);

            await Eventually.TrueAsync("the server to disconnect the client", async () =>
            {
                await Client.SucceedsAsync(Create(Node), Delete(Node));
                AdvanceClock();
                var ping = Jute.Frame(-2, OpCode.Ping);
                return await Record.ExceptionAsync(() => stream.WriteAsync(ping, TestCancellationToken).AsTask())
                    is IOException;
            });
        }

        [Fact]
        public async Task Write_changes_the_modification_time_but_not_the_creation_time()
        {
            var created = await Client.GetStatAsync(Root);
            servers.OrdoClock.Advance(TimeSpan.FromSeconds(1));
            var changed = (await Client.SucceedsAsync(SetData(Root, [1]))).Stat;
            Assert.Equal((created.Ctime, created.Ctime + 1000), (changed.Ctime, changed.Mtime));
        }

        protected override void AdvanceClock() => servers.OrdoClock.Advance(TestClockExtensions.LongStep);
    }

    [Part(TestPart.ThirdParty)]
    [Kind(TestKind.RealTime)]
    public sealed class OnZooKeeper(WireServers servers) : ExpiryTests(servers.GetZooKeeperPortAsync());

    [Fact]
    public async Task Sweep_removes_an_emptied_container_but_not_an_unused_one()
    {
        await Client.SucceedsAsync(
            Create(Sibling, mode: CreateMode.Container),
            Create(Node, mode: CreateMode.Container)
        );

        await Client.SucceedsAsync(Create(Child), Exists(Node, watch: true), Delete(Child));

        await WaitUntilDeletedAsync(Node);
        Assert.Equal([$"Deleted {Node}"], await Client.ReceiveEventsAsync());
        await Client.SucceedsAsync(Exists(Sibling));
    }

    [Fact]
    public async Task Sweep_removes_a_TTL_node_once_it_is_expired_and_has_no_children()
    {
        await Client.SucceedsAsync(
            Create($"{Root}/fresh", mode: CreateMode.Ttl, ttlMs: 3_600_000),
            Multi(Create(Node, mode: CreateMode.Ttl, ttlMs: 1), Create(Child)),
            Create(Sibling, mode: CreateMode.Ttl, ttlMs: 1)
        );

        await WaitUntilDeletedAsync(Sibling);
        await Client.SucceedsAsync(Exists(Node), Delete(Child));
        await WaitUntilDeletedAsync(Node);

        Assert.Equal(["fresh"], (await Client.SucceedsAsync(GetChildren(Root))).Names);
    }

    [Fact]
    public async Task Silent_session_expires_and_loses_its_ephemeral_nodes()
    {
        var owner = await ConnectAsync();
        await owner.SucceedsAsync(Create(Node, mode: CreateMode.Ephemeral));
        await Client.SucceedsAsync(Exists(Node, watch: true));

        // The timeout is shortened only now, so that the session cannot expire during the setup.
        var silent = await ConnectAsync(owner.ResumeRequest with { TimeoutMs = 4_000 }, ping: false);

        await WaitUntilDeletedAsync(Node);
        Assert.Equal($"Deleted {Node}", $"{await Client.Events.ReadAsync(TestCancellationToken)}");
        await silent.ClosesAsync();
        await AssertReportedAsExpiredAsync(owner.ResumeRequest);
    }

    /// <summary>Does nothing for a server that runs in real time.</summary>
    protected virtual void AdvanceClock() { }

    private Task WaitUntilDeletedAsync(string path) => Eventually.TrueAsync($"the deletion of {path}", async () =>
        {
            AdvanceClock();
            return (await Client.SendAsync(Exists(path))).Error == ZkError.NoNode;
        });
}
