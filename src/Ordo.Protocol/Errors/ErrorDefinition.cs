using Grpc.Core;
using Ordo.Protocol.V1;

namespace Ordo.Protocol;

/// <summary>One row of the <see cref="ErrorTable"/>.</summary>
/// <param name="WireCode">The <c>code</c> of a <see cref="Problem"/>.</param>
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
    FailureKind Kind,
    bool IsStoredInSession = false
);
