namespace Ordo.Primitives.Tests;

public sealed class Crc32CTests
{
    [Fact]
    public void Matches_the_standard_test_vectors()
    {
        Assert.Equal(0xE3069283U, Crc32C.Compute("123456789"u8));
        Assert.Equal(0x8A9136AAU, Crc32C.Compute(new byte[32]));
        Assert.Equal(0x62A8AB43U, Crc32C.Compute(Enumerable.Repeat((byte)0xFF, 32).ToArray()));
        Assert.Equal(0x46DD794EU, Crc32C.Compute(Enumerable.Range(0, 32).Select(i => (byte)i).ToArray()));
    }

    [Fact]
    public void Checksum_can_be_computed_incrementally()
    {
        var bytes = Enumerable.Range(0, 100).Select(i => (byte)(i * 7)).ToArray();
        for (var split = 0; split <= bytes.Length; split++)
        {
            Assert.Equal(
                Crc32C.Compute(bytes),
                Crc32C.Compute(bytes.AsSpan(split), Crc32C.Compute(bytes.AsSpan(0, split)))
            );
        }

        Assert.Equal(
            Crc32C.Compute(BitConverter.GetBytes(0x1122334455667788UL), 5),
            Crc32C.Compute(0x1122334455667788UL, 5)
        );
    }
}
