using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Tests.Labs.Chord;

/// <summary>Tests the IDs of nodes and keys, and the routing between them.</summary>
public sealed class RingTests
{
    [Fact]
    public void Mersenne_Twister_matches_the_published_reference_output()
    {
        // The seed and the expected values come from mt19937ar.out, the reference output of the Mersenne Twister. The
        // test compares the first five numbers and the thousandth.
        var generator = new MersenneTwister(0x123, 0x234, 0x345, 0x456);
        var numbers = Enumerable.Range(0, 1000).Select(_ => generator.Next()).ToList();
        Assert.Equal([1067595299, 955945823, 477289528, 4107218783, 4228976476], numbers.Take(5));
        Assert.Equal(3460025646, numbers[^1]);
    }

    [Theory]
    [InlineData(3, new[] { 6, 6, 0, 4, 7, 6, 4, 7, 5, 3 })]
    [InlineData(4, new[] { 12, 13, 1, 8, 15, 12, 9, 15, 11, 6 })]
    [InlineData(8, new[] { 197, 215, 20, 132, 248, 207, 155, 244, 183, 111 })]
    [InlineData(10, new[] { 788, 861, 82, 530, 995, 829, 621, 976, 733, 447 })]
    public void Node_IDs_match_those_of_Python(int bits, int[] expected) =>
        Assert.Equal(expected, new IdSpace(bits).DrawNodeIds().Take(expected.Length));

    [Theory]
    [InlineData("Kazan", 22)]
    [InlineData("some key", 30)]
    [InlineData("", 1)]
    public void Key_IDs_match_those_of_zlib(string key, int id) => Assert.Equal(id, new IdSpace(5).GetKeyId(key));

    [Fact]
    public void Nodes_get_the_IDs_of_the_document_and_a_freed_ID_is_not_reused_first()
    {
        var ring = CreateRing(bits: 5, nodeCount: 6);

        var next = ring.Without(ring.Members[0]).With(Address.ForNode(7), incarnation: 7);

        Assert.Equal([24, 26, 2, 16, 31, 25], ring.Members.Select(member => member.Id));
        Assert.Equal(19, next.Members[^1].Id);
    }

    [Theory]
    [InlineData(1, new[] { 24 })]
    [InlineData(5, new[] { 26, 31, 2, 16 })]
    [InlineData(6, new[] { 25, 26, 31, 2, 16 })]
    public void Fingers_are_in_order_and_distinct(int nodeCount, int[] expected)
    {
        var ring = CreateRing(bits: 5, nodeCount);

        Assert.Equal(expected, new FingerTable(ring, ring.Members[0]).Fingers.Select(finger => finger.Id));
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(5, 1)]
    [InlineData(5, 6)]
    [InlineData(5, 32)]
    [InlineData(31, 100)]
    public void Every_lookup_reaches_the_owner_within_one_hop_per_bit(int bits, int nodeCount)
    {
        var ring = CreateRing(bits, nodeCount);
        var tables = ring.Members.ToDictionary(member => member, member => new FingerTable(ring, member));
        foreach (var id in ring.Members.SelectMany(member => new[] { member.Id, ring.Ids.Add(member.Id, 1) }))
        {
            Assert.All(tables.Values, table =>
            {
                for (var hop = 0; hop < bits && !table.Owns(id); hop++)
                {
                    table = tables[table.GetNextHop(id)];
                }

                Assert.Equal(ring.GetOwner(id), table.Self);
            });
        }
    }

    private static Ring CreateRing(int bits, int nodeCount) =>
        Enumerable
            .Range(1, nodeCount)
            .Aggregate(new Ring(new IdSpace(bits), []), (ring, number) => ring.With(Address.ForNode(number), number));
}
