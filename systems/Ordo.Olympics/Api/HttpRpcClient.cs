using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ordo.Olympics.Api;

/// <summary>Sends the HTTP calls of the Olympics protocol.</summary>
/// <param name="timeoutSeconds">How long to wait for each response.</param>
internal sealed class HttpRpcClient(double timeoutSeconds = 1) : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false })
    {
        Timeout = TimeSpan.FromSeconds(timeoutSeconds),
        MaxResponseContentBufferSize = 1 << 20,
    };

    public static bool IsSuccessResponse(JsonObject? response) => $"{response?["response"]}" == "success";

    /// <summary>Calls a server. Returns null if no JSON object arrives before the timeout.</summary>
    /// <param name="request">The method name and its arguments, separated by slashes.</param>
    public async Task<JsonObject?> CallAsync(string server, string request, CancellationToken stop = default)
    {
        try
        {
            return await GetResponseBodyOrNullAsync(server, request, stop) is { } body
                ? JsonNode.Parse(body) as JsonObject
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Sends a call and ignores the response body. Returns false if no response arrives in time.</summary>
    public async Task<bool> TrySendAsync(string client, string request, CancellationToken stop) =>
        await GetResponseBodyOrNullAsync(client, request, stop) is not null;

    public void Dispose() => _http.Dispose();

    private async Task<string?> GetResponseBodyOrNullAsync(string server, string request, CancellationToken stop)
    {
        try
        {
            using var response = await _http.GetAsync(new Uri($"http://{server}/{request}"), stop);
            return await response.Content.ReadAsStringAsync(stop);
        }
        catch (Exception failure)
            when (failure is HttpRequestException or SocketException
                || (failure is OperationCanceledException && !stop.IsCancellationRequested)
            )
        {
            // HttpClient does not wrap the SocketException if the peer resets the connection right after accepting it.
            return null;
        }
    }
}
