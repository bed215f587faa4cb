using System.Diagnostics;

namespace Ordo.Client;

/// <summary>Carries the W3C trace context (https://www.w3.org/TR/trace-context/) in the headers of a message.</summary>
internal static class TraceHeaders
{
    private const string Parent = "traceparent";
    private const string State = "tracestate";

    /// <summary>Returns the headers for the current activity, or null without a W3C activity.</summary>
    public static Dictionary<string, string>? Capture()
    {
        if (Activity.Current is not { IdFormat: ActivityIdFormat.W3C, Id: { } id } activity)
        {
            return null;
        }

        var headers = new Dictionary<string, string>(StringComparer.Ordinal) { [Parent] = id };
        if (activity.TraceStateString is { Length: > 0 } state)
        {
            headers[State] = state;
        }

        return headers;
    }

    /// <summary>Adds a captured context, unless the message has its own or has no space for it.</summary>
    public static IReadOnlyDictionary<string, string>? Merge(
        IReadOnlyDictionary<string, string>? headers,
        Dictionary<string, string>? trace
    )
    {
        if (trace is null || headers?.Keys.Any(static name => name is Parent or State) == true)
        {
            return headers;
        }

        var merged = headers?.Concat(trace).ToDictionary() ?? trace;
        return ClientLimits.GetHeadersSize(merged) <= ProtocolLimits.MaxHeadersBytes ? merged : headers;
    }

    /// <summary>Returns the context in the headers, or the default if it is missing or malformed.</summary>
    public static ActivityContext Parse(IReadOnlyDictionary<string, string> headers) =>
        ActivityContext.TryParse(
            headers.GetValueOrDefault(Parent),
            headers.GetValueOrDefault(State),
            isRemote: true,
            out var context
        )
            ? context
            : default;
}
