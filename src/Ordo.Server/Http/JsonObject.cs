using System.Buffers;
using System.Text.Json;

namespace Ordo.Server.Http;

/// <summary>
/// Reads one JSON object whose members are known: each at most once, none else, and nothing behind it.
/// </summary>
internal static class JsonObject
{
    /// <summary>Takes the value of a member; false when it is of the wrong kind.</summary>
    public delegate bool Take<T>(int name, in Utf8JsonReader value, ref T taken);

    public static bool TryRead<T>(ReadOnlySequence<byte> json, string[] names, Take<T> take, ref T taken)
    {
        try
        {
            var reader = new Utf8JsonReader(json.ToArray());
            if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
            {
                return false;
            }

            var seen = 0;
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var name = IndexOf(names, reader);
                if (name < 0 || (seen & (1 << name)) != 0 || !reader.Read() || !take(name, reader, ref taken))
                {
                    return false;
                }

                reader.Skip(); // What is in the value, its taker has read.
                seen |= 1 << name;
            }

            return !reader.Read(); // Behind the object comes nothing; anything else throws.
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            return false; // The latter is what text gives that is none, such as half a surrogate pair.
        }
    }

    /// <summary>Reads a text; false for anything else.</summary>
    public static bool TryText(in Utf8JsonReader reader, out string? text)
    {
        text = reader.TokenType == JsonTokenType.String ? reader.GetString() : null;
        return text is not null;
    }

    /// <summary>Takes the whole number of an object's only member.</summary>
    public static bool TryTakeWhole(int name, in Utf8JsonReader reader, ref long? number)
    {
        var isWhole = TryWhole(reader, out var whole);
        number = isWhole ? whole : null;
        return isWhole;
    }

    /// <summary>
    /// Reads a whole number; one too large for any field counts as −1, since that field's own limits say it better.
    /// </summary>
    public static bool TryWhole(in Utf8JsonReader reader, out long number)
    {
        number = -1;
        if (reader.TokenType != JsonTokenType.Number)
        {
            return false;
        }

        number = reader.TryGetInt64(out var whole) ? whole : -1;
        return number != -1 || reader.ValueSpan.IndexOfAny((byte)'.', (byte)'e', (byte)'E') < 0;
    }

    private static int IndexOf(string[] names, in Utf8JsonReader reader)
    {
        for (var name = 0; name < names.Length; name++)
        {
            if (reader.ValueTextEquals(names[name]))
            {
                return name;
            }
        }

        return -1;
    }
}
