using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.EnvironmentVariables;
using Microsoft.Extensions.Configuration.Json;

namespace Ordo.Server.Options;

/// <summary>The value of a setting and where it came from.</summary>
/// <param name="Key">The key, with <c>:</c> between its parts.</param>
/// <param name="Value">The value. A secret is masked.</param>
/// <param name="Source">"default", "file", "environment", "command line" or "list of members".</param>
internal sealed record EffectiveSetting(string Key, string Value, string Source);

/// <summary>The configuration of a standalone member.</summary>
/// <remarks>
/// The command line overrides the environment (<c>ORDO_…</c>, with <c>__</c> for <c>:</c>), which overrides the file.
/// </remarks>
internal sealed class ServerConfiguration
{
    private const string EnvironmentPrefix = "ORDO_";

    private readonly IConfigurationRoot _root;
    private readonly string _filePath;
    private readonly SettingsValidator _validator;
    private readonly OrdoMemberOptions _boundOptions;

    private ServerConfiguration(IConfigurationRoot root, string? path)
    {
        _root = root;
        _filePath = path ?? ClusterFile.FileName;
        var errors = new SettingErrorFormatter(keyPrefix: "", GetSource);
        var binder = new SettingsBinder(SettingScope.Standalone, errors);
        binder.RejectUnknownKeys(root.AsEnumerable().Select(pair => pair.Key).Where(IsSetInFileOrOnCommandLine));
        _boundOptions = binder.Bind(root);

        // Validate only the member list here, because some CLI commands read the list without selecting a member to
        // run. ToOptions validates the remaining rules.
        _validator = new SettingsValidator(SettingScope.Standalone, errors);
        if (_validator.CheckMemberList(_boundOptions.Members) is { } error)
        {
            throw new ConfigurationException(error);
        }

        ClusterFile = new ClusterFile(_boundOptions.Members);
    }

    /// <summary>The members of the cluster.</summary>
    public ClusterFile ClusterFile { get; }

    /// <summary>The value of <c>member</c>, if it is set.</summary>
    public int? SelectedMemberId => _boundOptions.MemberId == 0 ? null : _boundOptions.MemberId;

    /// <summary>The value of <c>etcd:servers</c>.</summary>
    public IReadOnlyList<string> EtcdServers => _boundOptions.EtcdOptions.Servers;

    /// <summary>The key prefix in etcd.</summary>
    public string EtcdPrefix => _boundOptions.EtcdOptions.KeyPrefix;

    /// <summary>Reads the configuration from the file, the environment and the command line.</summary>
    /// <param name="path">The path of <c>ordo.json</c>, or null to read no file.</param>
    /// <param name="commandLine">The values from the command line, by key.</param>
    /// <exception cref="ConfigurationException">The file cannot be read, or a value is not allowed.</exception>
    public static ServerConfiguration Read(string? path, IEnumerable<KeyValuePair<string, string?>> commandLine) =>
        Build(CreateBuilder(path).AddEnvironmentVariables(EnvironmentPrefix).AddInMemoryCollection(commandLine), path);

    /// <summary>Reads the configuration from the file alone.</summary>
    /// <exception cref="ConfigurationException">The file cannot be read, or a value is not allowed.</exception>
    public static ServerConfiguration ReadFileWithoutOverrides(string path) => Build(CreateBuilder(path), path);

    /// <summary>Reads the settings in the environment, for a cluster that has no file yet.</summary>
    /// <exception cref="ConfigurationException">A value is not allowed.</exception>
    public static OrdoMemberOptions ReadFromEnvironment(ClusterFile cluster)
    {
        var root = new ConfigurationBuilder().AddEnvironmentVariables(EnvironmentPrefix).Build();
        var errors = new SettingErrorFormatter(keyPrefix: "", _ => "environment");
        var options = new SettingsBinder(SettingScope.Standalone, errors).Bind(root);
        return options with { Members = [.. cluster.Members] };
    }

    /// <summary>Returns the name of the environment variable for a setting.</summary>
    public static string GetVariableName(string key) =>
        EnvironmentPrefix + key.Replace(":", "__", StringComparison.Ordinal).ToUpperInvariant();

    /// <summary>Returns the validated options of the chosen member, with absolute paths.</summary>
    /// <exception cref="ConfigurationException">No member was specified, or settings contradict each other.</exception>
    public OrdoMemberOptions ToOptions()
    {
        var options = _boundOptions.WithPortOverrides();
        if (options.MemberId == 0)
        {
            var ids = string.Join(", ", ClusterFile.Members.Select(member => member.Id));
            throw new ConfigurationException($"No member was specified. Use --member with one of {ids}.");
        }

        _validator.ThrowIfInvalid(options);
        return options with
        {
            Members = [.. options.Members.OrderBy(member => member.Id)],
            TlsFiles = options.TlsFiles.ToAbsolute(Environment.CurrentDirectory),
            DataDirectory =
                options.DataDirectory.Length > 0
                    ? Path.GetFullPath(options.DataDirectory)
                    : ClusterFile.GetDataDirectory(_filePath, options.SelfMemberEntry),
        };
    }

    /// <summary>
    /// Returns every setting with its value and source. <c>ordo serve --print-config</c> prints this list.
    /// </summary>
    /// <exception cref="ConfigurationException">No member was specified, or settings contradict each other.</exception>
    public IReadOnlyList<EffectiveSetting> GetEffectiveSettings()
    {
        var options = ToOptions();
        var memberFields = _root
            .GetSection(SettingKeys.Members)
            .AsEnumerable()
            .Where(pair => pair.Value is not null)
            .OrderBy(pair => pair.Key, StringComparer.Ordinal)
            .Select(pair => new EffectiveSetting(pair.Key, pair.Value!, GetSource(pair.Key)));
        return [.. Settings.In(SettingScope.Standalone).Select(Describe), .. memberFields];

        EffectiveSetting Describe(Setting<OrdoMemberOptions> setting) =>
            (setting.Key, _root[setting.Key]) switch
            {
                (SettingKeys.Data, null or "") => new(setting.Key, options.DataDirectory, "list of members"),
                (SettingKeys.Listen, null or "") => new(
                    setting.Key,
                    options.SelfMemberEntry.Address,
                    "list of members"
                ),
                (SettingKeys.ZooKeeperPort, null or "0") => new(
                    setting.Key,
                    $"{options.SelfMemberEntry.ZooKeeperPort}",
                    "list of members"
                ),
                _ => new(setting.Key, setting.Format(options), GetSource(setting.Key)),
            };
    }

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
                $"'{path}' is a directory. Specify a file, such as {Path.Combine(path, ClusterFile.FileName)}."
            );
        }

        try
        {
            var root = builder.Build();
            if (path is not null)
            {
                _ = JsonFileText.Read(path); // The configuration provider silently replaces invalid bytes.
            }

            return new ServerConfiguration(root, path);
        }
        catch (Exception failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new ConfigurationException(
                $"There is no file '{path}'. Check the path. `ordo up` and `ordo cluster configure` create one."
            );
        }
        catch (Exception failure)
            when (failure is InvalidDataException or FormatException or JsonException or UnauthorizedAccessException)
        {
            var cause = failure.InnerException?.InnerException ?? failure.InnerException ?? failure;
            throw new ConfigurationException($"'{path}' cannot be read: {JsonFileText.Describe(cause)}");
        }
    }

    /// <summary>
    /// Returns whether the key is set in the file or on the command line. Only such keys are reported as unknown
    /// settings. Environment variables are not reported, because other programs also use the prefix <c>ORDO_</c>.
    /// </summary>
    private bool IsSetInFileOrOnCommandLine(string key) =>
        _root.Providers.Any(provider =>
            provider is not EnvironmentVariablesConfigurationProvider && provider.TryGet(key, out _)
        );

    private string GetSource(string key) =>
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

/// <summary>The configuration of a member is not valid.</summary>
/// <param name="message">One line that names the setting, its value and the allowed values.</param>
public sealed class ConfigurationException(string message) : Exception(message);
