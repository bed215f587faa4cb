using Ordo.Primitives;

namespace Ordo.Transfer.Core.Records;

/// <summary>Identifies the file to which the following content records belong.</summary>
/// <param name="StartOffset">Either 0 or the resume offset from the <see cref="FileReplyKind.Proceed"/> reply.</param>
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
