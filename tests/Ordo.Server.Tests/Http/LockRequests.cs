using System.Net;
using System.Text.Json.Nodes;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

/// <summary>The steps that the tests of leases and locks share.</summary>
internal static class LockRequests
{
    public static Task<TestHttpResponse> RequestLeaseAsync(
        this TestApiClient api,
        int ttlSeconds,
        params (string, string)[] headers
    ) => api.SendAsync("POST", "/v1/leases", $$"""{"ttl":"{{ttlSeconds}}s"}""", headers: headers);

    /// <summary>Returns the ID of a new lease that outlasts the test.</summary>
    public static async Task<string> GrantLeaseAsync(this TestApiClient api, params (string, string)[] headers) =>
        AssertCreated(await api.RequestLeaseAsync(3600, headers))["id"]!.ToString();

    /// <summary>Acquires a free lock with a new lease.</summary>
    public static async Task<(string Lease, long Token)> HoldLockAsync(
        this TestApiClient api,
        string name,
        params (string, string)[] headers
    )
    {
        var lease = await api.GrantLeaseAsync(headers);
        return (lease, AssertGranted(await api.PostAsync($"/v1/locks/{name}/acquire?leaseId={lease}", headers)));
    }

    /// <summary>Starts to wait for a lock with a new lease, and returns once the lease is in the queue.</summary>
    public static async Task<(string Lease, Task<TestHttpResponse> Response)> JoinQueueAsync(
        this TestApiClient api,
        string name,
        params (string, string)[] headers
    )
    {
        var waiterCount = await api.CountWaitersAsync(name, headers);
        var lease = await api.GrantLeaseAsync(headers);
        var response = api.PostAsync($"/v1/locks/{name}/acquire?leaseId={lease}&wait=1h", headers);
        await api.WaitForWaitersAsync(name, waiterCount + 1, headers);
        return (lease, response);
    }

    public static async Task<JsonNode> GetLockAsync(
        this TestApiClient api,
        string name,
        params (string, string)[] headers
    ) => AssertOk(await api.SendAsync("GET", $"/v1/locks/{name}", headers: headers));

    public static async Task<int> CountWaitersAsync(
        this TestApiClient api,
        string name,
        params (string, string)[] headers
    ) => (int)(await api.GetLockAsync(name, headers))["waiterCount"]!;

    public static Task WaitForWaitersAsync(
        this TestApiClient api,
        string name,
        int count,
        params (string, string)[] headers
    ) =>
        Eventually.TrueAsync($"the lock '{name}' has {count} waiters", async () =>
            await api.CountWaitersAsync(name, headers) == count
        );

    public static JsonNode AssertOk(TestHttpResponse response)
    {
        Assert.True(response.Status == HttpStatusCode.OK, response.BodyText);
        return response.BodyJson;
    }

    public static JsonNode AssertCreated(TestHttpResponse response)
    {
        Assert.True(response.Status == HttpStatusCode.Created, response.BodyText);
        return response.BodyJson;
    }

    /// <summary>Returns the fencing token.</summary>
    public static long AssertGranted(TestHttpResponse response) => (long)AssertOk(response)["token"]!;

    public static void AssertNoContent(TestHttpResponse response) =>
        Assert.Equal(HttpStatusCode.NoContent, response.Status);

    public static void AssertError(int status, string code, TestHttpResponse response) =>
        Assert.Equal((status, code), ((int)response.Status, response.ErrorCode));

    /// <summary>Checks that the caller can neither renew nor end a lease, nor use it for the given lock.</summary>
    public static async Task AssertLeaseNotFoundAsync(
        this TestApiClient api,
        string lease,
        string name,
        params (string, string)[] headers
    )
    {
        TestHttpResponse[] responses =
        [
            await api.PostAsync($"/v1/leases/{lease}/keep-alive", headers),
            await api.PostAsync($"/v1/locks/{name}/acquire?leaseId={lease}", headers),
            await api.PostAsync($"/v1/locks/{name}/acquire?leaseId={lease}&wait=1h", headers),
            await api.PostAsync($"/v1/locks/{name}/release?leaseId={lease}", headers),
            await api.DeleteAsync($"/v1/leases/{lease}", headers),
        ];
        Assert.All(responses, response => AssertError(404, "lease-not-found", response));
    }
}
