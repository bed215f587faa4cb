using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Cli.Commands;
using Ordo.Cli.Files;
using Ordo.CommandLine;
using Ordo.Server.Options;
using Ordo.Storage;

namespace Ordo.Cli.Contexts;

/// <summary>Connection settings in the form in which they are saved. Every setting is optional.</summary>
internal sealed record CliContext(
    string? Server = null,
    string? Token = null,
    string? Ca = null,
    string? Certificate = null,
    string? CertificateKey = null,
    TimeSpan? Timeout = null,
    bool? AllowInsecureToken = null
)
{
    /// <summary>The token's file. It is not saved, because it may later hold the token of another cluster.</summary>
    [JsonIgnore]
    public string? TokenFile { get; init; }
}

/// <summary>The user's named contexts. The file contains tokens, so only its owner can read it.</summary>
internal sealed partial record ContextFile(Dictionary<string, CliContext> Contexts, string? Current = null)
{
    public const string PathVariable = "ORDO_CONTEXT_FILE";

    /// <summary>On Linux, the default is <c>~/.config/ordo/contexts.json</c>.</summary>
    public static string FilePath =>
        Path.GetFullPath(
            Environment.GetEnvironmentVariable(PathVariable) is { Length: > 0 } path
                ? path
                : Path.Combine(ConfigDirectory, "ordo", "contexts.json")
        );

    private static string ConfigDirectory =>
        Environment.GetFolderPath(
            Environment.SpecialFolder.ApplicationData,
            Environment.SpecialFolderOption.DoNotVerify
        );

    /// <summary>Reads the file. A missing file has no contexts.</summary>
    public static ContextFile Load()
    {
        if (!File.Exists(FilePath))
        {
            return new ContextFile([]);
        }

        try
        {
            var file = JsonSerializer.Deserialize(JsonFileText.Read(FilePath), FileJsonContext.Default.ContextFile);
            return file is { Contexts: not null } && file.Contexts.Values.All(context => context is not null)
                ? file
                : throw new JsonException("The field 'contexts' must map each name to an object.");
        }
        catch (FileNotFoundException)
        {
            return new ContextFile([]); // The path is a symbolic link to a file that does not exist yet.
        }
        catch (JsonException failure)
        {
            throw new CommandException(
                $"The file '{FilePath}' is invalid. Repair or delete it. {JsonFileText.Describe(failure)}"
            );
        }
    }

    /// <summary>Changes the file atomically. The change fails if another command is changing the file.</summary>
    public static ContextFile Update(Func<ContextFile, ContextFile> change)
    {
        OwnerOnlyFiles.CreateDirectory(Path.GetDirectoryName(FilePath)!);
        var path = OutputTarget.ResolveRegularFile(FilePath).FullPath;
        using var exclusive = File.Open($"{path}.lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        var changed = change(Load());
        using var output = new PendingFile(path, isSecret: true);
        JsonSerializer.Serialize(output.Stream, changed, FileJsonContext.Default.ContextFile);
        output.Commit();
        return changed;
    }

    /// <exception cref="CommandException">There is no such context.</exception>
    public CliContext Get(string name) => Contexts.GetValueOrDefault(name) ?? throw NotFound(name);

    /// <inheritdoc cref="Get"/>
    public ContextFile WithCurrent(string name) =>
        Contexts.ContainsKey(name) ? this with { Current = name } : throw NotFound(name);

    /// <inheritdoc cref="Get"/>
    public ContextFile Without(string name)
    {
        var remaining = new Dictionary<string, CliContext>(Contexts);
        return remaining.Remove(name)
            ? new ContextFile(remaining, Current == name ? null : Current)
            : throw NotFound(name);
    }

    private static CommandException NotFound(string name) =>
        new($"There is no context '{name}'. See 'ordo context list'.");

    private sealed class DurationConverter : JsonConverter<TimeSpan>
    {
        public override TimeSpan Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            DurationOption.TryParse(reader.GetString() ?? "")
            ?? throw new JsonException("The timeout must be a duration such as 30s.");

        public override void Write(Utf8JsonWriter writer, TimeSpan value, JsonSerializerOptions options) =>
            writer.WriteStringValue(JsonOutput.FormatDuration(value));
    }

    [JsonSourceGenerationOptions(
        JsonSerializerDefaults.Web,
        WriteIndented = true,
        Converters = [typeof(DurationConverter)],
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
    )]
    [JsonSerializable(typeof(ContextFile))]
    private sealed partial class FileJsonContext : JsonSerializerContext;
}
