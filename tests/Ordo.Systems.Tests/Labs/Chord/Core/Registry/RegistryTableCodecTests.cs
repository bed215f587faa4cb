using Ordo.Systems.Labs.Chord.Core.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.Core.Registry;

/// <summary>Tests that the registry's saved table of nodes is either decoded completely or rejected.</summary>
public sealed class RegistryTableCodecTests
{
    [Theory]
    [InlineData(5, 0)]
    [InlineData(5, 6)]
    [InlineData(31, 100)]
    public void Table_round_trips(int bits, int nodeCount)
    {
        var table = RegistryTableTests.CreateTableWithNodes(bits, nodeCount);
        var decoded = RegistryTableCodec.TryDecode(RegistryTableCodec.Encode(table), out var error);
        Assert.Null(error);
        Assert.NotNull(decoded);
        Assert.Equal(
            (table.IdBits, table.Version, table.IdGeneratorPosition),
            (decoded.IdBits, decoded.Version, decoded.IdGeneratorPosition)
        );
        Assert.Equal(table.Nodes, decoded.Nodes);
    }

    [Fact]
    public void Detects_every_corrupt_byte_and_wrong_length()
    {
        var bytes = RegistryTableCodec.Encode(RegistryTableTests.CreateTableWithNodes(5, 3));
        for (var i = 0; i < bytes.Length; i++)
        {
            var corrupt = bytes.ToArray();
            corrupt[i] ^= 0x40;
            AssertDecodingFails(corrupt);
            AssertDecodingFails(bytes[..i]);
        }

        AssertDecodingFails([.. bytes, 0]);
    }

    [Fact]
    public void Reports_an_unknown_format_version()
    {
        var bytes = RegistryTableCodec.Encode(RegistryTable.CreateEmpty(5));
        bytes[8]++;
        RegistryTableCodec.TryDecode(bytes, out var error);
        Assert.Equal("the format version is 2, but only version 1 is supported", error);
    }

    private static void AssertDecodingFails(byte[] bytes)
    {
        Assert.Null(RegistryTableCodec.TryDecode(bytes, out var error));
        Assert.NotNull(error);
    }
}
