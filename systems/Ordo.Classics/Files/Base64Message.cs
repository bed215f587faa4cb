using System.Buffers;
using System.Text;

namespace Ordo.Classics.Files;

/// <summary>
/// A message of the published protocol (specs/s03 §4): parts in base64, joined by <c>-</c>, without an end.
/// </summary>
internal static class Base64Message
{
    public static string Write(string part) => Convert.ToBase64String(Encoding.UTF8.GetBytes(part));

    /// <summary>Whether a line has ended: a client may say so.</summary>
    public static bool HasEnd(ReadOnlySequence<byte> received) => received.PositionOf((byte)'\n') is not null;

    /// <summary>The first part; null when it is not whole, or none.</summary>
    public static string? ReadFirst(ReadOnlySequence<byte> received)
    {
        var text = Encoding.ASCII.GetString(received).TrimEnd('\r', '\n').Split('-')[0];
        var bytes = new byte[text.Length];
        return text.Length > 0 && Convert.TryFromBase64String(text, bytes, out var count)
            ? Encoding.UTF8.GetString(bytes, 0, count)
            : null;
    }
}
