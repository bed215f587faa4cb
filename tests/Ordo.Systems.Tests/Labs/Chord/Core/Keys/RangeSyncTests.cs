using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Keys;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Simulator.Labs.Chord.World;
using Ordo.Systems.Tests.Labs.Chord.Core.Rings;

namespace Ordo.Systems.Tests.Labs.Chord.Core.Keys;

/// <summary>Tests that two nearly identical replicas find their differences without exchanging all entries.</summary>
public sealed class RangeSyncTests
{
    [Fact]
    public void Syncing_nearly_identical_stores_transfers_only_the_difference()
    {
        var ring = new SimulatedRingHarness(new ChordOptions(IdSpace.FullWidthSha1) { ReplicationFactor = 2 });
        var nodes = StableRingBuilder.Build(ring.World, 2);
        for (var i = 0; i < 10_000; i++)
        {
            var name = new EntryName(IdSpace.FullWidthSha1.HashKey($"key {i}"), $"key {i}");
            var entry = StoreEntry.CreateNextVersion(null, name, "text", (ulong)i + 1, 0);
            foreach (var node in nodes)
            {
                if (node != nodes[i % 2] || i >= 5)
                {
                    node.ChordNode.Store.MergeEntry(entry, default);
                }
            }
        }

        var (digestCount, transferredCount) = (0, 0);
        ring.World.Network.OnMessageSent = envelope =>
        {
            digestCount += envelope.Message switch
            {
                CompareDigestsRequest request => request.Digests.Count,
                CompareDigestsResponse response => response.Differences.Sum(difference =>
                    difference.EntrySummaries?.Count ?? 1
                ),
                _ => 0,
            };
            transferredCount += envelope.Message switch
            {
                StoreEntriesRequest storeRequest => storeRequest.Entries.Count,
                FetchEntriesResponse fetchResponse => fetchResponse.Entries.Count,
                _ => 0,
            };
        };
        ring.World.RunFor(TimeSpan.FromSeconds(1.5));
        Assert.All(nodes, node => Assert.Equal(10_000, node.ChordNode.Store.LiveKeyCount));
        Assert.Equal(5, transferredCount);
        Assert.InRange(digestCount, 1, 2_000);
    }

    [Fact]
    public void Empty_node_receives_all_entries_in_bounded_messages()
    {
        var ring = new SimulatedRingHarness(new ChordOptions(IdSpace.FullWidthSha1) { ReplicationFactor = 2 });
        var node = ring.CreateStableRing(1)[0];
        for (var i = 0; i < 5_000; i++)
        {
            node.ChordNode.Store.MergeEntry(
                StoreEntry.CreateNextVersion(
                    null,
                    new EntryName(IdSpace.FullWidthSha1.HashKey($"{i}"), $"{i}"),
                    new string('x', 1000),
                    (ulong)i + 1,
                    0
                ),
                default
            );
        }

        var largestMessageBytes = 0;
        ring.World.Network.OnMessageSent = envelope =>
            largestMessageBytes = Math.Max(
                largestMessageBytes,
                envelope.Message is StoreEntriesRequest storeRequest
                    ? storeRequest.Entries.Sum(entry => entry.SizeInBytes)
                    : 0
            );
        var joiner = ring.AddNodeAndStartJoin(node);
        ring.RunUntilStable();
        Assert.Equal((5_000, 5_000), (node.ChordNode.Store.LiveKeyCount, joiner.ChordNode.Store.LiveKeyCount));
        Assert.InRange(largestMessageBytes, 1, RangeSync.MaxBytesPerMessage);
    }
}
