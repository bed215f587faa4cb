using Ordo.Primitives;

namespace Ordo.Transfer.Core.Records;

/// <summary>The bytes of a file follow.</summary>
/// <param name="StartOffset">
/// The offset of the first byte: 0, or what the receiver's <see cref="FileReplyKind.Proceed"/> has named.
/// </param>
internal readonly record struct BeginFileRecord(int FileIndex, long StartOffset)
{
    public static bool TryRead(ReadOnlySpan<byte> body, out BeginFileRecord record)
    {
        var reader = new ByteReader(body);
        record = new BeginFileRecord(
            reader.ReadBoundedVarInt32(FileOffer.MaxFilesPerSession),
            (long)reader.ReadVarUInt64()
        );
        return reader.IsFullyConsumed && record.StartOffset >= 0;
    }

    public void Write(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)FileIndex);
        writer.WriteVarUInt64((ulong)StartOffset);
    }
}
