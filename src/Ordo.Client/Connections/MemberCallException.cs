using System.Security.Authentication;
using Grpc.Core;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>One failed attempt of a call. The member replied with an error, or the connection failed.</summary>
internal sealed class MemberCallException(StatusCode statusCode, string detail, Exception? innerException = null)
    : Exception(detail, innerException)
{
    /// <summary>What to check after a TLS handshake has failed.</summary>
    public const string TlsAdvice =
        "Check that the member has a certificate for this address from a trusted CA (CaCertificate, or --ca).";

    /// <summary>What to check after a member has received a request, but has not answered it in time.</summary>
    public const string TimeoutAdvice =
        "The call timed out at a reachable member. Check that the cluster has a quorum.";

    public const string ClosedMessage = "The connection was closed.";

    /// <summary>The HTTP/2 error with which a member's TLS port answers a cleartext connection.</summary>
    private const int InadequateSecurity = 0xC;

    /// <summary>Every version of Ordo begins its error for an unknown rpc with this text.</summary>
    private const string MissingMethodPrefix = "There is no method ";

    public MemberCallException(RpcException failure)
        : this(failure.StatusCode, FormatStatus(failure.Status), failure)
    {
        var problem = failure.FindProblem();
        IsClusterMismatch = problem?.GetErrorCode() == OrdoErrorCode.ClusterMismatch;
        Problem = IsClusterMismatch ? null : problem;
        WasRequestSent = !IsClusterMismatch;
    }

    public StatusCode StatusCode { get; } = statusCode;

    /// <summary>The member's error, or null if the failure came from the transport.</summary>
    public Problem? Problem { get; }

    public OrdoErrorCode? ErrorCode => Problem?.GetErrorCode();

    /// <summary>
    /// Whether a member of another cluster has answered. The request did not reach the client's cluster, so this counts
    /// as a failure of the transport, and the client tries another address.
    /// </summary>
    public bool IsClusterMismatch { get; }

    /// <summary>Whether the member did not accept the client's credentials.</summary>
    public bool IsAuthenticationFailure =>
        StatusCode == StatusCode.Unauthenticated || ErrorCode == OrdoErrorCode.TooManyFailures;

    /// <summary>
    /// Whether any part of the request may have been sent. If false, this attempt was certainly not executed.
    /// </summary>
    public bool WasRequestSent { get; init; } = true;

    /// <summary>Whether the client has ended the attempt itself, in order to repeat it at another member.</summary>
    public bool WasInterrupted { get; init; }

    /// <summary>
    /// Whether the attempt timed out after waiting in the client for most of its time. That says nothing about the
    /// member.
    /// </summary>
    public bool WasQueued { get; set; }

    public bool IsTimeout => Problem is null && StatusCode == StatusCode.DeadlineExceeded;

    /// <summary>
    /// Whether TLS negotiation failed. This is false for an interrupted handshake, which may be caused by a crashed
    /// member rather than by a TLS problem.
    /// </summary>
    public bool IsTlsFailure =>
        GetInnerExceptions()
            .Any(cause => cause is AuthenticationException or HttpProtocolException { ErrorCode: InadequateSecurity });

    /// <summary>Whether the member reset the stream without processing it (RFC 9113, section 8.7).</summary>
    public bool IsHttp2RefusedStream =>
        GetInnerExceptions().Any(cause => cause is HttpProtocolException { ErrorCode: 7 });

    public static MemberCallException Interruption() =>
        new(StatusCode.Unavailable, "The client has moved to another member.") { WasInterrupted = true };

    /// <summary>
    /// Describes any exception of an attempt. An unexpected one counts as a failure of the connection.
    /// </summary>
    public static MemberCallException From(Exception failure) =>
        failure switch
        {
            MemberCallException known => known,
            OperationCanceledException { InnerException: MemberCallException known } => known,
            RpcException status => new(status),
            ObjectDisposedException => new(StatusCode.Unavailable, ClosedMessage, failure),
            _ => new(StatusCode.Unknown, failure.Message, failure),
        };

    /// <summary>Returns the exception for the caller if the member has rejected the request, or null.</summary>
    public OrdoException? ToRejectionOrNull() =>
        IsMissingMethod(new Status(StatusCode, Message))
            ? new OrdoRejectedException(
                OrdoErrorCode.Invalid,
                $"The member that received this call runs a version of Ordo that is too old to support it: {Message}"
            )
            : Problem?.ToRejectionOrNull();

    /// <summary>
    /// Returns whether a member lacks the rpc. The status code alone does not show that, because gRPC also uses it for
    /// the HTTP status 404 of a proxy that has lost its route for a moment.
    /// </summary>
    private static bool IsMissingMethod(Status status) =>
        status.StatusCode == StatusCode.Unimplemented
        && status.Detail.StartsWith(MissingMethodPrefix, StringComparison.Ordinal);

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
            null when status.StatusCode == StatusCode.Unimplemented && !IsMissingMethod(status) =>
                $"The response is not from a member. Check the address and the proxy's route. {status.Detail}".Trim(),
            null => status.Detail,
            HttpProtocolException { ErrorCode: InadequateSecurity } =>
                "This port requires TLS. Put https:// before the address.",
            ObjectDisposedException or HttpIOException { HttpRequestError: HttpRequestError.ResponseEnded } =>
                "The connection closed unexpectedly. Check that the address is a member's API port (gRPC over HTTP/2).",
            var rootCause => rootCause.Message,
        };
}
