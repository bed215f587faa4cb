using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>What a reader of messages asks for.</summary>
/// <param name="StartCursor">
/// Where it goes on; offset 0 for its kept place, or else for the first message that is kept.
/// </param>
/// <param name="ConsumerName">The name under which its place is kept; null for none.</param>
/// <param name="LongPollTimeout">How long it waits for a message that is not there yet.</param>
internal sealed record MessageQuery(
    string TopicName,
    TopicCursor StartCursor,
    string? ConsumerName,
    int MaxMessages,
    TimeSpan LongPollTimeout
)
{
    /// <summary>What a browser sends when it opens a stream of events again (the HTML standard, section 9.2).</summary>
    public const string LastEventIdHeader = "Last-Event-ID";

    /// <summary>The query parameter that names a consumer.</summary>
    public const string ConsumerQueryParameterName = "consumer";

    private const int MaxLongPollMs = 5 * 60 * 1000; // Boxes on the way forget a connection that is silent for longer.

    private static readonly (string Suffix, int Ms)[] DurationUnits = [("ms", 1), ("s", 1000), ("m", 60_000)];

    public static bool TryRead(HttpRequest request, string topic, out MessageQuery query, out HttpProblem problem)
    {
        var (parameters, lastEventId) = (request.Query, request.Headers[LastEventIdHeader]);
        var cursor = default(TopicCursor);
        var (limit, waitMs) = (0, 0);
        var consumer =
            parameters[ConsumerQueryParameterName].Count == 0
                ? null
                : parameters[ConsumerQueryParameterName].ToString();
        var error =
            !TryParseStartCursor(parameters["from"], ref cursor)
                ? $"from is {ClientInputText.QuoteAndTruncate(parameters["from"])}; allowed: the 'cursor' of an earlier response, or an offset from 1 to {long.MaxValue}."
            : !TryParseEventId(lastEventId, ref cursor)
                ? $"{LastEventIdHeader} is {ClientInputText.QuoteAndTruncate(lastEventId)}; allowed: the id of an event of this topic."
            : !PagedListEndpoint<TopicDescription>.TryParseLimit(parameters["limit"], out limit)
                ? $"limit is {ClientInputText.QuoteAndTruncate(parameters["limit"])}; allowed: a whole number from 1 to {long.MaxValue}."
            : !TryParseWaitTimeout(parameters["wait"], out waitMs)
                ? $"wait is {ClientInputText.QuoteAndTruncate(parameters["wait"])}; allowed: a time such as 500ms, 30s or 2m, up to 5m."
            : consumer is null ? null
            : TopicRules.ValidateConsumerName(consumer);
        problem = error is null ? default : HttpProblem.Invalid(error);
        query = new MessageQuery(topic, cursor, consumer, limit, TimeSpan.FromMilliseconds(waitMs));
        return error is null;
    }

    private static bool TryParseStartCursor(StringValues text, ref TopicCursor cursor)
    {
        if (TopicCursorFormat.TryParseNumber(text, out var offset))
        {
            cursor = new TopicCursor(0, offset);
            return offset > 0;
        }

        return text.Count == 0 || TopicCursorFormat.TryParse(text, out cursor);
    }

    /// <summary>
    /// Goes on behind the last event, whatever the address says: who opens a stream again sends it as it was.
    /// </summary>
    private static bool TryParseEventId(StringValues text, ref TopicCursor cursor) =>
        text.Count == 0 || TopicCursorFormat.TryParse(text, out cursor);

    private static bool TryParseWaitTimeout(StringValues text, out int ms)
    {
        ms = 0;
        var wait = text.ToString();
        var unit = Array.Find(DurationUnits, unit => wait.EndsWith(unit.Suffix, StringComparison.Ordinal));
        if (
            unit.Ms == 0
            || !TopicCursorFormat.TryParseNumber(wait[..^unit.Suffix.Length], out var count)
            || count > MaxLongPollMs / unit.Ms
        )
        {
            return text.Count == 0;
        }

        ms = (int)count * unit.Ms;
        return true;
    }
}
