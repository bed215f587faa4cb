using System.Net;

namespace Ordo.Server.Runtime;

/// <summary>One member of the configured cluster.</summary>
/// <param name="Id">Its number, 1 to 255.</param>
/// <param name="ApiAddress">Where clients reach it, as <c>host:port</c>; shown, not used.</param>
internal sealed record ConfiguredMember(int Id, DnsEndPoint PeerEndPoint, string ApiAddress);

/// <summary>What a member needs to run on a machine.</summary>
internal sealed record MemberHostOptions : MemberSettings
{
    public MemberHostOptions() { }

    public MemberHostOptions(MemberSettings settings)
        : base(settings) { }

    public required int SelfId { get; init; }

    /// <summary>All configured members, this one included.</summary>
    public required IReadOnlyList<ConfiguredMember> Members { get; init; }

    /// <summary>It is created when it does not exist.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>Whether an empty data directory may take part in bootstrapping a cluster.</summary>
    public bool AllowsBootstrap { get; init; }

    /// <summary>
    /// The name that stands for a new cluster together with the list of members; empty where they are to meet first.
    /// </summary>
    public string ClusterName { get; init; } = "";

    /// <summary>
    /// Gives the certificates as they are now, with which members speak TLS to each other; null when they do not.
    /// </summary>
    public Func<MemberCertificates>? CertificateProvider { get; init; }

    /// <summary>
    /// Connects the member to what orders in the place of the members; null when they do that themselves.
    /// </summary>
    public Func<LogBackendContext, ILogBackend>? BackendFactory { get; init; }

    /// <summary>Whether a first admin is configured, so that the cluster must never serve without users.</summary>
    public bool HasFirstAdmin { get; init; }

    /// <summary>What stands before the name of a setting where its user writes it, for messages.</summary>
    public string SettingPrefix { get; init; } = "--";
}
