using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Who takes part, as it was last ordered: bytes that say something to the members, and nothing here.
/// </summary>
internal readonly record struct MembersRow(ReadOnlyMemory<byte> Bytes) : IRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)RecordKind.Members);
        writer.Raw(Bytes.Span);
    }
}

/// <summary>The last part of an image, once members came or went.</summary>
internal sealed class MembersImage(MembersRow row) : IImagePart
{
    public RecordKind Kind => RecordKind.Members;

    public void WriteTo(ImageWriter writer) => writer.Record(row);
}
