using System.Net;
using System.Security.Cryptography;
using Ordo.Server.Access;
using Ordo.Server.Tests.Access;
using Ordo.Server.Tests.Hosting;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Http;

/// <summary>These tests use a real port, because Kestrel decodes the paths and limits the bodies.</summary>
public sealed class TreeEndpointsTests(ListeningMemberFixture member) : IClassFixture<ListeningMemberFixture>
{
    private const string Nodes = "/v1/tree/nodes";

    private readonly TestApiClient _api = member.Api;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Writes_are_conditional_on_existence_and_version()
    {
        const string Url = $"{Nodes}/color";
        AssertError(404, "node-not-found", await _api.PutAsync(Url, "red"));
        await CreateAsync("/color", "blue");
        AssertError(409, "already-exists", await _api.PostAsync(Url));

        var updated = await _api.PutAsync($"{Url}?expectVersion=0", "green");
        Assert.Equal(5, (int)updated.BodyJson["stat"]!["dataLength"]!);
        AssertError(412, "version-mismatch", await _api.PutAsync($"{Url}?expectVersion=0", "red"));
        AssertError(412, "version-mismatch", await _api.DeleteAsync($"{Url}?expectVersion=0"));
        var read = await _api.GetAsync(Url);
        Assert.Equal(("green", "1"), (read.BodyText, read.GetHeader("Ordo-Version")));
        Assert.Equal(updated.BodyText, (await _api.GetAsync("/v1/tree/stat/color")).BodyText);
        Assert.Equal("1", (await _api.SendAsync("HEAD", Url)).GetHeader("Ordo-Version"));

        Assert.Equal(HttpStatusCode.NoContent, (await _api.DeleteAsync($"{Url}?expectVersion=1")).Status);
        AssertError(404, "node-not-found", await _api.GetAsync(Url));
        AssertError(404, "node-not-found", await _api.GetAsync("/v1/tree/stat/color"));
    }

    [Fact]
    public async Task Data_is_never_served_as_a_web_page()
    {
        await _api.SendAsync("POST", $"{Nodes}/page.html", "<script>alert(1)</script>", "text/html");
        var read = await _api.SendAsync("GET", $"{Nodes}/page.html", headers: ("Accept", "text/html"));
        Assert.Equal("application/octet-stream", read.MediaType);
        Assert.Equal("nosniff", read.GetHeader("X-Content-Type-Options"));
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Binary_data_of_up_to_one_MiB_round_trips(string version)
    {
        using var handler = new SocketsHttpHandler { Expect100ContinueTimeout = Eventually.DefaultTimeout };
        using var http = new HttpClient(handler)
        {
            BaseAddress = _api.BaseAddress,
            DefaultRequestVersion = new Version(version),
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        var url = $"{Nodes}/{version}";
        var data = RandomNumberGenerator.GetBytes(TreeRules.MaxDataBytes);
        Assert.Equal(HttpStatusCode.Created, await PostAsync(data));
        Assert.Equal(data, await http.GetByteArrayAsync(url, Cancellation));

        Array.Reverse(data);
        var set = $$"""{"op":"set","path":"/{{version}}","base64":"{{Convert.ToBase64String(data)}}"}""";
        await CommitAsync(new TestApiClient(http), set);
        Assert.Equal(data, await http.GetByteArrayAsync(url, Cancellation));

        // With this header, the client receives the rejection before it sends the body.
        http.DefaultRequestHeaders.ExpectContinue = true;
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, await PostAsync([.. data, 0]));

        async Task<HttpStatusCode> PostAsync(byte[] body)
        {
            using var content = new ByteArrayContent(body);
            using var response = await http.PostAsync(url, content, Cancellation);
            return response.StatusCode;
        }
    }

    [Theory]
    [InlineData("a b+c?d#e&f;g")]
    [InlineData("Zürich 東京")]
    [InlineData("http%3A%2F%2Fhost")]
    [InlineData("100%")]
    [InlineData("\"back\\slash\"")]
    [InlineData("...")]
    public async Task Names_can_have_special_characters(string name)
    {
        var created = await CreateAsync($"/{Uri.EscapeDataString(name)}", name);
        Assert.Equal($"/{name}", (string?)created.BodyJson["path"]);
        Assert.Equal(name, (await _api.GetAsync(created.GetHeader("Location")!)).BodyText);
        Assert.Contains(name, GetChildren(await _api.GetAsync("/v1/tree/children")));
    }

    [Theory]
    [InlineData("", "/")]
    [InlineData("/", "/")]
    [InlineData("/zookeeper%2Fconfig", "/zookeeper/config")] // Generated clients encode the slashes of a parameter.
    public async Task Other_spellings_of_a_path_are_accepted(string spelling, string path) =>
        Assert.Equal(path, (string?)(await _api.GetAsync($"/v1/tree/stat{spelling}")).BodyJson["path"]);

    [Theory]
    [InlineData("//zookeeper")]
    [InlineData("/zookeeper/")]
    [InlineData("/zookeeper//config")]
    [InlineData("/a/../zookeeper")]
    [InlineData("/a/%2E%2E")]
    [InlineData("/a%0A")]
    public async Task Invalid_path_does_not_resolve_to_another_node(string path)
    {
        using var http = new HttpClient();
        var verbatim = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        var url = new Uri($"{_api.BaseAddress}v1/tree/nodes{path}", verbatim);
        using var response = await http.GetAsync(url, Cancellation);
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }

    [Fact]
    public async Task Sequential_children_are_listed_in_pages()
    {
        await CreateAsync("/queue?mode=container");
        await CreateAsync("/queue/?sequential=true");
        await CreateAsync("/queue/job-?sequential=true&mode=ttl&ttlMs=3600000");
        AssertError(409, "not-empty", await _api.DeleteAsync($"{Nodes}/queue"));

        var first = await _api.GetAsync("/v1/tree/children/queue?limit=1");
        var second = await _api.GetAsync("/v1/tree/children/queue?after=0000000000");
        Assert.Equal(["0000000000"], GetChildren(first));
        Assert.Equal(["job-0000000001"], GetChildren(second));
        Assert.Equal((true, false), ((bool)first.BodyJson["hasMore"]!, (bool)second.BodyJson["hasMore"]!));
    }

    [Fact]
    public async Task Retry_in_a_client_session_creates_one_sequential_node()
    {
        var session = (await _api.PostAsync("/v1/sessions")).BodyJson["session"]!.ToString();
        (string, string)[] headers = [("Ordo-Session", session), ("Ordo-Request", "1"), ("Ordo-Lowest-Awaited", "1")];
        var first = await _api.PostAsync($"{Nodes}/once-?sequential=true", headers);
        var retry = await _api.PostAsync($"{Nodes}/once-?sequential=true", headers);
        Assert.Equal((HttpStatusCode.Created, first.BodyText), (retry.Status, retry.BodyText));
    }

    [Fact]
    public async Task Ephemeral_node_ends_with_its_lease()
    {
        var lease = (string?)(await _api.SendAsync("POST", "/v1/leases", """{"ttlSeconds":3600}""")).BodyJson["id"];
        AssertError(400, "invalid", await _api.PostAsync($"{Nodes}/worker?lease={lease}"));
        AssertError(404, "lease-not-found", await _api.PostAsync($"{Nodes}/worker?mode=ephemeral&lease=x"));
        var created = await CreateAsync($"/worker?mode=ephemeral&lease={lease}");
        Assert.Equal(lease, (string?)created.BodyJson["stat"]!["lease"]);

        await _api.DeleteAsync($"/v1/leases/{lease}");
        AssertError(404, "node-not-found", await _api.GetAsync($"{Nodes}/worker"));
    }

    [Fact]
    public async Task Transaction_takes_effect_completely_or_not_at_all()
    {
        const string Create = """{"op":"create","path":"/atomic","data":"é"}""";
        var failed = await CommitAsync(_api, Create, """{"op":"check","path":"/atomic","expectVersion":1}""");
        AssertError(412, "version-mismatch", failed);

        var committed = await CommitAsync(_api, Create, """{"op":"check","path":"/atomic","expectVersion":0}""");
        Assert.Equal("""{"path":"/atomic"}""", committed.BodyJson["results"]![1]!.ToJsonString());
        Assert.Equal("é", (await _api.GetAsync($"{Nodes}/atomic")).BodyText);
    }

    [Theory]
    [InlineData("", "empty")]
    [InlineData("null", "an array of objects")]
    [InlineData("""{"op":"move","path":"/a"}""", "Invalid op 'move'")]
    [InlineData("""{"op":"delete"}""", "'path' is missing")]
    [InlineData("""{"op":"delete","path":"/a","version":1}""", "Unknown field 'version'")]
    [InlineData("""{"op":"delete","path":"/a","expectVersion":4294967295}""", "Invalid expectVersion")]
    [InlineData("""{"op":"check","path":"/a","data":"x"}""", "'data' does not apply")]
    [InlineData("""{"op":"set","path":"/a","base64":"?"}""", "Invalid base64")]
    [InlineData("""{"op":"set","path":"/a","base64":"","data":""}""", "only one")]
    [InlineData("""{"op":"create","path":"/a","mode":"1"}""", "Invalid mode")]
    public async Task Invalid_operation_is_rejected(string operation, string detail)
    {
        var response = await CommitAsync(_api, operation);
        AssertError(400, "invalid", response);
        Assert.Contains(detail, (string?)response.BodyJson["detail"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Changes_continue_from_the_position_of_a_read()
    {
        const string Url = "/v1/tree/changes/watched";
        Assert.True((bool)(await _api.GetAsync(Url)).BodyJson["missed"]!);
        var start = (await _api.GetAsync($"{Nodes}/watched")).GetHeader("Ordo-Position");
        var poll = _api.GetAsync($"{Url}?after={start}&wait=1m");
        Assert.Empty(GetChanges(await member.Clock.RunUntilAsync(_api.GetAsync($"{Url}?after={start}&wait=50ms"))));
        await CreateAsync("/watched");
        Assert.Equal(["created /watched"], GetChanges(await poll));

        await CreateAsync("/watched/a");
        await _api.PutAsync($"{Nodes}/watched", "new");
        await _api.DeleteAsync($"{Nodes}/watched/a");
        var next = $"{Url}?after={(await poll).BodyJson["position"]}";
        Assert.Equal(["changed /watched"], GetChanges(await _api.GetAsync(next)));
        Assert.Equal(
            ["created /watched/a", "changed /watched", "deleted /watched/a"],
            GetChanges(await _api.GetAsync($"{next}&recursive=true"))
        );
    }

    [Fact]
    public async Task Every_route_requires_a_permission_on_the_path()
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        var api = cluster.CreateApiClient(1);
        var admin = await TestUsers.CreateUserAndGetAuthHeaderAsync(api, "boss", "admin");
        var hash = Convert.ToHexString(Authenticator.HashToken("token-of-app"));
        var grant = $$"""{"tokenSha256":"{{hash}}","write":["/app"],"read":["/büro"]}""";
        Assert.Equal("/büro", (string?)(await api.PutAsync("/v1/access/app", grant, admin)).BodyJson["read"]![0]);
        await api.PostAsync($"{Nodes}/apple", admin);
        await api.PostAsync($"{Nodes}/büro", admin);

        string[] reads = ["GET nodes", "GET stat", "GET children", "GET changes"];
        string[] routes = ["POST nodes", .. reads, "PUT nodes", "DELETE nodes"];
        Assert.Equal(routes, await GetAllowedRoutesAsync("/app"));
        Assert.Equal(reads, await GetAllowedRoutesAsync("/büro"));
        Assert.Empty(await GetAllowedRoutesAsync("/apple"));
        Assert.Empty(await GetAllowedRoutesAsync("/missing"));
        const string Transaction = """{"operations":[{"op":"create","path":"/app"},{"op":"delete","path":"/apple"}]}""";
        AssertError(403, "node-access-denied", await SendAsUserAsync("POST", "transactions", Transaction));

        Task<TestHttpResponse> SendAsUserAsync(string method, string url, string? body = null) =>
            api.SendAsync(method, $"/v1/tree/{url}", body, headers: ("Authorization", "Bearer token-of-app"));

        async Task<List<string>> GetAllowedRoutesAsync(string path)
        {
            var allowed = new List<string>();
            foreach (var route in routes)
            {
                var words = route.Split(' ');
                var response = await SendAsUserAsync(words[0], words[1] + path);
                if (response.RawResponse.IsSuccessStatusCode)
                {
                    allowed.Add(route);
                }
                else
                {
                    AssertError(403, "node-access-denied", response);
                }
            }

            return allowed;
        }
    }

    private static Task<TestHttpResponse> CommitAsync(TestApiClient api, params string[] operations) =>
        api.SendAsync("POST", "/v1/tree/transactions", $$"""{"operations":[{{string.Join(',', operations)}}]}""");

    private static IEnumerable<string> GetChildren(TestHttpResponse response) =>
        response.BodyJson["children"]!.AsArray().GetValues<string>();

    private static IEnumerable<string> GetChanges(TestHttpResponse response) =>
        response.BodyJson["changes"]!.AsArray().Select(change => $"{change!["kind"]} {change["path"]}");

    private static void AssertError(int status, string code, TestHttpResponse response) =>
        Assert.Equal((status, code), ((int)response.Status, response.ErrorCode));

    private async Task<TestHttpResponse> CreateAsync(string pathAndQuery, string? data = null)
    {
        // This is the content type that curl sends by default.
        var response = await _api.SendAsync("POST", Nodes + pathAndQuery, data, "application/x-www-form-urlencoded");
        Assert.True(response.Status == HttpStatusCode.Created, response.BodyText);
        return response;
    }
}
