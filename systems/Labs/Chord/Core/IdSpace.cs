using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Security.Cryptography;
using System.Text;

namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>The function that maps a key to an ID.</summary>
internal enum KeyHashAlgorithm
{
    /// <summary>The topmost bits of SHA-1 over the key in UTF-8 (Stoica et al. 2001, §4.1).</summary>
    Sha1,

    /// <summary>Adler-32 over the key in UTF-8, modulo the size of the ring.</summary>
    Adler32,
}

/// <summary>The set of IDs in a ring. It maps keys and addresses to IDs and formats IDs for display.</summary>
/// <param name="Bits">
/// The ID length m, from 1 to 160. The maximum is 31 with <see cref="KeyHashAlgorithm.Adler32"/>, because the
/// document's protocol sends IDs as signed 32-bit integers.
/// </param>
/// <param name="HashAlgorithm">The function that maps a key to an ID.</param>
internal sealed record IdSpace(int Bits, KeyHashAlgorithm HashAlgorithm)
{
    /// <summary>
    /// The longest ID that fits into the signed 32-bit integers of the document's protocol.
    /// </summary>
    public const int MaxRegistryBits = 31;

    /// <summary>IDs with more bits than this are displayed as a hexadecimal prefix.</summary>
    private const int MaxDecimalFormatBits = 32;

    public static IdSpace FullWidthSha1 { get; } = new(RingId.BitCount, KeyHashAlgorithm.Sha1);

    /// <summary>Returns a key's ID. The first node at or after that ID owns the key.</summary>
    public RingId HashKey(string key) =>
        HashAlgorithm == KeyHashAlgorithm.Adler32
            ? NumberToId(Adler32.Compute(Encoding.UTF8.GetBytes(key)) & ((1L << Bits) - 1))
            : ComputeSha1Id(Encoding.UTF8.GetBytes(key));

    /// <summary>Derives the ID of a virtual node from its address and index, for a ring without a registry.</summary>
    public RingId HashNodeAddress(string address, int virtualNodeIndex) =>
        ComputeSha1Id(
            Encoding.UTF8.GetBytes(
                virtualNodeIndex == 0
                    ? address
                    : string.Create(CultureInfo.InvariantCulture, $"{address}#{virtualNodeIndex}")
            )
        );

    /// <summary>Converts a number to an ID, modulo 2^m.</summary>
    public RingId NumberToId(BigInteger number) => RingId.FromNumber(number << (RingId.BitCount - Bits));

    /// <summary>Converts an ID to a number from 0 to 2^m − 1.</summary>
    public BigInteger IdToNumber(RingId id) => id.ToNumber() >> (RingId.BitCount - Bits);

    /// <summary>
    /// Returns the node's ID plus 2^index. The finger with this index points to the owner of the returned ID. The index
    /// ranges from 0 to m − 1.
    /// </summary>
    public RingId GetFingerStart(RingId node, int index) => node + RingId.PowerOfTwo(RingId.BitCount - Bits + index);

    /// <summary>Formats a short ID in decimal, and a long ID as its first eight hexadecimal digits.</summary>
    public string FormatId(RingId id) =>
        Bits <= MaxDecimalFormatBits ? IdToNumber(id).ToString(CultureInfo.InvariantCulture) : id.ToString()[..8];

    /// <summary>
    /// Converts an ID for the document's protocol. A long ID is truncated to its
    /// top 31 bits, which preserves the order.
    /// </summary>
    public int ToInt32(RingId id) =>
        Bits <= MaxRegistryBits ? (int)IdToNumber(id) : (int)(id.HighBits >> (128 - MaxRegistryBits));

    private RingId ComputeSha1Id(ReadOnlySpan<byte> bytes)
    {
        // The Chord paper specifies SHA-1. It only distributes IDs and has no security purpose.
#pragma warning disable CA5350
        var hash = SHA1.HashData(bytes);
#pragma warning restore CA5350
        var id = new RingId(
            BinaryPrimitives.ReadUInt128BigEndian(hash),
            BinaryPrimitives.ReadUInt32BigEndian(hash.AsSpan(16))
        );
        return Bits == RingId.BitCount ? id : NumberToId(IdToNumber(id));
    }
}
