using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.EnvironmentVariables;
using Microsoft.Extensions.Configuration.Json;

namespace Ordo.Server.Options;

/// <summary>One effective value and where it comes from.</summary>
/// <param name="Key">The key, with <c>:</c> between its parts.</param>
/// <param name="Value">The value.</param>
/// <param name="Source">default, file, environment or command line.</param>
internal sealed record EffectiveSetting(string Key, string Value, string Source);

/// <summary>
/// The configuration of one member: everything is checked before anything is used, and each value knows its origin.
/// </summary>
/// <remarks>
/// The command line wins over the environment (<c>ORDO_…</c>, with <c>__</c> for <c>:</c>), and that over the file.
/// </remarks>
internal sealed class ServerConfiguration
{
    private const string EnvironmentPrefix = "ORDO_";

    private readonly IConfigurationRoot _configurationRoot;
    private readonly string? _filePath;

    private ServerConfiguration(IConfigurationRoot root, string? path)
    {
        (_configurationRoot, _filePath) = (root, path);
        RejectUnknownKeys();
        SettingDefinitions.BindToOptions(
            root,
            SettingDefinitions.ForStandaloneServer,
            new OrdoMemberOptions(),
            CreateSettingError
        );
        ClusterFile = ClusterFile.From(root, CreateSettingError);
    }

    /// <summary>The members.</summary>
    public ClusterFile ClusterFile { get; }

    /// <summary>The etcd that orders, as it is written; null when the members do that.</summary>
    public string? EtcdServersText =>
        _configurationRoot[SettingDefinitions.EtcdServers.Key] is { Length: > 0 } servers ? servers : null;

    /// <summary>Reads the configuration of one member.</summary>
    /// <param name="path">The <c>ordo.json</c>; null for none.</param>
    /// <param name="commandLine">What the command line says, by key; it wins over everything else.</param>
    /// <exception cref="ConfigurationException">The file cannot be read, or a value is not allowed.</exception>
    public static ServerConfiguration Read(string? path, IEnumerable<KeyValuePair<string, string?>> commandLine) =>
        Build(CreateBuilder(path).AddEnvironmentVariables(EnvironmentPrefix).AddInMemoryCollection(commandLine), path);

    /// <summary>The typed options of this process's member.</summary>
    /// <exception cref="ConfigurationException">No member is chosen, or values do not fit together.</exception>
    public OrdoMemberOptions ToOptions()
    {
        var options = new OrdoMemberOptions { Bootstrap = false, Members = [.. ClusterFile.Members] };
        SettingDefinitions.BindToOptions(
            _configurationRoot,
            SettingDefinitions.ForStandaloneServer,
            options,
            CreateSettingError
        );
        if (options.MemberId == 0)
        {
            throw new ConfigurationException(
                $"No member is chosen: give --member: one of {string.Join(", ", ClusterFile.Members.Select(member => member.Id))}."
            );
        }

        SettingDefinitions.ValidateCrossSettingRules(options, CreateSettingError);
        options.TlsFiles = new TlsFilePaths(
            ResolvePath(options.TlsFiles.CertificatePath),
            ResolvePath(options.TlsFiles.PrivateKeyPath),
            ResolvePath(options.TlsFiles.CaPath)
        );
        options.DataDirectory =
            options.DataDirectory.Length > 0
                ? ResolvePath(options.DataDirectory)
                : ClusterFile.GetDataDirectory(_filePath ?? ClusterFile.FileName, options.SelfMemberEntry);
        return options;

        static string ResolvePath(string path) => path.Length == 0 ? "" : Path.GetFullPath(path);
    }

    /// <summary>Every effective value and its origin, as <c>--print-config</c> shows them.</summary>
    /// <exception cref="ConfigurationException">No member is chosen, or values do not fit together.</exception>
    public IReadOnlyList<EffectiveSetting> GetEffectiveSettings()
    {
        var options = ToOptions();
        return
        [
            .. SettingDefinitions.ForStandaloneServer.Select(setting => GetEffectiveSetting(setting, options)),
            .. GetEffectiveMemberSettings(),
        ];
    }

    internal static ServerConfiguration ReadFileWithoutOverrides(string path) => Build(CreateBuilder(path), path);

    /// <summary>
    /// Where the member's own entry fills a gap, the entry is what counts, and it stands in the list of members.
    /// </summary>
    private EffectiveSetting GetEffectiveSetting(SettingDefinition setting, OrdoMemberOptions options)
    {
        var isFromMemberList =
            (setting == SettingDefinitions.DataDirectory || setting == SettingDefinitions.ListenAddress)
            && string.IsNullOrEmpty(_configurationRoot[setting.Key]);
        var value =
            isFromMemberList && setting == SettingDefinitions.ListenAddress
                ? options.SelfMemberEntry.Address
                : setting.GetValue(options);
        value =
            (setting == SettingDefinitions.FirstAdminToken || setting == SettingDefinitions.EtcdUserAndPassword)
            && value.Length > 0
                ? "(set, and not shown)"
                : value;
        return new EffectiveSetting(
            setting.Key,
            value,
            isFromMemberList ? "list of members" : GetSettingSource(setting.Key)
        );
    }

    private IEnumerable<EffectiveSetting> GetEffectiveMemberSettings() =>
        _configurationRoot
            .GetSection(ClusterFile.MembersSettingKey)
            .AsEnumerable()
            .Where(pair => pair.Value is not null)
            .OrderBy(pair => pair.Key, StringComparer.Ordinal)
            .Select(pair => new EffectiveSetting(pair.Key, pair.Value!, GetSettingSource(pair.Key)));

    private static IConfigurationBuilder CreateBuilder(string? path)
    {
        var builder = new ConfigurationBuilder();
        return path is null
            ? builder
            : builder.AddJsonFile(Path.GetFullPath(path), optional: false, reloadOnChange: false);
    }

    private static ServerConfiguration Build(IConfigurationBuilder builder, string? path)
    {
        if (Directory.Exists(path))
        {
            throw new ConfigurationException(
                $"'{path}' is a directory: give the file, such as {Path.Combine(path, ClusterFile.FileName)}."
            );
        }

        try
        {
            return new ServerConfiguration(builder.Build(), path);
        }
        catch (Exception failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new ConfigurationException(
                $"There is no file '{path}'. `ordo up` writes one for its cluster; docs/OPERATIONS.md shows what stands in it."
            );
        }
        catch (Exception failure)
            when (failure is InvalidDataException or FormatException or UnauthorizedAccessException)
        {
            throw new ConfigurationException(
                $"'{path}' cannot be read: {(failure.InnerException?.InnerException ?? failure.InnerException ?? failure).Message}"
            );
        }
    }

    private void RejectUnknownKeys()
    {
        foreach (
            var provider in _configurationRoot.Providers.Where(provider =>
                provider is not EnvironmentVariablesConfigurationProvider
            )
        )
        {
            if (
                GetLeafKeys(provider, null)
                    .FirstOrDefault(key =>
                        !SettingDefinitions.IsKnownKey(key, SettingDefinitions.ForStandaloneServer)
                    ) is
                { } unknown
            )
            {
                throw SettingDefinitions.CreateUnknownKeyError(
                    unknown,
                    _configurationRoot[unknown],
                    SettingDefinitions.ForStandaloneServer,
                    CreateSettingError
                );
            }
        }
    }

    private static IEnumerable<string> GetLeafKeys(IConfigurationProvider provider, string? parent) =>
        provider
            .GetChildKeys([], parent)
            .Distinct(StringComparer.OrdinalIgnoreCase)
            .SelectMany(child =>
            {
                var key = parent is null ? child : $"{parent}:{child}";
                return GetLeafKeys(provider, key).DefaultIfEmpty(key);
            });

    private ConfigurationException CreateSettingError(string key, string? value, string allowed) =>
        new($"{key} is {(value is null ? "not set" : $"'{value}' ({GetSettingSource(key)})")}; allowed: {allowed}.");

    private string GetSettingSource(string key) =>
        _configurationRoot.Providers.LastOrDefault(provider =>
            provider.TryGet(key, out _) || provider.GetChildKeys([], key).Any()
        ) switch
        {
            null => "default",
            JsonConfigurationProvider => "file",
            EnvironmentVariablesConfigurationProvider => "environment",
            _ => "command line",
        };
}

/// <summary>
/// The configuration cannot be used; the message is one line: the key, its value and origin, and what is allowed.
/// </summary>
public sealed class ConfigurationException(string message) : Exception(message);
