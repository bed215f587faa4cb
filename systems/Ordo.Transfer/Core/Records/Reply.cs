using Ordo.Primitives;

namespace Ordo.Transfer.Core.Records;

/// <summary>What the receiver says of a file.</summary>
internal enum ReplyKind : byte
{
    /// <summary>
    /// Send it from an offset, as what lies before is there; only for files that can be resumed or have a digest.
    /// </summary>
    Go = 1,

    /// <summary>It stands under the name of its offer, with the text behind it.</summary>
    Stored = 2,

    /// <summary>It is not taken, for a reason.</summary>
    Refused = 3,

    /// <summary>What came is not what the sender has: nothing of it is kept.</summary>
    Damaged = 4,

    Bye = 5,
}

/// <summary>What the receiver says of a file.</summary>
/// <param name="From">With <see cref="ReplyKind.Go"/>, the offset to begin at.</param>
/// <param name="Text">
/// What was added to the name (<see cref="ReplyKind.Stored"/>), such as <c>.1</c>, or why it is refused.
/// </param>
/// <param name="Digest">With <see cref="ReplyKind.Go"/>, the SHA-256 of what is there; empty from offset 0.</param>
internal sealed record Reply(
    ReplyKind Kind,
    int File,
    long From = 0,
    string Text = "",
    ReadOnlyMemory<byte> Digest = default
)
{
    /// <summary>The longest text, in characters: with all else a reply still fits in an acknowledgement.</summary>
    public const int MaxText = 180;

    /// <summary>Reads it.</summary>
    /// <returns>Null when it is none.</returns>
    public static Reply? TryRead(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var reply = new Reply(
            (ReplyKind)reader.Byte(),
            reader.Count(Offer.MaxFiles),
            (long)reader.Var(),
            reader.Text(),
            reader.Blob().ToArray()
        );
        return reader.IsComplete && reply is { Kind: >= ReplyKind.Go and <= ReplyKind.Bye, From: >= 0 } ? reply : null;
    }

    public byte[] ToBytes()
    {
        var writer = new ByteWriter();
        writer.Byte((byte)Kind);
        writer.Var((ulong)File);
        writer.Var((ulong)From);
        writer.Text(Text.Length <= MaxText ? Text : Text[..MaxText]);
        writer.Blob(Digest.Span);
        return writer.ToArray();
    }
}
