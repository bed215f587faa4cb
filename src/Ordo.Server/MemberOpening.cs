using System.Net;
using Microsoft.Extensions.Logging;
using Ordo.Server.Backends.Etcd;
using Ordo.Server.Metrics;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server;

/// <summary>Opens the directory of a member, or stands in for that in a test.</summary>
internal delegate MemberHost OpenMember(OrdoMemberOptions options, ILoggerFactory loggers);

/// <summary>From the options of a server to the member behind it.</summary>
internal static class MemberOpening
{
    /// <summary>Opens the directory of the member; nothing runs yet.</summary>
    public static MemberHost Open(OrdoMemberOptions options, ILoggerFactory loggers)
    {
        try
        {
            var host = MemberHost.Open(ToHostOptions(options), loggers);
            new DataDisk(options.DataDirectory).AddTo(host.Metrics.Meter);
            return host;
        }
        catch (MemberStartException failure)
        {
            throw new ServerStartException(failure.Message, failure);
        }
    }

    public static MemberHostOptions ToHostOptions(OrdoMemberOptions options) =>
        new(options)
        {
            Self = options.Member,
            Members = [.. options.Members.Select(ToClusterMember)],
            DataDirectory = options.DataDirectory,
            Bootstrap = options.Bootstrap,
            ClusterName = options.ClusterName,
            HasFirstAdmin = options.FirstAdmin.Length > 0,
            SettingPrefix = options.SettingPrefix,
            Carrier = options.Order == "etcd" ? EtcdCarrier.To(options.Etcd, options.Bootstrap) : null,
            Certificates = options.Certificate is { HasAuthority: true } certificate ? () => certificate.Current : null,
        };

    /// <summary>A member without an API port shows no address: nobody can reach it there.</summary>
    private static ConfiguredMember ToClusterMember(MemberEntry member) =>
        new(
            member.Id,
            new DnsEndPoint(member.Address, member.PeerPort),
            member.ApiPort == 0 ? "" : $"{Ports.HostOf(member)}:{member.ApiPort}"
        );
}
