using Microsoft.Extensions.Configuration;

namespace Ordo.Server.Options;

/// <summary>Binds a configuration to <see cref="OrdoMemberOptions"/>.</summary>
/// <remarks>
/// The .NET configuration binder does not read durations such as <c>500ms</c>. Its check for unknown keys also fails
/// when a key differs from its property's name.
/// </remarks>
internal sealed class SettingsBinder(SettingScope scope, SettingErrorFormatter errors)
{
    /// <exception cref="ConfigurationException">One of the keys is not a setting.</exception>
    public void RejectUnknownKeys(IEnumerable<string> keys)
    {
        if (keys.FirstOrDefault(key => !Settings.IsKnownKey(key, scope)) is { } unknownKey)
        {
            throw new ConfigurationException(errors.Unknown(unknownKey, Settings.FindSimilarKey(unknownKey, scope)));
        }
    }

    /// <summary>Returns the configured options. Rules that involve several settings are not checked yet.</summary>
    /// <exception cref="ConfigurationException">A value is not allowed, or a member entry is incomplete.</exception>
    public OrdoMemberOptions Bind(IConfiguration configuration)
    {
        var options = new OrdoMemberOptions();
        foreach (var setting in Settings.In(scope))
        {
            if (setting.ReadText(configuration) is { } text && !setting.TryBind(text, options))
            {
                throw new ConfigurationException(
                    errors.Invalid(setting.Key, setting.Mask(text), setting.AllowedValues)
                );
            }
        }

        var entries = configuration.GetSection(SettingKeys.Members).GetChildren().ToList();
        return options with { Members = [.. entries.Select(entry => BindMember(entry, hasPeers: entries.Count > 1))] };
    }

    private ClusterFileMember BindMember(IConfigurationSection entry, bool hasPeers)
    {
        var member = new ClusterFileMember(Id: 0, Address: "", ApiPort: 0, PeerPort: 0, Data: "");
        foreach (var field in Settings.MemberFields)
        {
            var text = entry[field.Key];
            var isOptional = field.Key switch
            {
                "id" or "address" => false,
                SettingKeys.MemberZooKeeperPort => true,
                _ => scope == SettingScope.Embedded,
            };
            var isValid = text is null ? isOptional : field.TryBind(text, member);
            if (!isValid)
            {
                throw new ConfigurationException(
                    errors.Invalid($"{SettingKeys.Members}:{entry.Key}:{field.Key}", text, field.AllowedValues)
                );
            }
        }

        return member with
        {
            PeerPort =
                entry["peerPort"] is null && hasPeers ? ClusterFile.GetDefaultPeerPort(member.Id) : member.PeerPort,
            Data = entry["data"] ?? ClusterFile.GetDefaultDataDirectory(member.Id),
        };
    }
}
