using System.Globalization;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Riok.Mapperly.Abstractions;
using V1 = Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Converts arguments to requests and their fields. A null leaves its field unset.</summary>
[Mapper(RequiredMappingStrategy = RequiredMappingStrategy.Source, AllowNullPropertyAssignment = false)]
internal static partial class RequestMapper
{
    public static Duration ToProto(this TimeSpan duration) => Duration.FromTimeSpan(duration);

    public static string ToProto(this DateOnly date) => date.ToString("O", CultureInfo.InvariantCulture);

    public static V1.ReadLevel ToProto(this ReadLevel readLevel) =>
        readLevel switch
        {
            ReadLevel.Linearizable => V1.ReadLevel.Linearizable,
            ReadLevel.Local => V1.ReadLevel.Local,
            _ => throw new ArgumentOutOfRangeException(nameof(readLevel), readLevel, "Use Linearizable or Local."),
        };

    public static V1.Fence ToProto(this LockFence fence)
    {
        ArgumentNullException.ThrowIfNull(fence);
        ClientLimits.CheckName(fence.LockName, "lock");
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(fence.Token);
        return new V1.Fence { LockName = fence.LockName, Token = (ulong)fence.Token };
    }

    public static V1.UserPermissions ToProto(this UserPermissions permissions) =>
        new()
        {
            Read = { permissions.Read },
            Write = { permissions.Write },
            Admin = { permissions.Admin },
            Backup = permissions.Backup,
        };

    public static partial V1.UserIdentity ToProto(this UserIdentity identity);

    public static V1.NodeAclEntry ToProto(this NodeAclEntry entry) =>
        new()
        {
            Permissions = { ToPermissions(entry.Permissions) },
            Scheme = entry.Scheme,
            Id = entry.Id,
        };

    public static IEnumerable<V1.AclPermission> ToPermissions(AclPermissions flags) =>
        System
            .Enum.GetValues<V1.AclPermission>()
            .Where(permission => (flags & permission.ToFlag()) != AclPermissions.None);

    public static partial V1.TopicRetention ToProto(this TopicRetention retention);

    [MapProperty(nameof(RegisterFilter.OnlyExceptions), nameof(V1.ListEntriesRequest.Exceptions))]
    public static partial V1.ListEntriesRequest ToRequest(this RegisterFilter filter);

    public static V1.CreateNodeRequest ToRequest(this NodeOptions options, string path, ReadOnlyMemory<byte> data) =>
        new()
        {
            Path = path,
            Data = ByteString.CopyFrom(data.Span),
            Mode = (V1.NodeMode)options.Mode,
            Sequential = options.Sequential,
            Ttl = options.Ttl?.ToProto(),
            Acl = { options.Acl?.Select(ToProto) ?? [] },
        };

    public static V1.CreateSequenceRequest ToRequest(this SequenceOptions options, string name, V1.Fence? fence)
    {
        ClientLimits.CheckSequenceOptions(options);
        var request = new V1.CreateSequenceRequest
        {
            Name = name,
            Start = options.Start,
            Step = options.Step,
            KeyRetention = options.KeyRetention?.ToProto(),
            Period = options.Period == NumberPeriod.Never ? default : (V1.NumberPeriod)options.Period,
            Chronological = options.Chronological,
            PeriodStartIds = { options.PeriodStartIds.ToDictionary() },
            Fence = fence,
        };
        if (options.Format is { } format)
        {
            request.Format = format;
        }

        if (options.MaxLength is { } maxLength)
        {
            request.MaxLength = (uint)maxLength;
        }

        if (options.YearStart != default)
        {
            request.YearStart = options.YearStart.ToString();
        }

        return request;
    }
}
