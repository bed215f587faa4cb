using Ordo.Systems.Labs.Chord.Client;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Transport;
using Ordo.Systems.Labs.Chord.V1;
using Ordo.Systems.Labs.Chord.Web;
using NodeRef = Ordo.Systems.Labs.Chord.V1.NodeRef;

namespace Ordo.Systems.Tests.Labs.Chord.Client;

/// <summary>Tests crawling a ring whose nodes report inconsistent or invalid state.</summary>
[Kind(TestKind.RealTime)]
public sealed class RingCrawlerTests
{
    private static CancellationToken CancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Node_with_a_wrong_ID_or_invalid_description_is_unresponsive()
    {
        await using var wrongIdPeer = await StartFakePeerAsync(address => CreateNodeDescription(3, address));
        await using var invalidBitsPeer = await StartFakePeerAsync(address =>
            CreateNodeDescription(4, address) with
            {
                IdBits = 161,
            }
        );
        await using var missingIdPeer = await StartFakePeerAsync(_ => new FakeNodeDescription(null, 0, 160, 0, []));
        await using var first = await StartFakePeerAsync(address =>
            CreateNodeDescription(1, address) with
            {
                Successors =
                [
                    CreateNodeRef(2, $"{wrongIdPeer.Address}"),
                    CreateNodeRef(4, $"{invalidBitsPeer.Address}"),
                    CreateNodeRef(5, $"{missingIdPeer.Address}"),
                ],
            }
        );
        using var crawler = new RingCrawler(first.Address);
        var ring = await crawler.CrawlAsync(CancellationToken);
        Assert.Equal(
            [
                NodeSummary.LiveState,
                NodeSummary.UnresponsiveState,
                NodeSummary.UnresponsiveState,
                NodeSummary.UnresponsiveState,
            ],
            ring.Nodes.Select(node => node.State)
        );
        Assert.All(ring.Nodes.Skip(1), node => Assert.Null(node.KeyCount));
        Assert.Null((await crawler.GetNodeAsync(ring.Nodes[1].Id, CancellationToken))!.KeyCount);
    }

    [Fact]
    public async Task Out_of_range_key_counts_are_clamped()
    {
        await using var hugeCountPeer = await StartFakePeerAsync(address =>
            CreateNodeDescription(1, address) with
            {
                KeyCount = long.MaxValue,
            }
        );
        await using var negativeCountPeer = await StartFakePeerAsync(address =>
            CreateNodeDescription(1, address) with
            {
                KeyCount = -1,
            }
        );
        using var hugeCountCrawler = new RingCrawler(hugeCountPeer.Address);
        using var negativeCountCrawler = new RingCrawler(negativeCountPeer.Address);
        Assert.Equal(1L << 40, Assert.Single((await hugeCountCrawler.CrawlAsync(CancellationToken)).Nodes).KeyCount);
        Assert.Equal(0, Assert.Single((await negativeCountCrawler.CrawlAsync(CancellationToken)).Nodes).KeyCount);
    }

    [Fact]
    public async Task Duplicate_ID_shows_the_live_node_and_reports_both_addresses()
    {
        var unusedAddress = FreeAddress.Allocate();
        await using var second = await StartFakePeerAsync(address => CreateNodeDescription(2, address));
        await using var first = await StartFakePeerAsync(address =>
            CreateNodeDescription(1, address) with
            {
                Successors = [CreateNodeRef(2, $"{unusedAddress}"), CreateNodeRef(2, $"{second.Address}")],
            }
        );
        using var crawler = new RingCrawler(first.Address);
        var ring = await crawler.GetRingAsync(CancellationToken);
        Assert.Equal([$"{first.Address}", $"{second.Address}"], ring.Nodes.Select(node => node.Address));
        Assert.Contains(
            $"is claimed by {second.Address} and by {unusedAddress}.",
            ring.Error,
            StringComparison.Ordinal
        );
    }

    private static FakeNodeDescription CreateNodeDescription(int id, string address) =>
        new(CreateNodeRef(id, address), 1, 160, 0, []);

    private static NodeRef CreateNodeRef(int id, string address) =>
        new() { Id = RingMessageCodec.ToWire(RingId.FromNumber(id)), Address = address };

    private static Task<FakePeer> StartFakePeerAsync(Func<string, FakeNodeDescription> describe) =>
        new FakePeer { DescribeHandler = address => describe(address).ToProtobuf() }.StartAsync();

    /// <summary>The state that a fake node reports.</summary>
    private sealed record FakeNodeDescription(
        NodeRef? Self,
        long KeyCount,
        int IdBits,
        long ReplicatedKeyCount,
        NodeRef[] Successors
    )
    {
        public NodeDescription ToProtobuf() =>
            new()
            {
                Self = Self,
                Bits = IdBits,
                Hash = "sha1",
                Mode = "ring",
                Replicas = 1,
                KeyCount = KeyCount,
                ReplicaCount = ReplicatedKeyCount,
                Successors = { Successors },
            };
    }
}
