using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.EnvironmentVariables;
using Microsoft.Extensions.Configuration.Json;

namespace Ordo.Server.Options;

/// <summary>One effective value and where it comes from.</summary>
/// <param name="Key">The key, with <c>:</c> between its parts.</param>
/// <param name="Value">The value.</param>
/// <param name="Origin">default, file, environment or command line.</param>
internal sealed record EffectiveValue(string Key, string Value, string Origin);

/// <summary>
/// The configuration of one member: everything is checked before anything is used, and each value knows its origin.
/// </summary>
/// <remarks>
/// The command line wins over the environment (<c>ORDO_…</c>, with <c>__</c> for <c>:</c>), and that over the file.
/// </remarks>
internal sealed class ServerConfiguration
{
    private const string EnvironmentPrefix = "ORDO_";

    private readonly IConfigurationRoot _root;
    private readonly string? _path;

    private ServerConfiguration(IConfigurationRoot root, string? path)
    {
        (_root, _path) = (root, path);
        RefuseUnknownKeys();
        Settings.Read(root, Settings.All, new OrdoMemberOptions(), Wrong);
        Cluster = ClusterFile.From(root, Wrong);
    }

    /// <summary>The members.</summary>
    public ClusterFile Cluster { get; }

    /// <summary>The etcd that orders, as it is written; null when the members do that.</summary>
    public string? EtcdServers => _root[Settings.EtcdServers.Key] is { Length: > 0 } servers ? servers : null;

    /// <summary>Reads the configuration of one member.</summary>
    /// <param name="path">The <c>ordo.json</c>; null for none.</param>
    /// <param name="commandLine">What the command line says, by key; it wins over everything else.</param>
    /// <exception cref="ConfigurationException">The file cannot be read, or a value is not allowed.</exception>
    public static ServerConfiguration Read(string? path, IEnumerable<KeyValuePair<string, string?>> commandLine) =>
        Build(FromFile(path).AddEnvironmentVariables(EnvironmentPrefix).AddInMemoryCollection(commandLine), path);

    /// <summary>The typed options of this process's member.</summary>
    /// <exception cref="ConfigurationException">No member is chosen, or values do not fit together.</exception>
    public OrdoMemberOptions ToOptions()
    {
        var options = new OrdoMemberOptions { Bootstrap = false, Members = [.. Cluster.Members] };
        Settings.Read(_root, Settings.All, options, Wrong);
        if (options.Member == 0)
        {
            throw new ConfigurationException(
                $"No member is chosen: give --member: one of {string.Join(", ", Cluster.Members.Select(member => member.Id))}."
            );
        }

        Settings.CheckTogether(options, Wrong);
        options.Tls = new TlsFiles(
            FullPathOf(options.Tls.Certificate),
            FullPathOf(options.Tls.Key),
            FullPathOf(options.Tls.Authority)
        );
        options.DataDirectory =
            options.DataDirectory.Length > 0
                ? FullPathOf(options.DataDirectory)
                : ClusterFile.DataDirectory(_path ?? ClusterFile.FileName, options.Self);
        return options;

        static string FullPathOf(string path) => path.Length == 0 ? "" : Path.GetFullPath(path);
    }

    /// <summary>Every effective value and its origin, as <c>--print-config</c> shows them.</summary>
    /// <exception cref="ConfigurationException">No member is chosen, or values do not fit together.</exception>
    public IReadOnlyList<EffectiveValue> Effective()
    {
        var options = ToOptions();
        return [.. Settings.All.Select(setting => ValueOf(setting, options)), .. MembersInOrder()];
    }

    internal static ServerConfiguration ReadFile(string path) => Build(FromFile(path), path);

    /// <summary>
    /// Where the member's own entry fills a gap, the entry is what counts, and it stands in the list of members.
    /// </summary>
    private EffectiveValue ValueOf(Setting setting, OrdoMemberOptions options)
    {
        var isFilled =
            (setting == Settings.Data || setting == Settings.Listen) && string.IsNullOrEmpty(_root[setting.Key]);
        var value = isFilled && setting == Settings.Listen ? options.Self.Address : setting.Of(options);
        value =
            (setting == Settings.FirstAdmin || setting == Settings.EtcdUser) && value.Length > 0
                ? "(set, and not shown)"
                : value;
        return new EffectiveValue(setting.Key, value, isFilled ? "list of members" : OriginOf(setting.Key));
    }

    private IEnumerable<EffectiveValue> MembersInOrder() =>
        _root
            .GetSection(ClusterFile.MembersKey)
            .AsEnumerable()
            .Where(pair => pair.Value is not null)
            .OrderBy(pair => pair.Key, StringComparer.Ordinal)
            .Select(pair => new EffectiveValue(pair.Key, pair.Value!, OriginOf(pair.Key)));

    private static IConfigurationBuilder FromFile(string? path)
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

    private void RefuseUnknownKeys()
    {
        foreach (
            var provider in _root.Providers.Where(provider => provider is not EnvironmentVariablesConfigurationProvider)
        )
        {
            if (KeysOf(provider, null).FirstOrDefault(key => !Settings.IsKnown(key, Settings.All)) is { } unknown)
            {
                throw Settings.Unknown(unknown, _root[unknown], Settings.All, Wrong);
            }
        }
    }

    private static IEnumerable<string> KeysOf(IConfigurationProvider provider, string? parent) =>
        provider
            .GetChildKeys([], parent)
            .Distinct(StringComparer.OrdinalIgnoreCase)
            .SelectMany(child =>
            {
                var key = parent is null ? child : $"{parent}:{child}";
                return KeysOf(provider, key).DefaultIfEmpty(key);
            });

    private ConfigurationException Wrong(string key, string? value, string allowed) =>
        new($"{key} is {(value is null ? "not set" : $"'{value}' ({OriginOf(key)})")}; allowed: {allowed}.");

    private string OriginOf(string key) =>
        _root.Providers.LastOrDefault(provider =>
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
