using System;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>One message as it is kept. Its data shares the state's memory, which does not change.</summary>
/// <param name="TimeMs">For people: the clock of the member that took it, in unix milliseconds.</param>
/// <param name="Skipped">Whether replicas are to leave it out (PROMISES 21).</param>
public readonly record struct StoredMessage(
    long Offset,
    long TimeMs,
    string Type,
    ReadOnlyMemory<byte> Data,
    bool Skipped
)
{
    /// <summary>What a record takes at most besides type and data: kind, offset, two times and owner.</summary>
    internal const int MaxHeadBytes = 1 + 9 + 7 + 7 + 8;

    /// <summary>Writes a record: kind, offset, the member's clock, the ordered time, owner, type and data.</summary>
    internal static void Write(
        ByteWriter writer,
        long offset,
        long clockMs,
        long timeMs,
        ulong owner,
        ReadOnlySpan<byte> type,
        ReadOnlySpan<byte> data
    )
    {
        writer.Byte((byte)RecordKind.Message);
        writer.Var((ulong)offset);
        writer.Var((ulong)clockMs);
        writer.Var((ulong)timeMs);
        writer.Var(owner);
        writer.Blob(type);
        writer.Raw(data);
    }

    internal static StoredMessage Of(ReadOnlyMemory<byte> record, bool skipped)
    {
        var fields = Fields(record.Span);
        var offset = (long)fields.Var();
        var clockMs = (long)fields.Var();
        fields.Var(); // The cluster time.
        fields.Var(); // The owner.
        var type = fields.Blob();
        return new StoredMessage(offset, clockMs, TextOf(type), record[^fields.Remaining..], skipped);
    }

    /// <summary>When a message was ordered.</summary>
    internal static long TimeOf(ReadOnlySpan<byte> record)
    {
        var fields = Fields(record);
        fields.Var();
        fields.Var();
        return (long)fields.Var();
    }

    /// <summary>Returns the user whose quota a message counts against, or 0.</summary>
    internal static ulong OwnerOf(ReadOnlySpan<byte> record)
    {
        var fields = Fields(record);
        fields.Var();
        fields.Var();
        fields.Var();
        return fields.Var();
    }

    /// <summary>The offset of a record out of an image; 0 when it is no message.</summary>
    internal static long CheckedOffset(ReadOnlySpan<byte> record)
    {
        var fields = Fields(record);
        var offset = (long)fields.Var();
        var hasValidTimes = fields.Var() <= CommandCodec.MaxTimeMs && fields.Var() <= CommandCodec.MaxTimeMs;
        fields.Var(); // The owner.
        var isGood =
            hasValidTimes
            && TopicRules.IsType(fields.Blob())
            && !fields.Failed
            && fields.Remaining <= TopicRules.MaxMessageBytes;
        return isGood ? offset : 0;
    }

    private static ByteReader Fields(ReadOnlySpan<byte> record) => new(record[1..]);

    private static string TextOf(ReadOnlySpan<byte> type) =>
        type.IsEmpty ? ""
        : type.SequenceEqual("text/plain"u8) ? "text/plain"
        : Encoding.ASCII.GetString(type);
}
