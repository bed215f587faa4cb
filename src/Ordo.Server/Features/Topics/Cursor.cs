using System.Globalization;
using Ordo.Protocol.V1;

namespace Ordo.Server.Http;

/// <summary>A position in a topic. Its text form is <c>{topic ID}-{last offset read}</c>.</summary>
/// <remarks>
/// An offset alone is ambiguous, because a recreated or restored topic reuses offsets. Such a topic gets a new ID, so
/// the server can recognize an outdated cursor. All REST responses use the same form. Clients must not parse it.
/// </remarks>
/// <param name="TopicId">The ID of the topic, or 0 if the client sent a plain offset.</param>
/// <param name="Next">The offset of the next message.</param>
internal readonly record struct Cursor(ulong TopicId, long Next)
{
    private const string CursorOrOffset = "the cursor of an earlier response, or an offset of at least 1";

    /// <param name="name">The name of the parameter or JSON field. Error messages quote this name.</param>
    public static Cursor Parse(string name, string text) =>
        TryParse(text) ?? throw BindingException.InvalidValue(name, text, "the cursor of an earlier response");

    /// <inheritdoc cref="Parse"/>
    public static Cursor ParseCursorOrOffset(string name, string text) =>
        ValueRule.TryParseNumber(text, out var offset) && offset > 0
            ? new Cursor(TopicId: 0, offset)
            : TryParse(text) ?? throw BindingException.InvalidValue(name, text, CursorOrOffset);

    public TopicStart ToStart() => new() { Offset = Next, TopicId = TopicId };

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{TopicId}-{Next - 1}");

    private static Cursor? TryParse(string text) =>
        text.Split('-') is [var id, var last]
        && ValueRule.TryParseNumber(id, out var topicId)
        && topicId > 0
        && ValueRule.TryParseNumber(last, out var lastOffset)
        && lastOffset < long.MaxValue
            ? new Cursor((ulong)topicId, lastOffset + 1)
            : null;
}
