using System.Globalization;
using System.Text;

namespace Ordo.Classics.Sequencer;

/// <summary>The wire format. Every message is an ID in decimal ASCII, without a terminator.</summary>
internal static class SequencerWireFormat
{
    /// <summary>The size of the buffer with which the original programs read a message.</summary>
    public const int MaxMessageBytes = 1024;

    /// <summary>The maximum number of message bytes to show in a console line.</summary>
    private const int MaxDisplayedBytes = 40;

    public static byte[] EncodeId(long id) => Encoding.ASCII.GetBytes(id.ToString(CultureInfo.InvariantCulture));

    /// <summary>Formats the start of a message for the console, like a Python bytes literal.</summary>
    public static string FormatForDisplay(ReadOnlySpan<byte> message)
    {
        var text = new StringBuilder();
        foreach (var value in message[..Math.Min(message.Length, MaxDisplayedBytes)])
        {
            var isPlain = (char)value is >= ' ' and <= '~' and not ('\\' or '\'');
            text.Append(isPlain ? $"{(char)value}" : $"\\x{value:x2}");
        }

        return message.Length > MaxDisplayedBytes ? $"b'{text}'..." : $"b'{text}'";
    }

    /// <summary>Parses the ID that a sequencer sent. Surrounding whitespace is ignored.</summary>
    /// <returns>The ID, or null if the message is not a positive 64-bit number.</returns>
    public static long? ParseId(ReadOnlySpan<byte> message) =>
        long.TryParse(message[Ascii.Trim(message)], NumberStyles.None, CultureInfo.InvariantCulture, out var id)
        && id > 0
            ? id
            : null;

    /// <summary>Parses a server's response to an ID.</summary>
    /// <remarks>
    /// A server responds with the ID that it received. A server of the original course project also appends any queued
    /// IDs that directly follow, without separators. For example, its response to 9 may be <c>91011</c>.
    /// </remarks>
    /// <returns>The last ID that the response acknowledges, or null if it is not an acknowledgment.</returns>
    public static long? ParseAcknowledgment(ReadOnlySpan<byte> response, long sentId)
    {
        var remaining = response[Ascii.Trim(response)];
        for (var id = sentId; ; id++)
        {
            var expected = EncodeId(id);
            if (!remaining.StartsWith(expected))
            {
                return null;
            }

            remaining = remaining[expected.Length..];
            if (remaining.IsEmpty)
            {
                return id;
            }
        }
    }
}
