using System.Text.Json;
using System.Text.Json.Serialization;

namespace Ordo.Client;

/// <summary>
/// The voids and last numbers of an old cluster, as <c>ordo seq export-voids</c> and <c>ordo restore --export-newer</c>
/// write them. Pass it to a resume in <see cref="ResumeOptions.Voids"/>.
/// </summary>
public sealed partial class VoidExport
{
    /// <param name="sequences">A name can occur several times, once for each old cluster.</param>
    /// <param name="ids">The IDs that a restored cluster awaits. An export from a running cluster has none.</param>
    internal VoidExport(IReadOnlyList<ExportedSequence> sequences, IReadOnlyList<string> ids)
    {
        Sequences = sequences;
        Ids = ids;
    }

    internal IReadOnlyList<ExportedSequence> Sequences { get; }

    internal IReadOnlyList<string> Ids { get; }

    /// <summary>Reads the JSON file of an export.</summary>
    /// <param name="stream">The content of the file. It stays open.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The export.</returns>
    /// <exception cref="InvalidDataException">The content is not a complete export.</exception>
    public static async Task<VoidExport> ReadAsync(Stream stream, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(stream);
        try
        {
            var content = await JsonSerializer
                .DeserializeAsync(stream, ExportJsonContext.Default.Content, cancellationToken)
                .ConfigureAwait(false);
            var export = new VoidExport(
                content?.Sequences ?? throw new JsonException("It is null."),
                content.Ids ?? []
            );
            export.Validate();
            return export;
        }
        catch (Exception failure) when (failure is JsonException or ArgumentException or FormatException)
        {
            throw new InvalidDataException(
                "This is not a complete file from 'ordo seq export-voids' or 'ordo restore --export-newer'. "
                    + failure.Message,
                failure
            );
        }
    }

    /// <summary>The error for a resume that lacks an export which the cluster awaits.</summary>
    internal static string DescribeMissing(string id) =>
        $"The restore exported newer numbers to a file with the ID {id}, and nothing can resume without it. Pass the "
        + "file that 'ordo restore --export-newer' wrote to 'ordo seq resume --voids', or to ResumeOptions.Voids.";

    internal byte[] ToJson() =>
        [
            .. JsonSerializer.SerializeToUtf8Bytes(new Content(Sequences, Ids), ExportJsonContext.Default.Content),
            (byte)'\n',
        ];

    /// <summary>Checks what the serializer does not, because an operator can edit the file.</summary>
    private void Validate()
    {
        RejectNullItems(Ids);
        RejectNullItems(Sequences);
        foreach (var sequence in Sequences)
        {
            ClientLimits.CheckName(sequence.Name);
            RejectNullItems(sequence.LastNumbers ?? []);
            RejectNullItems(sequence.Voids ?? []);
            RejectNullItems(sequence.Formats ?? []);
            _ = sequence.Settings?.ToOptions();
        }

        static void RejectNullItems(IEnumerable<object?> items)
        {
            if (items.Contains(null))
            {
                throw new JsonException("A list contains null.");
            }
        }
    }

    private sealed record Content(IReadOnlyList<ExportedSequence> Sequences, IReadOnlyList<string>? Ids = null);

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        UseStringEnumConverter = true,
        Converters = [typeof(SafeInt64Converter)],
        WriteIndented = true
    )]
    [JsonSerializable(typeof(Content))]
    private sealed partial class ExportJsonContext : JsonSerializerContext;
}
