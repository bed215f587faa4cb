using Ordo.Primitives;

namespace Ordo.Transfer.Core.Records;

/// <summary>The bytes of a file follow.</summary>
/// <param name="From">
/// The offset of the first byte: 0, or what the receiver's <see cref="ReplyKind.Go"/> has named.
/// </param>
internal readonly record struct Beginning(int File, long From)
{
    public static bool TryRead(ReadOnlySpan<byte> body, out Beginning beginning)
    {
        var reader = new ByteReader(body);
        beginning = new Beginning(reader.Count(Offer.MaxFiles), (long)reader.Var());
        return reader.IsComplete && beginning.From >= 0;
    }

    public void Write(ByteWriter writer)
    {
        writer.Var((ulong)File);
        writer.Var((ulong)From);
    }
}
