namespace Ordo.Server.Options;

/// <summary>The settings that are declared with <see cref="SettingAttribute"/>.</summary>
internal static class Settings
{
    /// <summary>The fields of an entry in the member list.</summary>
    public static readonly IReadOnlyList<Setting<ClusterFileMember>> MemberFields =
    [
        .. Setting<ClusterFileMember>.DeclaredBy(member => member),
    ];

    private static readonly Setting<OrdoMemberOptions>[] All =
    [
        .. Setting<OrdoMemberOptions>.DeclaredBy(options => options),
        .. Setting<OrdoMemberOptions>.DeclaredBy(options => options.TlsFiles),
        .. Setting<OrdoMemberOptions>.DeclaredBy(options => options.EtcdOptions),
    ];

    /// <summary>
    /// Returns the settings that one kind of member accepts, either standalone or embedded. Top-level keys come first,
    /// in declaration order. Nested keys follow, sorted by name.
    /// </summary>
    public static IEnumerable<Setting<OrdoMemberOptions>> In(SettingScope scope) =>
        All.Where(setting => setting.Scope.HasFlag(scope))
            .OrderBy(
                setting => setting.Key.Contains(':', StringComparison.Ordinal) ? setting.Key : "",
                StringComparer.Ordinal
            );

    public static Setting<OrdoMemberOptions> Get(string key) => All.Single(setting => setting.Key == key);

    /// <summary>Returns whether a key names a setting, a list entry, the member list or one of its fields.</summary>
    public static bool IsKnownKey(string key, SettingScope scope)
    {
        var keys = In(scope).Select(setting => setting.Key).Append(SettingKeys.Members);
        if (key.Split(':') is [_, _, var index, _])
        {
            keys = MemberFields.Select(field => $"{SettingKeys.Members}:{index}:{field.Key}");
        }
        else if (key.Split(':') is [_, _, var position] && position.All(char.IsAsciiDigit))
        {
            keys = In(scope).Where(setting => setting.IsList).Select(setting => $"{setting.Key}:{position}");
        }

        return keys.Contains(key, StringComparer.OrdinalIgnoreCase);
    }
}
