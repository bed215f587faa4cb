using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Ordo.Shared;

namespace Ordo.Server.Options;

/// <summary>
/// Every key of the configuration besides the list of members, for <c>ordo serve</c>, programs and docs/OPERATIONS.md.
/// </summary>
internal static class SettingDefinitions
{
    public static readonly SettingDefinition MemberId = SettingDefinition.ForNumber(
        "member",
        0,
        255,
        "(the id of one of the members)",
        "Which member this process is.",
        o => o.MemberId,
        (o, value) => o.MemberId = (int)value
    );

    public static readonly SettingDefinition DataDirectory = SettingDefinition.ForText(
        "data",
        "a directory",
        "This member's data, instead of the directory in the list of members.",
        o => o.DataDirectory,
        (o, value) => o.DataDirectory = value
    );

    public static readonly SettingDefinition ListenAddress = SettingDefinition.ForText(
        "listen",
        "an IP address, or * for all",
        "Where this member listens, instead of its address in the list of members.",
        o => o.ListenAddress,
        (o, value) => o.ListenAddress = value
    );

    public static readonly SettingDefinition AllowedHosts = SettingDefinition.ForText(
        "http:allowedHosts",
        "host names without a port, *.domain or *, separated by commas",
        "The additional names by which HTTP clients may reach the API port.",
        o => o.AllowedHosts,
        (o, value) => o.AllowedHosts = value
    ) with
    {
        IsValidValue = value => BrowserPolicy.SplitListSetting(value).All(BrowserPolicy.IsValidHostEntry),
    };

    public static readonly SettingDefinition AllowedOrigins = SettingDefinition.ForText(
        "http:allowedOrigins",
        "origins such as https://app.example.com (no path, no default port) or *, separated by commas",
        "The origins of web pages that may call the API port.",
        o => o.AllowedOrigins,
        (o, value) => o.AllowedOrigins = value
    ) with
    {
        IsValidValue = value => BrowserPolicy.SplitListSetting(value).All(BrowserPolicy.IsValidOriginEntry),
    };

    public static readonly SettingDefinition TlsCertificateFile = SettingDefinition.ForText(
        "tls:certificate",
        "a file in PEM",
        "The certificate of the API port, followed by those between it and its root; none for cleartext.",
        o => o.TlsFiles.CertificatePath,
        (o, value) => o.TlsFiles = o.TlsFiles with { CertificatePath = value }
    );

    public static readonly SettingDefinition TlsKeyFile = SettingDefinition.ForText(
        "tls:key",
        "a file in PEM",
        "The private key of the certificate, without a password.",
        o => o.TlsFiles.PrivateKeyPath,
        (o, value) => o.TlsFiles = o.TlsFiles with { PrivateKeyPath = value }
    );

    public static readonly SettingDefinition TlsCaFile = SettingDefinition.ForText(
        "tls:ca",
        "a file in PEM",
        "The roots of the authority that certifies members: with it they speak TLS to each other.",
        o => o.TlsFiles.CaPath,
        (o, value) => o.TlsFiles = o.TlsFiles with { CaPath = value }
    );

    public static readonly SettingDefinition FirstAdminToken = SettingDefinition.ForText(
        "access:admin",
        "a token of 20 characters or more",
        "The token of the user admin, whom a new cluster begins with; the same for all members.",
        o => o.FirstAdminToken,
        (o, value) => o.FirstAdminToken = value
    ) with
    {
        IsValidValue = value => value.Length is 0 or >= 20,
    };

    public static readonly SettingDefinition AllowInsecureBootstrap = SettingDefinition.ForChoice(
        "insecure",
        ["true", "false"],
        "Whether a new cluster may listen at other addresses than loopback without TLS and an admin.",
        o => o.AllowsInsecureBootstrap ? "true" : "false",
        (o, value) => o.AllowsInsecureBootstrap = bool.Parse(value)
    );

    private static readonly SettingDefinition OtlpEndpoint = SettingDefinition.ForText(
        "telemetry:otlp",
        "a URL with http or https",
        "Where a collector of OpenTelemetry takes metrics and traces.",
        o => o.OtlpEndpoint,
        (o, value) => o.OtlpEndpoint = value
    ) with
    {
        IsValidValue = value =>
            value.Length == 0
            || (Uri.TryCreate(value, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"),
    };

    public static readonly SettingDefinition LogBackend = SettingDefinition.ForChoice(
        "backend",
        ["raft", "etcd"],
        "The log backend: Raft among the members, or an existing etcd cluster.",
        o => o.LogBackendName,
        (o, value) => o.LogBackendName = value
    );

    public static readonly SettingDefinition EtcdServers = SettingDefinition.ForText(
        "etcd:servers",
        "host:port, and others behind commas",
        "The members of the etcd that orders.",
        o => string.Join(',', o.EtcdOptions.ServerAddresses),
        (o, value) =>
            o.EtcdOptions = o.EtcdOptions with
            {
                ServerAddresses = value.Split(
                    ',',
                    StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
                ),
            }
    ) with
    {
        IsValidValue = value =>
            value
                .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .All(IsValidEtcdServer),
    };

    public static readonly SettingDefinition EtcdKeyPrefix = SettingDefinition.ForText(
        "etcd:prefix",
        "a text that ends with /, without /log/",
        "What the keys of this cluster begin with; each cluster on one etcd needs its own.",
        o => o.EtcdOptions.KeyPrefix,
        (o, value) => o.EtcdOptions = o.EtcdOptions with { KeyPrefix = value }
    ) with
    {
        IsValidValue = value => value.EndsWith('/') && !value.Contains("/log/", StringComparison.Ordinal), // That may be the log of another cluster.
    };

    public static readonly SettingDefinition EtcdUserAndPassword = SettingDefinition.ForText(
        "etcd:user",
        "name:password",
        "The user of etcd; none where it asks for none.",
        o => o.EtcdOptions.UserAndPassword,
        (o, value) => o.EtcdOptions = o.EtcdOptions with { UserAndPassword = value }
    ) with
    {
        IsValidValue = value => value.Length == 0 || value.IndexOf(':', StringComparison.Ordinal) > 0,
    };

    private static readonly SettingDefinition AllowCleartextEtcd = SettingDefinition.ForChoice(
        "etcd:insecure",
        ["true", "false"],
        "Whether an etcd on another machine may be reached without TLS although credentials are set.",
        o => o.AllowsInsecureEtcd ? "true" : "false",
        (o, value) => o.AllowsInsecureEtcd = bool.Parse(value)
    );

    private static readonly SettingDefinition ElectionTimeoutMin = SettingDefinition.ForMilliseconds(
        "election:timeoutMinMs",
        20,
        60_000,
        "The shortest time without a leader until an election.",
        o => o.ElectionTimeoutMin,
        (o, value) => o.ElectionTimeoutMin = value
    );

    private static readonly SettingDefinition ElectionTimeoutMax = SettingDefinition.ForMilliseconds(
        "election:timeoutMaxMs",
        20,
        120_000,
        "The longest time without a leader until an election.",
        o => o.ElectionTimeoutMax,
        (o, value) => o.ElectionTimeoutMax = value
    );

    private static readonly SettingDefinition HeartbeatInterval = SettingDefinition.ForMilliseconds(
        "election:heartbeatMs",
        1,
        30_000,
        "How often a leader shows that it lives.",
        o => o.HeartbeatInterval,
        (o, value) => o.HeartbeatInterval = value
    );

    private static readonly SettingDefinition LogLevel = SettingDefinition.ForChoice(
        "log:level",
        ["Trace", "Debug", "Information", "Warning", "Error", "None"],
        "The least important lines that are logged.",
        o => $"{o.LogLevel}",
        (o, value) => o.LogLevel = Enum.Parse<LogLevel>(value, ignoreCase: true)
    );

    public static readonly IReadOnlyList<SettingDefinition> ForStandaloneServer =
    [
        MemberId,
        DataDirectory,
        SettingDefinition.ForChoice(
            "bootstrap",
            ["true", "false"],
            "Whether an empty data directory may bootstrap a new cluster. Use it for the first start only.",
            o => o.Bootstrap ? "true" : "false",
            (o, value) => o.Bootstrap = bool.Parse(value)
        ),
        SettingDefinition.ForText(
            "cluster:name",
            "any text",
            "Stands for a new cluster, so that a majority of its members can begin; the same for all.",
            o => o.ClusterName,
            (o, value) => o.ClusterName = value
        ),
        SettingDefinition.ForMilliseconds(
            "cluster:discoveryMs",
            0,
            600_000,
            "How long a member listens for an existing cluster before it bootstraps a new one.",
            o => o.DiscoveryPeriod,
            (o, value) => o.DiscoveryPeriod = value
        ),
        LogBackend,
        EtcdServers,
        EtcdKeyPrefix,
        SettingDefinition.ForNumber(
            "etcd:maxBytes",
            16 * 1024 * 1024,
            1L << 40,
            "bytes",
            "How much etcd may hold before commands are refused.",
            o => o.EtcdOptions.MaxDatabaseBytes,
            (o, value) => o.EtcdOptions = o.EtcdOptions with { MaxDatabaseBytes = value }
        ),
        EtcdUserAndPassword,
        SettingDefinition.ForText(
            "etcd:ca",
            "a file in PEM",
            "The roots of the authority that certifies etcd.",
            o => o.EtcdOptions.ServerCaFile,
            (o, value) => o.EtcdOptions = o.EtcdOptions with { ServerCaFile = value }
        ),
        SettingDefinition.ForText(
            "etcd:certificate",
            "a file in PEM",
            "The certificate that this member shows to etcd.",
            o => o.EtcdOptions.ClientCertificateFile,
            (o, value) => o.EtcdOptions = o.EtcdOptions with { ClientCertificateFile = value }
        ),
        SettingDefinition.ForText(
            "etcd:key",
            "a file in PEM",
            "The private key of that.",
            o => o.EtcdOptions.ClientKeyFile,
            (o, value) => o.EtcdOptions = o.EtcdOptions with { ClientKeyFile = value }
        ),
        AllowCleartextEtcd,
        ListenAddress,
        AllowedHosts,
        AllowedOrigins,
        ElectionTimeoutMin,
        ElectionTimeoutMax,
        HeartbeatInterval,
        SettingDefinition.ForNumber(
            "storage:snapshotEveryBytes",
            64 * 1024,
            1024 * 1024 * 1024,
            "bytes",
            "How much is delivered between two snapshots.",
            o => o.SnapshotEveryBytes,
            (o, value) => o.SnapshotEveryBytes = value
        ),
        RequireMultipleOf8(
            SettingDefinition.ForNumber(
                "storage:segmentBytes",
                9 * 1024 * 1024,
                256 * 1024 * 1024,
                "bytes, a multiple of 8",
                "The size of one file of the log.",
                o => o.SegmentBytes,
                (o, value) => o.SegmentBytes = (int)value
            )
        ),
        SettingDefinition.ForMilliseconds(
            "requests:deadlineMs",
            100,
            600_000,
            "How long a request waits for its outcome.",
            o => o.RequestDeadline,
            (o, value) => o.RequestDeadline = value
        ),
        SettingDefinition.ForNumber(
            "requests:maxBodyBytes",
            1024,
            1024 * 1024,
            "bytes",
            "The longest body of a request.",
            o => o.MaxBodyBytes,
            (o, value) => o.MaxBodyBytes = (int)value
        ),
        SettingDefinition.ForNumber(
            "requests:maxPending",
            1,
            65_536,
            "commands and as many reads",
            "The most that wait for their outcome at once; one more is refused as busy.",
            o => o.MaxPendingRequests,
            (o, value) => o.MaxPendingRequests = (int)value
        ),
        SettingDefinition.ForNumber(
            "requests:maxConnections",
            10,
            1_000_000,
            "connections",
            "The most connections to the API port at once.",
            o => o.MaxConnections,
            (o, value) => o.MaxConnections = (int)value
        ),
        SettingDefinition.ForNumber(
            "topics:maxBytes",
            1024 * 1024,
            1024 * 1024 * 1024,
            "bytes",
            "The most that all topics take together; what would be more is refused.",
            o => o.MaxTopicBytes,
            (o, value) => o.MaxTopicBytes = value
        ),
        SettingDefinition.ForNumber(
            "quotas:memoryBytes",
            0,
            1024L * 1024 * 1024 * 1024,
            "bytes",
            "The heap size from which the quotas are derived. 0 means the heap limit of the process.",
            o => o.MemoryBytes,
            (o, value) => o.MemoryBytes = value
        ),
        TlsCertificateFile,
        TlsKeyFile,
        TlsCaFile,
        FirstAdminToken,
        AllowInsecureBootstrap,
        OtlpEndpoint,
        LogLevel,
    ];

    /// <summary>
    /// The keys of a member inside a program: it logs and is watched as that is, and begins wherever it is told to.
    /// </summary>
    public static readonly IReadOnlyList<SettingDefinition> ForEmbeddedMember =
    [
        .. ForStandaloneServer.Except([LogLevel, OtlpEndpoint, AllowInsecureBootstrap]),
        SettingDefinition.ForNumber(
            "apiPort",
            0,
            65_535,
            "(0 for none)",
            "The port of the API of a member inside a program.",
            o => o.ApiPort,
            (o, value) => o.ApiPort = (int)value
        ),
        CreateCallTimeoutSetting(TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(10)),
    ];

    public static void BindToOptions(
        IConfiguration values,
        IReadOnlyList<SettingDefinition> known,
        OrdoMemberOptions options,
        SettingErrorFactory createError
    )
    {
        foreach (var setting in known)
        {
            if (values[setting.Key] is { } value)
            {
                setting.SetValue(
                    options,
                    setting.IsValidValue(value)
                        ? value
                        : throw createError(
                            setting.Key,
                            setting == FirstAdminToken || setting == EtcdUserAndPassword ? "(not shown)" : value,
                            setting.AllowedValuesText
                        )
                );
            }
        }
    }

    public static bool IsKnownKey(string key, IReadOnlyList<SettingDefinition> known) =>
        known.Any(setting => setting.Key.Equals(key, StringComparison.OrdinalIgnoreCase))
        || ClusterFile.IsMemberSettingKey(key);

    public static ConfigurationException CreateUnknownKeyError(
        string key,
        string? value,
        IReadOnlyList<SettingDefinition> known,
        SettingErrorFactory createError
    ) =>
        createError(
            key,
            value,
            $"only the keys {ClusterFile.MembersSettingKey}, {string.Join(", ", known.Select(setting => setting.Key))}"
        );

    public static void ValidateValues(
        OrdoMemberOptions options,
        IReadOnlyList<SettingDefinition> known,
        SettingErrorFactory createError
    )
    {
        if (known.FirstOrDefault(setting => !setting.IsValidValue(setting.GetValue(options))) is { } setting)
        {
            throw createError(setting.Key, setting.GetValue(options), setting.AllowedValuesText);
        }
    }

    public static void ValidateCrossSettingRules(OrdoMemberOptions options, SettingErrorFactory createError)
    {
        if (options.Members.All(member => member.Id != options.MemberId))
        {
            throw createError(
                MemberId.Key,
                options.MemberId == 0 ? null : $"{options.MemberId}",
                $"one of {string.Join(", ", options.Members.Select(member => member.Id))}"
            );
        }

        var minTimeoutText = $"{ElectionTimeoutMin.Key}, {ElectionTimeoutMin.GetValue(options)}";
        if (options.ElectionTimeoutMax < options.ElectionTimeoutMin)
        {
            throw createError(
                ElectionTimeoutMax.Key,
                ElectionTimeoutMax.GetValue(options),
                $"at least {minTimeoutText}"
            );
        }

        if (options.HeartbeatInterval * 2 > options.ElectionTimeoutMin)
        {
            throw createError(
                HeartbeatInterval.Key,
                HeartbeatInterval.GetValue(options),
                $"at most half of {minTimeoutText}"
            );
        }

        if ((options.LogBackendName == "etcd") != (options.EtcdOptions.ServerAddresses.Count > 0))
        {
            throw options.LogBackendName == "etcd"
                ? createError(EtcdServers.Key, null, $"{EtcdServers.AllowedValuesText}, as {LogBackend.Key} is etcd")
                : createError(LogBackend.Key, options.LogBackendName, $"etcd, as {EtcdServers.Key} is set");
        }

        ValidateEtcdTls(options, createError);
        if (options.TlsFiles is ({ Length: > 0 }, "", _) or ("", { Length: > 0 }, _) or ("", "", { Length: > 0 }))
        {
            var (missing, present) =
                options.TlsFiles.CertificatePath.Length > 0
                    ? (TlsKeyFile, TlsCertificateFile)
                    : (TlsCertificateFile, options.TlsFiles.PrivateKeyPath.Length > 0 ? TlsKeyFile : TlsCaFile);
            throw createError(missing.Key, null, $"{missing.AllowedValuesText}, as {present.Key} is set");
        }
    }

    /// <summary>
    /// Without TLS, the password would cross the network in clear text, and certificates would silently be ignored.
    /// </summary>
    private static void ValidateEtcdTls(OrdoMemberOptions options, SettingErrorFactory createError)
    {
        var etcd = options.EtcdOptions;
        var hasCredentials =
            etcd.UserAndPassword.Length > 0 || etcd.ServerCaFile.Length > 0 || etcd.ClientCertificateFile.Length > 0;
        var usesRemoteCleartext = etcd.ServerAddresses.Any(server =>
            ParseEtcdServerUrl(server) is { Scheme: "http", IsLoopback: false }
        );
        if (hasCredentials && usesRemoteCleartext && !options.AllowsInsecureEtcd)
        {
            throw createError(
                EtcdServers.Key,
                EtcdServers.GetValue(options),
                $"only https://host:port, because {EtcdUserAndPassword.Key} or a certificate for etcd is set. To send the "
                    + $"password and all data in clear text, set {AllowCleartextEtcd.Key} to true"
            );
        }
    }

    private static SettingDefinition RequireMultipleOf8(SettingDefinition setting) =>
        setting with
        {
            IsValidValue = value => setting.IsValidValue(value) && long.Parse(value) % 8 == 0,
        };

    /// <summary>
    /// As .NET writes a span of time, since the client library reads the same section: <c>00:00:10</c> is ten seconds.
    /// </summary>
    private static SettingDefinition CreateCallTimeoutSetting(TimeSpan min, TimeSpan max) =>
        new(
            "timeout",
            $"{min} to {max}",
            "How long one call of the program tries, all repeats included.",
            value => TimeSpan.TryParse(value, out var span) && span >= min && span <= max,
            o => $"{o.Timeout}",
            (o, value) => o.Timeout = TimeSpan.Parse(value)
        );

    private static bool IsValidEtcdServer(string server) =>
        ParseEtcdServerUrl(server) is { Scheme: "http" or "https", PathAndQuery: "/" } url
        && server.EndsWith($":{url.Port}", StringComparison.Ordinal);

    private static Uri? ParseEtcdServerUrl(string server)
    {
        var text = server.Contains("://", StringComparison.Ordinal) ? server : $"http://{server}";
        return Uri.TryCreate(text, UriKind.Absolute, out var url) ? url : null;
    }
}
