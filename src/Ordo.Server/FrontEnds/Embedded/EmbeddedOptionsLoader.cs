using Microsoft.Extensions.Configuration;
using Ordo.Client;
using Ordo.Server.Options;

namespace Ordo.Server.Embedded;

/// <summary>Loads the options of an embedded member from the <c>Ordo</c> section of an application.</summary>
internal static class EmbeddedOptionsLoader
{
    private const string KeyPrefix = $"{OrdoMemberOptions.SectionName}:";

    private static readonly SettingErrorFormatter Errors = new(KeyPrefix);

    /// <summary>
    /// The names of the client library's settings. The client and the member share the <c>Ordo</c> section.
    /// </summary>
    private static readonly HashSet<string> ClientKeys = new(
        typeof(OrdoClientOptions).GetProperties().Select(property => property.Name),
        StringComparer.OrdinalIgnoreCase
    );

    /// <summary>Binds the section. The application can change the result before Ordo validates it.</summary>
    /// <exception cref="ConfigurationException">A key is unknown, or a value is not allowed.</exception>
    public static OrdoMemberOptions Read(IConfiguration section)
    {
        // Check only keys without children. Some configuration providers also list a section such as "cluster" as a key
        // with an empty value, which would be rejected as an unknown setting.
        var leafKeys = section
            .AsEnumerable(makePathsRelative: true)
            .Where(pair => pair.Value is not null && !section.GetSection(pair.Key).GetChildren().Any())
            .Select(pair => pair.Key);
        var binder = new SettingsBinder(SettingScope.Embedded, Errors);
        binder.RejectUnknownKeys(leafKeys.Where(key => !IsClientKey(key)));
        return binder.Bind(section);
    }

    /// <summary>Returns validated options with a complete member list and absolute paths.</summary>
    /// <exception cref="ConfigurationException">The options are not valid.</exception>
    public static OrdoMemberOptions Resolve(OrdoMemberOptions options, string contentRoot)
    {
        var members = options.Members.Count > 0 ? options.Members : [CreateSingleMember(Math.Max(1, options.MemberId))];
        var memberId = options.MemberId == 0 && members.Count == 1 ? members[0].Id : options.MemberId;
        var resolved = (options with { MemberId = memberId, Members = members }).WithPortOverrides();
        new SettingsValidator(SettingScope.Embedded, Errors).ThrowIfInvalid(resolved);

        var dataDirectory = string.IsNullOrWhiteSpace(options.DataDirectory)
            ? resolved.SelfMemberEntry.Data
            : options.DataDirectory;
        return resolved with
        {
            Members = [.. resolved.Members.OrderBy(member => member.Id)],
            DataDirectory = Path.GetFullPath(dataDirectory, contentRoot),
            TlsFiles = options.TlsFiles.ToAbsolute(contentRoot),
            IsEmbedded = true,
        };
    }

    private static ClusterFileMember CreateSingleMember(int id) =>
        new(id, "127.0.0.1", ApiPort: 0, PeerPort: 0, ClusterFile.GetDefaultDataDirectory(id));

    /// <summary>
    /// Returns whether a configuration key belongs to the client library. Such a key has the form <c>Key</c> for the
    /// default client, or <c>name:Key</c> for a named client.
    /// </summary>
    private static bool IsClientKey(string key) => key.Split(':').Take(2).Any(ClientKeys.Contains);
}
