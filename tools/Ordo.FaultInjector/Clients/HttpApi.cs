using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace Ordo.FaultInjector;

/// <summary>Sends each request to a random member, unless the caller names a host. It is thread-safe.</summary>
/// <param name="preferredHost">A host that gets all requests while it belongs to the cluster.</param>
internal sealed class HttpApi(Cluster cluster, User user, Host? preferredHost = null) : IApi
{
    private readonly HttpClient _client = new(CreateHandler(cluster)) { Timeout = IApi.Timeout };

    public User User { get; set; } = user;

    public static SocketsHttpHandler CreateHandler(Cluster cluster) =>
        new()
        {
            SslOptions = cluster.Certificates.CreateClientOptions(),
            ConnectTimeout = IApi.Timeout,
            KeepAlivePingDelay = IApi.Timeout,
            KeepAlivePingTimeout = IApi.Timeout,
        };

    public async Task<Reply> WriteAsync(Write write)
    {
        // Every write has a body, because HttpClient silently resends a request without one if its connection closes.
        using var request = write.Counter switch
        {
            Counter.Sequence(var name) => CreateRequest(HttpMethod.Post, $"/v1/sequences/{name}/next", new { }),
            Counter.Invoices { Date: var date } => CreateRequest(
                HttpMethod.Post,
                $"/v1/sequences/{Counter.Invoices.SequenceName}/next",
                new { date }
            ),
            Counter.Topic(var name) => CreateRequest(HttpMethod.Post, $"/v1/topics/{name}/messages", write.Data),
            Counter.Node(var path) => CreateRequest(HttpMethod.Patch, $"/v1/nodes{path}", new { data = write.Id }),
            _ => throw new NotSupportedException(),
        };
        if (write.HasKey)
        {
            request.Headers.Add("Idempotency-Key", write.Key);
        }

        if (write.Fence is { } fence)
        {
            request.Headers.Add("Ordo-Fence", $"{fence.LockName}={fence.Token}");
        }

        var reply = await SendAsync(request);
        return reply["metadata"] is { } metadata
            ? new Reply((long)metadata["version"]!, (long)metadata["modifiedPosition"]!)
            : new Reply((long)reply["first"]!);
    }

    public async Task<Reply> ReadAsync(Counter counter)
    {
        const string Preview = $"/v1/sequences/{Counter.Invoices.SequenceName}/preview";
        var value = counter switch
        {
            Counter.Sequence(var name) => (long)(await GetAsync($"/v1/sequences/{name}"))["lastId"]!,
            Counter.Invoices { Date: var date } => (long)(await GetAsync($"{Preview}?date={date:O}"))["first"]! - 1,
            Counter.Topic(var name) => (long)(await GetAsync($"/v1/topics/{name}"))["lastOffset"]!,
            Counter.Node(var path) => (long)(await GetAsync($"/v1/nodes{path}?view=metadata"))["metadata"]!["version"]!,
            _ => throw new NotSupportedException(),
        };
        return new Reply(value);
    }

    public Task<JsonNode> GetAsync(string path, Host? host = null) => SendAsync(HttpMethod.Get, path, body: null, host);

    /// <param name="body">Bytes, an object to send as JSON, or null.</param>
    /// <exception cref="ErrorResponseException">The member responded with an error.</exception>
    public async Task<JsonNode> SendAsync(HttpMethod method, string path, object? body = null, Host? host = null)
    {
        using var request = CreateRequest(method, path, body, host);
        return await SendAsync(request);
    }

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return ValueTask.CompletedTask;
    }

    private HttpRequestMessage CreateRequest(HttpMethod method, string path, object? body, Host? host = null) =>
        new(method, (host ?? cluster.PickHost(preferredHost)).ApiUrl + path)
        {
            Headers = { Authorization = new("Bearer", User.Token) },
            Content = body switch
            {
                null => null,
                byte[] bytes => new ByteArrayContent(bytes),
                _ => JsonContent.Create(body),
            },
        };

    private async Task<JsonNode> SendAsync(HttpRequestMessage request)
    {
        using var response = await _client.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        var body = text.StartsWith('{') ? JsonNode.Parse(text)! : new JsonObject();
        if (!response.IsSuccessStatusCode)
        {
            var code = (string?)body["code"] ?? $"HTTP {(int)response.StatusCode}";
            throw new ErrorResponseException(code, $"{request.RequestUri!.Host}: {body["detail"] ?? text}");
        }

        return body;
    }
}
