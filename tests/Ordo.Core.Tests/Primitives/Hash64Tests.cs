namespace Ordo.Primitives.Tests;

public sealed class Hash64Tests
{
    /// <summary>Members compare hashes, so the optimized code must agree with the definition on every processor.</summary>
    [Fact]
    public void The_hash_matches_its_definition_for_every_length()
    {
        var bytes = Enumerable.Range(0, 40).Select(i => (byte)(255 - (7 * i))).ToArray();
        for (var length = 0; length <= bytes.Length; length++)
        {
            Assert.Equal(Definition(bytes[..length], seed: 42), Hash64.Of(bytes.AsSpan(0, length), seed: 42));
        }
    }

    private static ulong Definition(byte[] bytes, ulong seed)
    {
        const ulong first = 0xA0761D6478BD642F;
        const ulong second = 0xE7037ED1A0B428DB;
        byte[] padded = [.. bytes, .. new byte[8 - (bytes.Length % 8)]];
        var words = padded.Chunk(8).Select(word => BitConverter.ToUInt64(word)).ToArray();
        var hash = words[..^1].Aggregate(seed ^ first, (state, word) => Fold(state ^ word, second));
        return Fold(Fold(hash ^ words[^1], first) ^ (ulong)bytes.Length, second);
    }

    private static ulong Fold(ulong a, ulong b)
    {
        var product = (UInt128)a * b;
        return (ulong)(product >> 64) ^ (ulong)product;
    }
}
