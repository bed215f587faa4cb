using System.Net;
using Grpc.Net.Client;
using Microsoft.Extensions.Configuration;
using Ordo.Protocol.V1;
using Ordo.Server.Embedded;
using Ordo.Server.Options;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Access;

/// <summary>The server rejects cross-origin browser requests and accepts legitimate ones.</summary>
public sealed class BrowserGuardTests(BrowserGuardTests.AllowlistedMemberFixture member)
    : IClassFixture<BrowserGuardTests.AllowlistedMemberFixture>
{
    private const string AdminToken = "the-token-of-the-first-admin";
    private const string AllowedOrigin = "https://app.example";
    private const string BrowserUserAgentHeader =
        "User-Agent: Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101 Firefox/140.0";

    private readonly TestApiClient _api = member.Api;

    [Theory]
    [InlineData("Origin: http://evil.example")]
    [InlineData("Origin: null")]
    [InlineData("Origin: http://127.0.0.1:1")]
    [InlineData("Origin: https://app.example.evil.example")]
    [InlineData("Origin: http://app.example")]
    [InlineData("Sec-Fetch-Site: cross-site")]
    [InlineData("Sec-Fetch-Site: same-site")]
    [InlineData("Host: ordo.example|Origin: https://ordo.example|Sec-Fetch-Site: cross-site")]
    [InlineData("Referer: http://evil.example/")]
    [InlineData(BrowserUserAgentHeader)]
    public async Task A_cross_origin_write_is_rejected_and_has_no_effect(string headers)
    {
        var sequence = $"/v1/sequences/{Guid.NewGuid()}";

        var response = await SendWithHeadersAsync("POST", $"{sequence}/next", headers);

        Assert.Equal((HttpStatusCode.Forbidden, "forbidden"), (response.Status, response.ErrorCode));
        Assert.Contains("http:allowedOrigins", response.BodyText, StringComparison.Ordinal);
        Assert.Null(response.GetHeader("Access-Control-Allow-Origin"));
        Assert.Equal(HttpStatusCode.NotFound, (await _api.GetAsync(sequence)).Status);
    }

    [Theory]
    [InlineData("evil.example:7410")]
    [InlineData("localhost.evil.example")]
    [InlineData("127.0.0.1.evil.example")]
    [InlineData("evillocalhost")]
    [InlineData("evilinternal.example")]
    [InlineData("sub.ordo.example")]
    public async Task An_unknown_host_is_rejected_even_for_its_own_origin(string host)
    {
        foreach (var path in new[] { "/", "/metrics", "/v1/cluster/backup" })
        {
            var response = await SendWithHeadersAsync("GET", path, $"Host: {host}|Sec-Fetch-Site: same-origin");
            Assert.Equal((HttpStatusCode.Forbidden, "forbidden"), (response.Status, response.ErrorCode));
            Assert.Contains("http:allowedHosts", response.BodyText, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_content_type_of_gRPC_does_not_bypass_the_host_check()
    {
        var response = await _api.SendAsync(
            "POST",
            "/v1/topics/disguised/messages",
            "forged",
            "application/grpc",
            ("Host", "evil.example")
        );
        Assert.Equal(HttpStatusCode.Forbidden, response.Status);
    }

    [Theory]
    [InlineData("Host: localhost:1")]
    [InlineData("Host: LocalHost.")]
    [InlineData("Host: ordo.localhost")]
    [InlineData("Host: 10.1.2.3")]
    [InlineData("Host: [::1]")]
    [InlineData("Host: [fd00::1]:7410")]
    [InlineData("Host: ordo.example:443")]
    [InlineData("Host: a.b.internal.example")]
    [InlineData("Host: ordo.example|Origin: https://ordo.example")]
    [InlineData("Host: [::1]:7410|Origin: http://[::1]:7410")]
    [InlineData("Origin: https://proxy.example|Sec-Fetch-Site: same-origin")] // The proxy has rewritten Host.
    [InlineData("User-Agent: Mozilla/5.0 (Windows NT 10.0) PowerShell/7.4")]
    [InlineData("User-Agent: node|Sec-Fetch-Mode: cors")]
    public async Task Other_clients_and_same_origin_pages_may_write(string headers) =>
        Assert.Equal(HttpStatusCode.OK, (await SendWithHeadersAsync("POST", "/v1/sequences/a/next", headers)).Status);

    [Theory]
    [InlineData("/", "Sec-Fetch-Site: cross-site|Sec-Fetch-Mode: navigate")]
    [InlineData("/", "Sec-Fetch-Site: same-site|Sec-Fetch-Mode: navigate")]
    [InlineData("/v1/cluster", "Sec-Fetch-Site: none")]
    [InlineData("/v1/cluster", "Host: 10.1.2.3|" + BrowserUserAgentHeader)]
    public async Task Allows_links_to_pages_and_direct_navigation(string path, string headers) =>
        Assert.Equal(HttpStatusCode.OK, (await SendWithHeadersAsync("GET", path, headers)).Status);

    [Fact]
    public async Task A_gRPC_client_may_use_any_host_name()
    {
        using var http = new HttpClient { DefaultRequestHeaders = { Host = "any.example" } };
        using var channel = GrpcChannel.ForAddress(_api.BaseAddress, new GrpcChannelOptions { HttpClient = http });

        var reply = await new SequenceService.SequenceServiceClient(channel).NextAsync(
            new NextRequest { Name = "grpc" },
            cancellationToken: TestContext.Current.CancellationToken
        );

        Assert.Equal(1, reply.First);
    }

    [Fact]
    public async Task Allowed_origin_passes_preflight_without_a_token_and_can_read_errors()
    {
        await using var cluster = new TestCluster(1, adminToken: AdminToken)
        {
            ConfigureOptions = options => options with { AllowedOrigins = [AllowedOrigin] },
        };
        await cluster.StartMemberAsync(1);
        var api = cluster.CreateApiClient(1);
        const string path = "/v1/sequences/a/next";
        (string, string)[] preflight =
        [
            ("Access-Control-Request-Method", "POST"),
            ("Access-Control-Request-Headers", "authorization"),
        ];

        var allowed = await api.SendAsync("OPTIONS", path, headers: [("Origin", AllowedOrigin), .. preflight]);
        var foreign = await api.SendAsync("OPTIONS", path, headers: [("Origin", "https://evil.example"), .. preflight]);
        var anonymous = await api.PostAsync(path, ("Origin", AllowedOrigin));

        Assert.Equal((HttpStatusCode.NoContent, AllowedOrigin), GetCorsResult(allowed));
        Assert.Equal("authorization", allowed.GetHeader("Access-Control-Allow-Headers"));
        Assert.Equal((HttpStatusCode.Forbidden, null), GetCorsResult(foreign));
        Assert.Equal((HttpStatusCode.Unauthorized, AllowedOrigin), GetCorsResult(anonymous));

        static (HttpStatusCode, string?) GetCorsResult(TestHttpResponse response) =>
            (response.Status, response.GetHeader("Access-Control-Allow-Origin"));
    }

    [Theory]
    [InlineData("http:allowedHosts", "ordo.example:7410")]
    [InlineData("http:allowedHosts", "http://ordo.example")]
    [InlineData("http:allowedHosts", "*example.com")]
    [InlineData("http:allowedOrigins", "null")]
    [InlineData("http:allowedOrigins", "app.example")]
    [InlineData("http:allowedOrigins", "https://app.example/")]
    [InlineData("http:allowedOrigins", "https://app.example:443")]
    public void Rejects_unsafe_or_unmatchable_allowed_hosts_and_origins(string key, string value)
    {
        var section = new ConfigurationBuilder().AddInMemoryCollection([new(key, value)]).Build();
        var error = Assert.Throws<ConfigurationException>(() => EmbeddedOptionsLoader.Read(section));
        Assert.Contains($"{key} is '{value}'", error.Message, StringComparison.Ordinal);
    }

    /// <summary>Sends a request with headers that are written as "Name: value|Name: value".</summary>
    private Task<TestHttpResponse> SendWithHeadersAsync(string method, string path, string headers)
    {
        var pairs = headers.Split('|').Select(header => header.Split(": ", 2)).Select(parts => (parts[0], parts[1]));
        return _api.SendAsync(method, path, headers: [.. pairs]);
    }

    /// <summary>A member without users that listens on a real port.</summary>
    public sealed class AllowlistedMemberFixture : IAsyncLifetime
    {
        private readonly TestCluster _cluster = new(1)
        {
            ConfigureOptions = options =>
                options with
                {
                    AllowedHosts = ["ordo.example", "*.internal.example"],
                    AllowedOrigins = [AllowedOrigin],
                },
        };

        internal TestApiClient Api { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            await _cluster.StartMemberAsync(1);
            Api = _cluster.CreateApiClient(1);
        }

        public ValueTask DisposeAsync() => _cluster.DisposeAsync();
    }
}
