using System;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>What a key table keeps of an idempotency key. Its size does not depend on the length of the key.</summary>
/// <param name="Value">
/// The first 128 bits of the key's SHA-256 hash. Among a billion keys, the probability that any two collide is about
/// 10⁻²¹. A client cannot construct a key that collides with a key of another client.
/// </param>
internal readonly record struct KeyDigest(UInt128 Value)
{
    /// <summary>Returns the digest of a key, or null if the key is empty.</summary>
    public static KeyDigest? Of(ReadOnlySpan<byte> key)
    {
        if (key.IsEmpty)
        {
            return null;
        }

        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(key, hash);
        return new KeyDigest(BinaryPrimitives.ReadUInt128LittleEndian(hash));
    }

    /// <inheritdoc cref="Of(ReadOnlySpan{byte})"/>
    public static KeyDigest? Of(string key) => Of(Encoding.UTF8.GetBytes(key));
}
