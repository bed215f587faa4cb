using System.Net;
using Microsoft.Extensions.Logging;
using Ordo.Server.Backends;
using Ordo.Server.Backends.Etcd;
using Ordo.Server.Metrics;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server;

/// <summary>Opens the directory of a member, or stands in for that in a test.</summary>
internal delegate MemberHost MemberHostOpener(OrdoMemberOptions options, ILoggerFactory loggerFactory);

/// <summary>From the options of a server to the member behind it.</summary>
internal static class MemberHostFactory
{
    /// <summary>Opens the directory of the member; nothing runs yet.</summary>
    public static MemberHost Open(OrdoMemberOptions options, ILoggerFactory loggerFactory)
    {
        try
        {
            var host = MemberHost.Open(ToHostOptions(options), loggerFactory);
            new DiskMetrics(options.DataDirectory).RegisterInstruments(host.Metrics.Meter);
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
            SelfId = options.MemberId,
            Members = [.. options.Members.Select(ToConfiguredMember)],
            DataDirectory = options.DataDirectory,
            AllowsBootstrap = options.Bootstrap,
            ClusterName = options.ClusterName,
            HasFirstAdmin = options.FirstAdminToken.Length > 0,
            SettingPrefix = options.SettingNamePrefixInMessages,
            LogBackend = CreateLogBackend(options),
            CertificateProvider = options.Certificate is { HasCa: true } certificate ? () => certificate.Current : null,
        };

    /// <summary>Picks the log backend. No other code outside the backends knows which one is in use.</summary>
    public static ILogBackendProvider CreateLogBackend(OrdoMemberOptions options) =>
        options.LogBackendName == EtcdLogBackendFactory.BackendName
            ? new EtcdBackendProvider(options.EtcdOptions, options.ClusterName)
            : new RaftBackendProvider();

    /// <summary>A member without an API port shows no address: nobody can reach it there.</summary>
    private static ConfiguredMember ToConfiguredMember(ClusterFileMember member) =>
        new(
            member.Id,
            new DnsEndPoint(member.Address, member.PeerPort),
            member.ApiPort == 0 ? "" : $"{KestrelSetup.FormatHost(member)}:{member.ApiPort}"
        );
}
