using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Where a read or a consumer starts in a topic.</summary>
public abstract record TopicStart
{
    private TopicStart() { }

    private enum Kind : byte
    {
        At = 1,
        Last = 2,
        Since = 3,
    }

    public static TopicStart Oldest { get; } = new At(default(TopicCursor));

    /// <summary>Returns an error message, or null if the start is valid.</summary>
    public string? Validate() =>
        this switch
        {
            At { Cursor.NextOffset: not 0 and var offset } => TopicRules.ValidateOffset(offset),
            Last { Count: < 0 } last => $"Invalid count of {last.Count} last messages. Use 0 or more.",
            _ => null,
        };

    internal static TopicStart Read(ref ByteReader reader)
    {
        switch ((Kind)reader.ReadByte())
        {
            case Kind.At:
                return new At(new TopicCursor(reader.ReadVarUInt64(), reader.ReadVarInt64()));
            case Kind.Last:
                return new Last(reader.ReadVarInt64());
            case Kind.Since:
                return new Since(reader.ReadVarInt64());
            default:
                reader.MarkFailed();
                return Oldest;
        }
    }

    /// <summary>Searching by time reads dozens of messages, which may be large.</summary>
    internal long EstimateWork() => this is Since ? CommandWork.Expensive : CommandWork.Moderate;

    internal abstract void WriteTo(ByteWriter writer);

    /// <summary>Starts at a cursor.</summary>
    public sealed record At(TopicCursor Cursor) : TopicStart
    {
        internal override void WriteTo(ByteWriter writer)
        {
            writer.WriteByte((byte)Kind.At);
            writer.WriteVarUInt64(Cursor.TopicId);
            writer.WriteVarInt64(Cursor.NextOffset);
        }
    }

    /// <summary>Starts with the newest messages, or with all if there are fewer. A count of 0 is the end.</summary>
    public sealed record Last(long Count) : TopicStart
    {
        internal override void WriteTo(ByteWriter writer)
        {
            writer.WriteByte((byte)Kind.Last);
            writer.WriteVarInt64(Count);
        }
    }

    /// <summary>Starts with the first retained message that was published at or after a time.</summary>
    public sealed record Since(long UnixMs) : TopicStart
    {
        internal override void WriteTo(ByteWriter writer)
        {
            writer.WriteByte((byte)Kind.Since);
            writer.WriteVarInt64(UnixMs);
        }
    }
}
