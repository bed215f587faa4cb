using Microsoft.Extensions.Configuration;
using Ordo.Client;
using Ordo.Server.Options;

namespace Ordo.Server.Embedded;

/// <summary>
/// Reads the section <c>Ordo</c>, and checks the options that the program made of it, by the rules of <c>ordo.json</c>.
/// </summary>
internal static class MemberSection
{
    /// <summary>Beside the data of <c>ordo up</c>, which names the directories of members the same.</summary>
    private const string DataRoot = "ordo-data";

    private const string Loopback = "127.0.0.1";

    /// <summary>What the section may hold besides, because the client library reads it, too.</summary>
    private static readonly HashSet<string> ClientKeys = new(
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
            .Where(key => !IsOfTheClient(key.Split(':')) && !section.GetSection(key).GetChildren().Any());
        if (keys.FirstOrDefault(key => !Settings.IsKnown(key, Settings.Embedded)) is { } unknown)
        {
            throw Settings.Unknown(unknown, section[unknown], Settings.Embedded, Wrong);
        }

        var listed = section.GetSection(ClusterFile.MembersKey).GetChildren().ToList();
        var members =
            listed.Count == 0
                ? []
                : ClusterFile
                    .From([.. listed.Select(member => TextsOf(member, listed.Count > 1))], embedded: true, Wrong)
                    .Members;
        var options = new OrdoMemberOptions { Members = [.. members] };
        Settings.Read(section, Settings.Embedded, options, Wrong);
        return options;
    }

    /// <summary>Checks options, and fills in what they leave open.</summary>
    public static OrdoMemberOptions Check(OrdoMemberOptions options, string contentRoot)
    {
        Settings.CheckEach(options, Settings.Embedded, Wrong);
        var members =
            options.Members.Count > 0
                ? options.Members
                :
                [
                    new(
                        Math.Max(1, options.Member),
                        Loopback,
                        ApiPort: 0,
                        PeerPort: 0,
                        DataOf(Math.Max(1, options.Member))
                    ),
                ];
        var cluster = ClusterFile.From([.. members.Select(TextsOf)], embedded: true, Wrong);
        var chosen = options with
        {
            Members = [.. cluster.Members.Select(WithApiPort)],
            Member = options.Member == 0 && members.Count == 1 ? members[0].Id : options.Member,
            SettingPrefix = $"{OrdoMemberOptions.SectionName}:",
            Tls = new TlsFiles(PathOf(options.Tls.Certificate), PathOf(options.Tls.Key), PathOf(options.Tls.Authority)),
        };
        Settings.CheckTogether(chosen, Wrong);
        chosen.DataDirectory = Path.GetFullPath(
            string.IsNullOrWhiteSpace(options.DataDirectory) ? chosen.Self.Data : options.DataDirectory,
            contentRoot
        );
        return chosen;

        string PathOf(string file) => file.Length == 0 ? "" : Path.GetFullPath(file, contentRoot);

        MemberEntry WithApiPort(MemberEntry member) =>
            options.ApiPort > 0 && (member.Id == options.Member || members.Count == 1)
                ? member with
                {
                    ApiPort = options.ApiPort,
                }
                : member;
    }

    /// <summary>
    /// Whether the client library reads a key, for itself or a client with a name; the time-out is the member's, too.
    /// </summary>
    private static bool IsOfTheClient(string[] parts) =>
        (ClientKeys.Contains(parts[0]) && !parts[0].Equals("timeout", StringComparison.OrdinalIgnoreCase))
        || (parts.Length > 1 && ClientKeys.Contains(parts[1]));

    /// <summary>A member of the section, which may leave out its ports and its directory.</summary>
    private static ClusterFile.MemberTexts TextsOf(IConfigurationSection member, bool hasOthers)
    {
        _ = int.TryParse(member["id"], out var id);
        return new($"{ClusterFile.MembersKey}:{member.Key}", key => member[key]
            ?? key switch
            {
                "apiPort" => "0",
                "peerPort" => hasOthers ? $"{ClusterFile.PeerPortOf(id)}" : "0",
                "data" => DataOf(id),
                _ => null,
            });
    }

    private static ClusterFile.MemberTexts TextsOf(MemberEntry member, int place) =>
        new($"{ClusterFile.MembersKey}:{place}", key => key switch
            {
                "id" => $"{member.Id}",
                "address" => member.Address,
                "apiPort" => $"{member.ApiPort}",
                "peerPort" => $"{member.PeerPort}",
                _ => member.Data,
            });

    private static string DataOf(int id) => Path.Combine(DataRoot, $"member-{id}");

    private static ConfigurationException Wrong(string key, string? value, string allowed) =>
        new(
            $"{OrdoMemberOptions.SectionName}:{key} is {(value is null ? "not set" : $"'{value}'")}; allowed: {allowed}."
        );
}
