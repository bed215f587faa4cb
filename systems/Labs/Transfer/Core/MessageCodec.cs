using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Ordo.Systems.Labs.Transfer.Core;

/// <summary>Converts between messages and datagrams.</summary>
internal static class MessageCodec
{
    /// <summary>The largest number in a message. It is low enough that additions cannot overflow.</summary>
    private const long MaxNumber = 1_000_000_000_000_000_000;

    private const string Delimiter = " | ";

    public static byte[] Encode(Message message)
    {
        var header = Encoding.UTF8.GetBytes(FormatHeader(message));
        return message is DataMessage data ? [.. header, .. data.Bytes.Span] : header;
    }

    /// <summary>Returns the message as it is sent, but with file data replaced by its length.</summary>
    public static string Describe(Message message) =>
        message is DataMessage data ? $"{FormatHeader(data)}({data.Bytes.Length} bytes)" : FormatHeader(message);

    public static int GetDataHeaderLength(long sequenceNumber) =>
        FormatHeader(new DataMessage(sequenceNumber, ReadOnlyMemory<byte>.Empty)).Length;

    /// <summary>Returns null for a malformed datagram.</summary>
    public static Message? Decode(ReadOnlySpan<byte> datagram)
    {
        var dataPrefix = "d | "u8;
        if (datagram.StartsWith(dataPrefix))
        {
            return DecodeData(datagram[dataPrefix.Length..]);
        }

        if (!Utf8.IsValid(datagram))
        {
            return null;
        }

        return Encoding.UTF8.GetString(datagram).Split(Delimiter, count: 3) switch
        {
            ["s", var first, var rest] when TryParseNumber(first, out var number) => DecodeStart(number, rest),
            ["a", var next] when TryParseNumber(next, out var number) => new DataAck(number),
            ["a", var next, var rest] when TryParseNumber(next, out var number) => DecodeAck(number, rest),
            _ => null,
        };
    }

    private static string FormatHeader(Message message) =>
        message switch
        {
            StartMessage { OffersWindow: true } start =>
                $"s | {start.SequenceNumber} | {start.FileName} | 0{start.FileSize}",
            StartMessage start => $"s | {start.SequenceNumber} | {start.FileName} | {start.FileSize}",
            DataMessage data => $"d | {data.SequenceNumber} | ",
            StartAck { Window: { } window } ack => $"a | {ack.NextSequenceNumber} | {ack.BufferSize} | {window}",
            StartAck ack => $"a | {ack.NextSequenceNumber} | {ack.BufferSize}",
            DataAck { EarlySequenceNumber: { } early } ack => $"a | {ack.NextSequenceNumber} | got {early}",
            DataAck ack => $"a | {ack.NextSequenceNumber}",
            _ => throw new ArgumentOutOfRangeException(nameof(message)),
        };

    private static DataMessage? DecodeData(ReadOnlySpan<byte> fields)
    {
        // The data may contain the delimiter, so only the first one counts.
        var end = fields.IndexOf(" | "u8);
        if (end < 0 || !TryParseNumber(Encoding.ASCII.GetString(fields[..end]), out var sequenceNumber))
        {
            return null;
        }

        return new DataMessage(sequenceNumber, fields[(end + Delimiter.Length)..].ToArray());
    }

    private static StartMessage? DecodeStart(long sequenceNumber, string fields)
    {
        // The name may contain the delimiter, so only the last one counts.
        var end = fields.LastIndexOf(Delimiter, StringComparison.Ordinal);
        if (end < 0)
        {
            return null;
        }

        var sizeText = fields[(end + Delimiter.Length)..];
        return TryParseNumber(sizeText, out var size)
            ? new StartMessage(sequenceNumber, fields[..end], size, OffersWindow: sizeText == $"0{size}")
            : null;
    }

    private static Message? DecodeAck(long next, string fields) =>
        fields.Split(' ') switch
        {
            ["got", var early] when TryParseNumber(early, out var number) => new DataAck(next, number),
            [var buffer] when TryParseNumber(buffer, out var size) => new StartAck(next, size),
            [var buffer, "|", var window]
                when TryParseNumber(buffer, out var size) && TryParseNumber(window, out var limit) => new StartAck(
                next,
                size,
                limit
            ),
            _ => null,
        };

    private static bool TryParseNumber(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number) && number <= MaxNumber;
}
