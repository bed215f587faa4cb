using System.Globalization;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>A position in a topic as text: the topic's ID, a hyphen, and the last offset that was read.</summary>
/// <remarks>
/// A recreated or restored topic reuses offsets but has a new ID, so the HTTP API never asks a client to continue from
/// an offset alone. Pages, messages, events and checkpoints all use this one form, and clients treat it as opaque.
/// </remarks>
internal static class TopicCursorFormat
{
    public static string Format(in TopicCursor cursor) =>
        string.Create(CultureInfo.InvariantCulture, $"{cursor.TopicId}-{cursor.NextOffset - 1}");

    public static bool TryParse(string? text, out TopicCursor cursor)
    {
        cursor = default;
        if (
            text?.Split('-') is not [var id, var last]
            || !TryParseNumber(id, out var topic)
            || topic == 0
            || !TryParseNumber(last, out var offset)
            || offset == long.MaxValue
        )
        {
            return false;
        }

        cursor = new TopicCursor((ulong)topic, offset + 1);
        return true;
    }

    public static bool TryParseNumber(string? text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
