using System.Numerics;
using Ordo.Systems.Labs.Chord.Core;

namespace Ordo.Systems.Tests.Labs.Chord.Core;

/// <summary>
/// Tests modular ID arithmetic for all ring sizes. Also checks that keys hash to the same IDs as in other Chord
/// implementations.
/// </summary>
public sealed class IdSpaceTests
{
    private static readonly IdSpace FiveBitSpace = new(5, KeyHashAlgorithm.Adler32);

    [Theory]
    [InlineData("Kazan", 94241270, 22)]
    [InlineData("some key", 238289694, 30)]
    [InlineData("alpha", 102433287, 7)]
    [InlineData("key1", 67240315, 27)]
    [InlineData("a", 6422626, 2)]
    [InlineData("", 1, 1)]
    public void Adler32_key_IDs_match_the_spec(string key, uint checksum, int id)
    {
        Assert.Equal(checksum, Adler32.Compute(System.Text.Encoding.UTF8.GetBytes(key)));
        Assert.Equal(id, FiveBitSpace.ToInt32(FiveBitSpace.HashKey(key)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    [InlineData(31)]
    [InlineData(33)]
    [InlineData(159)]
    [InlineData(160)]
    public void Arithmetic_wraps_around_for_every_ring_size(int bits)
    {
        var space = new IdSpace(bits, KeyHashAlgorithm.Sha1);
        var size = BigInteger.One << bits;
        foreach (var number in new[] { 0, 1, size / 2, size - 1 })
        {
            var id = space.NumberToId(number);
            Assert.Equal(number % size, space.IdToNumber(id));
            for (var finger = 0; finger < bits; finger++)
            {
                Assert.Equal(
                    (number + (BigInteger.One << finger)) % size,
                    space.IdToNumber(space.GetFingerStart(id, finger))
                );
            }

            Assert.True(RingId.TryParse(id.ToString(), out var parsed));
            Assert.Equal(id, parsed);
        }
    }

    [Fact]
    public void Range_excludes_its_start_and_includes_its_end()
    {
        for (var from = 0; from < 32; from++)
        {
            for (var to = 0; to < 32; to++)
            {
                var expected = new HashSet<int>();
                var id = from;
                do
                {
                    id = (id + 1) % 32;
                    expected.Add(id);
                } while (id != to);
                Assert.Equal(
                    expected.Order(),
                    Enumerable
                        .Range(0, 32)
                        .Where(candidate =>
                            FiveBitSpace
                                .NumberToId(candidate)
                                .IsInRange(FiveBitSpace.NumberToId(from), FiveBitSpace.NumberToId(to))
                        )
                );
            }
        }
    }

    [Fact]
    public void Key_ID_in_the_SHA1_space_is_the_SHA1_hash()
    {
        Assert.Equal("a9993e364706816aba3e25717850c26c9cd0d89d", IdSpace.FullWidthSha1.HashKey("abc").ToString());
        Assert.Equal("a9993e36", IdSpace.FullWidthSha1.FormatId(IdSpace.FullWidthSha1.HashKey("abc")));
        Assert.Equal(0xa9993e36 >> 1, (uint)IdSpace.FullWidthSha1.ToInt32(IdSpace.FullWidthSha1.HashKey("abc")));
    }
}
