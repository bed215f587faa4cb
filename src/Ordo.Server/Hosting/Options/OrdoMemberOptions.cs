using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Logging;
using Ordo.Server.Runtime;

namespace Ordo.Server.Options;

/// <summary>
/// The options of a member. An embedded member reads them from the <c>Ordo</c> configuration section, and the
/// application can then change them in code.
/// </summary>
/// <remarks>
/// Every option has a default. Together they give a single-member cluster that opens no port and keeps its data in
/// <c>ordo-data/member-1</c> under the content root. The keys are those of <c>ordo.json</c>, except that an embedded
/// member uses the logging and telemetry of its application.
/// </remarks>
/// <example>
/// <code>
/// builder.AddOrdoMember(options =>
/// {
///     options.DataDirectory = "/var/lib/shop/ordo";
///     options.ApiPort = 7410;
/// });
/// </code>
/// </example>
public sealed record OrdoMemberOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Ordo";

    private static readonly IReadOnlyList<string> DefaultFourLetterCommands = ["ruok", "srvr", "isro", "envi"];

    /// <summary>
    /// The ID of the member that this process runs (<c>member</c>). It is optional for an embedded single-member
    /// cluster.
    /// </summary>
    [Setting(SettingKeys.Member)]
    [Range(0, ClusterFile.MaxMembers, ErrorMessage = "{1} to {2} (the ID of one of the members)")]
    public int MemberId { get; set; }

    /// <summary>
    /// All members of the cluster (<c>cluster:members</c>). Every member needs the same list. Leave it empty for a
    /// single-member cluster.
    /// </summary>
    /// <remarks>
    /// In the configuration of an embedded member, an entry may omit <c>peerPort</c> (default 7402 + 10 × ID, or none
    /// for a single member), <c>apiPort</c> (default none) and <c>data</c> (default <c>ordo-data/member-ID</c>).
    /// </remarks>
    public IList<ClusterFileMember> Members { get; init; } = [];

    /// <summary>
    /// The data directory of this member (<c>data</c>). The default is the directory of its entry in the member list.
    /// </summary>
    /// <remarks>
    /// An embedded member resolves a relative path against the content root. A member with an empty directory serves
    /// no requests until it joins a cluster, or a new cluster is initialized.
    /// </remarks>
    [Setting(SettingKeys.Data)]
    public string DataDirectory { get; set; } = "";

    /// <summary>
    /// The port for REST, gRPC, the web console and metrics (<c>apiPort</c>). The default, 0, means the port of this
    /// member's entry in <see cref="Members"/>, if it has one.
    /// </summary>
    [Setting("apiPort", Scope = SettingScope.Embedded), Range(0, 65_535, ErrorMessage = "{1} to {2} (0 for none)")]
    public int ApiPort { get; set; }

    /// <summary>
    /// The port for ZooKeeper clients (<c>zookeeper:port</c>). The default, 0, means the port of this member's entry in
    /// the member list, if it has one.
    /// </summary>
    /// <remarks>
    /// The port needs the package Ordo.Server.ZooKeeper. It requires TLS if the member has a certificate.
    /// </remarks>
    [Setting(SettingKeys.ZooKeeperPort), Range(0, 65_535, ErrorMessage = "{1} to {2}")]
    public int ZooKeeperPort { get; set; }

    /// <summary>
    /// The address to listen on (<c>listen</c>): an IP address, a host name, or <c>*</c> for all IPv4 addresses. The
    /// default is the address of this member's entry in the member list.
    /// </summary>
    /// <remarks>Without a member list, the default is 127.0.0.1.</remarks>
    [Setting(SettingKeys.Listen)]
    public string ListenAddress { get; set; } = "";

    /// <summary>The time limit for one call of <c>IOrdoClient</c>, including retries (<c>timeout</c>).</summary>
    /// <remarks>10 ms to 10 minutes. The default is 10 seconds.</remarks>
    [Setting("timeout", Scope = SettingScope.Embedded), Duration("10ms", "10m")]
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a request to the API port waits for its result (<c>requests:deadline</c>).</summary>
    /// <remarks>100 ms to 10 minutes. The default is 5 seconds.</remarks>
    [Setting("requests:deadline"), Duration("100ms", "10m")]
    public TimeSpan RequestDeadline { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The maximum number of open connections to the API port and the ZooKeeper port together
    /// (<c>requests:maxConnections</c>).
    /// </summary>
    /// <remarks>10 to 1,000,000. The default is 10,000.</remarks>
    [Setting("requests:maxConnections"), Range(10, 1_000_000, ErrorMessage = "{1} to {2} connections")]
    public int MaxConnections { get; set; } = 10_000;

    /// <summary>
    /// The additional host names by which HTTP clients may reach the API port (<c>http:allowedHosts</c>).
    /// <c>*.example.com</c> allows all subdomains, and <c>*</c> allows every name. The default is empty.
    /// </summary>
    /// <remarks>
    /// IP addresses, <c>localhost</c>, the name of the machine and the addresses in <see cref="Members"/> are always
    /// allowed. Any other name must match this option, or the request gets status 403. This prevents DNS rebinding. The
    /// check does not apply to gRPC calls or to a port with TLS.
    /// </remarks>
    [Setting(SettingKeys.AllowedHosts), HostList]
    public IReadOnlyList<string> AllowedHosts { get; set; } = [];

    /// <summary>
    /// The origins of web pages that may call the API port (<c>http:allowedOrigins</c>), such as
    /// <c>https://app.example.com</c>. <c>*</c> allows every page. The default is empty.
    /// </summary>
    /// <remarks>
    /// These origins get CORS headers. Every other cross-origin request is rejected with status 403.
    /// </remarks>
    [Setting(SettingKeys.AllowedOrigins), OriginList]
    public IReadOnlyList<string> AllowedOrigins { get; set; } = [];

    /// <summary>
    /// The maximum size of a ZooKeeper request in bytes (<c>zookeeper:maxPacketBytes</c>).
    /// </summary>
    /// <remarks>64 KiB to 64 MiB. The default is 1,048,575, as for <c>jute.maxbuffer</c> in ZooKeeper.</remarks>
    [Setting("zookeeper:maxPacketBytes"), Range(64 << 10, 64 << 20, ErrorMessage = "{1} to {2} bytes")]
    public int ZooKeeperMaxPacketBytes { get; set; } = 1_048_575;

    /// <summary>
    /// The four-letter commands that anyone may send to the ZooKeeper port (<c>zookeeper:fourLetterCommands</c>).
    /// <c>*</c> allows all of them. The default is <c>ruok</c>, <c>srvr</c>, <c>isro</c> and <c>envi</c>.
    /// </summary>
    /// <remarks>If the cluster has no users, a client on a loopback address may send every command.</remarks>
    [Setting("zookeeper:fourLetterCommands"), FourLetterCommandList]
    public IReadOnlyList<string> ZooKeeperFourLetterCommands { get; set; } = DefaultFourLetterCommands;

    /// <summary>
    /// The minimum time that a member waits for a leader before it starts an election (<c>election:timeoutMin</c>).
    /// </summary>
    /// <remarks>20 ms to 60 s. Default 300 ms.</remarks>
    [Setting(SettingKeys.ElectionTimeoutMin), Duration("20ms", "1m")]
    public TimeSpan ElectionTimeoutMin { get; set; } = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// The maximum time that a member waits for a leader before it starts an election (<c>election:timeoutMax</c>).
    /// </summary>
    /// <remarks>20 ms to 120 s. Default 600 ms.</remarks>
    [Setting(SettingKeys.ElectionTimeoutMax), Duration("20ms", "2m")]
    public TimeSpan ElectionTimeoutMax { get; set; } = TimeSpan.FromMilliseconds(600);

    /// <summary>The interval between the leader's heartbeats (<c>election:heartbeatInterval</c>).</summary>
    /// <remarks>1 ms to half of the shortest election timeout. Default 50 ms.</remarks>
    [Setting(SettingKeys.Heartbeat), Duration("1ms", "30s")]
    public TimeSpan HeartbeatInterval { get; set; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// How long a member with an empty data directory listens for an existing cluster after it starts. Until then,
    /// a request to initialize a new cluster waits (<c>cluster:discoveryPeriod</c>).
    /// </summary>
    /// <remarks>
    /// 0 to 10 minutes. The default of 2 seconds allows for several connection attempts, because a running cluster
    /// tries to connect to a missing member twice a second. A member without a peer port does not wait, because no
    /// cluster can reach it.
    /// </remarks>
    [Setting("cluster:discoveryPeriod"), Duration("0s", "10m")]
    public TimeSpan DiscoveryPeriod { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>The name of the cluster that the web console shows. Give every member the same name.</summary>
    [Setting("cluster:name")]
    public string ClusterName { get; set; } = "";

    /// <summary>
    /// About how many bytes of log entries, or of history in memory, cause a snapshot
    /// (<c>storage:snapshotIntervalBytes</c>).
    /// </summary>
    /// <remarks>64 KiB to 1 GiB. Default 16 MiB. A large working state lengthens the interval.</remarks>
    [Setting("storage:snapshotIntervalBytes"), Range(64L << 10, 1L << 30, ErrorMessage = "{1} to {2} bytes")]
    public long SnapshotIntervalBytes { get; set; } = 16 * 1024 * 1024;

    /// <summary>The size of a log segment file in bytes (<c>storage:segmentBytes</c>).</summary>
    /// <remarks>9 to 256 MiB, a multiple of 8. Default 16 MiB.</remarks>
    [Setting("storage:segmentBytes"), Range(9 << 20, 256 << 20, ErrorMessage = "{1} to {2} bytes"), MultipleOf(8)]
    public int SegmentBytes { get; set; } = 16 * 1024 * 1024;

    /// <summary>
    /// How often the cluster deletes empty container nodes and expired TTL nodes (<c>tree:sweepInterval</c>).
    /// </summary>
    /// <remarks>100 ms to 60 s. Default 2 s.</remarks>
    [Setting("tree:sweepInterval"), Duration("100ms", "1m")]
    public TimeSpan TreeSweepInterval { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The heap size in bytes from which the memory budget is derived (<c>quotas:memoryBytes</c>). The default, 0,
    /// means the heap limit of the process.
    /// </summary>
    /// <remarks>
    /// The cluster uses the smallest value of any voter. Set it if the member shares its process or its machine.
    /// </remarks>
    [Setting("quotas:memoryBytes"), Range(0, 1L << 40, ErrorMessage = "{1} to {2} bytes")]
    public long MemoryBytes { get; set; }

    /// <summary>The value of <see cref="MemoryBytes"/>, or the heap limit of the process if that value is 0.</summary>
    public long EffectiveMemoryBytes => MemoryBytes > 0 ? MemoryBytes : GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>
    /// The disk budget for registers, messages and idempotency keys, in bytes (<c>quotas:diskBytes</c>). The default,
    /// 0, means a quarter of the volume that holds the data directory, but at most 1 TiB.
    /// </summary>
    /// <remarks>
    /// The cluster uses the smallest value of any voter. Set it if the member shares its volume. The volume must be at
    /// least three times as large.
    /// </remarks>
    [
        Setting("quotas:diskBytes"),
        Range(0, StateMachine.DiskBudget.MaxBytes, ErrorMessage = "{1} to {2} bytes (1 TiB)")
    ]
    public long DiskBytes { get; set; }

    /// <summary>
    /// The maximum number of one user's commands that wait for a result (<c>requests:maxPending</c>).
    /// </summary>
    /// <remarks>1 to 65,536. Default 16,384.</remarks>
    [Setting("requests:maxPending"), Range(1, 65_536, ErrorMessage = "{1} to {2}")]
    public int MaxPendingRequests { get; set; } = 16_384;

    /// <summary>
    /// The digest credentials with which a ZooKeeper client bypasses ACLs, as <c>name:password</c>. Empty for none.
    /// </summary>
    [Setting(SettingKeys.ZooKeeperSuperUser, IsSecret = true), OptionalUserAndPassword]
    internal string ZooKeeperSuperUser { get; set; } = "";

    internal TlsFilePaths TlsFiles { get; set; } = new("", "", "");

    /// <summary>
    /// The certificates from <see cref="TlsFiles"/>. Null if TLS is not configured or the member has not started yet.
    /// </summary>
    internal ReloadingCertificateProvider? Certificate { get; set; }

    /// <summary>
    /// The token of the user <c>admin</c> that a new cluster starts with. It must match on all members. With its hash
    /// in hexadecimal, the member never holds the token itself.
    /// </summary>
    [Setting(SettingKeys.AdminToken, IsSecret = true), OptionalToken]
    internal string FirstAdminToken { get; set; } = "";

    /// <summary>A PEM file with CAs that verify OpenID Connect issuers, in addition to those of the system.</summary>
    [Setting(SettingKeys.IssuerCa)]
    internal string IssuerCaPath { get; set; } = "";

    /// <summary>A file with a JWT that the member sends when it fetches the keys of that token's own issuer.</summary>
    [Setting(SettingKeys.IssuerTokenFile)]
    internal string IssuerTokenPath { get; set; } = "";

    /// <summary>Whether a new cluster or member may listen on a non-loopback address without TLS and users.</summary>
    [Setting("insecure")]
    internal bool AllowsInsecureInitialization { get; set; }

    /// <summary>The URL of an OpenTelemetry collector for metrics and traces. Empty for none.</summary>
    [Setting("telemetry:otlpEndpoint", Scope = SettingScope.Standalone), OptionalHttpUrl]
    internal string OtlpEndpoint { get; set; } = "";

    /// <summary>Where the log is stored: in the members' own Raft log, or in an external etcd cluster.</summary>
    [Setting(SettingKeys.Backend), OneOf("raft", "etcd")]
    internal string LogBackendName
    {
        get;
        set => field = value.ToLowerInvariant();
    } = "raft";

    internal EtcdOptions EtcdOptions { get; set; } = new();

    /// <summary>
    /// Whether a new cluster or member, or one with an etcd password or certificate, may connect to a remote etcd
    /// without TLS. The password and all data are then sent in clear text.
    /// </summary>
    [Setting(SettingKeys.EtcdInsecure)]
    internal bool AllowsInsecureEtcd { get; set; }

    /// <summary>The lowest level that is logged. <c>Information</c> includes role changes and rejections.</summary>
    [Setting("log:level", Scope = SettingScope.Standalone)]
    [OneOf("Trace", "Debug", "Information", "Warning", "Error", "None")]
    internal LogLevel LogLevel { get; set; } = LogLevel.Information;

    /// <summary>Whether each log entry is a line of text or a JSON object on one line.</summary>
    [Setting("log:format", Scope = SettingScope.Standalone), OneOf("text", "json")]
    internal string LogFormat
    {
        get;
        set => field = value.ToLowerInvariant();
    } = "text";

    /// <summary>The clock for the member's dates, timeouts and timers. Tests replace it.</summary>
#pragma warning disable RS0030 // This is where a member gets its clock.
    internal TimeProvider Clock { get; set; } = TimeProvider.System;
#pragma warning restore RS0030

    /// <summary>
    /// Whether the application or <c>ordo up</c> initializes the cluster, so the operator needs no advice on that.
    /// </summary>
    internal bool IsInitializedByHost { get; set; }

    /// <summary>What this member lacks in order to serve other machines safely. It is set at startup.</summary>
    internal Replication.MemberExposure Exposure { get; set; }

    /// <summary>Replaces the measured size of the volume, so that tests do not depend on the machine's disk.</summary>
    internal long? VolumeBytes { get; set; }

    /// <summary>
    /// Whether cluster time follows the clock's date instead of its monotonic time. Ordo.Testing sets this, so that a
    /// test can expire idempotency keys without firing every timeout. A real wall clock can jump, so servers never do.
    /// </summary>
    internal bool UsesWallClockForClusterTime { get; init; }

    /// <summary>Creates the etcd backend. Null unless the optional package Ordo.Server.Etcd has been added.</summary>
    internal Func<EtcdOptions, ILogBackendProvider>? CreateEtcdBackend { get; set; }

    /// <summary>
    /// Creates the front end for ZooKeeper clients from the services of the <see cref="WebServer"/>. Null unless the
    /// optional package Ordo.Server.ZooKeeper has been added.
    /// </summary>
    internal Func<IServiceProvider, IZooKeeperFrontEnd>? CreateZooKeeperFrontEnd { get; set; }

    /// <summary>The log backend that <see cref="LogBackendName"/> selects.</summary>
    /// <remarks>Each read creates a provider, so a provider must have no state.</remarks>
    internal ILogBackendProvider LogBackend => UsesEtcd ? CreateEtcdBackend!(EtcdOptions) : new RaftBackendProvider();

    /// <summary>The current certificates for TLS between members, or null if that is not configured.</summary>
    internal MemberCertificates? PeerCertificates => Certificate is { HasCa: true } files ? files.Current : null;

    internal bool SupportsPeerTls => Certificate is { HasCa: true };

    internal DateTimeOffset? CertificateExpiresAt => Certificate?.Current.OwnCertificateExpiresAt;

    /// <summary>
    /// The text before a setting's key in messages: <c>--</c> for <c>ordo serve</c>, and <c>Ordo:</c> when embedded.
    /// </summary>
    internal string SettingNamePrefixInMessages => IsEmbedded ? $"{SectionName}:" : "--";

    /// <summary>Whether the member runs inside an application instead of in <c>ordo serve</c>.</summary>
    internal bool IsEmbedded { get; init; }

    internal ClusterFileMember SelfMemberEntry => Members.Single(member => member.Id == MemberId);

    private bool UsesEtcd => LogBackendName == "etcd";

    /// <exception cref="ServerStartException">A setting needs an optional package that was not added.</exception>
    internal void ThrowIfOptionalPartIsMissing()
    {
        if (UsesEtcd && CreateEtcdBackend is null)
        {
            throw new ServerStartException(
                $"{SettingNamePrefixInMessages}{SettingKeys.Backend} is etcd, which needs the package "
                    + "Ordo.Server.Etcd. Add it, and call AddOrdoMember(options => options.AddEtcdBackend())."
            );
        }

        if (SelfMemberEntry.ZooKeeperPort > 0 && CreateZooKeeperFrontEnd is null)
        {
            throw new ServerStartException(
                $"Member {MemberId} has the ZooKeeper port {SelfMemberEntry.ZooKeeperPort}, which needs the package "
                    + "Ordo.Server.ZooKeeper. Add it, and call AddOrdoMember(options => "
                    + "options.AddZooKeeperFrontEnd()). Or remove the port from the settings."
            );
        }
    }

    /// <summary>
    /// Returns a copy in which this member's entry has the ports from <see cref="ApiPort"/> and
    /// <see cref="ZooKeeperPort"/>, if they are set.
    /// </summary>
    internal OrdoMemberOptions WithPortOverrides()
    {
        return this with { Members = [.. Members.Select(member => member.Id == MemberId ? Override(member) : member)] };

        ClusterFileMember Override(ClusterFileMember self) =>
            self with
            {
                ApiPort = ApiPort > 0 ? ApiPort : self.ApiPort,
                ZooKeeperPort = ZooKeeperPort > 0 ? ZooKeeperPort : self.ZooKeeperPort,
            };
    }
}

/// <summary>The PEM files that a member uses for TLS. An empty path means that there is no such file.</summary>
/// <param name="CertificatePath">
/// A PEM file with the member's certificate, followed by any intermediates. It enables TLS for clients.
/// </param>
/// <param name="PrivateKeyPath">A PEM file with the certificate's private key, without a password.</param>
/// <param name="CaPath">
/// A PEM file with the CA certificates that verify members and clients. It enables mutual TLS between members.
/// </param>
internal sealed record TlsFilePaths(
    [property: Setting(SettingKeys.TlsCertificate)] string CertificatePath,
    [property: Setting(SettingKeys.TlsKey)] string PrivateKeyPath,
    [property: Setting(SettingKeys.TlsCa)] string CaPath
)
{
    public TlsFilePaths ToAbsolute(string baseDirectory)
    {
        return new TlsFilePaths(Resolve(CertificatePath), Resolve(PrivateKeyPath), Resolve(CaPath));

        string Resolve(string path) => path.Length == 0 ? "" : Path.GetFullPath(path, baseDirectory);
    }
}
