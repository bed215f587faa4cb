using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Ordo.Client;

/// <summary>
/// Writes an integer above 2^53 - 1 as a string, as the HTTP API does, because JavaScript and jq would round it.
/// </summary>
internal sealed class SafeInt64Converter : JsonConverter<long>
{
    private const long MaxSafeInteger = (1L << 53) - 1;

    public override long Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType != JsonTokenType.String)
        {
            return reader.GetInt64();
        }

        return long.TryParse(reader.GetString(), NumberStyles.None, CultureInfo.InvariantCulture, out var value)
            ? value
            : throw new JsonException($"'{reader.GetString()}' is not a 64-bit integer.");
    }

    public override void Write(Utf8JsonWriter writer, long value, JsonSerializerOptions options)
    {
        if (value <= MaxSafeInteger)
        {
            writer.WriteNumberValue(value);
        }
        else
        {
            writer.WriteStringValue(value.ToString(CultureInfo.InvariantCulture));
        }
    }
}
