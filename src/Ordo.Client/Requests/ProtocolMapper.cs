using System.Globalization;
using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>Converts between the protobuf messages and the library's public types and exceptions.</summary>
internal static class ProtocolMapper
{
    /// <summary>The error code for a session that was closed or has expired.</summary>
    public const string SessionNotFoundReasonCode = "session-not-found";
    public const string ResponseQuotaReasonCode = "response-quota-exceeded";

    /// <summary>The error code for an attempt that had no effect and will have none later.</summary>
    public const string UnavailableReasonCode = "unavailable";

    /// <summary>
    /// The error code for a retry that arrives after the cluster has deleted the original response. The outcome is
    /// unknown.
    /// </summary>
    public const string ResponseDiscardedReasonCode = "response-discarded";

    public static Protocol.V1.ReadLevel ToProtoLevel(ReadLevel readLevel) =>
        Enum.IsDefined(readLevel)
            ? (Protocol.V1.ReadLevel)readLevel
            : throw new ArgumentOutOfRangeException(nameof(readLevel), readLevel, "Use Linearizable or Local.");

    public static IdRange ToIdRange(NextItemReply item) =>
        ToIdRange(
            item.First,
            item.Last,
            item.Step,
            item.Replayed,
            item.KeyExpiresMs,
            item.Text,
            item.Date,
            item.Series
        );

    public static IdRange ToIdRange(NextReply reply) =>
        ToIdRange(
            reply.First,
            reply.Last,
            reply.Step,
            reply.Replayed,
            reply.KeyExpiresMs,
            reply.Text,
            reply.Date,
            reply.Series
        );

    public static LockInfo ToLockInfo(LockStatus status) =>
        new(
            status.Name,
            (int)status.Limit,
            [.. status.Holders.Select(ToParticipantInfo)],
            [.. status.Waiters.Select(ToParticipantInfo)],
            (int)status.HolderCount,
            (int)status.WaiterCount,
            (int)status.RevokedHolderCount
        )
        {
            ReservationCount = (int)status.ReservationCount,
            ReservedUntil = ToTimeOrNull(status.ReservedUntilMs),
        };

    public static SequenceInfo ToSequenceInfo(Sequence sequence) =>
        new(
            sequence.Name,
            sequence.Start,
            sequence.Step,
            sequence.Last,
            TimeSpan.FromMilliseconds(sequence.KeyRetentionMs)
        )
        {
            Register = sequence.Register is { } register ? ToRegisterInfo(register) : null,
            Format = NullIfEmpty(sequence.Format),
            FormatFromPeriod = NullIfEmpty(sequence.FormatFromPeriod),
            LastNumber = NullIfEmpty(sequence.LastText),
            AlreadyExisted = sequence.Existed,
            IsSuspended = sequence.Suspended,
            MustBeNamed = sequence.MustBeNamed,
            RemovedSequenceNextId = sequence.RemovedNext == 0 ? null : sequence.RemovedNext,
        };

    public static TopicInfo ToTopicInfo(Topic topic) =>
        new(
            topic.Name,
            topic.Id,
            topic.First,
            topic.Last,
            topic.Bytes,
            ToTopicRetention(topic.Retention),
            topic.Checkpoint,
            (int)topic.ConsumerCount
        )
        {
            AlreadyExisted = topic.Existed,
        };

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
                )
                {
                    Version = member.Version,
                    Lag = member.Lag,
                    FlushTime =
                        member.FlushMs == 0 ? null : TimeSpan.FromMicroseconds(Math.Round(member.FlushMs * 1000)),
                }),
            ]
        )
        {
            SuspendedSequenceCount = reply.SuspendedSequences,
            AreNewNamesSuspended = reply.NewNamesSuspended,
            QuotaWarnings = [.. reply.QuotaWarnings],
            Backend = reply.Backend is { } backend
                ? new ClusterBackend(backend.Name, [.. backend.Endpoints], backend.Healthy, backend.Detail)
                : null,
        };

    public static OrdoRejectedException? ToRejectedExceptionOrNull(MemberCallException failure) =>
        ToRejectedExceptionOrNull(failure.StatusCode, failure.ReasonCode, failure.Message);

    /// <summary>
    /// Returns an exception if the member rejected the request. Returns null for other failures, such as an unavailable
    /// member, an unknown outcome or an expired session.
    /// </summary>
    /// <remarks>
    /// A gRPC status without an Ordo error code comes from the transport, so it is not a rejection. However,
    /// <c>Unimplemented</c> does count as a rejection. It means that the member does not support the method.
    /// </remarks>
    public static OrdoRejectedException? ToRejectedExceptionOrNull(StatusCode status, string reason, string detail)
    {
        if (status == StatusCode.Unimplemented)
        {
            return new OrdoRejectedException(
                OrdoErrorCode.InvalidRequest,
                "The member that received this call runs a version of Ordo that is too old to support it: "
                    + $"{detail}"
            );
        }

        if (!ErrorTable.TryParse(reason, out var code))
        {
            // A newer member can send an error code that this client does not know. Use the gRPC status to decide
            // whether the error is a rejection.
            var isRejection =
                reason.Length > 0 && status is not (StatusCode.Unavailable or StatusCode.DeadlineExceeded);
            return isRejection ? new OrdoRejectedException(OrdoErrorCode.Rejected, detail) : null;
        }

        return ErrorTable.Get(code).Kind is ErrorKind.Rejected or ErrorKind.OffsetOutOfRange
            ? new OrdoRejectedException(code, detail)
            : null;
    }

    /// <inheritdoc cref="ErrorDefinition.IsStoredInSession"/>
    public static bool IsRejectionStoredInSession(OrdoErrorCode errorCode) =>
        ErrorTable.Get(errorCode).IsStoredInSession;

    public static TopicMessage ToTopicMessage(Message message, ulong topicId, string ackId = "") =>
        new(
            message.Offset,
            message.Data.Memory,
            message.Type,
            DateTimeOffset.FromUnixTimeMilliseconds(message.TimeMs),
            topicId
        )
        {
            IsSkipped = message.Skipped,
            Headers = message.Headers?.Values ?? TopicMessage.NoHeaders,
            AckId = ackId,
        };

    public static ConsumerInfo ToConsumerInfo(Consumer consumer) =>
        new()
        {
            Topic = consumer.Topic,
            Name = consumer.Name,
            NextOffset = consumer.NextOffset,
            Lag = consumer.Lag,
            LagAge = TimeSpan.FromMilliseconds(consumer.LagAgeMs),
            TrimmedCount = consumer.TrimmedCount,
            Attempts = consumer.Attempts,
            Error = NullIfEmpty(consumer.Error),
            DeadLetterTopic = NullIfEmpty(consumer.DeadLetterTopic),
            DeadLetterCount = consumer.DeadLetterCount,
            IsReplaying = consumer.Replaying,
            AlreadyExisted = consumer.Existed,
        };

    public static UpdateRetentionRequest ToUpdateRetentionRequest(string topic, TopicRetentionUpdate update)
    {
        var request = new UpdateRetentionRequest { Name = topic };
        if (update.MaxMessages is { } maxMessages)
        {
            request.MaxMessages = maxMessages;
        }

        if (update.MaxBytes is { } maxBytes)
        {
            request.MaxBytes = maxBytes;
        }

        if (update.MaxAge is { } maxAge)
        {
            request.MaxAgeMs = (long)maxAge.TotalMilliseconds;
        }

        if (update.RequireCheckpoint is { } requireCheckpoint)
        {
            request.RequireCheckpoint = requireCheckpoint;
        }

        return request;
    }

    public static RegisterEntry ToRegisterEntry(RegisterLine line) =>
        new(
            line.Number,
            line.Period,
            line.Id,
            ToDateOrNull(line.Date),
            ToTimeOrNull(line.IssuedMs),
            NullIfEmpty(line.Key),
            line.HasVoidReason ? ToTimeOrNull(line.VoidedMs) : null,
            line.HasVoidReason ? line.VoidReason : null
        )
        {
            Series = NullIfEmpty(line.Series),
        };

    public static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;

    public static DateOnly? ToDateOrNull(string date) =>
        date.Length == 0 ? null : DateOnly.ParseExact(date, "O", CultureInfo.InvariantCulture);

    public static DateTimeOffset? ToTimeOrNull(long unixMs) => unixMs == 0 ? null : ToDateTimeOffset(unixMs);

    private static RegisterInfo ToRegisterInfo(RegisterDetails register) =>
        new(
            register.Period.Length == 0
                ? NumberPeriod.Never
                : Enum.Parse<NumberPeriod>(register.Period, ignoreCase: true),
            register.YearStart,
            register.Chronological,
            [
                .. register.Formats.Select(format => new RegisterFormatInfo(
                    NullIfEmpty(format.FromPeriod),
                    format.Format
                )),
            ],
            [.. register.Periods.Select(ToRegisterPeriodInfo)]
        )
        {
            MaxLength = register.MaxLength == 0 ? null : (int)register.MaxLength,
            OmittedPeriodCount = (int)register.OmittedPeriods,
            UnarchivedPeriods =
            [
                .. register.UnarchivedPeriods.Select(period => new UnarchivedPeriodInfo(period.Name, period.IsClosed)),
            ],
        };

    private static RegisterPeriodInfo ToRegisterPeriodInfo(RegisterPeriod period) =>
        new(
            period.Name,
            period.Start,
            period.Last,
            NullIfEmpty(period.LastText),
            period.FirstRetained,
            period.VoidedCount,
            ToTimeOrNull(period.ClosedMs)
        )
        {
            Series = NullIfEmpty(period.Series),
        };

    private static TopicRetention ToTopicRetention(Protocol.V1.TopicRetention retention) =>
        new(
            retention.MaxMessages == 0 ? null : retention.MaxMessages,
            retention.MaxBytes == 0 ? null : retention.MaxBytes,
            retention.MaxAgeMs == 0 ? null : TimeSpan.FromMilliseconds(retention.MaxAgeMs),
            retention.RequireCheckpoint
        );

    private static LockParticipantInfo ToParticipantInfo(LockParticipant participant) =>
        new((long)participant.Lease, (long)participant.Token, participant.Value);

    private static IdRange ToIdRange(
        long first,
        long last,
        long step,
        bool isReplayed,
        long keyExpiresMs,
        string text,
        string date,
        string series
    ) =>
        (text.Length == 0 ? new IdRange(first, last, step) : new IdRange(first, last, text, date)) with
        {
            IsReplayed = isReplayed,
            Series = NullIfEmpty(series),
            KeyExpiresAt = ToTimeOrNull(keyExpiresMs),
        };

    /// <summary>Limits the time to the end of the year 9999, the latest that .NET can represent.</summary>
    private static DateTimeOffset ToDateTimeOffset(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(unixMs, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
}
