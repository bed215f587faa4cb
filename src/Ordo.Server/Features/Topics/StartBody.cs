using System.ComponentModel;
using System.Globalization;
using Ordo.Protocol.V1;

namespace Ordo.Server.Http;

/// <summary>Where a consumer starts. A read has the same fields as query parameters.</summary>
[Description("A position in a topic. Set at most one field.")]
internal sealed record StartBody(
    [property: Description(StartBody.FromHelp)] string? From = null,
    [property: Description(StartBody.LastHelp)] long? Last = null,
    [property: Description(StartBody.SinceHelp)] string? Since = null
)
{
    public const string FromHelp =
        "Starts at an offset, at the `cursor` of an earlier response, at `oldest` or at `end`.";

    public const string LastHelp = "Starts with this many of the newest messages.";

    public const string SinceHelp =
        "Starts with the first message that was published at or after a time, such as 2026-12-31T08:00:00Z.";

    /// <summary>The formats of RFC 3339. A time without a zone is rejected, because its meaning is unclear.</summary>
    private static readonly string[] TimeFormats =
    [
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'",
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz",
    ];

    /// <summary>Returns null if no field is set.</summary>
    /// <exception cref="BindingException">A field is malformed, or several are set.</exception>
    public TopicStart? ToStart() =>
        (From, Last, Since) switch
        {
            (null, null, null) => null,
            ("oldest", null, null) => new TopicStart { Oldest = true },
            ("end", null, null) => new TopicStart { Last = 0 },
            ({ } from, null, null) => Cursor.ParseCursorOrOffset("from", from).ToStart(),
            (null, { } last, null) => new TopicStart { Last = last },
            (null, null, { } since) => new TopicStart { SinceMs = ParseUnixMs(since) },
            _ => throw BindingException.Invalid("Send only one of 'from', 'last' and 'since'."),
        };

    private static long ParseUnixMs(string since) =>
        DateTimeOffset.TryParseExact(
            since,
            TimeFormats,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? time.ToUnixTimeMilliseconds()
            : throw BindingException.InvalidValue(nameof(since), since, "a time such as 2026-12-31T08:00:00Z");
}
