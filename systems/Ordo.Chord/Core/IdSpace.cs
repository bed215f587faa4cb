using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Security.Cryptography;
using System.Text;

namespace Ordo.Chord.Core;

/// <summary>How keys are given their places.</summary>
internal enum KeyHashAlgorithm
{
    /// <summary>The topmost bits of SHA-1 over the key in UTF-8 (Stoica et al. 2001, §4.1).</summary>
    Sha1,

    /// <summary>Adler-32 over the key in UTF-8, modulo the size of the ring.</summary>
    Adler32,
}

/// <summary>
/// The places of one ring: how many there are, which one a key has, and how a place is written for people.
/// </summary>
/// <param name="Bits">
/// m, 1 to 160, for 2^m places; at most 31 with <see cref="KeyHashAlgorithm.Adler32"/>, whose ids travel in 32 bits.
/// </param>
/// <param name="HashAlgorithm">How keys are given their places.</param>
internal sealed record IdSpace(int Bits, KeyHashAlgorithm HashAlgorithm)
{
    /// <summary>The widest ring whose ids travel as signed 32-bit numbers in the classic protocol.</summary>
    public const int MaxLegacyBits = 31;

    /// <summary>From here on a place is shown by its first digits in hexadecimal.</summary>
    private const int MaxDecimalFormatBits = 32;

    public static IdSpace FullWidthSha1 { get; } = new(RingId.BitCount, KeyHashAlgorithm.Sha1);

    /// <summary>Where a key belongs: to the first node at this place or after it.</summary>
    public RingId HashKey(string key) =>
        HashAlgorithm == KeyHashAlgorithm.Adler32
            ? NumberToId(Adler32.Compute(Encoding.UTF8.GetBytes(key)) & ((1L << Bits) - 1))
            : ComputeSha1Id(Encoding.UTF8.GetBytes(key));

    /// <summary>
    /// Where a node belongs that was given no id: by its address, and its number among the nodes of that address.
    /// </summary>
    public RingId HashNodeAddress(string address, int virtualNodeIndex) =>
        ComputeSha1Id(
            Encoding.UTF8.GetBytes(
                virtualNodeIndex == 0
                    ? address
                    : string.Create(CultureInfo.InvariantCulture, $"{address}#{virtualNodeIndex}")
            )
        );

    /// <summary>The place of a number from 0 to 2^m − 1; larger numbers go round the ring.</summary>
    public RingId NumberToId(BigInteger number) => RingId.FromNumber(number << (RingId.BitCount - Bits));

    /// <summary>The number of a place, 0 to 2^m − 1.</summary>
    public BigInteger IdToNumber(RingId id) => id.ToNumber() >> (RingId.BitCount - Bits);

    /// <summary>
    /// Where the finger of a number begins: 2^<paramref name="index"/> places after the node. 0 ≤ index &lt; m.
    /// </summary>
    public RingId GetFingerStart(RingId node, int index) => node + RingId.PowerOfTwo(RingId.BitCount - Bits + index);

    /// <summary>
    /// The place for people: its number, or its first eight digits in hexadecimal where the number is long.
    /// </summary>
    public string FormatId(RingId id) =>
        Bits <= MaxDecimalFormatBits ? IdToNumber(id).ToString(CultureInfo.InvariantCulture) : id.ToString()[..8];

    /// <summary>
    /// The place in the classic protocol: its number, or in a wider ring its topmost 31 bits, which keep the order.
    /// </summary>
    public int ToLegacyId(RingId id) =>
        Bits <= MaxLegacyBits ? (int)IdToNumber(id) : (int)(id.HighBits >> (128 - MaxLegacyBits));

    private RingId ComputeSha1Id(ReadOnlySpan<byte> bytes)
    {
        // The paper's function, for places and not for secrets.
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
