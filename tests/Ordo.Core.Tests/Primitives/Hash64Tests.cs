namespace Ordo.Primitives.Tests;

public sealed class Hash64Tests
{
    /// <summary>
    /// Members compare their hashes with each other. The optimized hash function must therefore return the same value
    /// as the plain algorithm on every processor.
    /// </summary>
    [Fact]
    public void The_hash_matches_its_definition_for_every_length()
    {
        var bytes = Enumerable.Range(0, 40).Select(i => (byte)(255 - (7 * i))).ToArray();
        for (var length = 0; length <= bytes.Length; length++)
        {
            Assert.Equal(
                ComputeReferenceHash(bytes[..length], seed: 42),
                Hash64.Compute(bytes.AsSpan(0, length), seed: 42)
            );
        }
    }

    private static ulong ComputeReferenceHash(byte[] bytes, ulong seed)
    {
        const ulong prime1 = 0xA0761D6478BD642F;
        const ulong prime2 = 0xE7037ED1A0B428DB;
        byte[] padded = [.. bytes, .. new byte[8 - (bytes.Length % 8)]];
        var words = padded.Chunk(8).Select(word => BitConverter.ToUInt64(word)).ToArray();
        var hash = words[..^1].Aggregate(seed ^ prime1, (state, word) => MultiplyAndFold(state ^ word, prime2));
        return MultiplyAndFold(MultiplyAndFold(hash ^ words[^1], prime1) ^ (ulong)bytes.Length, prime2);
    }

    private static ulong MultiplyAndFold(ulong a, ulong b)
    {
        var product = (UInt128)a * b;
        return (ulong)(product >> 64) ^ (ulong)product;
    }
}
