using Microsoft.Extensions.Configuration;
using Ordo.Client;
using Ordo.Server.Options;

namespace Ordo.Server.Embedded;

/// <summary>
/// Reads the section <c>Ordo</c>, and checks the options that the program made of it, by the rules of <c>ordo.json</c>.
/// </summary>
internal static class EmbeddedOptionsLoader
{
    /// <summary>Beside the data of <c>ordo up</c>, which names the directories of members the same.</summary>
    private const string DefaultDataRoot = "ordo-data";

    private const string LoopbackAddress = "127.0.0.1";

    /// <summary>What the section may hold besides, because the client library reads it, too.</summary>
    private static readonly HashSet<string> ClientLibrarySettingKeys = new(
        typeof(OrdoClientOptions).GetProperties().Select(property => property.Name),
        StringComparer.OrdinalIgnoreCase
    );

    public static OrdoMemberOptions Read(IConfiguration section)
    {
        // Some sources give a parent of keys an empty value of its own.
        var keys = section
            .AsEnumerable(makePathsRelative: true)
            .Where(pair => pair.Value is not null)
            .Select(pair => pair.Key)
            .Where(key => !IsClientSettingKey(key.Split(':')) && !section.GetSection(key).GetChildren().Any());
        if (
            keys.FirstOrDefault(key => !SettingDefinitions.IsKnownKey(key, SettingDefinitions.ForEmbeddedMember)) is
            { } unknown
        )
        {
            throw SettingDefinitions.CreateUnknownKeyError(
                unknown,
                section[unknown],
                SettingDefinitions.ForEmbeddedMember,
                CreateSettingError
            );
        }

        var memberSections = section.GetSection(ClusterFile.MembersSettingKey).GetChildren().ToList();
        var members =
            memberSections.Count == 0
                ? []
                : ClusterFile
                    .From(
                        [.. memberSections.Select(member => ToUnparsedMember(member, memberSections.Count > 1))],
                        embedded: true,
                        CreateSettingError
                    )
                    .Members;
        var options = new OrdoMemberOptions { Members = [.. members] };
        SettingDefinitions.BindToOptions(section, SettingDefinitions.ForEmbeddedMember, options, CreateSettingError);
        return options;
    }

    /// <summary>Checks options, and fills in what they leave open.</summary>
    public static OrdoMemberOptions ValidateAndApplyDefaults(OrdoMemberOptions options, string contentRoot)
    {
        SettingDefinitions.ValidateValues(options, SettingDefinitions.ForEmbeddedMember, CreateSettingError);
        var members =
            options.Members.Count > 0
                ? options.Members
                :
                [
                    new(
                        Math.Max(1, options.MemberId),
                        LoopbackAddress,
                        ApiPort: 0,
                        PeerPort: 0,
                        GetDefaultDataDirectory(Math.Max(1, options.MemberId))
                    ),
                ];
        var cluster = ClusterFile.From([.. members.Select(ToUnparsedMember)], embedded: true, CreateSettingError);
        var resolved = options with
        {
            Members = [.. cluster.Members.Select(WithApiPort)],
            MemberId = options.MemberId == 0 && members.Count == 1 ? members[0].Id : options.MemberId,
            SettingNamePrefixInMessages = $"{OrdoMemberOptions.SectionName}:",
            TlsFiles = new TlsFilePaths(
                ResolvePath(options.TlsFiles.CertificatePath),
                ResolvePath(options.TlsFiles.PrivateKeyPath),
                ResolvePath(options.TlsFiles.CaPath)
            ),
        };
        SettingDefinitions.ValidateCrossSettingRules(resolved, CreateSettingError);
        resolved.DataDirectory = Path.GetFullPath(
            string.IsNullOrWhiteSpace(options.DataDirectory) ? resolved.SelfMemberEntry.Data : options.DataDirectory,
            contentRoot
        );
        return resolved;

        string ResolvePath(string file) => file.Length == 0 ? "" : Path.GetFullPath(file, contentRoot);

        ClusterFileMember WithApiPort(ClusterFileMember member) =>
            options.ApiPort > 0 && (member.Id == options.MemberId || members.Count == 1)
                ? member with
                {
                    ApiPort = options.ApiPort,
                }
                : member;
    }

    /// <summary>
    /// Whether the client library reads a key, for itself or a client with a name; the time-out is the member's, too.
    /// </summary>
    private static bool IsClientSettingKey(string[] parts) =>
        (ClientLibrarySettingKeys.Contains(parts[0]) && !parts[0].Equals("timeout", StringComparison.OrdinalIgnoreCase))
        || (parts.Length > 1 && ClientLibrarySettingKeys.Contains(parts[1]));

    /// <summary>A member of the section, which may leave out its ports and its directory.</summary>
    private static ClusterFile.UnparsedMember ToUnparsedMember(IConfigurationSection member, bool hasPeers)
    {
        _ = int.TryParse(member["id"], out var id);
        return new($"{ClusterFile.MembersSettingKey}:{member.Key}", key => member[key]
            ?? key switch
            {
                "apiPort" => "0",
                "peerPort" => hasPeers ? $"{ClusterFile.GetDefaultPeerPort(id)}" : "0",
                "data" => GetDefaultDataDirectory(id),
                _ => null,
            });
    }

    private static ClusterFile.UnparsedMember ToUnparsedMember(ClusterFileMember member, int index) =>
        new($"{ClusterFile.MembersSettingKey}:{index}", key => key switch
            {
                "id" => $"{member.Id}",
                "address" => member.Address,
                "apiPort" => $"{member.ApiPort}",
                "peerPort" => $"{member.PeerPort}",
                _ => member.Data,
            });

    private static string GetDefaultDataDirectory(int id) => Path.Combine(DefaultDataRoot, $"member-{id}");

    private static ConfigurationException CreateSettingError(string key, string? value, string allowed) =>
        new(
            $"{OrdoMemberOptions.SectionName}:{key} is {(value is null ? "not set" : $"'{value}'")}; allowed: {allowed}."
        );
}
