using System.Buffers.Binary;

namespace Ordo.Transfer.Core.Records;

/// <summary>What a record of the sender's stream is.</summary>
/// <remarks>Each record has its kind (1 byte), the length of its body (4 bytes, little-endian), and the body.</remarks>
internal enum RecordKind : byte
{
    /// <summary>A file that could be sent (<see cref="OfferFile"/>).</summary>
    /// <remarks>
    /// Its <see cref="FileReplyKind"/> is Go when it can be resumed, Go or Stored when it has a digest, or Refused.
    /// </remarks>
    OfferFile = 1,

    /// <summary>The file whose bytes follow, and from which offset (<see cref="BeginFileRecord"/>).</summary>
    BeginFile = 2,

    /// <summary>Bytes of that file.</summary>
    Content = 3,

    /// <summary>The file is whole: the SHA-256 of all of it, 32 bytes.</summary>
    EndFile = 4,

    /// <summary>The rest of the file does not come, and what has come is of no use; no body.</summary>
    AbortFile = 5,

    /// <summary>There are no more files; no body. The receiver answers with <see cref="FileReplyKind.SessionEnded"/>.</summary>
    EndSession = 6,
}

internal readonly record struct RecordHeader(RecordKind Kind, int BodyLength)
{
    /// <summary>The bytes of a head.</summary>
    public const int EncodedSize = 5;

    /// <summary>The longest body of <see cref="RecordKind.Content"/>: one write to the disk.</summary>
    public const int MaxContentSize = 64 * 1024;

    /// <summary>The longest body of any other: a path of <see cref="FileOffer.MaxPathBytes"/> and some numbers.</summary>
    public const int MaxControlBodySize = 8 * 1024;

    /// <summary>Reads a head.</summary>
    /// <returns>False when it is none: the other side is no sender of ours.</returns>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out RecordHeader header)
    {
        var length = BinaryPrimitives.ReadUInt32LittleEndian(bytes[1..]);
        header = new RecordHeader((RecordKind)bytes[0], (int)Math.Min(length, int.MaxValue));
        return header.Kind is >= RecordKind.OfferFile and <= RecordKind.EndSession
            && length <= (header.Kind == RecordKind.Content ? MaxContentSize : MaxControlBodySize);
    }

    public void Write(Span<byte> bytes)
    {
        bytes[0] = (byte)Kind;
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[1..], (uint)BodyLength);
    }
}
