using System;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>One message as it is kept. Its data shares the state's memory, which does not change.</summary>
/// <param name="PublishedAtMs">For people: the clock of the member that took it, in unix milliseconds.</param>
/// <param name="IsSkippedByReplicas">Whether replicas are to leave it out (INVARIANTS 21).</param>
public readonly record struct StoredMessage(
    long Offset,
    long PublishedAtMs,
    string ContentType,
    ReadOnlyMemory<byte> Data,
    bool IsSkippedByReplicas
)
{
    /// <summary>What a record takes at most besides type and data: kind, offset, two times and owner.</summary>
    internal const int MaxHeaderBytes = 1 + 9 + 7 + 7 + 8;

    /// <summary>Writes a record: kind, offset, the member's clock, the ordered time, owner, type and data.</summary>
    internal static void WriteRecord(
        ByteWriter writer,
        long offset,
        long wallClockMs,
        long timeMs,
        ulong owner,
        ReadOnlySpan<byte> type,
        ReadOnlySpan<byte> data
    )
    {
        writer.WriteByte((byte)TopicRecordKind.Message);
        writer.WriteVarUInt64((ulong)offset);
        writer.WriteVarUInt64((ulong)wallClockMs);
        writer.WriteVarUInt64((ulong)timeMs);
        writer.WriteVarUInt64(owner);
        writer.WriteLengthPrefixedBytes(type);
        writer.WriteBytes(data);
    }

    internal static StoredMessage FromRecord(ReadOnlyMemory<byte> record, bool skipped)
    {
        var fields = CreateFieldReader(record.Span);
        var offset = (long)fields.ReadVarUInt64();
        var wallClockMs = (long)fields.ReadVarUInt64();
        fields.ReadVarUInt64(); // The cluster time.
        fields.ReadVarUInt64(); // The owner.
        var type = fields.ReadLengthPrefixedBytes();
        return new StoredMessage(
            offset,
            wallClockMs,
            DecodeContentType(type),
            record[^fields.RemainingBytes..],
            skipped
        );
    }

    /// <summary>When a message was ordered.</summary>
    internal static long ReadClusterTimeMs(ReadOnlySpan<byte> record)
    {
        var fields = CreateFieldReader(record);
        fields.ReadVarUInt64();
        fields.ReadVarUInt64();
        return (long)fields.ReadVarUInt64();
    }

    /// <summary>Returns the user whose quota a message counts against, or 0.</summary>
    internal static ulong ReadOwnerUserId(ReadOnlySpan<byte> record)
    {
        var fields = CreateFieldReader(record);
        fields.ReadVarUInt64();
        fields.ReadVarUInt64();
        fields.ReadVarUInt64();
        return fields.ReadVarUInt64();
    }

    /// <summary>The offset of a record out of an image; 0 when it is no message.</summary>
    internal static long ReadOffsetOrZeroIfInvalid(ReadOnlySpan<byte> record)
    {
        var fields = CreateFieldReader(record);
        var offset = (long)fields.ReadVarUInt64();
        var hasValidTimes =
            fields.ReadVarUInt64() <= CommandCodec.MaxUnixTimeMs
            && fields.ReadVarUInt64() <= CommandCodec.MaxUnixTimeMs;
        fields.ReadVarUInt64(); // The owner.
        var isValid =
            hasValidTimes
            && TopicRules.IsValidContentType(fields.ReadLengthPrefixedBytes())
            && !fields.HasFailed
            && fields.RemainingBytes <= TopicRules.MaxMessageBytes;
        return isValid ? offset : 0;
    }

    private static ByteReader CreateFieldReader(ReadOnlySpan<byte> record) => new(record[1..]);

    private static string DecodeContentType(ReadOnlySpan<byte> type) =>
        type.IsEmpty ? ""
        : type.SequenceEqual("text/plain"u8) ? "text/plain"
        : Encoding.ASCII.GetString(type);
}
