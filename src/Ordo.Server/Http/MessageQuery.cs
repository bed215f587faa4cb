using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>What a reader of messages asks for.</summary>
/// <param name="From">
/// Where it goes on; offset 0 for its kept place, or else for the first message that is kept.
/// </param>
/// <param name="Reader">The name under which its place is kept; null for none.</param>
/// <param name="Wait">How long it waits for a message that is not there yet.</param>
internal sealed record MessageQuery(string Topic, TopicPlace From, string? Reader, int Limit, TimeSpan Wait)
{
    /// <summary>What a browser sends when it opens a stream of events again (the HTML standard, section 9.2).</summary>
    public const string LastEventHeader = "Last-Event-ID";

    /// <summary>The query parameter that names a consumer.</summary>
    public const string ConsumerParameter = "as";

    private const int MaxWaitMs = 5 * 60 * 1000; // Boxes on the way forget a connection that is silent for longer.

    private static readonly (string Letters, int Ms)[] Units = [("ms", 1), ("s", 1000), ("m", 60_000)];

    public static bool TryRead(HttpRequest request, string topic, out MessageQuery query, out Problem problem)
    {
        var (given, last) = (request.Query, request.Headers[LastEventHeader]);
        var place = default(TopicPlace);
        var (limit, waitMs) = (0, 0);
        var reader = given[ConsumerParameter].Count == 0 ? null : given[ConsumerParameter].ToString();
        var wrong =
            !TryFrom(given["from"], ref place)
                ? $"from is {Quoted.Text(given["from"])}; allowed: the 'cursor' of an earlier response, or an offset from 1 to {long.MaxValue}."
            : !TryEventId(last, ref place)
                ? $"{LastEventHeader} is {Quoted.Text(last)}; allowed: the id of an event of this topic."
            : !NamedList<TopicView>.TryLimit(given["limit"], out limit)
                ? $"limit is {Quoted.Text(given["limit"])}; allowed: a whole number from 1 to {long.MaxValue}."
            : !TryWait(given["wait"], out waitMs)
                ? $"wait is {Quoted.Text(given["wait"])}; allowed: a time such as 500ms, 30s or 2m, up to 5m."
            : reader is null ? null
            : TopicRules.CheckReader(reader);
        problem = wrong is null ? default : Problem.Invalid(wrong);
        query = new MessageQuery(topic, place, reader, limit, TimeSpan.FromMilliseconds(waitMs));
        return wrong is null;
    }

    private static bool TryFrom(StringValues text, ref TopicPlace place)
    {
        if (TopicCursor.TryParseNumber(text, out var offset))
        {
            place = new TopicPlace(0, offset);
            return offset > 0;
        }

        return text.Count == 0 || TopicCursor.TryParse(text, out place);
    }

    /// <summary>
    /// Goes on behind the last event, whatever the address says: who opens a stream again sends it as it was.
    /// </summary>
    private static bool TryEventId(StringValues text, ref TopicPlace place) =>
        text.Count == 0 || TopicCursor.TryParse(text, out place);

    private static bool TryWait(StringValues text, out int ms)
    {
        ms = 0;
        var wait = text.ToString();
        var unit = Array.Find(Units, unit => wait.EndsWith(unit.Letters, StringComparison.Ordinal));
        if (
            unit.Ms == 0
            || !TopicCursor.TryParseNumber(wait[..^unit.Letters.Length], out var count)
            || count > MaxWaitMs / unit.Ms
        )
        {
            return text.Count == 0;
        }

        ms = (int)count * unit.Ms;
        return true;
    }
}
