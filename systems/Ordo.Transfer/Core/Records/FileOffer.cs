using System.Text;
using Ordo.Primitives;

namespace Ordo.Transfer.Core.Records;

/// <summary>A file that could be sent.</summary>
/// <param name="FileIndex">Its place among the files of the session, from 0.</param>
/// <param name="RemotePath">What it is to be called, components separated by <c>/</c>.</param>
/// <param name="ModifiedAtUnixMs">
/// When it was changed last, in milliseconds since 1970; with path and size it tells files apart.
/// </param>
/// <param name="PreviouslySentDigest">
/// The SHA-256 of all of it, if an earlier session sent it all without hearing what became of it; else empty.
/// </param>
internal sealed record FileOffer(
    int FileIndex,
    string RemotePath,
    long Size,
    long ModifiedAtUnixMs,
    ReadOnlyMemory<byte> PreviouslySentDigest = default
)
{
    /// <summary>The bytes of a digest.</summary>
    public const int DigestSize = 32;

    /// <summary>The longest path, in bytes of UTF-8: what Linux takes (PATH_MAX).</summary>
    public const int MaxPathBytes = 4096;

    /// <summary>Files of one session; each waits with some hundred bytes at both ends.</summary>
    public const int MaxFilesPerSession = 1_000_000;

    /// <summary>Smaller files are not resumed: their bytes follow at once, and save a round trip.</summary>
    public const long MinResumableSize = 1 << 20;

    /// <summary>Whether what has come of it stays when it breaks off.</summary>
    public bool IsResumable => Size >= MinResumableSize;

    /// <summary>Whether the sender waits for the offset to begin at, or for the word that the file is there.</summary>
    public bool RequiresReplyBeforeContent => IsResumable || !PreviouslySentDigest.IsEmpty;

    /// <summary>Reads it from a body.</summary>
    /// <returns>Null when it is none.</returns>
    public static FileOffer? TryRead(ReadOnlySpan<byte> body)
    {
        var reader = new ByteReader(body);
        var offer = new FileOffer(
            reader.ReadBoundedVarInt32(MaxFilesPerSession),
            reader.ReadString(),
            (long)reader.ReadVarUInt64(),
            reader.ReadVarInt64(),
            reader.ReadLengthPrefixedBytes().ToArray()
        );
        return
            reader.IsFullyConsumed
            && offer is { Size: >= 0, PreviouslySentDigest.Length: 0 or DigestSize }
            && Encoding.UTF8.GetByteCount(offer.RemotePath) <= MaxPathBytes
            ? offer
            : null;
    }

    public void Write(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)FileIndex);
        writer.WriteString(RemotePath);
        writer.WriteVarUInt64((ulong)Size);
        writer.WriteVarInt64(ModifiedAtUnixMs);
        writer.WriteLengthPrefixedBytes(PreviouslySentDigest.Span);
    }
}
