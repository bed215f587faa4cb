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
    public static bool IsKnownKey(string key, SettingScope scope) =>
        GetKeysOfSameShape(key, scope).Contains(key, StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the known key that a misspelled one most likely means, or null if none is similar.</summary>
    public static string? FindSimilarKey(string key, SettingScope scope) =>
        GetKeysOfSameShape(key, scope)
            .Where(known => CountEdits(key, known) <= key.Length / 3)
            .MinBy(known => CountEdits(key, known));

    private static IEnumerable<string> GetKeysOfSameShape(string key, SettingScope scope) =>
        key.Split(':') switch
        {
            [_, _, var index, _] => MemberFields.Select(field => $"{SettingKeys.Members}:{index}:{field.Key}"),
            [_, _, var index] when index.All(char.IsAsciiDigit) => In(scope)
                .Where(setting => setting.IsList)
                .Select(setting => $"{setting.Key}:{index}"),
            _ => In(scope).Select(setting => setting.Key).Append(SettingKeys.Members),
        };

    /// <summary>Returns the Levenshtein distance, ignoring case.</summary>
    private static int CountEdits(string from, string to)
    {
        var previous = Enumerable.Range(0, to.Length + 1).ToList();
        foreach (var letter in from)
        {
            List<int> row = [previous[0] + 1];
            for (var i = 0; i < to.Length; i++)
            {
                var replacement = char.ToUpperInvariant(letter) == char.ToUpperInvariant(to[i]) ? 0 : 1;
                row.Add(Math.Min(previous[i] + replacement, Math.Min(previous[i + 1], row[i]) + 1));
            }

            previous = row;
        }

        return previous[^1];
    }
}
