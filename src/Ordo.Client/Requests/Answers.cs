using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>Answers of a member as the library's callers see them (proto/ordo/v1/sequences.proto).</summary>
internal static class Answers
{
    /// <summary>The word for a session that was closed, or idle for too long.</summary>
    public const string SessionUnknown = "session-unknown";

    /// <summary>The word of a member that did not do it, and never will.</summary>
    public const string NotDone = "not-done";

    /// <summary>
    /// The word for an answer that the client is said to wait for no longer: what it was, nobody knows.
    /// </summary>
    public const string AnswerDropped = "answer-dropped";

    public static IdRange IdsOf(NextItemReply item) =>
        IdsOf(item.First, item.Last, item.Step, item.Repeated, item.KeyExpiresMs, item.Text, item.Date);

    public static IdRange IdsOf(NextReply reply) =>
        IdsOf(reply.First, reply.Last, reply.Step, reply.Repeated, reply.KeyExpiresMs, reply.Text, reply.Date);

    public static SequenceInfo InfoOf(Sequence sequence) =>
        new(
            sequence.Name,
            sequence.Start,
            sequence.Step,
            sequence.Last,
            TimeSpan.FromMilliseconds(sequence.KeyRetentionMs)
        );

    public static TopicInfo InfoOf(Topic topic) =>
        new(
            topic.Name,
            topic.Id,
            topic.First,
            topic.Last,
            topic.Bytes,
            LimitsOf(topic.Limits),
            topic.Checkpoint,
            new Dictionary<string, long>(topic.Readers)
        );

    public static Protocol.V1.TopicLimits LimitsOf(TopicLimits limits) =>
        new()
        {
            MaxMessages = limits.MaxMessages ?? 0,
            MaxBytes = limits.MaxBytes ?? 0,
            MaxAgeMs = (long)(limits.MaxAge?.TotalMilliseconds ?? 0),
            OnlyCovered = limits.OnlyCovered,
        };

    public static ClusterInfo ClusterOf(DescribeReply reply) =>
        new(
            Guid.TryParse(reply.ClusterId, out var id) ? id : null,
            reply.Leader == 0 ? null : (int)reply.Leader,
            reply.Term,
            (int)reply.AnsweredBy,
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

    public static OrdoRefusedException? RefusalOf(CallException failure) =>
        RefusalOf(failure.Code, failure.Reason, failure.Message);

    /// <summary>The exception for an answer that is a refusal; null when the outcome is open.</summary>
    /// <remarks>
    /// A status without a word is no member's: it says nothing of the request, except that a server has no such method.
    /// </remarks>
    public static OrdoRefusedException? RefusalOf(StatusCode code, string reason, string detail) =>
        (code, reason) switch
        {
            (StatusCode.Unimplemented, _) => new OrdoRefusedException(
                OrdoRefusal.Invalid,
                $"This member is too old for the call: {detail}"
            ),
            (_, "" or AnswerDropped or SessionUnknown) => null,
            (StatusCode.Unauthenticated or StatusCode.PermissionDenied, _) => new OrdoRefusedException(
                OrdoRefusal.NotAllowed,
                detail
            ),
            (StatusCode.InvalidArgument, _) => new OrdoRefusedException(OrdoRefusal.Invalid, detail),
            (StatusCode.NotFound, "no-number") => new OrdoRefusedException(OrdoRefusal.NoNumber, detail),
            (StatusCode.FailedPrecondition, "void") => new OrdoRefusedException(OrdoRefusal.Void, detail),
            (StatusCode.FailedPrecondition, "period-closed") => new OrdoRefusedException(
                OrdoRefusal.PeriodClosed,
                detail
            ),
            (StatusCode.NotFound, "unknown-topic") => new OrdoRefusedException(OrdoRefusal.UnknownTopic, detail),
            (StatusCode.NotFound, "no-message") => new OrdoRefusedException(OrdoRefusal.NoMessage, detail),
            (StatusCode.FailedPrecondition, "checkpoint-old") => new OrdoRefusedException(
                OrdoRefusal.CheckpointOld,
                detail
            ),
            (StatusCode.NotFound, _) => new OrdoRefusedException(OrdoRefusal.UnknownSequence, detail),
            (StatusCode.AlreadyExists, _) => new OrdoRefusedException(OrdoRefusal.Differs, detail),
            (StatusCode.OutOfRange, _) => new OrdoRefusedException(OrdoRefusal.Exhausted, detail),
            (StatusCode.FailedPrecondition, "key-reused") => new OrdoRefusedException(OrdoRefusal.KeyReused, detail),
            (StatusCode.FailedPrecondition, "restored") => new OrdoRefusedException(OrdoRefusal.Restored, detail),
            (StatusCode.FailedPrecondition, "removed") => new OrdoRefusedException(OrdoRefusal.Removed, detail),
            (StatusCode.FailedPrecondition, _) => new OrdoRefusedException(OrdoRefusal.Invalid, detail),
            (StatusCode.ResourceExhausted, _) => new OrdoRefusedException(OrdoRefusal.Full, detail),
            _ => null,
        };

    /// <summary>
    /// Whether the cluster keeps a refusal as the answer of the request's number, wherever else it is under way.
    /// </summary>
    /// <remarks>
    /// Any other refusal says only that this one copy was not done: another one that comes later may be.
    /// </remarks>
    public static bool IsKept(OrdoRefusal refusal) =>
        refusal
            is OrdoRefusal.UnknownSequence
                or OrdoRefusal.Differs
                or OrdoRefusal.Exhausted
                or OrdoRefusal.KeyReused
                or OrdoRefusal.Removed
                or OrdoRefusal.Restored
                or OrdoRefusal.UnknownTopic
                or OrdoRefusal.NoMessage
                or OrdoRefusal.CheckpointOld
                or OrdoRefusal.NoNumber
                or OrdoRefusal.Void
                or OrdoRefusal.PeriodClosed;

    private static TopicLimits LimitsOf(Protocol.V1.TopicLimits limits) =>
        new(
            limits.MaxMessages == 0 ? null : limits.MaxMessages,
            limits.MaxBytes == 0 ? null : limits.MaxBytes,
            limits.MaxAgeMs == 0 ? null : TimeSpan.FromMilliseconds(limits.MaxAgeMs),
            limits.OnlyCovered
        );

    private static IdRange IdsOf(
        long first,
        long last,
        long step,
        bool repeated,
        long keyExpiresMs,
        string text,
        string date
    ) =>
        (text.Length == 0 ? new IdRange(first, last, step) : new IdRange(first, last, text, date)) with
        {
            Repeated = repeated,
            KeyExpires = keyExpiresMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(keyExpiresMs),
        };
}
