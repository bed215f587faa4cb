using Ordo.Systems.Labs.Chord.Core.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.Core.Registry;

/// <summary>
/// Tests that the registry generates the same node IDs as registries that use Python's <c>randint</c>.
/// </summary>
public sealed class NodeIdGeneratorTests
{
    [Fact]
    public void Mersenne_Twister_matches_the_known_output_for_seed_zero()
    {
        var generator = new MersenneTwister(0);
        uint[] expected =
        [
            0xd82c07cd,
            0x629f6fbe,
            0xc2094cac,
            0xe3e70682,
            0x6baa9455,
            0x0a5d2f34,
            0x42485e3a,
            0xf728b4fa,
        ];
        Assert.Equal(expected, expected.Select(_ => generator.Next()));
    }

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
    public void IDs_match_the_spec(int bits, int[] expected)
    {
        var generator = new NodeIdGenerator(bits);
        Assert.Equal(expected, expected.Select(_ => generator.Next()));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(31)]
    public void IDs_are_in_range_for_the_smallest_and_largest_ring(int bits)
    {
        var generator = new NodeIdGenerator(bits);
        var generatedIds = Enumerable.Range(0, 1000).Select(_ => generator.Next()).ToList();
        Assert.All(generatedIds, id => Assert.InRange((long)id, 0, (1L << bits) - 1));
        Assert.True(generatedIds.Max() >= (1L << bits) / 2);
        Assert.True(generatedIds.Min() < (1L << bits) / 2);
    }

    [Fact]
    public void Generator_resumes_from_a_saved_position()
    {
        var generator = new NodeIdGenerator(5);
        for (var i = 0; i < 1000; i++)
        {
            generator.Next();
        }

        var restored = NodeIdGenerator.FromPosition(5, generator.RandomDrawCount);
        Assert.Equal(generator.RandomDrawCount, restored.RandomDrawCount);
        Assert.Equal(
            Enumerable.Range(0, 100).Select(_ => generator.Next()).ToList(),
            Enumerable.Range(0, 100).Select(_ => restored.Next()).ToList()
        );
    }

    [Theory]
    [InlineData(0)]
    [InlineData(32)]
    public void Rejects_bit_counts_outside_1_to_31(int bits) =>
        Assert.Throws<ArgumentOutOfRangeException>(() => new NodeIdGenerator(bits));
}
