using Ordo.Primitives;

namespace Ordo.Transfer.Core.Records;

internal enum FileReplyKind : byte
{
    /// <summary>
    /// Asks the sender to send the file's content from a given offset. The sender waits for this reply in two cases.
    /// Either the file is large enough for a resumable transfer, or the sender already sent it in an earlier session.
    /// </summary>
    Proceed = 1,

    /// <summary>
    /// The receiver stored the file. If the requested name was taken, the reply contains the suffix that the receiver
    /// appended, such as <c>.1</c>.
    /// </summary>
    Stored = 2,

    /// <summary>The receiver rejected the file. The reply contains the reason.</summary>
    Rejected = 3,

    /// <summary>The content did not match the sender's digest and was discarded.</summary>
    DigestMismatch = 4,

    SessionEnded = 5,
}

/// <summary>
/// The receiver's reply about a file or about the end of the session. Acknowledgments carry replies to the sender.
/// </summary>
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
    /// <summary>
    /// The maximum length of <see cref="NameSuffixOrReason"/> in characters. The limit lets every reply fit in one
    /// acknowledgment.
    /// </summary>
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
