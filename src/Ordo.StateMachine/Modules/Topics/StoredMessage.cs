using System;
using System.Collections.Generic;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>A stored message. Its data refers to immutable memory of the state, so any thread may read it.</summary>
/// <param name="PublishedAtMs">
/// When the message was published, in Unix milliseconds, according to the member that received the request.
/// </param>
/// <param name="IsSkippedByReplicas">Whether an admin has marked the message so that replicas do not apply it.</param>
public readonly record struct StoredMessage(
    long Offset,
    long PublishedAtMs,
    string ContentType,
    ReadOnlyMemory<byte> EncodedHeaders,
    ReadOnlyMemory<byte> Data,
    bool IsSkippedByReplicas
)
{
    /// <summary>
    /// The maximum encoded size of a message's record kind, offset, wall clock, cluster time and owner.
    /// </summary>
    internal const int MaxPrefixBytes = 1 + 9 + 7 + 7 + 8;

    public Dictionary<string, string> DecodeHeaders() => MessageHeaders.Decode(EncodedHeaders.Span);

    /// <summary>Writes the kind, offset, wall clock, cluster time, owner, content type, headers and data.</summary>
    internal static void WriteRecord(
        ByteWriter writer,
        long offset,
        long wallClockMs,
        long timeMs,
        ulong owner,
        in MessageFields message
    )
    {
        writer.WriteByte((byte)TopicRecordKind.Message);
        writer.WriteVarUInt64((ulong)offset);
        writer.WriteVarUInt64((ulong)wallClockMs);
        writer.WriteVarUInt64((ulong)timeMs);
        writer.WriteVarUInt64(owner);
        writer.WriteLengthPrefixedBytes(message.ContentType);
        writer.WriteLengthPrefixedBytes(message.Headers);
        writer.WriteBytes(message.Data);
    }

    internal static StoredMessage FromRecord(ReadOnlyMemory<byte> record, bool skipped)
    {
        var fields = CreateFieldReader(record.Span);
        var offset = (long)fields.ReadVarUInt64();
        var wallClockMs = (long)fields.ReadVarUInt64();
        fields.ReadVarUInt64(); // The cluster time.
        fields.ReadVarUInt64(); // The owner.
        var type = fields.ReadLengthPrefixedBytes();
        var headersLength = fields.ReadLengthPrefixedBytes().Length;
        var dataStart = record.Length - fields.RemainingBytes;
        return new StoredMessage(
            offset,
            wallClockMs,
            DecodeContentType(type),
            record[(dataStart - headersLength)..dataStart],
            record[dataStart..],
            skipped
        );
    }

    internal static Charge GetCharge(ReadOnlySpan<byte> record) => GetCharge(ReadOwnerUserId(record), record.Length);

    internal static Charge GetCharge(ulong owner, int recordLength) =>
        new(QuotaResource.Messages, owner, TopicFootprint.ForMessages(recordLength));

    internal static long ReadPublishedAtMs(ReadOnlySpan<byte> record)
    {
        var fields = CreateFieldReader(record);
        fields.ReadVarUInt64();
        return (long)fields.ReadVarUInt64();
    }

    /// <summary>Returns the cluster time at which a message was published.</summary>
    internal static long ReadClusterTimeMs(ReadOnlySpan<byte> record)
    {
        var fields = CreateFieldReader(record);
        fields.ReadVarUInt64();
        fields.ReadVarUInt64();
        return (long)fields.ReadVarUInt64();
    }

    /// <summary>
    /// Returns the ID of the user whose quota a message counts against, or 0 if the message has no owner.
    /// </summary>
    internal static ulong ReadOwnerUserId(ReadOnlySpan<byte> record)
    {
        var fields = CreateFieldReader(record);
        fields.ReadVarUInt64();
        fields.ReadVarUInt64();
        fields.ReadVarUInt64();
        return fields.ReadVarUInt64();
    }

    /// <summary>
    /// Returns the topic offset of the message in a snapshot record, or 0 if the record is not a valid message.
    /// </summary>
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
            && MessageHeaders.MeasureEncoded(fields.ReadLengthPrefixedBytes()) is not null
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
