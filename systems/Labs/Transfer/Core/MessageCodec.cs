using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Ordo.Systems.Labs.Transfer.Core;

/// <summary>Converts between messages and datagrams.</summary>
internal static class MessageCodec
{
    /// <summary>The largest number in a message. It is low enough that additions cannot overflow.</summary>
    private const long MaxNumber = 1_000_000_000_000_000_000;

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
        // The first delimiter decides for all. A space after a bar could otherwise be the first byte of the data.
        var isCompact = datagram is [_, (byte)'|', ..];
        var delimiter = GetDelimiter(isCompact);
        var message = datagram is [(byte)'d', ..]
            ? DecodeData(datagram[1..], delimiter)
            : DecodeText(datagram, delimiter);
        return message is null ? null : message with { IsCompact = isCompact };
    }

    private static string GetDelimiter(bool isCompact) => isCompact ? "|" : " | ";

    private static string FormatHeader(Message message)
    {
        object[] fields = message switch
        {
            StartMessage { OffersWindow: true } start =>
            [
                "s",
                start.SequenceNumber,
                start.FileName,
                $"0{start.FileSize}",
            ],
            StartMessage start => ["s", start.SequenceNumber, start.FileName, start.FileSize],
            DataMessage data => ["d", data.SequenceNumber, ""],
            StartAck { Window: { } window } ack => ["a", ack.NextSequenceNumber, ack.BufferSize, window],
            StartAck ack => ["a", ack.NextSequenceNumber, ack.BufferSize],
            DataAck { EarlySequenceNumber: { } early } ack => ["a", ack.NextSequenceNumber, $"got {early}"],
            DataAck ack => ["a", ack.NextSequenceNumber],
            _ => throw new ArgumentOutOfRangeException(nameof(message)),
        };
        return string.Join(GetDelimiter(message.IsCompact), fields);
    }

    private static DataMessage? DecodeData(ReadOnlySpan<byte> afterType, string delimiter)
    {
        var separator = Encoding.ASCII.GetBytes(delimiter);
        if (!afterType.StartsWith(separator))
        {
            return null;
        }

        // The data may contain the delimiter, so only the first one counts.
        var fields = afterType[separator.Length..];
        var end = fields.IndexOf(separator);
        if (end < 0 || !TryParseNumber(Encoding.ASCII.GetString(fields[..end]), out var sequenceNumber))
        {
            return null;
        }

        return new DataMessage(sequenceNumber, fields[(end + separator.Length)..].ToArray());
    }

    private static Message? DecodeText(ReadOnlySpan<byte> datagram, string delimiter)
    {
        var fields = Utf8.IsValid(datagram) ? Encoding.UTF8.GetString(datagram).Split(delimiter) : [];
        if (fields is not [var type, var numberText, .. var rest] || !TryParseNumber(numberText, out var number))
        {
            return null;
        }

        return (type, rest) switch
        {
            // The name may contain the delimiter.
            ("s", [_, .., var sizeText]) when TryParseNumber(sizeText, out var size) => new StartMessage(
                number,
                string.Join(delimiter, rest[..^1]),
                size,
                OffersWindow: sizeText == $"0{size}"
            ),
            ("a", _) => DecodeAck(number, rest),
            _ => null,
        };
    }

    private static Message? DecodeAck(long next, string[] fields) =>
        fields switch
        {
            [] => new DataAck(next),
            [var text] when text.Split(' ') is ["got", var early] && TryParseNumber(early, out var number) =>
                new DataAck(next, number),
            [var buffer] when TryParseNumber(buffer, out var size) => new StartAck(next, size),
            [var buffer, var window]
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
