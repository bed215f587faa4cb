using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Ordo.Client;

/// <summary>Converts commands or results to and from JSON, and verifies that the JSON restores the value.</summary>
/// <param name="findDifference">
/// Describes how a value differs from its copy. Without this function, only the JSON of the two is compared.
/// </param>
internal sealed class VerifyingJsonSerializer(JsonTypeInfo type, Func<object, object?, string?>? findDifference = null)
{
    public string TypeName => type.Type.Name;

    /// <exception cref="NotSupportedException">The JSON would restore a different value.</exception>
    public byte[] Serialize(object? value)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(value, type);
        if (value is not null && FindDifference(value, json) is { } difference)
        {
            throw new NotSupportedException($"After a JSON round trip, {difference}");
        }

        return json;
    }

    public object? Deserialize(ReadOnlySpan<byte> json) => JsonSerializer.Deserialize(json, type);

    private string? FindDifference(object value, byte[] json)
    {
        var copy = Deserialize(json);
        if (findDifference is not null)
        {
            return findDifference(value, copy);
        }

        return json.SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(copy, type))
            ? null
            : $"{TypeName} has different JSON. Give each property a public setter or a constructor parameter.";
    }
}
