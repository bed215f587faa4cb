using Ordo.Primitives;

namespace Ordo.Transfer.Core.Records;

internal enum FileReplyKind : byte
{
    /// <summary>
    /// Asks the sender to send the file's content from a given offset. The receiver sends this reply only if the file
    /// is large enough to resume, or if the sender reports that it already sent the file in an earlier session.
    /// </summary>
    Proceed = 1,

    /// <summary>The file was stored under the offered name plus the suffix in the reply.</summary>
    Stored = 2,

    /// <summary>The receiver rejected the file. The reply contains the reason.</summary>
    Rejected = 3,

    /// <summary>The content did not match the sender's digest and was discarded.</summary>
    DigestMismatch = 4,

    SessionEnded = 5,
}

/// <summary>The receiver's reply to a record. Replies are carried in acknowledgments.</summary>
/// <param name="ResumeOffset">With <see cref="FileReplyKind.Proceed"/>, the offset to begin at.</param>
/// <param name="NameSuffixOrReason">
/// The suffix of a stored file's name, such as <c>.1</c>, or the reason for a rejection.
/// </param>
/// <param name="ExistingPrefixDigest">
/// The SHA-256 of the bytes before the resume offset. It is empty if the offset is 0.
/// </param>
internal sealed record FileReply(
    FileReplyKind Kind,
    int FileIndex,
    long ResumeOffset = 0,
    string NameSuffixOrReason = "",
    ReadOnlyMemory<byte> ExistingPrefixDigest = default
)
{
    /// <summary>The maximum text length in characters, chosen so that a reply fits in one acknowledgment.</summary>
    public const int MaxSuffixOrReasonLength = 180;

    /// <summary>Parses a reply, or returns null if it is malformed.</summary>
    public static FileReply? TryRead(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var reply = new FileReply(
            (FileReplyKind)reader.ReadByte(),
            reader.ReadBoundedVarInt32(FileOffer.MaxFilesPerSession),
            (long)reader.ReadVarUInt64(),
            reader.ReadString(),
            reader.ReadLengthPrefixedBytes().ToArray()
        );
        return
            reader.IsFullyConsumed
            && reply is { Kind: >= FileReplyKind.Proceed and <= FileReplyKind.SessionEnded, ResumeOffset: >= 0 }
            ? reply
            : null;
    }

    public byte[] ToBytes()
    {
        var writer = new ByteWriter();
        writer.WriteByte((byte)Kind);
        writer.WriteVarUInt64((ulong)FileIndex);
        writer.WriteVarUInt64((ulong)ResumeOffset);
        writer.WriteString(
            NameSuffixOrReason.Length <= MaxSuffixOrReasonLength
                ? NameSuffixOrReason
                : NameSuffixOrReason[..MaxSuffixOrReasonLength]
        );
        writer.WriteLengthPrefixedBytes(ExistingPrefixDigest.Span);
        return writer.ToArray();
    }
}
