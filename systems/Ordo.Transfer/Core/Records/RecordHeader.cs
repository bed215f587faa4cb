using System.Buffers.Binary;

namespace Ordo.Transfer.Core.Records;

/// <summary>The type of a record in the sender's stream.</summary>
/// <remarks>
/// A record consists of its kind (1 byte), the length of its body (4 bytes, little-endian), and the body.
/// </remarks>
internal enum RecordKind : byte
{
    /// <summary>Announces a file with a <see cref="FileOffer"/>.</summary>
    OfferFile = 1,

    /// <summary>Starts the content of a file with a <see cref="BeginFileRecord"/>.</summary>
    BeginFile = 2,

    /// <summary>Contains the next bytes of the current file.</summary>
    Content = 3,

    /// <summary>Completes the current file. The body is the SHA-256 of the whole file.</summary>
    EndFile = 4,

    /// <summary>Discards the current file. The body is empty.</summary>
    AbortFile = 5,

    /// <summary>
    /// Ends the stream. The body is empty, and the receiver replies with <see cref="FileReplyKind.SessionEnded"/>.
    /// </summary>
    EndSession = 6,
}

internal readonly record struct RecordHeader(RecordKind Kind, int BodyLength)
{
    public const int EncodedSize = 5;

    /// <summary>The maximum body size of a <see cref="RecordKind.Content"/> record, in bytes.</summary>
    public const int MaxContentSize = 64 * 1024;

    /// <summary>
    /// The maximum body size of any record other than a content record, in bytes. A <see cref="FileOffer"/> with the
    /// longest allowed path must fit.
    /// </summary>
    public const int MaxControlBodySize = 8 * 1024;

    /// <summary>Parses a header. Returns false if the kind is unknown or the body is too long.</summary>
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
