using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Ordo.Shared;

namespace Ordo.Server.Options;

/// <summary>
/// Every key of the configuration besides the list of members, for <c>ordo serve</c>, programs and docs/OPERATIONS.md.
/// </summary>
internal static class Settings
{
    public static readonly Setting Member = Setting.Number(
        "member",
        0,
        255,
        "(the id of one of the members)",
        "Which member this process is.",
        o => o.Member,
        (o, value) => o.Member = (int)value
    );

    public static readonly Setting Data = Setting.Text(
        "data",
        "a directory",
        "This member's data, instead of the directory in the list of members.",
        o => o.DataDirectory,
        (o, value) => o.DataDirectory = value
    );

    public static readonly Setting Listen = Setting.Text(
        "listen",
        "an IP address, or * for all",
        "Where this member listens, instead of its address in the list of members.",
        o => o.Listen,
        (o, value) => o.Listen = value
    );

    public static readonly Setting AllowedHosts = Setting.Text(
        "http:allowedHosts",
        "host names without a port, *.domain or *, separated by commas",
        "The additional names by which HTTP clients may reach the API port.",
        o => o.AllowedHosts,
        (o, value) => o.AllowedHosts = value
    ) with
    {
        IsAllowed = value => BrowserPolicy.SplitList(value).All(BrowserPolicy.IsHostEntry),
    };

    public static readonly Setting AllowedOrigins = Setting.Text(
        "http:allowedOrigins",
        "origins such as https://app.example.com (no path, no default port) or *, separated by commas",
        "The origins of web pages that may call the API port.",
        o => o.AllowedOrigins,
        (o, value) => o.AllowedOrigins = value
    ) with
    {
        IsAllowed = value => BrowserPolicy.SplitList(value).All(BrowserPolicy.IsOriginEntry),
    };

    public static readonly Setting TlsCertificate = Setting.Text(
        "tls:certificate",
        "a file in PEM",
        "The certificate of the API port, followed by those between it and its root; none for cleartext.",
        o => o.Tls.Certificate,
        (o, value) => o.Tls = o.Tls with { Certificate = value }
    );

    public static readonly Setting TlsKey = Setting.Text(
        "tls:key",
        "a file in PEM",
        "The private key of the certificate, without a password.",
        o => o.Tls.Key,
        (o, value) => o.Tls = o.Tls with { Key = value }
    );

    public static readonly Setting TlsAuthority = Setting.Text(
        "tls:authority",
        "a file in PEM",
        "The roots of the authority that certifies members: with it they speak TLS to each other.",
        o => o.Tls.Authority,
        (o, value) => o.Tls = o.Tls with { Authority = value }
    );

    public static readonly Setting FirstAdmin = Setting.Text(
        "access:admin",
        "a token of 20 characters or more",
        "The token of the user admin, whom a new cluster begins with; the same for all members.",
        o => o.FirstAdmin,
        (o, value) => o.FirstAdmin = value
    ) with
    {
        IsAllowed = value => value.Length is 0 or >= 20,
    };

    public static readonly Setting Insecure = Setting.Word(
        "insecure",
        ["true", "false"],
        "Whether a new cluster may listen at other addresses than loopback without TLS and an admin.",
        o => o.Insecure ? "true" : "false",
        (o, value) => o.Insecure = bool.Parse(value)
    );

    private static readonly Setting Otlp = Setting.Text(
        "telemetry:otlp",
        "a URL with http or https",
        "Where a collector of OpenTelemetry takes metrics and traces.",
        o => o.Otlp,
        (o, value) => o.Otlp = value
    ) with
    {
        IsAllowed = value =>
            value.Length == 0
            || (Uri.TryCreate(value, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"),
    };

    public static readonly Setting Order = Setting.Word(
        "order",
        ["members", "etcd"],
        "Who orders the commands: the members themselves, or an etcd that is there.",
        o => o.Order,
        (o, value) => o.Order = value
    );

    public static readonly Setting EtcdServers = Setting.Text(
        "etcd:servers",
        "host:port, and others behind commas",
        "The members of the etcd that orders.",
        o => string.Join(',', o.Etcd.Servers),
        (o, value) =>
            o.Etcd = o.Etcd with
            {
                Servers = value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries),
            }
    ) with
    {
        IsAllowed = value =>
            value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).All(IsServer),
    };

    public static readonly Setting EtcdPrefix = Setting.Text(
        "etcd:prefix",
        "a text that ends with /, without /log/",
        "What the keys of this cluster begin with; each cluster on one etcd needs its own.",
        o => o.Etcd.Prefix,
        (o, value) => o.Etcd = o.Etcd with { Prefix = value }
    ) with
    {
        IsAllowed = value => value.EndsWith('/') && !value.Contains("/log/", StringComparison.Ordinal), // That may be the log of another cluster.
    };

    public static readonly Setting EtcdUser = Setting.Text(
        "etcd:user",
        "name:password",
        "The user of etcd; none where it asks for none.",
        o => o.Etcd.User,
        (o, value) => o.Etcd = o.Etcd with { User = value }
    ) with
    {
        IsAllowed = value => value.Length == 0 || value.IndexOf(':', StringComparison.Ordinal) > 0,
    };

    private static readonly Setting EtcdInsecure = Setting.Word(
        "etcd:insecure",
        ["true", "false"],
        "Whether an etcd on another machine may be reached without TLS although credentials are set.",
        o => o.EtcdInsecure ? "true" : "false",
        (o, value) => o.EtcdInsecure = bool.Parse(value)
    );

    private static readonly Setting ElectionTimeoutMin = Setting.Milliseconds(
        "election:timeoutMinMs",
        20,
        60_000,
        "The shortest time without a leader until an election.",
        o => o.ElectionTimeoutMin,
        (o, value) => o.ElectionTimeoutMin = value
    );

    private static readonly Setting ElectionTimeoutMax = Setting.Milliseconds(
        "election:timeoutMaxMs",
        20,
        120_000,
        "The longest time without a leader until an election.",
        o => o.ElectionTimeoutMax,
        (o, value) => o.ElectionTimeoutMax = value
    );

    private static readonly Setting Heartbeat = Setting.Milliseconds(
        "election:heartbeatMs",
        1,
        30_000,
        "How often a leader shows that it lives.",
        o => o.Heartbeat,
        (o, value) => o.Heartbeat = value
    );

    private static readonly Setting LogLevel = Setting.Word(
        "log:level",
        ["Trace", "Debug", "Information", "Warning", "Error", "None"],
        "The least important lines that are logged.",
        o => $"{o.LogLevel}",
        (o, value) => o.LogLevel = Enum.Parse<LogLevel>(value, ignoreCase: true)
    );

    public static readonly IReadOnlyList<Setting> All =
    [
        Member,
        Data,
        Setting.Word(
            "bootstrap",
            ["true", "false"],
            "Whether an empty data directory may bootstrap a new cluster. Use it for the first start only.",
            o => o.Bootstrap ? "true" : "false",
            (o, value) => o.Bootstrap = bool.Parse(value)
        ),
        Setting.Text(
            "cluster:name",
            "any text",
            "Stands for a new cluster, so that a majority of its members can begin; the same for all.",
            o => o.ClusterName,
            (o, value) => o.ClusterName = value
        ),
        Setting.Milliseconds(
            "cluster:discoveryMs",
            0,
            600_000,
            "How long a member listens for an existing cluster before it bootstraps a new one.",
            o => o.DiscoveryPeriod,
            (o, value) => o.DiscoveryPeriod = value
        ),
        Order,
        EtcdServers,
        EtcdPrefix,
        Setting.Number(
            "etcd:maxBytes",
            16 * 1024 * 1024,
            1L << 40,
            "bytes",
            "How much etcd may hold before commands are refused.",
            o => o.Etcd.MostBytes,
            (o, value) => o.Etcd = o.Etcd with { MostBytes = value }
        ),
        EtcdUser,
        Setting.Text(
            "etcd:authority",
            "a file in PEM",
            "The roots of the authority that certifies etcd.",
            o => o.Etcd.Authority,
            (o, value) => o.Etcd = o.Etcd with { Authority = value }
        ),
        Setting.Text(
            "etcd:certificate",
            "a file in PEM",
            "The certificate that this member shows to etcd.",
            o => o.Etcd.Certificate,
            (o, value) => o.Etcd = o.Etcd with { Certificate = value }
        ),
        Setting.Text(
            "etcd:key",
            "a file in PEM",
            "The private key of that.",
            o => o.Etcd.Key,
            (o, value) => o.Etcd = o.Etcd with { Key = value }
        ),
        EtcdInsecure,
        Listen,
        AllowedHosts,
        AllowedOrigins,
        ElectionTimeoutMin,
        ElectionTimeoutMax,
        Heartbeat,
        Setting.Number(
            "storage:snapshotEveryBytes",
            64 * 1024,
            1024 * 1024 * 1024,
            "bytes",
            "How much is delivered between two snapshots.",
            o => o.SnapshotEveryBytes,
            (o, value) => o.SnapshotEveryBytes = value
        ),
        MultipleOf8(
            Setting.Number(
                "storage:segmentBytes",
                9 * 1024 * 1024,
                256 * 1024 * 1024,
                "bytes, a multiple of 8",
                "The size of one file of the log.",
                o => o.SegmentBytes,
                (o, value) => o.SegmentBytes = (int)value
            )
        ),
        Setting.Milliseconds(
            "requests:deadlineMs",
            100,
            600_000,
            "How long a request waits for its outcome.",
            o => o.Deadline,
            (o, value) => o.Deadline = value
        ),
        Setting.Number(
            "requests:maxBodyBytes",
            1024,
            1024 * 1024,
            "bytes",
            "The longest body of a request.",
            o => o.MaxBodyBytes,
            (o, value) => o.MaxBodyBytes = (int)value
        ),
        Setting.Number(
            "requests:maxPending",
            1,
            65_536,
            "commands and as many reads",
            "The most that wait for their outcome at once; one more is refused as busy.",
            o => o.MaxPending,
            (o, value) => o.MaxPending = (int)value
        ),
        Setting.Number(
            "requests:maxConnections",
            10,
            1_000_000,
            "connections",
            "The most connections to the API port at once.",
            o => o.MaxConnections,
            (o, value) => o.MaxConnections = (int)value
        ),
        Setting.Number(
            "topics:maxBytes",
            1024 * 1024,
            1024 * 1024 * 1024,
            "bytes",
            "The most that all topics take together; what would be more is refused.",
            o => o.TopicRoom,
            (o, value) => o.TopicRoom = value
        ),
        Setting.Number(
            "quotas:memoryBytes",
            0,
            1024L * 1024 * 1024 * 1024,
            "bytes",
            "The heap size from which the quotas are derived. 0 means the heap limit of the process.",
            o => o.MemoryBytes,
            (o, value) => o.MemoryBytes = value
        ),
        TlsCertificate,
        TlsKey,
        TlsAuthority,
        FirstAdmin,
        Insecure,
        Otlp,
        LogLevel,
    ];

    /// <summary>
    /// The keys of a member inside a program: it logs and is watched as that is, and begins wherever it is told to.
    /// </summary>
    public static readonly IReadOnlyList<Setting> Embedded =
    [
        .. All.Except([LogLevel, Otlp, Insecure]),
        Setting.Number(
            "apiPort",
            0,
            65_535,
            "(0 for none)",
            "The port of the API of a member inside a program.",
            o => o.ApiPort,
            (o, value) => o.ApiPort = (int)value
        ),
        CallTimeout(TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(10)),
    ];

    public static void Read(IConfiguration values, IReadOnlyList<Setting> known, OrdoMemberOptions into, Wrong wrong)
    {
        foreach (var setting in known)
        {
            if (values[setting.Key] is { } value)
            {
                setting.Set(
                    into,
                    setting.IsAllowed(value)
                        ? value
                        : throw wrong(
                            setting.Key,
                            setting == FirstAdmin || setting == EtcdUser ? "(not shown)" : value,
                            setting.Allowed
                        )
                );
            }
        }
    }

    public static bool IsKnown(string key, IReadOnlyList<Setting> known) =>
        known.Any(setting => setting.Key.Equals(key, StringComparison.OrdinalIgnoreCase)) || ClusterFile.HasKey(key);

    public static ConfigurationException Unknown(
        string key,
        string? value,
        IReadOnlyList<Setting> known,
        Wrong wrong
    ) =>
        wrong(
            key,
            value,
            $"only the keys {ClusterFile.MembersKey}, {string.Join(", ", known.Select(setting => setting.Key))}"
        );

    public static void CheckEach(OrdoMemberOptions options, IReadOnlyList<Setting> known, Wrong wrong)
    {
        if (known.FirstOrDefault(setting => !setting.IsAllowed(setting.Of(options))) is { } setting)
        {
            throw wrong(setting.Key, setting.Of(options), setting.Allowed);
        }
    }

    public static void CheckTogether(OrdoMemberOptions options, Wrong wrong)
    {
        if (options.Members.All(member => member.Id != options.Member))
        {
            throw wrong(
                Member.Key,
                options.Member == 0 ? null : $"{options.Member}",
                $"one of {string.Join(", ", options.Members.Select(member => member.Id))}"
            );
        }

        var shortest = $"{ElectionTimeoutMin.Key}, {ElectionTimeoutMin.Of(options)}";
        if (options.ElectionTimeoutMax < options.ElectionTimeoutMin)
        {
            throw wrong(ElectionTimeoutMax.Key, ElectionTimeoutMax.Of(options), $"at least {shortest}");
        }

        if (options.Heartbeat * 2 > options.ElectionTimeoutMin)
        {
            throw wrong(Heartbeat.Key, Heartbeat.Of(options), $"at most half of {shortest}");
        }

        if ((options.Order == "etcd") != (options.Etcd.Servers.Count > 0))
        {
            throw options.Order == "etcd"
                ? wrong(EtcdServers.Key, null, $"{EtcdServers.Allowed}, as {Order.Key} is etcd")
                : wrong(Order.Key, options.Order, $"etcd, as {EtcdServers.Key} is set");
        }

        CheckEtcdUsesTls(options, wrong);
        if (options.Tls is ({ Length: > 0 }, "", _) or ("", { Length: > 0 }, _) or ("", "", { Length: > 0 }))
        {
            var (missing, given) =
                options.Tls.Certificate.Length > 0
                    ? (TlsKey, TlsCertificate)
                    : (TlsCertificate, options.Tls.Key.Length > 0 ? TlsKey : TlsAuthority);
            throw wrong(missing.Key, null, $"{missing.Allowed}, as {given.Key} is set");
        }
    }

    /// <summary>
    /// Without TLS, the password would cross the network in clear text, and certificates would silently be ignored.
    /// </summary>
    private static void CheckEtcdUsesTls(OrdoMemberOptions options, Wrong wrong)
    {
        var etcd = options.Etcd;
        var hasCredentials = etcd.User.Length > 0 || etcd.Authority.Length > 0 || etcd.Certificate.Length > 0;
        var leavesMachineInClear = etcd.Servers.Any(server => UrlOf(server) is { Scheme: "http", IsLoopback: false });
        if (hasCredentials && leavesMachineInClear && !options.EtcdInsecure)
        {
            throw wrong(
                EtcdServers.Key,
                EtcdServers.Of(options),
                $"only https://host:port, because {EtcdUser.Key} or a certificate for etcd is set. To send the "
                    + $"password and all data in clear text, set {EtcdInsecure.Key} to true"
            );
        }
    }

    private static Setting MultipleOf8(Setting number) =>
        number with
        {
            IsAllowed = value => number.IsAllowed(value) && long.Parse(value) % 8 == 0,
        };

    /// <summary>
    /// As .NET writes a span of time, since the client library reads the same section: <c>00:00:10</c> is ten seconds.
    /// </summary>
    private static Setting CallTimeout(TimeSpan min, TimeSpan max) =>
        new(
            "timeout",
            $"{min} to {max}",
            "How long one call of the program tries, all repeats included.",
            value => TimeSpan.TryParse(value, out var span) && span >= min && span <= max,
            o => $"{o.Timeout}",
            (o, value) => o.Timeout = TimeSpan.Parse(value)
        );

    private static bool IsServer(string server) =>
        UrlOf(server) is { Scheme: "http" or "https", PathAndQuery: "/" } url
        && server.EndsWith($":{url.Port}", StringComparison.Ordinal);

    private static Uri? UrlOf(string server)
    {
        var text = server.Contains("://", StringComparison.Ordinal) ? server : $"http://{server}";
        return Uri.TryCreate(text, UriKind.Absolute, out var url) ? url : null;
    }
}
