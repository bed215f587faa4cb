using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace Ordo.TestKit;

/// <summary>A response from the REST API.</summary>
public sealed record MemberHttpResponse(HttpStatusCode StatusCode, string Body)
{
    /// <summary>The body as JSON.</summary>
    public JsonElement BodyJson => JsonDocument.Parse(Body).RootElement;

    /// <summary>The error code, or null if the request succeeded.</summary>
    public string? ErrorCode =>
        StatusCode < HttpStatusCode.BadRequest ? null : BodyJson.GetProperty("code").GetString();

    /// <summary>The first issued ID. Throws if the request failed.</summary>
    public long FirstIssuedId =>
        StatusCode == HttpStatusCode.OK
            ? long.Parse(BodyJson.GetProperty("first").ToString(), CultureInfo.InvariantCulture)
            : throw new InvalidOperationException($"{(int)StatusCode} {Body}");

    /// <summary>
    /// Whether the cluster was unavailable or the outcome is unknown. Retry with the same idempotency key.
    /// </summary>
    public bool IsRetryable => StatusCode is HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout;
}

/// <summary>A client for one member's REST API, with its own connection pool.</summary>
public sealed class MemberHttpClient(int id, string address) : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = new Uri($"http://{address}/"),
        Timeout = TimeSpan.FromSeconds(15),
    };

    public int MemberId { get; } = id;

    /// <summary>The API address as <c>host:port</c>.</summary>
    public string ApiAddress { get; } = address;

    public int ApiPort => _http.BaseAddress!.Port;

    public int ZooKeeperPort => ApiPort + 1;

    public int PeerPort => ApiPort + 2;

    /// <summary>Sends a bearer token with all later requests.</summary>
    public void UseToken(string token) => _http.DefaultRequestHeaders.Authorization = new("Bearer", token);

    /// <summary>Sends a request. Returns null if the connection fails or the request times out.</summary>
    public Task<MemberHttpResponse?> TrySendAsync(
        HttpMethod method,
        string path,
        params (string Name, string Value)[] headers
    ) => TrySendAsync(method, path, content: null, headers);

    /// <summary>Sends a request with a body. Returns null if the connection fails or the request times out.</summary>
    public async Task<MemberHttpResponse?> TrySendAsync(
        HttpMethod method,
        string path,
        HttpContent? content,
        params (string Name, string Value)[] headers
    )
    {
        using var request = new HttpRequestMessage(method, path) { Content = content };
        foreach (var (name, value) in headers)
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        try
        {
            using var response = await _http.SendAsync(request);
            return new MemberHttpResponse(response.StatusCode, await response.Content.ReadAsStringAsync());
        }
        catch (Exception failure)
            when (failure is HttpRequestException or IOException or OperationCanceledException or SocketException)
        {
            // HttpClient throws an unwrapped SocketException if a connection is reset right after it is established.
            return null;
        }
    }

    /// <summary>Sends a request. Throws if there is no response.</summary>
    public async Task<MemberHttpResponse> SendAsync(
        HttpMethod method,
        string path,
        params (string Name, string Value)[] headers
    ) =>
        await TrySendAsync(method, path, headers)
        ?? throw new InvalidOperationException($"Member {MemberId} did not answer {method} {path}.");

    /// <summary>Requests IDs. Returns null if there is no response.</summary>
    public Task<MemberHttpResponse?> TryNextIdsAsync(string sequence, string? idempotencyKey = null, int count = 1) =>
        TrySendAsync(
            HttpMethod.Post,
            $"v1/sequences/{sequence}/next?count={count}",
            idempotencyKey is null ? [] : [("Idempotency-Key", idempotencyKey)]
        );

    /// <summary>Requests IDs. Throws if there is no response.</summary>
    public async Task<MemberHttpResponse> NextIdsAsync(string sequence, string? idempotencyKey = null, int count = 1) =>
        await TryNextIdsAsync(sequence, idempotencyKey, count)
        ?? throw new InvalidOperationException($"Member {MemberId} did not answer.");

    /// <summary>Returns whether the member's readiness check succeeds.</summary>
    public async Task<bool> IsReadyAsync() =>
        await TrySendAsync(HttpMethod.Get, "health/ready") is { StatusCode: HttpStatusCode.OK };

    /// <summary>Waits until a member reports that it is the leader, and returns its ID.</summary>
    public static async Task<int> WaitForLeaderIdAsync(IReadOnlyList<MemberHttpClient> members)
    {
        MemberHttpClient? leader = null;
        await Eventually.TrueAsync("a leader is elected", async () =>
        {
            var isLeader = await Task.WhenAll(members.Select(member => member.IsLeaderAsync()));
            leader = members.Zip(isLeader).FirstOrDefault(member => member.Second).First;
            return leader is not null;
        });
        return leader!.MemberId;
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private async Task<bool> IsLeaderAsync() =>
        await TrySendAsync(HttpMethod.Get, "v1/cluster") is { StatusCode: HttpStatusCode.OK } response
        && response.BodyJson.GetProperty("leader") is { ValueKind: JsonValueKind.Number } leader
        && leader.GetInt32() == MemberId;
}
