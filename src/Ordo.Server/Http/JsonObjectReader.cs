using System.Buffers;
using System.Text.Json;

namespace Ordo.Server.Http;

/// <summary>
/// Reads one JSON object whose members are known: each at most once, none else, and nothing behind it.
/// </summary>
internal static class JsonObjectReader
{
    /// <summary>Takes the value of a member; false when it is of the wrong kind.</summary>
    public delegate bool PropertyReader<T>(int index, in Utf8JsonReader value, ref T state);

    public static bool TryRead<T>(
        ReadOnlySequence<byte> json,
        string[] names,
        PropertyReader<T> readProperty,
        ref T state
    )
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
                var index = FindPropertyNameIndex(names, reader);
                if (
                    index < 0
                    || (seen & (1 << index)) != 0
                    || !reader.Read()
                    || !readProperty(index, reader, ref state)
                )
                {
                    return false;
                }

                reader.Skip(); // What is in the value, its taker has read.
                seen |= 1 << index;
            }

            return !reader.Read(); // Behind the object comes nothing; anything else throws.
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            return false; // The latter is what text gives that is none, such as half a surrogate pair.
        }
    }

    /// <summary>Reads a text; false for anything else.</summary>
    public static bool TryReadString(in Utf8JsonReader reader, out string? text)
    {
        text = reader.TokenType == JsonTokenType.String ? reader.GetString() : null;
        return text is not null;
    }

    /// <summary>Takes the whole number of an object's only member.</summary>
    public static bool TryReadIntegerProperty(int index, in Utf8JsonReader reader, ref long? number)
    {
        var isInteger = TryReadInteger(reader, out var value);
        number = isInteger ? value : null;
        return isInteger;
    }

    /// <summary>
    /// Reads a whole number; one too large for any field counts as −1, since that field's own limits say it better.
    /// </summary>
    public static bool TryReadInteger(in Utf8JsonReader reader, out long number)
    {
        number = -1;
        if (reader.TokenType != JsonTokenType.Number)
        {
            return false;
        }

        number = reader.TryGetInt64(out var value) ? value : -1;
        return number != -1 || reader.ValueSpan.IndexOfAny((byte)'.', (byte)'e', (byte)'E') < 0;
    }

    private static int FindPropertyNameIndex(string[] names, in Utf8JsonReader reader)
    {
        for (var index = 0; index < names.Length; index++)
        {
            if (reader.ValueTextEquals(names[index]))
            {
                return index;
            }
        }

        return -1;
    }
}
