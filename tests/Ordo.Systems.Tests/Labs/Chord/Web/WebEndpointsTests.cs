using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using Ordo.Systems.Labs.Chord.Web;

namespace Ordo.Systems.Tests.Labs.Chord.Web;

/// <summary>Tests the HTTP endpoints over a loopback connection.</summary>
public sealed partial class WebEndpointsTests : IAsyncLifetime
{
    /// <summary>
    /// The regular expression timeout in milliseconds. It is long enough that only a runaway match reaches it.
    /// </summary>
    private const int RegexTimeoutMs = 60_000;

    private readonly FakeRingInspector _ringInspector = new(5, 24, 26, 2, 16, 31, 25);
    private readonly TestClock _timeProvider = new();
    private readonly HttpClient _httpClient = new();
    private WebHostHarness _webHost = null!;

    public async ValueTask InitializeAsync()
    {
        _webHost = await WebHostHarness.StartAsync(_ringInspector, _timeProvider);
        _httpClient.BaseAddress = _webHost.BaseUrl;
    }

    public async ValueTask DisposeAsync()
    {
        _httpClient.Dispose();
        await _webHost.DisposeAsync();
    }

    [Fact]
    public async Task Serves_every_referenced_asset_and_uses_no_external_URLs()
    {
        var pending = new Queue<string>(["/"]);
        var visited = new HashSet<string>(StringComparer.Ordinal) { "/" };
        while (pending.TryDequeue(out var path))
        {
            using var response = await _httpClient.GetAsync(
                new Uri(path, UriKind.Relative),
                TestContext.Current.CancellationToken
            );
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            Assert.StartsWith(
                "default-src 'none'; script-src 'self'",
                response.Headers.GetValues("Content-Security-Policy").Single(),
                StringComparison.Ordinal
            );
            var text = (await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken)).Replace(
                "http://www.w3.org/2000/svg",
                "",
                StringComparison.Ordinal
            );
            Assert.DoesNotContain("://", text, StringComparison.Ordinal);
            foreach (
                var referencedPath in AssetReferenceRegex()
                    .Matches(text)
                    .Select(match => $"/{match.Groups["path"].Value}")
                    .Where(referencedPath => referencedPath != "/api/ring" && visited.Add(referencedPath))
            )
            {
                pending.Enqueue(referencedPath);
            }
        }

        var files = Directory
            .GetFiles(GetWebAssetsDirectory())
            .Select(Path.GetFileName)
            .Where(file => file != "ring.html")
            .Select(file => $"/{file}");
        Assert.Equal(
            [.. files.Order(StringComparer.Ordinal)],
            visited.Where(path => path != "/").Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task Matching_ETag_returns_not_modified()
    {
        using var first = await GetAsync("/main.js");
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri("/main.js", UriKind.Relative));
        request.Headers.IfNoneMatch.Add(first.Headers.ETag!);
        using var second = await _httpClient.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.NotModified, second.StatusCode);
    }

    [Fact]
    public async Task Ring_node_and_lookup_endpoints_return_camel_case_JSON()
    {
        _ringInspector.SaveKey("\"<b>🦊", "a text");
        Assert.Equal(6, (await GetJsonAsync("/api/ring")).GetProperty("nodes").GetArrayLength());
        var node = await GetJsonAsync($"/api/node/{_ringInspector.FormatNodeIdAsHex(24).ToUpperInvariant()}");
        Assert.Equal(
            ("24", _ringInspector.FormatNodeIdAsHex(16), 0.5),
            (
                node.GetProperty("label").GetString(),
                node.GetProperty("predecessor").GetString(),
                node.GetProperty("rangeStartFraction").GetDouble()
            )
        );
        var lookup = await GetJsonAsync($"/api/lookup?key={Uri.EscapeDataString("\"<b>🦊")}");
        Assert.Equal(
            ("\"<b>🦊", true, "a text"),
            (
                lookup.GetProperty("key").GetString(),
                lookup.GetProperty("found").GetBoolean(),
                lookup.GetProperty("text").GetString()
            )
        );
        Assert.Equal("1", (await GetJsonAsync("/api/lookup?key=")).GetProperty("keyId").GetString());
    }

    [Theory]
    [InlineData("/api/node/24", 400, "A node ID must have 40 hexadecimal digits")]
    [InlineData("/api/node/zz00000000000000000000000000000000000000", 400, "A node ID must have 40 hexadecimal digits")]
    [InlineData("/api/node/0100000000000000000000000000000000000000", 404, "No node in the ring has that ID")]
    [InlineData("/api/lookup", 400, "Specify exactly one key")]
    [InlineData("/api/lookup?key=a&key=b", 400, "Specify exactly one key")]
    [InlineData("/api/nodes", 404, "Unknown endpoint. Use /api/ring")]
    public async Task Invalid_request_returns_problem_details(string path, int status, string detail)
    {
        using var response = await GetAsync(path);
        Assert.Equal(
            (status, "application/problem+json"),
            ((int)response.StatusCode, response.Content.Headers.ContentType?.MediaType)
        );
        Assert.StartsWith(
            detail,
            (await ReadJsonAsync(response)).GetProperty("detail").GetString(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Lookup_accepts_the_longest_key_and_rejects_one_more_byte()
    {
        var longest = string.Concat(Enumerable.Repeat("é", WebEndpoints.MaxKeyBytes / 2));
        Assert.Equal(
            longest,
            (await GetJsonAsync($"/api/lookup?key={Uri.EscapeDataString(longest)}")).GetProperty("key").GetString()
        );
        using var response = await GetAsync($"/api/lookup?key={Uri.EscapeDataString(longest)}x");
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Equal(
            "The key must have at most 65536 bytes in UTF-8.",
            (await ReadJsonAsync(response)).GetProperty("detail").GetString()
        );
    }

    [Fact]
    public async Task Concurrent_requests_share_one_ring_query()
    {
        await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => GetJsonAsync("/api/ring")));
        Assert.Equal(1, _ringInspector.GetRingCallCount);
        _ringInspector.AddNode(9, "127.0.0.1:20009");
        _timeProvider.Advance(TimeSpan.FromSeconds(0.5));
        Assert.Equal(7, (await GetJsonAsync("/api/ring")).GetProperty("nodes").GetArrayLength());
    }

    private static string GetWebAssetsDirectory() => Path.Combine(Repository.Root, "systems/Labs/Chord/Web/Pages");

    private async Task<JsonElement> GetJsonAsync(string path)
    {
        using var response = await GetAsync(path);
        Assert.Equal(
            (HttpStatusCode.OK, "application/json"),
            (response.StatusCode, response.Content.Headers.ContentType?.MediaType)
        );
        return await ReadJsonAsync(response);
    }

    private Task<HttpResponseMessage> GetAsync(string path) =>
        _httpClient.GetAsync(new Uri(path, UriKind.Relative), TestContext.Current.CancellationToken);

    private static async Task<JsonElement> ReadJsonAsync(HttpResponseMessage response)
    {
        using var document = JsonDocument.Parse(
            await response.Content.ReadAsStreamAsync(TestContext.Current.CancellationToken)
        );
        return document.RootElement.Clone();
    }

    [GeneratedRegex(
        """(?:(?:href|src)="|from '\./)(?<path>[^"']+)["']""",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: RegexTimeoutMs
    )]
    private static partial Regex AssetReferenceRegex();
}
