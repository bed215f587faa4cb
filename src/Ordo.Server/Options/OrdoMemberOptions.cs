using Microsoft.Extensions.Logging;
using Ordo.Server.Backends.Etcd;
using Ordo.Server.Runtime;

namespace Ordo.Server.Options;

/// <summary>
/// What a member runs with: inside a program the section <c>Ordo</c> of the configuration, then what the program sets.
/// </summary>
/// <remarks>Nothing need be set: then it is a cluster of one without a port, with its data in <c>ordo-data/member-1</c>
/// below the content root. The keys are those of <c>ordo.json</c> (docs/OPERATIONS.md), but <c>log:level</c>: a member
/// logs as its program.</remarks>
public sealed record OrdoMemberOptions : MemberSettings
{
    /// <summary>The section of the configuration.</summary>
    public const string SectionName = "Ordo";

    /// <summary>
    /// Which of <see cref="Members"/> this program runs (<c>member</c>); it need not be set for a cluster of one.
    /// </summary>
    public int MemberId { get; set; }

    /// <summary>
    /// All members of the cluster, the same list in every program (<c>cluster:members</c>); empty for a cluster of one.
    /// </summary>
    /// <remarks>The configuration may leave out <c>peerPort</c> (7402 + 10·id), <c>apiPort</c> (none) and <c>data</c>
    /// (<c>ordo-data/member-ID</c>). Several members open their peer ports, and the API ports that their entries
    /// name.</remarks>
    public IList<ClusterFileMember> Members { get; init; } = [];

    /// <summary>
    /// The directory of this member's data (<c>data</c>): by default that of its entry, or <c>ordo-data/member-ID</c>.
    /// </summary>
    /// <remarks>
    /// A relative one stands below the content root. Once it is deleted, a cluster of one counts from the start again.
    /// </remarks>
    public string DataDirectory { get; set; } = "";

    /// <summary>
    /// Whether an empty data directory may bootstrap a new cluster (<c>bootstrap</c>). The default is true.
    /// </summary>
    /// <remarks>
    /// Set it to false in production after the first start. A member that has lost its data directory does not
    /// bootstrap while it can find its cluster. If that cluster is unreachable, or was this member alone, the member
    /// starts a new cluster that issues the same numbers again.
    /// </remarks>
    public bool Bootstrap { get; set; } = true;

    /// <summary>
    /// A name for a new cluster, the same for every member (<c>cluster:name</c>), with which a majority of them begins.
    /// </summary>
    /// <remarks>Default empty: all members meet first. With a name, a member that lost its directory before all others
    /// had met it goes unnoticed; use a name that no earlier cluster of the same members had.</remarks>
    public string ClusterName { get; set; } = "";

    /// <summary>
    /// The port of the API: REST, gRPC, status page, metrics (<c>apiPort</c>); default 0: that of its entry, or none.
    /// </summary>
    public int ApiPort { get; set; }

    /// <summary>Where the ports listen (<c>listen</c>): an IP address, a host name or <c>*</c> for all.</summary>
    /// <remarks>Default empty: at the member's address, 127.0.0.1 for a cluster of one.</remarks>
    public string ListenAddress { get; set; } = "";

    /// <summary>
    /// How long one call of <c>IOrdoClient</c> tries, with repeats (<c>timeout</c>): 10 ms to 10 minutes; default 10 s.
    /// </summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a request to the API port waits (<c>requests:deadlineMs</c>): 100 ms to 10 minutes; default 5 s.
    /// </summary>
    public TimeSpan RequestDeadline { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The longest body of a request in bytes (<c>requests:maxBodyBytes</c>): 1 KiB to 1 MiB; default 64 KiB.
    /// </summary>
    public int MaxBodyBytes { get; set; } = 64 * 1024;

    /// <summary>
    /// The most connections to the API port at once (<c>requests:maxConnections</c>): 10 to 1 000 000; default 10 000.
    /// </summary>
    public int MaxConnections { get; set; } = 10_000;

    /// <summary>
    /// The additional host names by which HTTP clients may reach the API port (<c>http:allowedHosts</c>), separated by
    /// commas. <c>*.example.com</c> allows all subdomains, and <c>*</c> allows every name. The default is empty.
    /// </summary>
    /// <remarks>
    /// Other names are rejected with status 403, which prevents DNS rebinding. IP addresses, <c>localhost</c>, the name
    /// of the machine and the addresses in <see cref="Members"/> are always allowed. The check does not apply to gRPC
    /// calls or to a port with TLS.
    /// </remarks>
    public string AllowedHosts { get; set; } = "";

    /// <summary>
    /// The origins of web pages that may call the API port (<c>http:allowedOrigins</c>), separated by commas, such as
    /// <c>https://app.example.com</c>. <c>*</c> allows every page. The default is empty.
    /// </summary>
    /// <remarks>
    /// These origins get CORS headers. Every other cross-origin request is rejected with status 403.
    /// </remarks>
    public string AllowedOrigins { get; set; } = "";

    internal TlsFilePaths TlsFiles { get; set; } = new("", "", "");

    /// <summary>What those files hold; null without TLS, and until the member starts.</summary>
    internal ReloadingCertificateProvider? Certificate { get; set; }

    /// <summary>The token of the first admin of a new cluster; empty for none.</summary>
    internal string FirstAdminToken { get; set; } = "";

    /// <summary>Whether a new cluster may listen to others without TLS and users.</summary>
    internal bool AllowsInsecureBootstrap { get; set; }

    /// <summary>Where a collector of OpenTelemetry takes metrics and traces; empty for none.</summary>
    internal string OtlpEndpoint { get; set; } = "";

    /// <summary>The log backend: <c>raft</c> or <c>etcd</c>.</summary>
    internal string LogBackendName { get; set; } = "raft";

    internal EtcdBackendOptions EtcdOptions { get; set; } = new([]);

    /// <summary>Whether an etcd on another machine may be reached without TLS although credentials are set.</summary>
    internal bool AllowsInsecureEtcd { get; set; }

    internal LogLevel LogLevel { get; set; } = LogLevel.Warning;

    /// <summary>
    /// What leads the name of a setting in messages: <c>--</c> for <c>ordo serve</c>, <c>Ordo:</c> for a program.
    /// </summary>
    internal string SettingNamePrefixInMessages { get; init; } = "--";

    internal ClusterFileMember SelfMemberEntry => Members.Single(member => member.Id == MemberId);
}

/// <summary>Where a member's certificate is; empty texts are none.</summary>
/// <param name="CertificatePath">A file in PEM: the certificate, and behind it those between it and its root.</param>
/// <param name="PrivateKeyPath">A file in PEM: its private key, without a password.</param>
/// <param name="CaPath">
/// A file in PEM: the roots of the authority that certifies members and clients; empty for none.
/// </param>
internal sealed record TlsFilePaths(string CertificatePath, string PrivateKeyPath, string CaPath);
