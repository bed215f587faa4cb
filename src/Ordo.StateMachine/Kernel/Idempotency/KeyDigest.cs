using System;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>What an index keeps of an idempotency key. Its size does not depend on the length of the key.</summary>
/// <param name="Value">
/// The first 128 bits of the key's SHA-256 hash. Among a billion keys, the probability that any two collide is about
/// 10⁻²¹. A client cannot construct a key that collides with a key of another client.
/// </param>
internal readonly record struct KeyDigest(UInt128 Value)
{
    /// <summary>Each thread reuses a hasher, because setting one up takes longer than hashing a key.</summary>
    [ThreadStatic]
    private static IncrementalHash? _hasher;

    /// <summary>Returns the digest of a key, or null if the key is empty.</summary>
    public static KeyDigest? Of(ReadOnlySpan<byte> key)
    {
        if (key.IsEmpty)
        {
            return null;
        }

        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        var hasher = _hasher ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hasher.AppendData(key);
        hasher.GetHashAndReset(hash);
        return new KeyDigest(BinaryPrimitives.ReadUInt128LittleEndian(hash));
    }

    /// <inheritdoc cref="Of(ReadOnlySpan{byte})"/>
    public static KeyDigest? Of(string key) => Of(Encoding.UTF8.GetBytes(key));

    /// <summary>Writes the key of a command, followed by its digest unless the key is null.</summary>
    /// <remarks>
    /// Computing SHA-256 takes about as long as issuing an ID. The member that proposes the command therefore computes
    /// the digest once and puts it in the log, so that the members need not compute it when they apply the command.
    /// </remarks>
    public static void WriteKey(ByteWriter writer, string? key)
    {
        key ??= "";
        writer.WriteString(key);

        // A valid key is ASCII, so it has one byte per character.
        if (Of(writer.WrittenSpan[^key.Length..]) is { } digest)
        {
            writer.WriteUInt64((ulong)digest.Value);
            writer.WriteUInt64((ulong)(digest.Value >> 64));
        }
    }

    /// <summary>Reads what <see cref="WriteKey"/> wrote. The result is empty if the command has no key.</summary>
    public static ReadOnlySpan<byte> ReadKey(scoped ref ByteReader reader, out KeyDigest? digest)
    {
        var key = reader.ReadLengthPrefixedBytes();
        digest = key.IsEmpty ? null : Read(ref reader);
        return key;
    }

    private static KeyDigest Read(ref ByteReader reader) =>
        new(new UInt128(lower: reader.ReadUInt64(), upper: reader.ReadUInt64()));
}

/// <summary>The idempotency key in the fields of an encoded command.</summary>
/// <param name="Range">Where the text of the key is in those fields.</param>
/// <param name="Digest">Null if the command has no key.</param>
internal readonly record struct EncodedKey(Range Range, KeyDigest? Digest)
{
    /// <summary>Reads what <see cref="KeyDigest.WriteKey"/> wrote.</summary>
    public static EncodedKey Read(scoped ref ByteReader fields)
    {
        var text = KeyDigest.ReadKey(ref fields, out var digest);
        fields.Input.Overlaps(text, out var start);
        return new EncodedKey(start..(start + text.Length), digest);
    }

    /// <summary>Returns the text of the key, or null if the command has none.</summary>
    public string? GetText(ReadOnlySpan<byte> fields) =>
        Digest is null ? null : Encoding.ASCII.GetString(fields[Range]);
}
