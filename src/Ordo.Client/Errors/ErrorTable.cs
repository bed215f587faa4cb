using System.Globalization;
using Grpc.Core;
using static Grpc.Core.StatusCode;

namespace Ordo.Client;

/// <summary>Defines how each <see cref="OrdoErrorCode"/> appears in HTTP, in gRPC and in .NET.</summary>
/// <remarks>The server and the client share this table, so they cannot disagree about an error.</remarks>
internal static class ErrorTable
{
    /// <summary>The gRPC trailer that holds the error code as text, such as <c>sequence-not-found</c>.</summary>
    public const string CodeTrailer = "ordo-reason";

    // These gRPC trailers tell a reader where to resume after OffsetOutOfRange.
    public const string CheckpointOffsetTrailer = "ordo-checkpoint";
    public const string NextOffsetTrailer = "ordo-next";
    public const string TopicIdTrailer = "ordo-topic";

    private static readonly Dictionary<string, OrdoErrorCode> CodesByWireCode = Enum.GetValues<OrdoErrorCode>()
        .ToDictionary(code => Get(code).WireCode, StringComparer.Ordinal);

    // The switches have no default arm, so a missing entry is a compile error (CS8509). CS8524 is disabled because it
    // only warns about integers that the enum does not define.
#pragma warning disable CS8524
    /// <summary>Returns an error code's definition, which includes its HTTP and gRPC statuses.</summary>
    public static ErrorDefinition Get(OrdoErrorCode code) =>
        code switch
        {
            // Errors that any request can return.
            OrdoErrorCode.InvalidRequest => NotStored("invalid", 400, InvalidArgument),
            OrdoErrorCode.Unavailable => new("unavailable", 503, Unavailable, ErrorKind.Unavailable),
            OrdoErrorCode.OutcomeUnknown => new("outcome-unknown", 504, DeadlineExceeded, ErrorKind.OutcomeUnknown),
            OrdoErrorCode.Rejected => NotStored("rejected", 409, FailedPrecondition),

            // Authentication and users.
            OrdoErrorCode.Unauthenticated => NotStored("unauthenticated", 401, Unauthenticated),
            OrdoErrorCode.TooManyAuthenticationFailures => NotStored("too-many-failures", 429, ResourceExhausted),
            OrdoErrorCode.Forbidden => NotStored("forbidden", 403, PermissionDenied),
            OrdoErrorCode.UserNotFound => Stored("user-not-found", 404, NotFound),
            OrdoErrorCode.LastAdmin => Stored("last-admin", 409, FailedPrecondition),
            OrdoErrorCode.UserLimitExceeded => NotStored("user-limit-exceeded", 503, ResourceExhausted),

            // Client sessions and idempotency keys.
            OrdoErrorCode.SessionNotFound => new(
                "session-not-found",
                409,
                FailedPrecondition,
                ErrorKind.OutcomeUnknown
            ),
            OrdoErrorCode.SessionWindowExceeded => NotStored("session-window-exceeded", 409, FailedPrecondition),
            OrdoErrorCode.RequestNumberReused => NotStored("request-number-reused", 422, FailedPrecondition),
            OrdoErrorCode.ResponseDiscarded => new(
                "response-discarded",
                409,
                FailedPrecondition,
                ErrorKind.OutcomeUnknown
            ),
            OrdoErrorCode.IdempotencyKeyReused => Stored("key-reused", 422, FailedPrecondition),
            OrdoErrorCode.IdempotencyKeyNotFound => NotStored("key-not-found", 404, NotFound),

            // Quotas.
            OrdoErrorCode.SequenceQuotaExceeded => NotStored("sequence-quota-exceeded", 503, ResourceExhausted),
            OrdoErrorCode.KeyQuotaExceeded => NotStored("key-quota-exceeded", 503, ResourceExhausted),
            OrdoErrorCode.RegisterQuotaExceeded => NotStored("register-quota-exceeded", 503, ResourceExhausted),
            OrdoErrorCode.TopicQuotaExceeded => NotStored("topic-quota-exceeded", 503, ResourceExhausted),
            OrdoErrorCode.SessionQuotaExceeded => NotStored("session-quota-exceeded", 503, ResourceExhausted),
            OrdoErrorCode.ResponseQuotaExceeded => NotStored("response-quota-exceeded", 503, ResourceExhausted),

            // Sequences.
            OrdoErrorCode.SequenceNotFound => Stored("sequence-not-found", 404, NotFound),
            OrdoErrorCode.SequenceRemoved => Stored("sequence-removed", 409, FailedPrecondition),
            OrdoErrorCode.SequenceExhausted => Stored("exhausted", 409, OutOfRange),
            OrdoErrorCode.ConfigurationMismatch => Stored("configuration-mismatch", 409, AlreadyExists),
            OrdoErrorCode.SequenceSuspended => Stored("sequence-suspended", 409, FailedPrecondition),

            // Registers.
            OrdoErrorCode.NotARegister => Stored("not-a-register", 409, FailedPrecondition),
            OrdoErrorCode.DateMissing => Stored("date-missing", 400, FailedPrecondition),
            OrdoErrorCode.PeriodNotFound => Stored("period-not-found", 404, NotFound),
            OrdoErrorCode.PeriodClosed => Stored("period-closed", 409, FailedPrecondition),
            OrdoErrorCode.NumberNotFound => Stored("number-not-found", 404, NotFound),
            OrdoErrorCode.NumberInvalid => Stored("number-invalid", 400, InvalidArgument),
            OrdoErrorCode.NumberAmbiguous => Stored("number-ambiguous", 409, FailedPrecondition),
            OrdoErrorCode.NumberVoided => Stored("number-voided", 409, FailedPrecondition),
            OrdoErrorCode.NumberArchived => Stored("number-archived", 409, FailedPrecondition),
            OrdoErrorCode.RegisterNotEmpty => Stored("register-not-empty", 409, FailedPrecondition),
            OrdoErrorCode.RegisterChanged => Stored("register-changed", 409, FailedPrecondition),
            OrdoErrorCode.FormatConflict => Stored("format-conflict", 409, FailedPrecondition),
            OrdoErrorCode.FormatImmutable => Stored("format-immutable", 409, FailedPrecondition),
            OrdoErrorCode.SeriesMismatch => Stored("series-mismatch", 400, InvalidArgument),
            OrdoErrorCode.SeriesConflict => Stored("series-conflict", 409, FailedPrecondition),
            OrdoErrorCode.SeriesLimitExceeded => Stored("series-limit-exceeded", 409, FailedPrecondition),
            OrdoErrorCode.NumberTooLong => Stored("number-too-long", 409, OutOfRange),

            // Leases and locks.
            OrdoErrorCode.LeaseNotFound => Stored("lease-not-found", 404, NotFound),
            OrdoErrorCode.LockHeld => Stored("lock-held", 409, Aborted),
            OrdoErrorCode.LockNotHeld => Stored("lock-not-held", 409, FailedPrecondition),
            OrdoErrorCode.StaleFencingToken => Stored("stale-fencing-token", 412, FailedPrecondition),
            OrdoErrorCode.LeaseQuotaExceeded => NotStored("lease-quota-exceeded", 503, ResourceExhausted),
            OrdoErrorCode.LockQuotaExceeded => NotStored("lock-quota-exceeded", 503, ResourceExhausted),

            // The tree.
            OrdoErrorCode.NodeNotFound => Stored("node-not-found", 404, NotFound),
            OrdoErrorCode.NodeExists => Stored("node-exists", 409, AlreadyExists),
            OrdoErrorCode.NodeVersionMismatch => Stored("node-version-mismatch", 412, FailedPrecondition),
            OrdoErrorCode.NodeNotEmpty => Stored("node-not-empty", 409, FailedPrecondition),
            OrdoErrorCode.NodeAccessDenied => Stored("node-access-denied", 403, PermissionDenied),
            OrdoErrorCode.InvalidNodeOperation => Stored("invalid-node-operation", 400, InvalidArgument),
            OrdoErrorCode.TreeQuotaExceeded => NotStored("tree-quota-exceeded", 503, ResourceExhausted),

            // Topics.
            OrdoErrorCode.TopicNotFound => Stored("topic-not-found", 404, NotFound),
            OrdoErrorCode.MessageNotFound => Stored("message-not-found", 404, NotFound),
            OrdoErrorCode.ConsumerNotFound => Stored("consumer-not-found", 404, NotFound),
            OrdoErrorCode.ConsumerMoved => Stored("consumer-moved", 409, Aborted),
            OrdoErrorCode.OffsetMismatch => Stored("offset-mismatch", 412, FailedPrecondition),
            OrdoErrorCode.OffsetOutOfRange => new("offset-out-of-range", 410, OutOfRange, ErrorKind.OffsetOutOfRange),
            OrdoErrorCode.CheckpointNotFound => NotStored("checkpoint-not-found", 404, NotFound),
            OrdoErrorCode.CheckpointOutdated => Stored("checkpoint-outdated", 409, FailedPrecondition),
            OrdoErrorCode.CheckpointIncomplete => Stored("checkpoint-incomplete", 409, FailedPrecondition),

            // Errors about readiness, leadership and the cluster's identity.
            OrdoErrorCode.NotReady => new("not-ready", 503, Unavailable, ErrorKind.Unavailable),
            OrdoErrorCode.NotLeader => new("not-leader", 503, Unavailable, ErrorKind.Unavailable),
            OrdoErrorCode.LeaderTransferFailed => NotStored("transfer-failed", 409, Aborted),
            OrdoErrorCode.AlreadyInitialized => NotStored("already-initialized", 409, AlreadyExists),
            OrdoErrorCode.ClusterMismatch => NotStored("cluster-mismatch", 409, FailedPrecondition),

            // Only the HTTP front end returns these.
            OrdoErrorCode.PathNotFound => NotStored("path-not-found", 404, Unimplemented),
            OrdoErrorCode.MethodNotAllowed => NotStored("method-not-allowed", 405, Unimplemented),
            OrdoErrorCode.BodyTooLarge => NotStored("body-too-large", 413, ResourceExhausted),
            OrdoErrorCode.UnsupportedMediaType => NotStored("unsupported-media-type", 415, InvalidArgument),
            OrdoErrorCode.HostNotAllowed => NotStored("host-not-allowed", 403, PermissionDenied),
            OrdoErrorCode.CrossOrigin => NotStored("cross-origin", 403, PermissionDenied),
        };

    /// <summary>
    /// Returns an error code's definition. A variant gives the same code different HTTP or gRPC statuses in a special
    /// case. For example, <c>UserQuota</c> changes the HTTP status to 429.
    /// </summary>
    public static ErrorDefinition Get(OrdoErrorCode code, ErrorVariant variant) =>
        variant switch
        {
            ErrorVariant.Default => Get(code),
            ErrorVariant.UserQuota => Get(code) with { HttpStatus = 429 },
            ErrorVariant.ClosingSession => Get(code) with { HttpStatus = 404, GrpcStatus = NotFound },
        };

    /// <summary>Creates the exception that the .NET client throws for an error.</summary>
    /// <param name="code">The error code.</param>
    /// <param name="message">The message from the member.</param>
    /// <param name="trailers">The gRPC trailers, which hold the details of some errors.</param>
    public static OrdoException CreateException(OrdoErrorCode code, string message, Metadata? trailers = null) =>
        Get(code).Kind switch
        {
            ErrorKind.Rejected => new OrdoRejectedException(code, message),
            ErrorKind.Unavailable => new OrdoUnavailableException(message),
            ErrorKind.OutcomeUnknown => new OrdoOutcomeUnknownException(message),
            ErrorKind.OffsetOutOfRange => new OrdoOffsetOutOfRangeException(
                (long)ReadNumber(trailers, CheckpointOffsetTrailer),
                new TopicCursor((long)ReadNumber(trailers, NextOffsetTrailer), ReadNumber(trailers, TopicIdTrailer)),
                message
            ),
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
        new(wireCode, httpStatus, grpcStatus, ErrorKind.Rejected, IsStoredInSession: true);

    /// <summary>
    /// Defines a rejection that the cluster does not save for retries. Examples are an exhausted quota, a failed
    /// authentication and a rejected read.
    /// </summary>
    private static ErrorDefinition NotStored(string wireCode, int httpStatus, StatusCode grpcStatus) =>
        new(wireCode, httpStatus, grpcStatus, ErrorKind.Rejected);

    private static ulong ReadNumber(Metadata? trailers, string name) =>
        ulong.TryParse(trailers?.GetValue(name), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;
}
