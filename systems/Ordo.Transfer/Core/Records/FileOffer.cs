using System.Text;
using Ordo.Primitives;

namespace Ordo.Transfer.Core.Records;

/// <summary>Announces a file that the sender wants to transfer.</summary>
/// <param name="FileIndex">The zero-based index of the file in the session.</param>
/// <param name="RemotePath">The requested path on the receiver, with <c>/</c> as the separator.</param>
/// <param name="ModifiedAtUnixMs">
/// The file's modification time. An interrupted transfer resumes only if the path, the size and this time are
/// unchanged.
/// </param>
/// <param name="PreviouslySentDigest">
/// The file's SHA-256 if the sender sent the whole file in an earlier session but never learned whether it was stored.
/// In all other cases, the digest is empty.
/// </param>
internal sealed record FileOffer(
    int FileIndex,
    string RemotePath,
    long Size,
    long ModifiedAtUnixMs,
    ReadOnlyMemory<byte> PreviouslySentDigest = default
)
{
    public const int DigestSize = 32;

    /// <summary>The maximum path length in UTF-8 bytes (PATH_MAX on Linux).</summary>
    public const int MaxPathBytes = 4096;

    /// <summary>
    /// The maximum number of files in one session. The limit bounds memory use, because each file needs a few hundred
    /// bytes of state.
    /// </summary>
    public const int MaxFilesPerSession = 1_000_000;

    /// <summary>
    /// The size of the smallest file whose transfer can resume after an interruption. A smaller file is sent without
    /// waiting for the receiver to report a resume offset, which saves a round trip.
    /// </summary>
    public const long MinResumableSize = 1 << 20;

    /// <summary>Whether the receiver keeps the partial file after an interruption.</summary>
    public bool IsResumable => Size >= MinResumableSize;

    /// <summary>
    /// Whether the sender must wait for the receiver's reply before it sends the content. The reply may give a resume
    /// offset or report that the file is already stored.
    /// </summary>
    public bool RequiresReplyBeforeContent => IsResumable || !PreviouslySentDigest.IsEmpty;

    /// <summary>Parses a record body, or returns null if it is malformed.</summary>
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
