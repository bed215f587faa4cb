using Grpc.Core;

namespace Ordo.Client;

/// <summary>One row of the <see cref="ErrorTable"/>.</summary>
/// <param name="WireCode">The <c>code</c> of an HTTP problem, and the value of the gRPC trailer.</param>
/// <param name="HttpStatus">The HTTP status code.</param>
/// <param name="GrpcStatus">The gRPC status code.</param>
/// <param name="Kind">What the error says about the outcome, which selects the .NET exception.</param>
/// <param name="IsStoredInSession">
/// Whether a client session stores the rejection as the response to the request number. Every other copy of the request
/// then gets the same rejection. An error that is not stored says only that this copy was not executed.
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
    /// <summary>Nothing happened, and a retry fails until something else changes.</summary>
    Rejected,

    /// <summary>Nothing happened, and a retry may succeed.</summary>
    Unavailable,

    /// <summary>The request may have taken effect.</summary>
    OutcomeUnknown,

    /// <summary>A read was rejected, and the error says where the reader can resume.</summary>
    OffsetOutOfRange,
}

/// <summary>A situation in which an error keeps its code but has a different HTTP or gRPC status.</summary>
internal enum ErrorVariant
{
    Default,

    /// <summary>
    /// One user's share of a quota is exhausted, and not the cluster's quota. The status is 429 instead of 503, so that
    /// a load balancer does not consider the member unhealthy.
    /// </summary>
    UserQuota,

    /// <summary>
    /// The missing session is the target of the request and not a precondition, so the status is 404.
    /// </summary>
    ClosingSession,

    /// <summary>
    /// Releasing a register would exceed the quota. The status is 409 instead of 503, because the likely cause is a
    /// mistyped number, which a retry does not fix.
    /// </summary>
    ReleasingFence,
}
