using System.Text;
using System.Text.Json;
using Ordo.Cli.Api;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Clients;

/// <summary>Ids that a verb took, as it prints them.</summary>
/// <param name="IdempotencyKey">The key that gives them again; null without one.</param>
internal sealed record IssuedIds(string SequenceName, IdRange Ids, string? IdempotencyKey)
{
    public static IdRange ParseIdRangeFromResponse(JsonElement response, int count)
    {
        try
        {
            var (first, last) = (response.GetProperty("first").GetInt64(), response.GetProperty("last").GetInt64());
            return new IdRange(first, last, count > 1 ? (last - first) / (count - 1) : 1)
            {
                KeyExpiresAt = response.GetProperty("keyExpires").GetDateTimeOffset(),
                DocumentDate = response.TryGetProperty("date", out var date)
                    ? DateOnly.FromDateTime(date.GetDateTime())
                    : null,
                FormattedNumbers =
                    response.TryGetProperty("texts", out var texts)
                        ? [.. texts.EnumerateArray().Select(text => text.GetString()!)]
                    : response.TryGetProperty("text", out var text) ? [text.GetString()!]
                    : [],
            };
        }
        catch (Exception exception)
            when (exception is KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new CommandException(ApiClient.InvalidResponseMessage);
        }
    }

    public string ToText() =>
        Ids.FormattedNumbers is { Count: > 0 } texts ? string.Join('\n', texts) : string.Join('\n', Ids);

    /// <summary>One JSON object, in one line: what the HTTP API answers, the key, and what else is added.</summary>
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
