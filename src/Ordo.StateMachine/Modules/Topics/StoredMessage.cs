using System;
using System.Collections.Generic;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>A stored message. Its data never changes, so any thread may read it.</summary>
/// <param name="PublishedAtMs">
/// When the message was published, in Unix milliseconds, according to the member that received the request.
/// </param>
public readonly record struct StoredMessage(
    long Offset,
    long PublishedAtMs,
    string ContentType,
    ReadOnlyMemory<byte> EncodedHeaders,
    ReadOnlyMemory<byte> Data
)
{
    public Dictionary<string, string> DecodeHeaders() => MessageHeaders.Decode(EncodedHeaders.Span);

    internal static void Write(ByteWriter writer, in MessagePrefix prefix, in MessageFields message)
    {
        prefix.WriteTo(writer);
        writer.WriteLengthPrefixedBytes(message.ContentType);
        writer.WriteLengthPrefixedBytes(message.Headers);
        writer.WriteBytes(message.Data);
    }

    internal static StoredMessage Of(in HistoryItem item)
    {
        var record = item.Value;
        var fields = new ByteReader(record.Span);
        var prefix = MessagePrefix.Read(ref fields);
        var type = fields.ReadLengthPrefixedBytes();
        var headersLength = fields.ReadLengthPrefixedBytes().Length;
        if (fields.HasFailed)
        {
            throw new HistoryReadException($"The message at {item.Key} is malformed.");
        }

        var dataStart = fields.Position;
        return new StoredMessage(
            (long)item.Key.Offset,
            prefix.PublishedAtMs,
            DecodeContentType(type),
            record[(dataStart - headersLength)..dataStart],
            record[dataStart..]
        );
    }

    private static string DecodeContentType(ReadOnlySpan<byte> type) =>
        type.IsEmpty ? ""
        : type.SequenceEqual("text/plain"u8) ? "text/plain"
        : Encoding.ASCII.GetString(type);
}

/// <summary>The first fields of a stored message, by which a topic is searched.</summary>
/// <param name="StartByte">See <see cref="MessagePosition.Byte"/>.</param>
/// <param name="MaxPublishedAtMs">
/// The highest timestamp up to this message. The timestamps themselves are not sorted, because each member stamps the
/// messages that it receives.
/// </param>
internal readonly record struct MessagePrefix(
    long StartByte,
    long ClusterTimeMs,
    long PublishedAtMs,
    long MaxPublishedAtMs
)
{
    public const int MaxBytes = 9 + 7 + 7 + 7;

    public static MessagePrefix Of(in HistoryItem item)
    {
        var fields = new ByteReader(item.Value.Span);
        var prefix = Read(ref fields);
        return fields.HasFailed ? throw new HistoryReadException($"The message at {item.Key} is malformed.") : prefix;
    }

    public static MessagePrefix Read(ref ByteReader reader)
    {
        var startByte = (long)reader.ReadVarUInt64();
        var clusterTimeMs = (long)reader.ReadVarUInt64();
        var publishedAtMs = (long)reader.ReadVarUInt64();
        return new MessagePrefix(startByte, clusterTimeMs, publishedAtMs, publishedAtMs + (long)reader.ReadVarUInt64());
    }

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)StartByte);
        writer.WriteVarUInt64((ulong)ClusterTimeMs);
        writer.WriteVarUInt64((ulong)PublishedAtMs);
        writer.WriteVarUInt64((ulong)(MaxPublishedAtMs - PublishedAtMs));
    }
}
