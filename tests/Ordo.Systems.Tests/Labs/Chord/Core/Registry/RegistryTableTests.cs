using Ordo.Systems.Labs.Chord.Core.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.Core.Registry;

/// <summary>Tests the neighbors and finger tables that the registry computes.</summary>
public sealed class RegistryTableTests
{
    [Fact]
    public void Six_nodes_get_the_IDs_and_neighbors_of_the_reference_session()
    {
        var (generator, table, actual) = (
            new NodeIdGenerator(5),
            RegistryTable.CreateEmpty(5),
            new List<(int, int, int)>()
        );
        for (var i = 0; i < 6; i++)
        {
            table = table.WithNode(generator, $"127.0.0.1:{5001 + i}", out var node);
            actual.Add((node.Id, table.GetSuccessor(node).Id, table.GetPredecessor(node).Id));
        }

        Assert.Equal([(24, 24, 24), (26, 24, 24), (2, 24, 26), (16, 24, 2), (31, 2, 26), (25, 26, 24)], actual);
        Assert.Equal([24, 26, 2, 16, 31, 25], table.Nodes.Select(node => node.Id));
    }

    [Fact]
    public void Ten_nodes_get_the_expected_IDs() =>
        Assert.Equal(
            [24, 26, 2, 16, 31, 25, 19, 30, 22, 13],
            CreateTableWithNodes(5, 10).Nodes.Select(node => node.Id)
        );

    [Theory]
    [InlineData(5, 24, new[] { 26, 31, 2, 16 })]
    [InlineData(6, 24, new[] { 25, 26, 31, 2, 16 })]
    [InlineData(1, 24, new[] { 24 })]
    [InlineData(2, 24, new[] { 26, 24 })]
    [InlineData(2, 26, new[] { 24 })]
    [InlineData(5, 31, new[] { 2, 16 })]
    public void Fingers_are_ordered_and_distinct(int nodeCount, int id, int[] expected)
    {
        var table = CreateTableWithNodes(5, nodeCount);
        Assert.Equal(expected, table.GetFingers(table.Find(id)!).Select(node => node.Id));
    }

    [Fact]
    public void Predecessor_wraps_around_zero()
    {
        var table = CreateTableWithNodes(5, 5);
        Assert.Equal(31, table.GetPredecessor(table.Find(2)!).Id);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(10)]
    public void Ring_accepts_exactly_one_node_per_ID(int bits)
    {
        var table = CreateTableWithNodes(bits, 1 << bits);
        Assert.True(table.IsFull);
        Assert.Equal(Enumerable.Range(0, 1 << bits), table.Nodes.Select(node => node.Id).Order());
        Assert.Throws<InvalidOperationException>(() => table.WithNode(new NodeIdGenerator(bits), "late:1", out _));
    }

    [Fact]
    public void Fingers_and_neighbors_match_a_linear_search()
    {
        var random = new Random(TestSeed.Get());
        var (bits, generator) = (7, new NodeIdGenerator(7));
        var table = RegistryTable.CreateEmpty(bits);
        for (var step = 0; step < 400; step++)
        {
            table =
                table.IsFull || (table.Nodes.Count > 1 && random.Next(3) == 0)
                    ? table.WithoutNode(table.Nodes[random.Next(table.Nodes.Count)].Id)!
                    : table.WithNode(generator, $"h:{step + 1}", out _);
            var node = table.Nodes[random.Next(table.Nodes.Count)];
            Assert.Equal(FindNearestNodeByLinearScan(table, node.Id + 1, +1), table.GetSuccessor(node));
            Assert.Equal(FindNearestNodeByLinearScan(table, node.Id - 1, -1), table.GetPredecessor(node));
            var fingers = Enumerable
                .Range(0, bits)
                .Select(i => FindNearestNodeByLinearScan(table, node.Id + (1 << i), +1))
                .Distinct();
            Assert.Equal(fingers, table.GetFingers(node));
        }
    }

    [Fact]
    public void Freed_ID_is_not_reused_immediately()
    {
        var generator = new NodeIdGenerator(5);
        var table = RegistryTable.CreateEmpty(5).WithNode(generator, "a:1", out var first);
        table = table.WithoutNode(first.Id)!.WithNode(generator, "b:1", out var second);
        Assert.Equal((24, 26), (first.Id, second.Id));
    }

    [Fact]
    public void Each_change_increments_the_version_and_leaves_the_old_table_unchanged()
    {
        var before = CreateTableWithNodes(5, 3);
        var after = before.WithoutNode(26)!;
        Assert.Equal((3ul, 4ul), (before.Version, after.Version));
        Assert.NotNull(before.Find(26));
        Assert.Null(after.Find(26));
        Assert.Null(after.WithoutNode(26));
        Assert.Null(after.Find(-1));
    }

    internal static RegistryTable CreateTableWithNodes(int bits, int nodeCount)
    {
        var (generator, table) = (new NodeIdGenerator(bits), RegistryTable.CreateEmpty(bits));
        for (var i = 0; i < nodeCount; i++)
        {
            table = table.WithNode(generator, $"127.0.0.1:{5001 + i}", out _);
        }

        return table;
    }

    private static RegisteredNode FindNearestNodeByLinearScan(RegistryTable table, int id, int direction)
    {
        var size = 1 << table.IdBits;
        while (table.Find(((id % size) + size) % size) is null)
        {
            id += direction;
        }

        return table.Find(((id % size) + size) % size)!;
    }
}
