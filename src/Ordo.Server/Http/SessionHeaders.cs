using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Ordo.Protocol.V1;

namespace Ordo.Server.Http;

/// <summary>
/// A route handler parameter that holds the client session ID and request number from the request headers, if present.
/// </summary>
internal sealed class SessionHeaders(SessionRequest? request)
{
    public const string SessionId = "Ordo-Session";
    public const string RequestNumber = "Ordo-Request";
    public const string LowestAwaited = "Ordo-Lowest-Awaited";

    private static readonly SessionHeaders None = new(request: null);

    public SessionRequest? Request => request;

    public static ValueTask<SessionHeaders?> BindAsync(HttpContext context)
    {
        var headers = context.Request.Headers;
        var (id, number, lowest) = (headers[SessionId], headers[RequestNumber], headers[LowestAwaited]);
        if (id.Count + number.Count + lowest.Count == 0)
        {
            return new(None);
        }

        var request = new SessionRequest
        {
            SessionId = Parse(id),
            Number = Parse(number),
            LowestPending = Parse(lowest),
        };
        return new(new SessionHeaders(request));
    }

    private static ulong Parse(StringValues header) =>
        header is [{ } text]
        && ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number > 0
            ? number
            : throw BindingException.Invalid(
                $"Send {SessionId}, {RequestNumber} and {LowestAwaited} together, each as a positive whole number."
            );
}
