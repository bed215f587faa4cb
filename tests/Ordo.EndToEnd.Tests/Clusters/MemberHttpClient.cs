using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace Ordo.EndToEnd.Tests.Clusters;

/// <summary>An answer of the REST face.</summary>
internal sealed record MemberHttpResponse(HttpStatusCode StatusCode, string Body)
{
    /// <summary>The body as JSON.</summary>
    public JsonElement BodyJson => JsonDocument.Parse(Body).RootElement;

    /// <summary>The first id, of an answer that must be a success.</summary>
    public long FirstIssuedId =>
        StatusCode == HttpStatusCode.OK
            ? BodyJson.GetProperty("first").GetInt64()
            : throw new InvalidOperationException($"{(int)StatusCode} {Body}");

    /// <summary>
    /// Whether the request was not done, or nobody knows whether it was: it is to be sent again with the same key.
    /// </summary>
    public bool IsRetryable => StatusCode is HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout;
}

/// <summary>One member's REST face, over connections of its own.</summary>
internal sealed class MemberHttpClient(int id, string address) : IDisposable
{
    private readonly HttpClient _http = new(
        new SocketsHttpHandler { UseProxy = false, ConnectTimeout = TimeSpan.FromSeconds(2) }
    )
    {
        BaseAddress = new Uri($"http://{address}/"),
        Timeout = TimeSpan.FromSeconds(15),
    };

    /// <summary>The member's number.</summary>
    public int MemberId { get; } = id;

    /// <summary>Its host and API port.</summary>
    public string ApiAddress { get; } = address;

    /// <summary>Its API port.</summary>
    public int ApiPort => _http.BaseAddress!.Port;

    /// <summary>Its peer port.</summary>
    public int PeerPort => ApiPort + 2;

    /// <summary>Sends a request; null when the connection could not be made or broke.</summary>
    public async Task<MemberHttpResponse?> TrySendAsync(
        HttpMethod method,
        string path,
        params (string Name, string Value)[] headers
    )
    {
        using var request = new HttpRequestMessage(method, path);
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
            // The bare SocketException comes from HttpClient when a connection is reset right after it was made.
            return null;
        }
    }

    /// <summary>Sends a request that must be answered.</summary>
    public async Task<MemberHttpResponse> SendAsync(
        HttpMethod method,
        string path,
        params (string Name, string Value)[] headers
    ) =>
        await TrySendAsync(method, path, headers)
        ?? throw new InvalidOperationException($"Member {MemberId} did not answer {method} {path}.");

    /// <summary>Asks for the next ids.</summary>
    public Task<MemberHttpResponse?> TryNextIdsAsync(string sequence, string? idempotencyKey = null, int count = 1) =>
        TrySendAsync(
            HttpMethod.Post,
            $"v1/sequences/{sequence}/next?count={count}",
            idempotencyKey is null ? [] : [("Idempotency-Key", idempotencyKey)]
        );

    /// <summary>Asks for the next ids, and must get an answer.</summary>
    public async Task<MemberHttpResponse> NextIdsAsync(string sequence, string? idempotencyKey = null, int count = 1) =>
        await TryNextIdsAsync(sequence, idempotencyKey, count)
        ?? throw new InvalidOperationException($"Member {MemberId} did not answer.");

    /// <summary>
    /// Whether it says that it is ready: it knows a leader and has caught up with what was committed.
    /// </summary>
    public async Task<bool> IsReadyAsync() =>
        await TrySendAsync(HttpMethod.Get, "health/ready") is { StatusCode: HttpStatusCode.OK };

    /// <summary>The number of the leader, as soon as one of the members says so of itself.</summary>
    public static async Task<int> WaitForLeaderIdAsync(IReadOnlyList<MemberHttpClient> members)
    {
        MemberHttpClient? leader = null;
        await Eventually.TrueAsync("a leader", async () =>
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
