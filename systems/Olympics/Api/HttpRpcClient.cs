using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Olympics.Api;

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
    public Task<JsonObject?> CallAsync(string server, string request, CancellationToken stop = default) =>
        CallAsync(server, request, mayResend: true, stop);

    /// <summary>Calls a server. Returns null if no JSON object arrives before the timeout.</summary>
    /// <param name="mayResend">Whether to send the request again if the connection closes without a response.</param>
    public async Task<JsonObject?> CallAsync(
        string server,
        string request,
        bool mayResend,
        CancellationToken stop = default
    )
    {
        using var message = new HttpRequestMessage(HttpMethod.Get, new Uri($"http://{server}/{request}"));
        if (!mayResend)
        {
            // SocketsHttpHandler resends only requests without content. It still discards a pooled connection that the
            // server has closed before it sends anything.
            message.Content = new ByteArrayContent([]);
        }

        try
        {
            return await GetResponseBodyOrNullAsync(message, stop) is { } body
                ? JsonNode.Parse(body) as JsonObject
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<string?> GetResponseBodyOrNullAsync(HttpRequestMessage message, CancellationToken stop)
    {
        try
        {
            MessageCounter.Increment();
            using var response = await _http.SendAsync(message, stop);
            MessageCounter.Increment();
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
