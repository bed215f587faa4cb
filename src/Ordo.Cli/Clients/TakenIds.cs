using System.Text;
using System.Text.Json;
using Ordo.Cli.Api;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Clients;

/// <summary>Ids that a verb took, as it prints them.</summary>
/// <param name="Key">The key that gives them again; null without one.</param>
internal sealed record TakenIds(string Sequence, IdRange Ids, string? Key)
{
    public static IdRange Read(JsonElement answer, int count)
    {
        try
        {
            var (first, last) = (answer.GetProperty("first").GetInt64(), answer.GetProperty("last").GetInt64());
            return new IdRange(first, last, count > 1 ? (last - first) / (count - 1) : 1)
            {
                KeyExpires = answer.GetProperty("keyExpires").GetDateTimeOffset(),
                Date = answer.TryGetProperty("date", out var date) ? DateOnly.FromDateTime(date.GetDateTime()) : null,
                Texts =
                    answer.TryGetProperty("texts", out var texts)
                        ? [.. texts.EnumerateArray().Select(text => text.GetString()!)]
                    : answer.TryGetProperty("text", out var text) ? [text.GetString()!]
                    : [],
            };
        }
        catch (Exception other) when (other is KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new CommandException(ApiClient.NoMember);
        }
    }

    public string Lines() => Ids.Texts is { Count: > 0 } texts ? string.Join('\n', texts) : string.Join('\n', Ids);

    /// <summary>One JSON object, in one line: what the HTTP API answers, the key, and what else is added.</summary>
    public string Json(Action<Utf8JsonWriter>? more = null)
    {
        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            json.WriteString("name", Sequence);
            json.WriteNumber("first", Ids.First);
            json.WriteNumber("last", Ids.Last);
            if (Ids.Texts is { Count: > 0 } texts)
            {
                json.WriteString("text", texts[0]);
                json.WriteString("date", $"{Ids.Date:yyyy-MM-dd}");
            }

            if (Ids.Texts.Count > 1)
            {
                json.WriteStartArray("texts");
                Ids.Texts.ToList().ForEach(json.WriteStringValue);
                json.WriteEndArray();
            }

            if (Ids.KeyExpires is { } expires)
            {
                json.WriteString("keyExpires", $"{expires.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fff'Z'}");
            }

            if (Key is not null)
            {
                json.WriteString("key", Key);
            }

            more?.Invoke(json);
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(text.ToArray());
    }
}
