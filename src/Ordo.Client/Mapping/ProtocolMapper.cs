using System.Collections.ObjectModel;
using System.Globalization;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Google.Protobuf.WellKnownTypes;
using Riok.Mapperly.Abstractions;
using V1 = Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Converts responses to the public types. A property without a matching field fails the build.</summary>
/// <remarks>
/// Mapperly does not know protobuf's field presence, so the optional scalars are listed here. Enums are converted by
/// value, which preserves the values of a newer server.
/// </remarks>
[Mapper(
    RequiredMappingStrategy = RequiredMappingStrategy.Target,
    RequiredEnumMappingStrategy = RequiredMappingStrategy.Both
)]
internal static partial class ProtocolMapper
{
    [UserMapping(Default = true)]
    public static SequenceInfo ToModel(this V1.Sequence source) =>
        Map(source) with
        {
            Format = source.HasFormat ? source.Format : null,
            LastNumber = source.HasLastNumber ? source.LastNumber : null,
            AlreadyExisted = source.HasAlreadyExisted ? source.AlreadyExisted : null,
            FormatFromPeriod = source.HasFormatFromPeriod ? source.FormatFromPeriod : null,
        };

    [UserMapping(Default = true)]
    public static RegisterInfo ToModel(this V1.RegisterDetails source) =>
        Map(source) with
        {
            MaxLength = source.HasMaxLength ? (int)source.MaxLength : null,
            TrimmedThrough = source.HasTrimmedThrough ? source.TrimmedThrough : null,
            PermanentlyClosedThrough = source.HasPermanentlyClosedThrough ? source.PermanentlyClosedThrough : null,
            LastTrimmedNumber = source.HasLastTrimmedNumber ? source.LastTrimmedNumber : null,
        };

    [UserMapping(Default = true)]
    public static RegisterFormatInfo ToModel(this V1.RegisterFormat source) =>
        Map(source) with
        {
            FromPeriod = source.HasFromPeriod ? source.FromPeriod : null,
        };

    [UserMapping(Default = true)]
    public static RegisterPeriodInfo ToModel(this V1.RegisterPeriod source) =>
        Map(source) with
        {
            Series = source.HasSeries ? source.Series : null,
            FirstNumber = source.HasFirstNumber ? source.FirstNumber : null,
            LastNumber = source.HasLastNumber ? source.LastNumber : null,
        };

    [UserMapping(Default = true)]
    public static RegisterEntry ToModel(this V1.RegisterEntry source) =>
        Map(source) with
        {
            Series = source.HasSeries ? source.Series : null,
            LastNumber = source.HasLastNumber ? source.LastNumber : null,
            LastId = source.HasLastId ? source.LastId : null,
            CreatedBy = source.HasCreatedBy ? source.CreatedBy : null,
            Reason = source.HasReason ? source.Reason : null,
            Reference = source.HasReference ? source.Reference : null,
            IdempotencyKey = source.HasIdempotencyKey ? source.IdempotencyKey : null,
            VoidedBy = source.HasVoidedBy ? source.VoidedBy : null,
            VoidReason = source.HasVoidReason ? source.VoidReason : null,
            CreatedBySubject = source.HasCreatedBySubject ? source.CreatedBySubject : null,
            VoidedBySubject = source.HasVoidedBySubject ? source.VoidedBySubject : null,
        };

    [UserMapping(Default = true)]
    public static RegisterEntryPage ToModel(this V1.ListEntriesResponse source) =>
        Map(source) with
        {
            NextAfter = source.HasNextAfter ? source.NextAfter : null,
        };

    public static partial AdvanceResult ToModel(this V1.AdvanceSequenceResponse source);

    public static partial VoidedNumberInfo ToModel(this V1.VoidNumberResponse source);

    [UserMapping(Default = true)]
    public static TopicInfo ToModel(this V1.Topic source) =>
        Map(source) with
        {
            AlreadyExisted = source.HasAlreadyExisted ? source.AlreadyExisted : null,
        };

    [UserMapping(Default = true)]
    public static TopicRetention ToModel(this V1.TopicRetention source) =>
        Map(source) with
        {
            MaxMessages = source.HasMaxMessages ? source.MaxMessages : null,
            MaxBytes = source.HasMaxBytes ? source.MaxBytes : null,
        };

    public static partial TopicMessagePage ToModel(this V1.MessagePage source);

    [UserMapping(Default = true)]
    public static ConsumerInfo ToModel(this V1.Consumer source) =>
        Map(source) with
        {
            ErrorMessage = source.HasErrorMessage ? source.ErrorMessage : null,
            DeadLetterTopic = source.HasDeadLetterTopic ? source.DeadLetterTopic : null,
            AlreadyExisted = source.HasAlreadyExisted ? source.AlreadyExisted : null,
        };

    [UserMapping(Default = true)]
    public static ConsumerMessagePage ToModel(this V1.FetchMessagesResponse source) =>
        Map(source) with
        {
            AckId = source.HasAckId ? source.AckId : null,
        };

    [UserMapping(Default = true)]
    public static LeaseInfo ToModel(this V1.Lease source) =>
        Map(source) with
        {
            User = source.HasUser ? source.User : null,
        };

    [UserMapping(Default = true)]
    public static LockInfo ToModel(this V1.LockStatus source) =>
        Map(source) with
        {
            MaxHolders = source.HasMaxHolders ? (int)source.MaxHolders : null,
        };

    [UserMapping(Default = true)]
    public static LockParticipantInfo ToModel(this V1.LockParticipant source) =>
        Map(source) with
        {
            Token = source.HasToken ? (long)source.Token : null,
        };

    public static partial NodeInfo ToModel(this V1.Node source);

    [UserMapping(Default = true)]
    public static NodeMetadata ToModel(this V1.NodeMetadata source) =>
        Map(source) with
        {
            LeaseId = source.HasLeaseId ? (long)source.LeaseId : null,
        };

    public static partial NodeResult ToModel(this V1.NodeResult source);

    public static partial NodeChange ToModel(this V1.NodeChange source);

    public static partial UserIdentity ToModel(this V1.UserIdentity source);

    [UserMapping(Default = true)]
    public static UserInfo ToModel(this V1.User source) =>
        Map(source) with
        {
            IssuerWarning = source.HasIssuerWarning ? source.IssuerWarning : null,
            AlreadyExisted = source.HasAlreadyExisted ? source.AlreadyExisted : null,
        };

    [UserMapping(Default = true)]
    public static ClusterInfo ToModel(this V1.Cluster source) =>
        Map(source) with
        {
            Name = source.HasName ? source.Name : null,
            Leader = source.HasLeader ? (int)source.Leader : null,
            FeatureLevel = source.HasFeatureLevel ? (int)source.FeatureLevel : null,
            FeatureLevelDetail = source.HasFeatureLevelDetail ? source.FeatureLevelDetail : null,
        };

    [UserMapping(Default = true)]
    public static ClusterBackend ToModel(this V1.Backend source) =>
        Map(source) with
        {
            Detail = source.HasDetail ? source.Detail : null,
        };

    [UserMapping(Default = true)]
    public static ClusterMember ToModel(this V1.Member source) =>
        Map(source) with
        {
            Version = source.HasVersion ? source.Version : null,
            Term = source.HasTerm ? source.Term : null,
            Problem = source.HasProblem ? source.Problem : null,
            FreeDiskBytes = source.HasFreeDiskBytes ? source.FreeDiskBytes : null,
        };

    public static partial ClusterSettings ToModel(this V1.ClusterSettings source);

    public static partial QuotaInfo ToModel(this V1.GetQuotasResponse source);

    // Messages are frequent, so this mapping avoids the copy that a "with" expression makes.
    [MapPropertyFromSource(nameof(TopicMessage.AckId), Use = nameof(GetAckId))]
    [MapPropertyFromSource(nameof(TopicMessage.Headers), Use = nameof(GetHeaders))]
    public static partial TopicMessage ToModel(this V1.Message source);

    public static IdRange ToIdRange(this V1.NextResponse source) =>
        new(source.First, source.Last, source.HasStep ? source.Step : 1)
        {
            Replayed = source.Replayed,
            KeyRetentionEndsAt = source.KeyRetentionEndsAt?.ToDateTimeOffset(),
        };

    public static OffsetRange ToOffsetRange(this V1.PublishResponse source) =>
        new(source.First, source.Last)
        {
            Replayed = source.Replayed,
            KeyRetentionEndsAt = source.KeyRetentionEndsAt?.ToDateTimeOffset(),
        };

    public static DocumentNumber ToNumber(this V1.NextResponse source, int index) =>
        new()
        {
            Number = source.Numbers[index],
            Id = source.First + index,
            Date = ToDate(source.Date).GetValueOrDefault(),
            Series = source.HasSeries ? source.Series : null,
            Replayed = source.Replayed,
            KeyRetentionEndsAt = source.KeyRetentionEndsAt?.ToDateTimeOffset(),
        };

    public static IReadOnlyList<DocumentNumber> ToNumbers(this V1.NextResponse source) =>
        [.. Enumerable.Range(0, source.Numbers.Count).Select(source.ToNumber)];

    /// <summary>The protocol numbers the permissions from 1, in the order of their flags.</summary>
    public static AclPermissions ToFlag(this V1.AclPermission permission) =>
        (AclPermissions)((1 << (int)permission) >> 1);

    private static partial SequenceInfo Map(V1.Sequence source);

    private static partial RegisterInfo Map(V1.RegisterDetails source);

    private static partial RegisterFormatInfo Map(V1.RegisterFormat source);

    private static partial RegisterPeriodInfo Map(V1.RegisterPeriod source);

    private static partial RegisterEntry Map(V1.RegisterEntry source);

    private static partial RegisterEntryPage Map(V1.ListEntriesResponse source);

    private static partial TopicInfo Map(V1.Topic source);

    private static partial TopicRetention Map(V1.TopicRetention source);

    private static partial ConsumerInfo Map(V1.Consumer source);

    private static partial ConsumerMessagePage Map(V1.FetchMessagesResponse source);

    private static partial LeaseInfo Map(V1.Lease source);

    private static partial LockInfo Map(V1.LockStatus source);

    private static partial LockParticipantInfo Map(V1.LockParticipant source);

    private static partial NodeMetadata Map(V1.NodeMetadata source);

    private static partial UserInfo Map(V1.User source);

    private static partial ClusterInfo Map(V1.Cluster source);

    private static partial ClusterBackend Map(V1.Backend source);

    private static partial ClusterMember Map(V1.Member source);

    // Mapperly treats the items of a repeated field as nullable. Without these methods, it would generate its own
    // mappings for them, which ignore field presence.
    private static TopicMessage ToItem(V1.Message? item) => item!.ToModel();

    private static RegisterFormatInfo ToItem(V1.RegisterFormat? item) => item!.ToModel();

    private static RegisterPeriodInfo ToItem(V1.RegisterPeriod? item) => item!.ToModel();

    private static RegisterEntry ToItem(V1.RegisterEntry? item) => item!.ToModel();

    private static LockParticipantInfo ToItem(V1.LockParticipant? item) => item!.ToModel();

    private static UserIdentity ToItem(V1.UserIdentity? item) => item!.ToModel();

    private static ClusterMember ToItem(V1.Member? item) => item!.ToModel();

    private static IReadOnlyDictionary<string, string> GetHeaders(V1.Message source) =>
        source.Headers.Count == 0 ? ReadOnlyDictionary<string, string>.Empty : source.Headers;

    [UserMapping(Default = false)]
    private static string? GetAckId(V1.Message source) => source.HasAckId ? source.AckId : null;

    private static AclPermissions ToFlags(RepeatedField<V1.AclPermission> permissions) =>
        permissions.Aggregate(AclPermissions.None, static (flags, permission) => flags | permission.ToFlag());

    private static DateOnly? ToDate(string? text) =>
        string.IsNullOrEmpty(text) ? null : DateOnly.ParseExact(text, "O", CultureInfo.InvariantCulture);

    private static Guid? ToGuid(string? text) => Guid.TryParse(text, out var id) ? id : null;

    private static ReadOnlyMemory<byte> ToMemory(ByteString bytes) => bytes.Memory;

    private static DateTimeOffset ToTime(Timestamp time) => time.ToDateTimeOffset();

    // If a resource is deleted between a change and its response, the response lacks its nested messages.
    private static TimeSpan ToTimeSpanOrZero(Duration? duration) => duration?.ToTimeSpan() ?? TimeSpan.Zero;

    private static TimeSpan? ToTimeSpan(Duration? duration) => duration?.ToTimeSpan();

    private static UserPermissions ToPermissions(V1.UserPermissions? source) => Map(source ?? new V1.UserPermissions());

    private static partial UserPermissions Map(V1.UserPermissions source);

    private static TopicRetention ToRetention(V1.TopicRetention? source) => source?.ToModel() ?? new TopicRetention();
}
