using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>Answers of a member as the library's callers see them (proto/ordo/v1/sequences.proto).</summary>
internal static class ProtocolMapper
{
    /// <summary>The word for a session that was closed, or idle for too long.</summary>
    public const string SessionNotFoundReasonCode = "session-not-found";

    /// <summary>The word of a member that did not do it, and never will.</summary>
    public const string UnavailableReasonCode = "unavailable";

    /// <summary>
    /// The word for an answer that the client is said to wait for no longer: what it was, nobody knows.
    /// </summary>
    public const string ResponseDiscardedReasonCode = "response-discarded";

    public static IdRange ToIdRange(NextItemReply item) =>
        ToIdRange(item.First, item.Last, item.Step, item.Replayed, item.KeyExpiresMs, item.Text, item.Date);

    public static IdRange ToIdRange(NextReply reply) =>
        ToIdRange(reply.First, reply.Last, reply.Step, reply.Replayed, reply.KeyExpiresMs, reply.Text, reply.Date);

    public static SequenceInfo ToSequenceInfo(Sequence sequence) =>
        new(
            sequence.Name,
            sequence.Start,
            sequence.Step,
            sequence.Last,
            TimeSpan.FromMilliseconds(sequence.KeyRetentionMs)
        );

    public static TopicInfo ToTopicInfo(Topic topic) =>
        new(
            topic.Name,
            topic.Id,
            topic.First,
            topic.Last,
            topic.Bytes,
            ToTopicRetention(topic.Retention),
            topic.Checkpoint,
            new Dictionary<string, long>(topic.Consumers)
        );

    public static Protocol.V1.TopicRetention ToProtoRetention(TopicRetention retention) =>
        new()
        {
            MaxMessages = retention.MaxMessages ?? 0,
            MaxBytes = retention.MaxBytes ?? 0,
            MaxAgeMs = (long)(retention.MaxAge?.TotalMilliseconds ?? 0),
            RequireCheckpoint = retention.RequireCheckpoint,
        };

    public static ClusterInfo ToClusterInfo(DescribeReply reply) =>
        new(
            Guid.TryParse(reply.ClusterId, out var id) ? id : null,
            reply.Leader == 0 ? null : (int)reply.Leader,
            reply.Term,
            (int)reply.ResponderId,
            [
                .. reply.Members.Select(member => new ClusterMember(
                    (int)member.Id,
                    member.Role,
                    member.Voter,
                    member.Applied,
                    member.Address
                )),
            ]
        );

    public static OrdoRejectedException? ToRejectedExceptionOrNull(MemberCallException failure) =>
        ToRejectedExceptionOrNull(failure.StatusCode, failure.ReasonCode, failure.Message);

    /// <summary>The exception for an answer that is a refusal; null when the outcome is open.</summary>
    /// <remarks>
    /// A status without a word is no member's: it says nothing of the request, except that a server has no such method.
    /// </remarks>
    public static OrdoRejectedException? ToRejectedExceptionOrNull(StatusCode code, string reason, string detail) =>
        (code, reason) switch
        {
            (StatusCode.Unimplemented, _) => new OrdoRejectedException(
                OrdoErrorCode.InvalidRequest,
                $"This member is too old for the call: {detail}"
            ),
            (_, "" or ResponseDiscardedReasonCode or SessionNotFoundReasonCode) => null,
            (StatusCode.Unauthenticated or StatusCode.PermissionDenied, _) => new OrdoRejectedException(
                OrdoErrorCode.AccessDenied,
                detail
            ),
            (StatusCode.InvalidArgument, _) => new OrdoRejectedException(OrdoErrorCode.InvalidRequest, detail),
            (StatusCode.NotFound, "number-not-found") => new OrdoRejectedException(
                OrdoErrorCode.NumberNotFound,
                detail
            ),
            (StatusCode.FailedPrecondition, "number-voided") => new OrdoRejectedException(
                OrdoErrorCode.NumberVoided,
                detail
            ),
            (StatusCode.FailedPrecondition, "period-closed") => new OrdoRejectedException(
                OrdoErrorCode.PeriodClosed,
                detail
            ),
            (StatusCode.NotFound, "topic-not-found") => new OrdoRejectedException(OrdoErrorCode.TopicNotFound, detail),
            (StatusCode.NotFound, "message-not-found") => new OrdoRejectedException(
                OrdoErrorCode.MessageNotFound,
                detail
            ),
            (StatusCode.FailedPrecondition, "checkpoint-outdated") => new OrdoRejectedException(
                OrdoErrorCode.CheckpointOutdated,
                detail
            ),
            (StatusCode.NotFound, _) => new OrdoRejectedException(OrdoErrorCode.SequenceNotFound, detail),
            (StatusCode.AlreadyExists, _) => new OrdoRejectedException(OrdoErrorCode.ConfigurationMismatch, detail),
            (StatusCode.OutOfRange, _) => new OrdoRejectedException(OrdoErrorCode.SequenceExhausted, detail),
            (StatusCode.FailedPrecondition, "key-reused") => new OrdoRejectedException(
                OrdoErrorCode.IdempotencyKeyReused,
                detail
            ),
            (StatusCode.FailedPrecondition, "fenced-after-restore") => new OrdoRejectedException(
                OrdoErrorCode.FencedAfterRestore,
                detail
            ),
            (StatusCode.FailedPrecondition, "sequence-removed") => new OrdoRejectedException(
                OrdoErrorCode.SequenceRemoved,
                detail
            ),
            (StatusCode.FailedPrecondition, _) => new OrdoRejectedException(OrdoErrorCode.InvalidRequest, detail),
            (StatusCode.ResourceExhausted, _) => new OrdoRejectedException(OrdoErrorCode.QuotaExceeded, detail),
            _ => null,
        };

    /// <summary>
    /// Whether the cluster keeps a refusal as the answer of the request's number, wherever else it is under way.
    /// </summary>
    /// <remarks>
    /// Any other refusal says only that this one copy was not done: another one that comes later may be.
    /// </remarks>
    public static bool IsRejectionStoredInSession(OrdoErrorCode errorCode) =>
        errorCode
            is OrdoErrorCode.SequenceNotFound
                or OrdoErrorCode.ConfigurationMismatch
                or OrdoErrorCode.SequenceExhausted
                or OrdoErrorCode.IdempotencyKeyReused
                or OrdoErrorCode.SequenceRemoved
                or OrdoErrorCode.FencedAfterRestore
                or OrdoErrorCode.TopicNotFound
                or OrdoErrorCode.MessageNotFound
                or OrdoErrorCode.CheckpointOutdated
                or OrdoErrorCode.NumberNotFound
                or OrdoErrorCode.NumberVoided
                or OrdoErrorCode.PeriodClosed;

    private static TopicRetention ToTopicRetention(Protocol.V1.TopicRetention retention) =>
        new(
            retention.MaxMessages == 0 ? null : retention.MaxMessages,
            retention.MaxBytes == 0 ? null : retention.MaxBytes,
            retention.MaxAgeMs == 0 ? null : TimeSpan.FromMilliseconds(retention.MaxAgeMs),
            retention.RequireCheckpoint
        );

    private static IdRange ToIdRange(
        long first,
        long last,
        long step,
        bool isReplayed,
        long keyExpiresMs,
        string text,
        string date
    ) =>
        (text.Length == 0 ? new IdRange(first, last, step) : new IdRange(first, last, text, date)) with
        {
            IsReplayed = isReplayed,
            KeyExpiresAt = keyExpiresMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(keyExpiresMs),
        };
}
