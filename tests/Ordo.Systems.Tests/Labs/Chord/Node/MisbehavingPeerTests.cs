using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Labs.Chord.Protocol;
using Ordo.Systems.Labs.Chord.Services;
using Ordo.Systems.Labs.Chord.Transport;
using Wire = Ordo.Systems.Labs.Chord.V1;

namespace Ordo.Systems.Tests.Labs.Chord.Node;

/// <summary>
/// Tests that a node reports the problem and keeps serving when a peer or registry is silent or sends invalid data.
/// </summary>
[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class MisbehavingPeerTests : IAsyncLifetime
{
    private InProcessRingHarness _ring = null!;

    private static CancellationToken CancellationToken => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() =>
        _ring = await InProcessRingHarness.StartStandaloneAsync(2, new Random(1));

    public ValueTask DisposeAsync() => _ring.DisposeAsync();

    [Fact]
    public async Task Rejects_a_stream_from_a_different_ring()
    {
        foreach (var header in new[] { "5/adler32", "", "160/sha1 " })
        {
            var status = await StreamEnvelopesToFirstNodeAsync(header, []);
            Assert.Equal(
                (
                    StatusCode.FailedPrecondition,
                    "the ring settings differ. The receiving node uses 160/sha1/3 "
                        + "(ID bits/hash algorithm/copies of each key). Start all nodes with the same settings"
                ),
                (status.StatusCode, status.Detail)
            );
        }

        await AssertRingServesRequestsAsync();
    }

    [Fact]
    public async Task Closes_a_stream_with_invalid_messages()
    {
        var unknownNode = new NodeRef(RingId.PowerOfTwo(7), "127.0.0.1:1");
        var self = (await _ring[0].GetVirtualNodeNeighborsAsync())[0].Self;
        var validEnvelope = RingMessageCodec.Encode(new Envelope(unknownNode, self, new Ping(1)));
        Assert.Equal(
            StatusCode.InvalidArgument,
            (await StreamEnvelopesToFirstNodeAsync("160/sha1/3", [validEnvelope, new Wire.Envelope()])).StatusCode
        );
        Assert.Equal(
            StatusCode.InvalidArgument,
            (
                await StreamEnvelopesToFirstNodeAsync(
                    "160/sha1/3",
                    [validEnvelope, new Wire.Envelope(validEnvelope) { To = ByteString.Empty }]
                )
            ).StatusCode
        );
        Assert.Equal(
            StatusCode.InvalidArgument,
            (
                await StreamEnvelopesToFirstNodeAsync(
                    "160/sha1/3",
                    [RingMessageCodec.Encode(new Envelope(self, self, new Ping(1)))]
                )
            ).StatusCode
        );
        var otherSenderEnvelope = RingMessageCodec.Encode(
            new Envelope(unknownNode with { Address = "127.0.0.1:2" }, self, new Ping(1))
        );
        var status = await StreamEnvelopesToFirstNodeAsync("160/sha1/3", [validEnvelope, otherSenderEnvelope]);
        Assert.Equal(
            "invalid sender: 127.0.0.1:1 opened this stream, but the message claims to come from 127.0.0.1:2",
            status.Detail
        );
        await AssertRingServesRequestsAsync();
    }

    [Fact]
    public async Task Survives_random_messages_with_forged_senders()
    {
        var generator = new RandomMessageGenerator(new Random(TestSeed.Get()));
        var (self, other) = (
            (await _ring[0].GetVirtualNodeNeighborsAsync())[0].Self,
            (await _ring[1].GetVirtualNodeNeighborsAsync())[0].Self
        );
        NodeRef[] senders = [other, other with { Id = RingId.Zero }, new NodeRef(self.Id, other.Address)];
        foreach (var sender in senders)
        {
            var envelopes = Enumerable
                .Range(0, 20)
                .SelectMany(_ => RandomMessageGenerator.MessageTypes)
                .Select(messageType =>
                    RingMessageCodec.Encode(new Envelope(sender, self, generator.CreateMessage(messageType)))
                )
                .ToArray();
            Assert.Equal(StatusCode.OK, (await StreamEnvelopesToFirstNodeAsync("160/sha1/3", envelopes)).StatusCode);
        }

        await AssertRingServesRequestsAsync();
        Assert.False(_ring[0].Server.EventLoopExitTask.IsCompleted);
    }

    [Fact]
    public async Task Message_flood_neither_starves_clients_nor_leaks_links()
    {
        // Each request names a sender that does not exist or never reads, so no response can be delivered.
        using var unresponsiveListener = new TcpListener(IPAddress.Loopback, TestPortAllocator.AllocateTcp());
        unresponsiveListener.Start();
        var self = (await _ring[0].GetVirtualNodeNeighborsAsync())[0].Self;
        var floods = Enumerable
            .Range(0, 4)
            .Select(i =>
            {
                var from = new NodeRef(
                    RingId.PowerOfTwo(i),
                    i == 0 ? $"{unresponsiveListener.LocalEndpoint}" : $"127.0.0.1:{i + 2}"
                );
                return StreamEnvelopesToFirstNodeAsync(
                    "160/sha1/3",
                    Enumerable.Repeat(
                        RingMessageCodec.Encode(new Envelope(from, self, new NeighborsRequest(1))),
                        20_000
                    )
                );
            })
            .ToArray();
        await AssertRingServesRequestsAsync();
        Assert.All(await Task.WhenAll(floods), status => Assert.Equal(StatusCode.OK, status.StatusCode));
        await AssertRingServesRequestsAsync();
        await RingWait.UntilAsync(
            () => _ring[0].Server.NodeHost.OpenLinkCount == 1,
            "Links to dead peers stayed open."
        );
        Assert.All(_ring.Nodes, node => Assert.Empty(node.UnexpectedErrorLines));
    }

    [Fact]
    public async Task Unresponsive_peer_does_not_block_the_ring()
    {
        using var unresponsiveListener = new TcpListener(IPAddress.Loopback, TestPortAllocator.AllocateTcp());
        unresponsiveListener.Start();
        await using var registry = await FakeRegistry.StartAsync();
        await using var ring = await InProcessRingHarness.StartWithRegistryAsync(registry.Address, 3);
        string[] keys = [.. Enumerable.Range(0, 32).Select(i => $"key {i}")];
        await ring.SaveKeysAsync(keys, new Random(1));

        // Register an unresponsive node. The next node on the ring must keep serving the keys that it had.
        using var client = new DocumentProtocolClient(registry.Address, RingWait.ConditionTimeout);
        await client.RegisterAsync(
            new HostAndPort("127.0.0.1", ((IPEndPoint)unresponsiveListener.LocalEndpoint).Port),
            CancellationToken
        );
        var requestCount = registry.FingerTableRequestCount;
        await RingWait.UntilAsync(
            () => registry.FingerTableRequestCount > requestCount + 12,
            "The nodes stopped polling the registry."
        );
        await RingWait.UntilAsync(() => AreAllKeysReadableAsync(ring, keys), () => "Keys are unreadable.");
        Assert.All(ring.Nodes, node => Assert.Empty(node.UnexpectedErrorLines));
    }

    [Fact]
    public async Task Ring_recovers_after_the_registry_returns_invalid_tables()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var ring = await InProcessRingHarness.StartWithRegistryAsync(registry.Address, 3);
        string[] keys = [.. Enumerable.Range(0, 32).Select(i => $"key {i}")];
        await ring.SaveKeysAsync(keys, new Random(1));
        var nodes = registry.RegisteredNodes;
        Func<int, pft_output>[] invalidTables =
        [
            id => new pft_output { Predecessor = id, FingerTable = { nodes.Select(node => $"{node}") } },
            id => new pft_output
            {
                Predecessor = 99,
                FingerTable = { nodes.Select(node => $"({node.Id}, {registry.Address})") },
            },
            id => new pft_output
            {
                Predecessor = -1,
                FingerTable =
                {
                    "",
                    "()",
                    "(1)",
                    "(, )",
                    "(8, x",
                    "(8, 127.0.0.1)",
                    "(99999999999, 127.0.0.1:1)",
                    "(32, 127.0.0.1:1)",
                    "(-1, 127.0.0.1:1)",
                    "(3,127.0.0.1:1)",
                },
            },
            id => new pft_output
            {
                Predecessor = 1,
                FingerTable =
                {
                    Enumerable.Range(0, 32).Select(nodeId => $"({nodeId}, {nodes[nodeId % nodes.Count].Address})"),
                },
            },
            id => new pft_output
            {
                Predecessor = 3,
                FingerTable = { Enumerable.Range(0, 32).Select(nodeId => $"({nodeId}, 127.0.0.1:{nodeId + 1})") },
            },
            id => new pft_output(),
            id => throw new RpcException(new Status(StatusCode.ResourceExhausted, "not today")),
        ];
        foreach (var invalidTable in invalidTables)
        {
            registry.FingerTableResponseOverride = invalidTable;
            var requestCount = registry.FingerTableRequestCount;
            await RingWait.UntilAsync(
                () => registry.FingerTableRequestCount >= requestCount + 4,
                "The nodes stopped polling the registry."
            );
        }

        registry.FingerTableResponseOverride = null;
        await RingWait.UntilAsync(
            () =>
                ring.Nodes.TrueForAll(node =>
                    node.ErrorLines.Length > 0
                    && node.ErrorLines[^1].EndsWith("is available again", StringComparison.Ordinal)
                ),
            "Some nodes did not report that the registry recovered."
        );
        await RingWait.UntilAsync(() => AreAllKeysReadableAsync(ring, keys), () => "Keys are unreadable.");
    }

    private static async Task<bool> AreAllKeysReadableAsync(InProcessRingHarness ring, string[] keys)
    {
        foreach (var key in keys)
        {
            foreach (var node in ring.Nodes)
            {
                if ((await node.RingProtocolClient.GetAsync(key, CancellationToken)).Text != $"text of {key}")
                {
                    return false;
                }
            }
        }

        return true;
    }

    private async Task AssertRingServesRequestsAsync()
    {
        await _ring.WaitUntilStableAsync();
        foreach (var node in _ring.Nodes)
        {
            var key = $"{Guid.NewGuid()}";
            Assert.True(
                (await node.RingProtocolClient.PutAsync(key, "text", onlyIfAbsent: true, CancellationToken)).Saved
            );
            Assert.Equal("text", (await _ring[0].RingProtocolClient.GetAsync(key, CancellationToken)).Text);
        }
    }

    private async Task<Status> StreamEnvelopesToFirstNodeAsync(string ringHeader, IEnumerable<Wire.Envelope> envelopes)
    {
        using var channel = new PeerChannel(_ring[0].Address, RingWait.ConditionTimeout);
        var headers = new Metadata { { RingPeerService.RingSettingsHeader, ringHeader } };
        using var call = new Wire.Ring.RingClient(channel.Invoker).SendMessages(
            headers,
            cancellationToken: CancellationToken
        );
        try
        {
            foreach (var envelope in envelopes)
            {
                await call.RequestStream.WriteAsync(new Wire.Batch { Envelopes = { envelope } }, CancellationToken);
            }

            await call.RequestStream.CompleteAsync();
            await call;
            return call.GetStatus();
        }
        catch (RpcException failure)
        {
            return failure.Status;
        }
    }
}
