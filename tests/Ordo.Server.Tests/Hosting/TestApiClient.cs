using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;

namespace Ordo.Server.Tests.Hosting;

/// <summary>An HTTP response whose body has been read.</summary>
internal sealed record TestHttpResponse(HttpStatusCode Status, string BodyText, HttpResponseMessage RawResponse)
{
    public JsonNode BodyJson => JsonNode.Parse(BodyText)!;

    public string? MediaType => RawResponse.Content.Headers.ContentType?.MediaType;

    /// <summary>The <c>code</c> field of a problem details response.</summary>
    public string? ErrorCode => (string?)BodyJson["code"];

    public string? GetHeader(string name) =>
        RawResponse.Headers.TryGetValues(name, out var values) ? string.Join(",", values) : null;
}

/// <summary>Sends HTTP requests to a member and reads the complete responses.</summary>
internal sealed class TestApiClient(HttpClient client)
{
    public Uri BaseAddress => client.BaseAddress!;

    /// <summary>Creates an HTTP client that uses exactly one HTTP version.</summary>
    public static HttpClient CreateHttpClient(Uri address, Version version) =>
        new()
        {
            BaseAddress = address,
            DefaultRequestVersion = version,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };

    public Task<TestHttpResponse> GetAsync(string path) => SendAsync("GET", path);

    public Task<TestHttpResponse> PostAsync(string path, params (string Name, string Value)[] headers) =>
        SendAsync("POST", path, headers: headers);

    public Task<TestHttpResponse> PutAsync(string path, string json, params (string Name, string Value)[] headers) =>
        SendAsync("PUT", path, json, headers: headers);

    public Task<TestHttpResponse> PatchAsync(string path, string json, params (string Name, string Value)[] headers) =>
        SendAsync("PATCH", path, json, headers: headers);

    public Task<TestHttpResponse> PublishBatchAsync(string topicPath, params IEnumerable<string> texts)
    {
        var messages = new JsonArray([.. texts.Select(text => new JsonObject { ["data"] = text })]);
        return SendAsync("POST", $"{topicPath}/publish", new JsonObject { ["messages"] = messages }.ToJsonString());
    }

    public Task<TestHttpResponse> DeleteAsync(string path, params (string Name, string Value)[] headers) =>
        SendAsync("DELETE", path, headers: headers);

    public async Task<TestHttpResponse> SendAsync(
        string method,
        string path,
        string? body = null,
        string contentType = "application/json",
        params (string Name, string Value)[] headers
    )
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path)
        {
            Version = client.DefaultRequestVersion,
            VersionPolicy = client.DefaultVersionPolicy,
        };
        if (body is not null)
        {
            request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
            request.Content.Headers.ContentType =
                contentType.Length == 0 ? null : MediaTypeHeaderValue.Parse(contentType);
        }

        foreach (var (name, value) in headers)
        {
            Assert.True(request.Headers.TryAddWithoutValidation(name, value));
        }

        var response = await client.SendAsync(request, TestContext.Current.CancellationToken);
        return new TestHttpResponse(
            response.StatusCode,
            await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            response
        );
    }
}
