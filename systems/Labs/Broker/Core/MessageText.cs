using System.Text;
using Ordo.Primitives;

namespace Ordo.Systems.Labs.Broker.Core;

/// <summary>Encodes and decodes broker messages, and formats them for the console.</summary>
internal static class MessageText
{
    /// <summary>The reply that the broker sends to a client for each line that it receives.</summary>
    public const string Acknowledgment = "ack";

    private const int MaxDisplayBytes = 4096;

    private static readonly UTF8Encoding StrictUtf8 = new(
        encoderShouldEmitUTF8Identifier: false,
        throwOnInvalidBytes: true
    );

    public static byte[] Encode(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>Decodes a message, or returns null if it is not valid UTF-8.</summary>
    public static string? TryDecode(ReadOnlySpan<byte> message)
    {
        try
        {
            return StrictUtf8.GetString(message);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }

    /// <summary>Converts untrusted text to a single line without control characters.</summary>
    public static string SanitizeForConsole(string text) => LineSanitizer.Sanitize(text);

    /// <summary>Formats bytes as a Python literal, such as <c>b'isprime 7'</c>.</summary>
    public static string FormatAsPythonBytes(ReadOnlySpan<byte> bytes)
    {
        var quote = bytes.Contains((byte)'\'') && !bytes.Contains((byte)'"') ? '"' : '\'';
        var text = new StringBuilder("b").Append(quote);
        foreach (var value in bytes[..Math.Min(bytes.Length, MaxDisplayBytes)])
        {
            _ = value switch
            {
                (byte)'\t' => text.Append("\\t"),
                (byte)'\n' => text.Append("\\n"),
                (byte)'\r' => text.Append("\\r"),
                (byte)'\\' => text.Append("\\\\"),
                < (byte)' ' or > (byte)'~' => text.Append("\\x").Append(Convert.ToHexStringLower([value])),
                _ when value == quote => text.Append('\\').Append(quote),
                _ => text.Append((char)value),
            };
        }

        text.Append(quote);
        return bytes.Length > MaxDisplayBytes
            ? text.Append($" and {bytes.Length - MaxDisplayBytes} bytes more").ToString()
            : text.ToString();
    }
}
