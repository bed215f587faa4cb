using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Where a message begins in its topic.</summary>
/// <param name="Byte">The total size of all earlier messages, including trimmed ones.</param>
internal readonly record struct MessagePosition(long Offset, long Byte)
{
    public static MessagePosition Start => new(Offset: 1, Byte: 0);

    public static MessagePosition Read(ref ByteReader reader) =>
        new((long)reader.ReadUInt64(), (long)reader.ReadUInt64());

    public bool IsBetweenStartAnd(MessagePosition end) =>
        Offset >= 1 && Offset <= end.Offset && Byte >= 0 && Byte <= end.Byte;

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteUInt64((ulong)Offset);
        writer.WriteUInt64((ulong)Byte);
    }
}

/// <summary>What the working state holds of a <see cref="MessageLog"/>.</summary>
/// <param name="FirstOffset">The offset of the oldest message, or of the next one if the log is empty.</param>
/// <param name="Head">
/// The oldest message, or one shortly before it. See <see cref="MessageLog.TrimToCount"/>.
/// </param>
/// <param name="HeadTimeMs">The cluster time of the message at <paramref name="Head"/>.</param>
/// <param name="Segment">The start of the newest segment.</param>
/// <param name="End">The position of the next message.</param>
/// <param name="MaxPublishedAtMs">The <see cref="MessagePrefix.MaxPublishedAtMs"/> of the newest message.</param>
internal readonly record struct MessageLogRow(
    long FirstOffset,
    MessagePosition Head,
    long HeadTimeMs,
    MessagePosition Segment,
    MessagePosition End,
    long MaxPublishedAtMs
) : IStateRecord
{
    public Charge Charge => Charge.None;

    public bool IsValid =>
        End is { Offset: <= StateSnapshot.MaxCounter, Byte: <= StateSnapshot.MaxCounter }
        && Head.IsBetweenStartAnd(End)
        && Segment.IsBetweenStartAnd(End)
        && FirstOffset >= Head.Offset
        && FirstOffset <= End.Offset
        && HeadTimeMs is >= 0 and <= CommandCodec.MaxUnixTimeMs
        && MaxPublishedAtMs is >= 0 and <= CommandCodec.MaxUnixTimeMs;

    public static MessageLogRow EmptyAt(MessagePosition end) =>
        new(end.Offset, Head: end, HeadTimeMs: 0, Segment: end, end, MaxPublishedAtMs: 0);

    public static MessageLogRow Read(ref ByteReader reader) =>
        new(
            (long)reader.ReadUInt64(),
            MessagePosition.Read(ref reader),
            (long)reader.ReadUInt64(),
            MessagePosition.Read(ref reader),
            MessagePosition.Read(ref reader),
            (long)reader.ReadUInt64()
        );

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)TopicRecordKind.MessageLog);
        writer.WriteUInt64((ulong)FirstOffset);
        Head.WriteTo(writer);
        writer.WriteUInt64((ulong)HeadTimeMs);
        Segment.WriteTo(writer);
        End.WriteTo(writer);
        writer.WriteUInt64((ulong)MaxPublishedAtMs);
    }
}
