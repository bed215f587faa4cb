using System.Security.Authentication;
using Grpc.Core;

namespace Ordo.Client.Connections;

/// <summary>A call that did not end well: what the member said, or what became of the connection.</summary>
internal sealed class CallException(StatusCode code, string detail, Exception? cause = null) : Exception(detail, cause)
{
    private const string ReasonTrailer = "ordo-reason";

    public CallException(RpcException failure)
        : this(failure.StatusCode, WordsOf(failure.Status), failure) =>
        Reason = failure.Trailers.GetValue(ReasonTrailer) ?? "";

    public StatusCode Code { get; } = code;

    /// <summary>The member's word for programs; empty where the status is no member's.</summary>
    public string Reason { get; } = "";

    /// <summary>Whether a connection took the request: before that no member can have done it.</summary>
    public bool WasSent { get; init; } = true;

    /// <summary>
    /// Whether the two sides do not agree in TLS; a handshake that breaks off is none of it: the member may have died.
    /// </summary>
    public bool IsOfTls => Causes().Any(cause => cause is AuthenticationException);

    /// <summary>Whether the member refused the stream unread (RFC 9113, section 8.7).</summary>
    public bool IsRefusedStream => Causes().Any(cause => cause is HttpProtocolException { ErrorCode: 7 });

    private IEnumerable<Exception> Causes()
    {
        for (var at = InnerException; at is not null; at = at.InnerException)
        {
            yield return at;
        }
    }

    private static string WordsOf(Status status) =>
        status.DebugException?.GetBaseException() switch
        {
            null => status.Detail,
            TimeoutException => "no connection within the time for it.",
            ObjectDisposedException or HttpIOException { HttpRequestError: HttpRequestError.ResponseEnded } =>
                "the connection ended at once; see that an API port of gRPC over HTTP/2 listens there.",
            var deepest => deepest.Message,
        };
}
