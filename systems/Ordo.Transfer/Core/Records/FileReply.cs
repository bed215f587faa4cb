using Ordo.Primitives;

namespace Ordo.Transfer.Core.Records;

/// <summary>What the receiver says of a file.</summary>
internal enum FileReplyKind : byte
{
    /// <summary>
    /// Send it from an offset, as what lies before is there; only for files that can be resumed or have a digest.
    /// </summary>
    Proceed = 1,

    /// <summary>It stands under the name of its offer, with the text behind it.</summary>
    Stored = 2,

    /// <summary>It is not taken, for a reason.</summary>
    Rejected = 3,

    /// <summary>What came is not what the sender has: nothing of it is kept.</summary>
    DigestMismatch = 4,

    SessionEnded = 5,
}

/// <summary>What the receiver says of a file.</summary>
/// <param name="ResumeOffset">With <see cref="FileReplyKind.Proceed"/>, the offset to begin at.</param>
/// <param name="NameSuffixOrReason">
/// What was added to the name (<see cref="FileReplyKind.Stored"/>), such as <c>.1</c>, or why it is refused.
/// </param>
/// <param name="ExistingPrefixDigest">With <see cref="FileReplyKind.Proceed"/>, the SHA-256 of what is there; empty from offset 0.</param>
internal sealed record FileReply(
    FileReplyKind Kind,
    int FileIndex,
    long ResumeOffset = 0,
    string NameSuffixOrReason = "",
    ReadOnlyMemory<byte> ExistingPrefixDigest = default
)
{
    /// <summary>The longest text, in characters: with all else a reply still fits in an acknowledgement.</summary>
    public const int MaxSuffixOrReasonLength = 180;

    /// <summary>Reads it.</summary>
    /// <returns>Null when it is none.</returns>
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
