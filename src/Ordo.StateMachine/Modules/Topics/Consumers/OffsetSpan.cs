using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The offsets from <paramref name="Start"/> up to, but not including, <paramref name="End"/>.</summary>
internal sealed record OffsetSpan(long Start, long End)
{
    public long Length => End - Start;

    public static OffsetSpan? ReadOptional(ref ByteReader reader) =>
        reader.ReadBool() ? new(reader.ReadVarInt64(), reader.ReadVarInt64()) : null;

    public static void WriteOptional(ByteWriter writer, OffsetSpan? span)
    {
        writer.WriteBool(span is not null);
        if (span is not null)
        {
            writer.WriteVarInt64(span.Start);
            writer.WriteVarInt64(span.End);
        }
    }

    /// <summary>Returns the part between two offsets. Its length is 0 or less if there is none.</summary>
    public OffsetSpan Clip(long start, long end) => new(Math.Max(Start, start), Math.Min(End, end));

    /// <summary>Returns the parts before and after a gap.</summary>
    public OffsetSpan[] Without(OffsetSpan? gap) => gap is null ? [this] : [Clip(Start, gap.Start), Clip(gap.End, End)];
}
