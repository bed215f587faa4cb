using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>
/// Reads and writes the stop-and-wait messages described in <c>systems/Ordo.Transfer/docs/PROTOCOL.md</c>.
/// </summary>
/// <remarks>The parsers return false for malformed input and never throw.</remarks>
internal static class StopAndWaitCodec
{
    /// <summary>
    /// The largest accepted sequence number or size. It is low enough that additions cannot overflow.
    /// </summary>
    public const long MaxNumericFieldValue = 1_000_000_000_000_000_000;

    /// <summary>
    /// The buffer size in bytes that fits a start message with the longest file name, sequence number and file size.
    /// </summary>
    public const int MaxStartMessageSize = 512;

    /// <summary>The buffer size in bytes that fits the longest possible acknowledgment.</summary>
    public const int MaxAckSize = 64;

    private static readonly UTF8Encoding StrictUtf8 = new(
        encoderShouldEmitUTF8Identifier: false,
        throwOnInvalidBytes: true
    );

    private static ReadOnlySpan<byte> FieldDelimiter => " | "u8;

    /// <summary>
    /// Parses a start message. The file name may contain the field delimiter, so the file size is taken from the text
    /// after the last delimiter.
    /// </summary>
    public static bool TryReadStartMessage(ReadOnlySpan<byte> datagram, out StopAndWaitStartMessage start)
    {
        start = null!;
        if (!TryReadHeader(datagram, (byte)'s', out var sequence, out var rest))
        {
            return false;
        }

        var delimiterIndex = rest.LastIndexOf(FieldDelimiter);
        if (
            delimiterIndex < 0
            || !TryReadNumber(rest[(delimiterIndex + FieldDelimiter.Length)..], out var size, out var supportsFastMode)
            || !Utf8.IsValid(rest[..delimiterIndex])
        )
        {
            return false;
        }

        start = new StopAndWaitStartMessage(
            sequence,
            StrictUtf8.GetString(rest[..delimiterIndex]),
            size,
            supportsFastMode
        );
        return true;
    }

    /// <summary>
    /// Parses a data message. Everything after the second field delimiter is the payload, even if it contains further
    /// delimiters.
    /// </summary>
    public static bool TryReadData(ReadOnlySpan<byte> datagram, out long sequence, out ReadOnlySpan<byte> bytes) =>
        TryReadHeader(datagram, (byte)'d', out sequence, out bytes);

    public static bool TryReadAck(ReadOnlySpan<byte> datagram, out StopAndWaitAck ack)
    {
        ack = default;
        if (!TrySkipMessageType(ref datagram, (byte)'a'))
        {
            return false;
        }

        var delimiterIndex = datagram.IndexOf(FieldDelimiter);
        if (delimiterIndex < 0)
        {
            var isDataAck = TryReadNumber(datagram, out var expected, out _);
            ack = new StopAndWaitAck(expected, null, false);
            return isDataAck;
        }

        if (
            !TryReadNumber(datagram[..delimiterIndex], out var nextSequence, out _)
            || !TryReadNumber(
                datagram[(delimiterIndex + FieldDelimiter.Length)..],
                out var size,
                out var supportsFastMode
            )
        )
        {
            return false;
        }

        ack = new StopAndWaitAck(nextSequence, size, supportsFastMode);
        return true;
    }

    /// <summary>Writes a start message.</summary>
    /// <param name="destination">At least <see cref="MaxStartMessageSize"/> bytes.</param>
    /// <param name="start">
    /// The message. The length of its file name in bytes must not exceed <see cref="MaxStartMessageSize"/> minus
    /// <see cref="MaxAckSize"/>.
    /// </param>
    /// <returns>The number of bytes written.</returns>
    public static int WriteStartMessage(Span<byte> destination, StopAndWaitStartMessage start)
    {
        var prefix = start.SupportsFastMode ? "0" : "";
        Utf8.TryWrite(
            destination,
            CultureInfo.InvariantCulture,
            $"s | {start.SequenceNumber} | {start.FileName} | {prefix}{start.FileSize}",
            out var length
        );
        return length;
    }

    public static int WriteDataHeader(Span<byte> destination, long sequence)
    {
        Utf8.TryWrite(destination, CultureInfo.InvariantCulture, $"d | {sequence} | ", out var length);
        return length;
    }

    public static int WriteStartAck(Span<byte> destination, long nextSequence, int bufferSize, bool supportsFastMode)
    {
        var prefix = supportsFastMode ? "0" : "";
        Utf8.TryWrite(
            destination,
            CultureInfo.InvariantCulture,
            $"a | {nextSequence} | {prefix}{bufferSize}",
            out var length
        );
        return length;
    }

    public static int WriteDataAck(Span<byte> destination, long nextSequence)
    {
        Utf8.TryWrite(destination, CultureInfo.InvariantCulture, $"a | {nextSequence}", out var length);
        return length;
    }

    private static bool TryReadHeader(
        ReadOnlySpan<byte> datagram,
        byte type,
        out long sequence,
        out ReadOnlySpan<byte> rest
    )
    {
        rest = default;
        sequence = 0;
        if (!TrySkipMessageType(ref datagram, type))
        {
            return false;
        }

        var delimiterIndex = datagram.IndexOf(FieldDelimiter);
        if (delimiterIndex < 0 || !TryReadNumber(datagram[..delimiterIndex], out sequence, out _))
        {
            return false;
        }

        rest = datagram[(delimiterIndex + FieldDelimiter.Length)..];
        return true;
    }

    /// <summary>Skips the message type and the following delimiter.</summary>
    private static bool TrySkipMessageType(ref ReadOnlySpan<byte> datagram, byte type)
    {
        if (datagram.IsEmpty || datagram[0] != type || !datagram[1..].StartsWith(FieldDelimiter))
        {
            return false;
        }

        datagram = datagram[(1 + FieldDelimiter.Length)..];
        return true;
    }

    /// <summary>
    /// Parses a decimal number and reports whether it has exactly one leading zero. A peer writes <c>0512</c> instead
    /// of <c>512</c> to signal that it supports fast mode, the sliding-window protocol.
    /// </summary>
    private static bool TryReadNumber(ReadOnlySpan<byte> text, out long number, out bool hasLeadingZero)
    {
        hasLeadingZero = text is [(byte)'0', _] or [(byte)'0', not (byte)'0', ..];
        number = 0;
        return !text.ContainsAnyExceptInRange((byte)'0', (byte)'9')
            && Utf8Parser.TryParse(text, out number, out var bytesConsumed)
            && bytesConsumed == text.Length
            && number <= MaxNumericFieldValue;
    }
}
