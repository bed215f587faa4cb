using Grpc.Core;
using Ordo.Client;
using Ordo.Protocol.V1;
using static Grpc.Core.StatusCode;

namespace Ordo.Protocol;

/// <summary>Defines how each <see cref="OrdoErrorCode"/> appears in HTTP, in gRPC and in .NET.</summary>
/// <remarks>The server and the client share this table, so they cannot disagree about an error.</remarks>
internal static class ErrorTable
{
    private static readonly Dictionary<string, OrdoErrorCode> CodesByWireCode = Enum.GetValues<OrdoErrorCode>()
        .ToDictionary(code => Get(code).WireCode, StringComparer.Ordinal);

    // The switch has no default arm, so a missing entry is a compile error (CS8509). CS8524 is disabled because it
    // only warns about integers that the enum does not define.
#pragma warning disable CS8524
    /// <summary>Returns an error code's definition, which includes its HTTP and gRPC statuses.</summary>
    public static ErrorDefinition Get(OrdoErrorCode code) =>
        code switch
        {
            // Any request.
            OrdoErrorCode.Invalid => NotStored("invalid", 400, InvalidArgument),
            OrdoErrorCode.Unavailable => new("unavailable", 503, Unavailable, FailureKind.Unavailable),
            OrdoErrorCode.OutcomeUnknown => new("outcome-unknown", 504, DeadlineExceeded, FailureKind.OutcomeUnknown),
            OrdoErrorCode.Rejected => NotStored("rejected", 409, FailedPrecondition),
            OrdoErrorCode.Unauthenticated => NotStored("unauthenticated", 401, Unauthenticated),
            OrdoErrorCode.TooManyFailures => NotStored("too-many-failures", 429, ResourceExhausted),
            OrdoErrorCode.Forbidden => NotStored("forbidden", 403, PermissionDenied),
            OrdoErrorCode.QuotaExceeded => NotStored("quota-exceeded", 409, ResourceExhausted),

            // Several features.
            OrdoErrorCode.DiskSpaceLow => NotStored("disk-space-low", 429, ResourceExhausted),
            OrdoErrorCode.NotFound => Stored("not-found", 404, NotFound),
            OrdoErrorCode.AlreadyExists => Stored("already-exists", 409, AlreadyExists),
            OrdoErrorCode.NotEmpty => Stored("not-empty", 409, FailedPrecondition),
            OrdoErrorCode.ConfigurationMismatch => Stored("configuration-mismatch", 409, AlreadyExists),

            // Client sessions and idempotency keys.
            OrdoErrorCode.SessionNotFound => new(
                "session-not-found",
                409,
                FailedPrecondition,
                FailureKind.OutcomeUnknown
            ),
            OrdoErrorCode.ResponseDiscarded => new(
                "response-discarded",
                409,
                FailedPrecondition,
                FailureKind.OutcomeUnknown
            ),
            OrdoErrorCode.ResponseQuotaExceeded => NotStored("response-quota-exceeded", 409, ResourceExhausted),
            // The stored response of the other request gives every attempt this rejection.
            OrdoErrorCode.RequestNumberReused => Stored("request-number-reused", 409, FailedPrecondition),
            OrdoErrorCode.KeyReused => Stored("key-reused", 422, FailedPrecondition),

            // Sequences and registers.
            OrdoErrorCode.SequenceNotFound => Stored("sequence-not-found", 404, NotFound),
            OrdoErrorCode.SequenceDeleted => Stored("sequence-deleted", 409, FailedPrecondition),
            OrdoErrorCode.SequenceSuspended => Stored("sequence-suspended", 409, FailedPrecondition),
            OrdoErrorCode.Exhausted => Stored("exhausted", 409, OutOfRange),
            OrdoErrorCode.FormatMismatch => Stored("format-mismatch", 400, InvalidArgument),
            OrdoErrorCode.PeriodClosed => Stored("period-closed", 409, FailedPrecondition),
            OrdoErrorCode.NumberVoided => Stored("number-voided", 409, FailedPrecondition),
            OrdoErrorCode.NumberTrimmed => Stored("number-trimmed", 409, FailedPrecondition),
            OrdoErrorCode.RegisterChanged => Stored("register-changed", 409, FailedPrecondition),

            // Leases and locks.
            OrdoErrorCode.LeaseNotFound => Stored("lease-not-found", 404, NotFound),
            OrdoErrorCode.LockHeld => Stored("lock-held", 409, Aborted),
            OrdoErrorCode.LockNotHeld => Stored("lock-not-held", 409, FailedPrecondition),
            OrdoErrorCode.StaleFencingToken => Stored("stale-fencing-token", 412, FailedPrecondition),

            // The tree.
            OrdoErrorCode.NodeNotFound => Stored("node-not-found", 404, NotFound),
            OrdoErrorCode.VersionMismatch => Stored("version-mismatch", 412, FailedPrecondition),
            OrdoErrorCode.NodeAccessDenied => NotStored("node-access-denied", 403, PermissionDenied),

            // Topics and consumers.
            OrdoErrorCode.TopicNotFound => Stored("topic-not-found", 404, NotFound),
            OrdoErrorCode.OffsetMismatch => Stored("offset-mismatch", 412, FailedPrecondition),
            OrdoErrorCode.OffsetOutOfRange => NotStored("offset-out-of-range", 410, OutOfRange),
            OrdoErrorCode.ConsumerNotFound => Stored("consumer-not-found", 404, NotFound),
            OrdoErrorCode.ConsumerMoved => Stored("consumer-moved", 409, Aborted),

            // The cluster's identity.
            OrdoErrorCode.AlreadyInitialized => NotStored("already-initialized", 409, AlreadyExists),
            OrdoErrorCode.ClusterMismatch => NotStored("cluster-mismatch", 409, FailedPrecondition),
        };
#pragma warning restore CS8524

    /// <summary>Finds the enum value for an error code in text form, such as <c>sequence-not-found</c>.</summary>
    public static bool TryParse(string wireCode, out OrdoErrorCode code) =>
        CodesByWireCode.TryGetValue(wireCode, out code);

    /// <summary>
    /// Defines a rejection that results from executing a command. The cluster saves it in the client session, so a
    /// retry of the request gets the same rejection.
    /// </summary>
    private static ErrorDefinition Stored(string wireCode, int httpStatus, StatusCode grpcStatus) =>
        new(wireCode, httpStatus, grpcStatus, FailureKind.Rejected, IsStoredInSession: true);

    /// <summary>
    /// Defines a rejection that the cluster does not save for retries. Examples are an exhausted quota, a failed
    /// authentication and a rejected read. Only within the results of a group is such a rejection saved.
    /// </summary>
    private static ErrorDefinition NotStored(string wireCode, int httpStatus, StatusCode grpcStatus) =>
        new(wireCode, httpStatus, grpcStatus, FailureKind.Rejected);
}
