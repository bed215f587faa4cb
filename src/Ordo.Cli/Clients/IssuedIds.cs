using System.Text;
using System.Text.Json;
using Ordo.Client;

namespace Ordo.Cli.Clients;

/// <summary>Formats the IDs that a command received.</summary>
/// <param name="IdempotencyKey">The key that returns the same IDs again, or null.</param>
internal sealed record IssuedIds(string SequenceName, IdRange Ids, string? IdempotencyKey)
{
    public string ToText() =>
        Ids.FormattedNumbers is { Count: > 0 } texts ? string.Join('\n', texts) : string.Join('\n', Ids);

    /// <summary>
    /// Returns one line of JSON with the fields of the REST response, the idempotency key, and any extra fields.
    /// </summary>
    public string ToJson(Action<Utf8JsonWriter>? writeExtraFields = null)
    {
        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            json.WriteString("name", SequenceName);
            json.WriteNumber("first", Ids.First);
            json.WriteNumber("last", Ids.Last);
            if (Ids.FormattedNumbers is { Count: > 0 } texts)
            {
                json.WriteString("text", texts[0]);
                json.WriteString("date", $"{Ids.DocumentDate:yyyy-MM-dd}");
            }

            if (Ids.FormattedNumbers.Count > 1)
            {
                json.WriteStartArray("texts");
                Ids.FormattedNumbers.ToList().ForEach(json.WriteStringValue);
                json.WriteEndArray();
            }

            if (Ids.Series is { } series)
            {
                json.WriteString("series", series);
            }

            if (Ids.KeyExpiresAt is { } expires)
            {
                json.WriteString("keyExpires", $"{expires.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fff'Z'}");
            }

            if (IdempotencyKey is not null)
            {
                json.WriteString("key", IdempotencyKey);
            }

            writeExtraFields?.Invoke(json);
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(text.ToArray());
    }
}
