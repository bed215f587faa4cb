using System.Text.Json;
using System.Text.Json.Serialization;

namespace Ordo.Server.Http;

/// <summary>Writes long strings in short segments.</summary>
/// <remarks>
/// For a whole string, the JSON writer rents one buffer for the worst case, which is 18 bytes for each character that
/// needs escaping. A message of 1 MB would hold 32 MiB until the client has read it.
/// </remarks>
internal sealed class SegmentedStringConverter : JsonConverter<string>
{
    private const int SegmentLength = 64;

    public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetString();

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options)
    {
        var rest = value.AsSpan();
        while (rest.Length > SegmentLength)
        {
            writer.WriteStringValueSegment(rest[..SegmentLength], isFinalSegment: false);
            rest = rest[SegmentLength..];
        }

        writer.WriteStringValueSegment(rest, isFinalSegment: true);
    }

    public override string ReadAsPropertyName(
        ref Utf8JsonReader reader,
        Type typeToConvert,
        JsonSerializerOptions options
    ) => reader.GetString()!;

    public override void WriteAsPropertyName(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
        writer.WritePropertyName(value);
}
