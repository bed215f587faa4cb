using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// The headers that place a write within a session, so that it is executed once (INVARIANTS 13): all three, or none.
/// </summary>
internal static class SessionHeaders
{
    public const string SessionIdHeader = "Ordo-Session";
    public const string RequestNumberHeader = "Ordo-Request";
    public const string LowestAwaitedRequestHeader = "Ordo-Lowest-Awaited";

    /// <summary>False when they are there and make no sense.</summary>
    public static bool TryRead(IHeaderDictionary headers, out SessionRequestId? session, out HttpProblem problem)
    {
        session = null;
        problem = default;
        var (id, number, lowest) = (
            headers[SessionIdHeader],
            headers[RequestNumberHeader],
            headers[LowestAwaitedRequestHeader]
        );
        if (id.Count + number.Count + lowest.Count == 0)
        {
            return true;
        }

        if (
            !TryParseNumber(id, out var sessionId)
            || !TryParseNumber(number, out var requestNumber)
            || !TryParseNumber(lowest, out var lowestAwaited)
        )
        {
            problem = HttpProblem.Invalid(
                $"{SessionIdHeader}, {RequestNumberHeader} and {LowestAwaitedRequestHeader} must be given together, each a whole number from 1 on."
            );
            return false;
        }

        var request = new SessionRequestId(sessionId, requestNumber, lowestAwaited);
        if (request.Validate() is { } error)
        {
            problem = HttpProblem.Invalid(error);
            return false;
        }

        session = request;
        return true;
    }

    private static bool TryParseNumber(StringValues header, out ulong number)
    {
        number = 0;
        return header is [{ } text]
            && ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
    }
}
