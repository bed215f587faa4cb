namespace Ordo.Server.Options;

/// <summary>
/// Validates the options of a standalone or embedded member, whether they came from the configuration or from code.
/// </summary>
/// <remarks>Only the first error is reported, because later ones are often its consequences.</remarks>
internal sealed class SettingsValidator(SettingScope scope, SettingErrorFormatter errors)
{
    /// <exception cref="ConfigurationException">The options are not valid.</exception>
    public void ThrowIfInvalid(OrdoMemberOptions options)
    {
        var error = CheckEachSetting(options)
            ?? CheckMemberList(options.Members)
            ?? CheckMemberId(options)
            ?? CheckElectionTimes(options)
            ?? CheckBackend(options)
            ?? CheckEtcdUsesTls(options)
            ?? CheckTlsFiles(options.TlsFiles)
            ?? CheckOptionalFile(SettingKeys.IssuerCa, options.IssuerCaPath)
            ?? CheckOptionalFile(SettingKeys.IssuerTokenFile, options.IssuerTokenPath);
        if (error is not null)
        {
            throw new ConfigurationException(error);
        }
    }

    /// <summary>Returns the first error in a member list, or null if the list is valid.</summary>
    public string? CheckMemberList(IList<ClusterFileMember> members)
    {
        if (members.Count is < 1 or > ClusterFile.MaxMembers)
        {
            return errors.Invalid(
                SettingKeys.Members,
                members.Count == 0 ? null : $"a list of {members.Count}",
                $"1 to {ClusterFile.MaxMembers} members, each with id, address, apiPort, peerPort and data"
            );
        }

        foreach (var (index, member) in members.Index())
        {
            var field = Settings.MemberFields.FirstOrDefault(field =>
                !field.IsValidIn(member) || LacksRequiredPort(member, field.Key, hasPeers: members.Count > 1)
            );
            if (field is not null)
            {
                var key = $"{SettingKeys.Members}:{index}:{field.Key}";
                return errors.Invalid(key, field.Format(member), field.AllowedValues);
            }
        }

        if (FindDuplicate(members.Select(member => $"{member.Id}")) is { } id)
        {
            return errors.Invalid(SettingKeys.Members, $"a list with ID {id} twice", "each ID once");
        }

        var endpoints =
            from member in members
            from port in member.GetOpenPorts()
            select $"{member.UrlHost}:{port.Number}";
        return FindDuplicate(endpoints) is { } endpoint
            ? errors.Invalid(
                SettingKeys.Members,
                $"a list with {endpoint} twice",
                "a different combination of address and port for every endpoint"
            )
            : null;
    }

    private static string? FindDuplicate(IEnumerable<string> values) =>
        values.CountBy(value => value, StringComparer.Ordinal).FirstOrDefault(count => count.Value > 1).Key;

    /// <summary>
    /// Returns whether a required port is 0, which means not set. A standalone member needs both ports. An embedded
    /// member needs only the peer port, and only if it has peers.
    /// </summary>
    private bool LacksRequiredPort(ClusterFileMember member, string fieldKey, bool hasPeers) =>
        fieldKey switch
        {
            "apiPort" => member.ApiPort == 0 && scope == SettingScope.Standalone,
            "peerPort" => member.PeerPort == 0 && (scope == SettingScope.Standalone || hasPeers),
            _ => false,
        };

    private string? CheckEachSetting(OrdoMemberOptions options) =>
        Settings.In(scope).FirstOrDefault(setting => !setting.IsValidIn(options)) is { } invalid
            ? Invalid(options, invalid.Key, invalid.AllowedValues)
            : null;

    private string? CheckMemberId(OrdoMemberOptions options)
    {
        var ids = options.Members.Select(member => member.Id).Order().ToList();
        var value = options.MemberId == 0 ? null : $"{options.MemberId}";
        return ids.Contains(options.MemberId)
            ? null
            : errors.Invalid(SettingKeys.Member, value, $"one of {string.Join(", ", ids)}");
    }

    private string? CheckElectionTimes(OrdoMemberOptions options)
    {
        var minimum = $"{SettingKeys.ElectionTimeoutMin}, {SettingText.FormatDuration(options.ElectionTimeoutMin)}";
        if (options.ElectionTimeoutMax < options.ElectionTimeoutMin)
        {
            return Invalid(options, SettingKeys.ElectionTimeoutMax, $"at least {minimum}");
        }

        return options.HeartbeatInterval * 2 > options.ElectionTimeoutMin
            ? Invalid(options, SettingKeys.Heartbeat, $"at most half of {minimum}")
            : null;
    }

    private string? CheckBackend(OrdoMemberOptions options) =>
        (options.LogBackendName, options.EtcdOptions.Servers.Count) switch
        {
            ("etcd", 0) => errors.Invalid(
                SettingKeys.EtcdServers,
                value: null,
                $"{Settings.Get(SettingKeys.EtcdServers).AllowedValues}, because {SettingKeys.Backend} is etcd"
            ),
            (not "etcd", > 0) => Invalid(
                options,
                SettingKeys.Backend,
                $"etcd, because {SettingKeys.EtcdServers} is set"
            ),
            _ => null,
        };

    /// <summary>
    /// Returns an error if the member would reach a remote etcd without TLS although a password, a certificate or an
    /// https address is set. The password and the log would cross the network in clear text.
    /// </summary>
    private string? CheckEtcdUsesTls(OrdoMemberOptions options)
    {
        var etcd = options.EtcdOptions;
        var hasCredentials =
            etcd.UserAndPassword.Length > 0 || etcd.ServerCaFile.Length > 0 || etcd.ClientCertificateFile.Length > 0;
        var urls = etcd.Servers.Select(EtcdOptions.ParseServer).ToList();
        var expectsTls = hasCredentials || urls.Exists(url => url is { Scheme: "https" });
        var usesRemoteCleartext = etcd.Servers.Any(EtcdOptions.IsRemoteWithoutTls);
        var allowed =
            $"only https://host:port, because {SettingKeys.EtcdUser}, a certificate for etcd or an https address is "
            + $"set. To send the password and all data in clear text, set {SettingKeys.EtcdInsecure} to true";
        return expectsTls && usesRemoteCleartext && !options.AllowsInsecureEtcd
            ? Invalid(options, SettingKeys.EtcdServers, allowed)
            : null;
    }

    private string? CheckTlsFiles(TlsFilePaths files)
    {
        return files switch
        {
            { CertificatePath: not "", PrivateKeyPath: "" } => Missing(SettingKeys.TlsKey, SettingKeys.TlsCertificate),
            { CertificatePath: "", PrivateKeyPath: not "" } => Missing(SettingKeys.TlsCertificate, SettingKeys.TlsKey),
            { CertificatePath: "", CaPath: not "" } => Missing(SettingKeys.TlsCertificate, SettingKeys.TlsCa),
            _ => null,
        };

        string Missing(string key, string requiredBy) =>
            errors.Invalid(key, value: null, $"a PEM file, because {requiredBy} is set");
    }

    private string? CheckOptionalFile(string key, string path) =>
        path.Length == 0 || File.Exists(path) ? null : errors.Invalid(key, path, "an existing file");

    private string Invalid(OrdoMemberOptions options, string key, string allowed) =>
        errors.Invalid(key, Settings.Get(key).Format(options), allowed);
}
