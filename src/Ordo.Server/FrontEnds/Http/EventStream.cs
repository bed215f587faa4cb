using System.Text;
using Microsoft.AspNetCore.Http;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>Starts responses that consist of server-sent events (HTML standard, section 9.2).</summary>
internal static class EventStream
{
    public const string ContentType = "text/event-stream";

    /// <summary>
    /// How long a browser should wait before reconnecting after a temporary error. A leader election usually finishes
    /// within this time.
    /// </summary>
    private const int ReconnectDelayMs = 1000;

    /// <summary>
    /// Responds with status 200 and an empty event stream if a request for an event stream has failed with a temporary
    /// error.
    /// </summary>
    /// <remarks>
    /// A browser reconnects after a stream ends, but gives up for good after any status other than 200. The stream has
    /// no blank line, because that would end an event, and some clients would then forget their last event ID.
    /// </remarks>
    /// <returns>False if the error is permanent or the request is not for an event stream.</returns>
    public static bool TryWriteReconnectResponse(HttpResponse response, OperationError error)
    {
        var isTemporary = error.Definition.HttpStatus is StatusCodes.Status429TooManyRequests or >= 500;
        if (!isTemporary || RestRoute.Find(response.HttpContext) is not { ResponseContentTypes: [ContentType] })
        {
            return false;
        }

        WriteHeaders(response);
        Encoding.UTF8.GetBytes(
            $"retry: {ReconnectDelayMs}\n: {error.Message.ReplaceLineEndings(" ")}\n",
            response.BodyWriter
        );
        return true;
    }

    public static void WriteHeaders(HttpResponse response)
    {
        response.ContentType = ContentType;
        response.Headers.CacheControl = "no-store";
        response.Headers["X-Accel-Buffering"] = "no"; // Without this header, nginx buffers the events.
    }
}
