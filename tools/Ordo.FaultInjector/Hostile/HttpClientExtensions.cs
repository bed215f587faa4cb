using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace Ordo.FaultInjector.Hostile;

/// <summary>The requests of the admin and the victim.</summary>
internal static class HttpClientExtensions
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <param name="body">Bytes, an object to send as JSON, or null.</param>
    /// <exception cref="HttpRequestException">The request failed, or the member responded with an error.</exception>
    public static async Task<string> CallAsync(this HttpClient client, string method, string url, object? body = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Parse(method), url)
        {
            Content = body switch
            {
                null => null,
                byte[] bytes => new ByteArrayContent(bytes),
                _ => JsonContent.Create(body),
            },
        };
        using var timeout = new CancellationTokenSource(Timeout);
        using var response = await client.SendAsync(request, timeout.Token);
        var text = await response.Content.ReadAsStringAsync(timeout.Token);
        return response.IsSuccessStatusCode
            ? text
            : throw new HttpRequestException($"{method} {url} failed: {text}", inner: null, response.StatusCode);
    }

    public static async Task<long> GrantLeaseAsync(this HttpClient client, int ttlSeconds)
    {
        var lease = JsonNode.Parse(await client.CallAsync("POST", "/v1/leases", new { ttl = $"{ttlSeconds}s" }))!;
        return (long)lease["id"]!;
    }

    /// <summary>Returns the metrics that have no labels.</summary>
    public static async Task<Dictionary<string, double>> GetMetricsAsync(this HttpClient client) =>
        (await client.CallAsync("GET", "/metrics"))
            .Replace("{}", "", StringComparison.Ordinal)
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Where(line => !line.AsSpan().ContainsAny('#', '{'))
            .Select(line => line.Split(' '))
            .ToDictionary(words => words[0], words => double.TryParse(words[1], out var value) ? value : double.NaN);
}
