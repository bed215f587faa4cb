using System.Diagnostics.CodeAnalysis;

namespace Ordo.Fuzzer;

/// <summary>The assertions of the targets.</summary>
internal static class Checks
{
    public static void Check([DoesNotReturnIf(false)] bool condition, string violation)
    {
        if (!condition)
        {
            throw new InvalidOperationException(violation);
        }
    }

    /// <summary>Checks that a decoded value can be encoded and decoded again, and then has the same encoding.</summary>
    /// <param name="decode">Returns null for malformed bytes.</param>
    /// <returns>Whether the input could be decoded.</returns>
    public static bool CheckStableEncoding<T>(byte[] input, Func<byte[], T?> decode, Func<T, byte[]> encode)
        where T : class
    {
        if (decode(input) is not { } value)
        {
            return false;
        }

        var encoded = encode(value);
        var copy = decode(encoded);
        Check(copy is not null, $"The encoded {typeof(T).Name} cannot be decoded.");
        Check(encode(copy).SequenceEqual(encoded), $"The {typeof(T).Name} changed in a round trip.");
        return true;
    }
}
