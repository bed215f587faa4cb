using System.Security.Authentication;
using Grpc.Core;

namespace Ordo.Client.Connections;

/// <summary>A call that did not end well: what the member said, or what became of the connection.</summary>
internal sealed class MemberCallException(StatusCode statusCode, string detail, Exception? innerException = null)
    : Exception(detail, innerException)
{
    public MemberCallException(RpcException failure)
        : this(failure.StatusCode, FormatStatus(failure.Status), failure) =>
        ReasonCode = failure.Trailers.GetValue(ErrorTable.CodeTrailer) ?? "";

    public StatusCode StatusCode { get; } = statusCode;

    /// <summary>The member's word for programs; empty where the status is no member's.</summary>
    public string ReasonCode { get; } = "";

    /// <summary>Whether the member did not accept the client's credentials.</summary>
    public bool IsAuthenticationFailure =>
        StatusCode == StatusCode.Unauthenticated
        || ReasonCode == ErrorTable.Get(OrdoErrorCode.TooManyAuthenticationFailures).WireCode;

    /// <summary>Whether a connection took the request: before that no member can have done it.</summary>
    public bool WasRequestSent { get; init; } = true;

    /// <summary>
    /// Whether the two sides do not agree in TLS; a handshake that breaks off is none of it: the member may have died.
    /// </summary>
    public bool IsTlsFailure => GetInnerExceptions().Any(cause => cause is AuthenticationException);

    /// <summary>Whether the member refused the stream unread (RFC 9113, section 8.7).</summary>
    public bool IsHttp2RefusedStream =>
        GetInnerExceptions().Any(cause => cause is HttpProtocolException { ErrorCode: 7 });

    private IEnumerable<Exception> GetInnerExceptions()
    {
        for (var inner = InnerException; inner is not null; inner = inner.InnerException)
        {
            yield return inner;
        }
    }

    private static string FormatStatus(Status status) =>
        status.DebugException?.GetBaseException() switch
        {
            null => status.Detail,
            TimeoutException => "no connection within the time for it.",
            ObjectDisposedException or HttpIOException { HttpRequestError: HttpRequestError.ResponseEnded } =>
                "the connection ended at once; see that an API port of gRPC over HTTP/2 listens there.",
            var rootCause => rootCause.Message,
        };
}
