using Grpc.Core;

namespace Ordo.Client;

/// <summary>One row of the <see cref="ErrorTable"/>.</summary>
/// <param name="WireCode">The <c>code</c> of an HTTP problem, and the value of the gRPC trailer.</param>
/// <param name="HttpStatus">The HTTP status code.</param>
/// <param name="GrpcStatus">The gRPC status code.</param>
/// <param name="Kind">What the error says about the outcome, which selects the .NET exception.</param>
/// <param name="IsStoredInSession">
/// Whether the cluster saves this rejection in the client session. If true, every attempt of the request gets the same
/// rejection. If false, the error means only that this attempt was not executed. Another attempt may have succeeded.
/// </param>
internal readonly record struct ErrorDefinition(
    string WireCode,
    int HttpStatus,
    StatusCode GrpcStatus,
    ErrorKind Kind,
    bool IsStoredInSession = false
);

/// <summary>What an error says about the outcome of a request.</summary>
internal enum ErrorKind
{
    /// <summary>The request had no effect. A retry fails in the same way until the cause is fixed.</summary>
    Rejected,

    /// <summary>Nothing happened, and a retry may succeed.</summary>
    Unavailable,

    /// <summary>The request may have taken effect.</summary>
    OutcomeUnknown,

    /// <summary>The requested offset is out of range. The error says where the reader can resume.</summary>
    OffsetOutOfRange,
}

/// <summary>A situation in which an error keeps its code but has a different HTTP or gRPC status.</summary>
internal enum ErrorVariant
{
    Default,

    /// <summary>
    /// One user has reached their personal limit, while the cluster still has capacity. The status is 429 instead of
    /// 503, so that a load balancer does not consider the member unhealthy.
    /// </summary>
    UserQuota,

    /// <summary>
    /// The request tried to close a client session that does not exist. The status is 404, unlike the 409 for a write
    /// that refers to a missing session.
    /// </summary>
    ClosingSession,
}
