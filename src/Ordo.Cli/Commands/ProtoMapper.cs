using System.Globalization;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Google.Protobuf.WellKnownTypes;
using Ordo.Client;
using Riok.Mapperly.Abstractions;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Commands;

/// <summary>Maps the results of the client library back to the API's messages, which define the JSON.</summary>
[Mapper(
    AllowNullPropertyAssignment = false,
    EnumMappingStrategy = EnumMappingStrategy.ByName,
    RequiredMappingStrategy = RequiredMappingStrategy.Target
)]
internal static partial class ProtoMapper
{
    [MapperIgnoreTarget(nameof(Proto.Sequence.Deleted))]
    [MapperIgnoreTarget(nameof(Proto.Sequence.NextId))]
    public static partial Proto.Sequence ToProto(this SequenceInfo source);

    [MapperIgnoreTarget(nameof(Proto.AdvanceSequenceResponse.ClosedPeriod))]
    public static partial Proto.AdvanceSequenceResponse ToProto(this AdvanceResult source);

    public static partial Proto.RegisterEntry ToProto(this RegisterEntry source);

    public static partial Proto.ListEntriesResponse ToProto(this RegisterEntryPage source);

    public static partial Proto.VoidNumberResponse ToProto(this VoidedNumberInfo source);

    public static partial Proto.Topic ToProto(this TopicInfo source);

    public static partial Proto.Message ToProto(this TopicMessage source);

    public static partial Proto.Consumer ToProto(this ConsumerInfo source);

    public static partial Proto.Lease ToProto(this LeaseInfo source);

    public static partial Proto.LockStatus ToProto(this LockInfo source);

    public static partial Proto.Node ToProto(this NodeInfo source);

    public static partial Proto.NodeResult ToProto(this NodeResult source);

    public static partial Proto.WatchNodeResponse ToProto(this NodeChangeSet source);

    public static partial Proto.User ToProto(this UserInfo source);

    public static partial Proto.Cluster ToProto(this ClusterInfo source);

    public static partial Proto.ClusterSettings ToProto(this ClusterSettings source);

    public static partial Proto.GetQuotasResponse ToProto(this QuotaInfo source);

    [MapperIgnoreTarget(nameof(Proto.ListChildrenResponse.NextAfter))]
    [MapperIgnoreTarget(nameof(Proto.ListChildrenResponse.SubtreePaths))]
    public static partial Proto.ListChildrenResponse ToProto(this NodeChildren source);

    [MapperRequiredMapping(RequiredMappingStrategy.None)]
    [MapProperty("ResumeCursor.Offset", nameof(Proto.Problem.NextOffset))]
    [MapProperty("ResumeCursor.TopicId", nameof(Proto.Problem.TopicId))]
    public static partial void CopyCursor(OrdoOffsetOutOfRangeException source, Proto.Problem target);

    /// <param name="hasKey">Whether the request had an idempotency key.</param>
    public static Proto.NextResponse ToProto(this IdRange ids, string name, bool hasKey)
    {
        var response = new Proto.NextResponse
        {
            Name = name,
            First = ids.First,
            Last = ids.Last,
        };
        if (ids.Step != 1)
        {
            response.Step = ids.Step;
        }

        if (hasKey)
        {
            response.Replayed = ids.Replayed;
            response.KeyRetentionEndsAt = ids.KeyRetentionEndsAt?.ToTimestamp();
        }

        return response;
    }

    /// <inheritdoc cref="ToProto(IdRange, string, bool)"/>
    public static Proto.NextResponse ToProto(this IReadOnlyList<DocumentNumber> numbers, string name, bool hasKey)
    {
        var first = numbers[0];
        var ids = new IdRange(first.Id, numbers[^1].Id)
        {
            Replayed = first.Replayed,
            KeyRetentionEndsAt = first.KeyRetentionEndsAt,
        };
        var response = ids.ToProto(name, hasKey);
        response.Number = first.Number;
        response.Numbers.AddRange(numbers.Select(number => number.Number));
        response.Date = MapDate(first.Date);
        if (first.Series is { } series)
        {
            response.Series = series;
        }

        return response;
    }

    /// <inheritdoc cref="ToProto(IdRange, string, bool)"/>
    public static Proto.PublishResponse ToProto(this OffsetRange offsets, string name, bool hasKey)
    {
        var response = new Proto.PublishResponse
        {
            Name = name,
            First = offsets.First,
            Last = offsets.Last,
        };
        if (hasKey)
        {
            response.Replayed = offsets.Replayed;
            response.KeyRetentionEndsAt = offsets.KeyRetentionEndsAt?.ToTimestamp();
        }

        return response;
    }

    private static Duration MapDuration(TimeSpan duration) => duration.ToDuration();

    private static Timestamp MapTime(DateTimeOffset time) => time.ToTimestamp();

    private static string MapDate(DateOnly date) => date.ToString("O", CultureInfo.InvariantCulture);

    private static ByteString MapBytes(ReadOnlyMemory<byte> data) => UnsafeByteOperations.UnsafeWrap(data);

    private static void MapPermissions(AclPermissions source, RepeatedField<Proto.AclPermission> target) =>
        target.AddRange(RequestMapper.ToPermissions(source));
}
