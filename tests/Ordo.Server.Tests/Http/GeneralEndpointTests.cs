using System.Net;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

public sealed class GeneralEndpointTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private readonly TestApiClient _api = member.Api;

    [Fact]
    public async Task Cluster_endpoint_returns_the_leader_term_and_members()
    {
        await _api.PostAsync("/v1/sequences/shown/next");
        var cluster = (await _api.GetAsync("/v1/cluster")).BodyJson;
        Assert.Equal(1, (int)cluster["leader"]!);
        Assert.True((long)cluster["term"]! > 0);
        var clusterMember = Assert.Single(cluster["members"]!.AsArray())!;
        Assert.Equal(Primitives.ProductVersion.InformationalVersion, (string?)clusterMember["version"]);
        Assert.Equal((long)cluster["term"]!, (long)clusterMember["term"]!);
        clusterMember.AsObject().Remove("version");
        clusterMember.AsObject().Remove("term");
        Assert.Equal(
            """{"id":1,"role":"leader","voter":true,"address":"127.0.0.1:7410","lag":0,"learner":false}""",
            SerializeWithoutProperty(clusterMember, "appliedIndex")
        );
        Assert.True((long)clusterMember["appliedIndex"]! > 0);
    }

    [Fact]
    [Kind(TestKind.RealTime)]
    public async Task Cluster_endpoint_returns_the_time_that_a_flush_takes()
    {
        await using var cluster = new TestCluster(1)
        {
            ConfigureOptions = options => options with { Clock = TimeProvider.System },
        };
        await cluster.StartMemberAsync(1);
        var status = await cluster.CreateApiClient(1).GetAsync("/v1/cluster");
        Assert.Matches(@"^\d+\.\d+s$", (string?)status.BodyJson["members"]![0]!["flushTime"]);
    }

    [Theory]
    [InlineData("/health/live", """{"status":"live"}""")]
    [InlineData("/health/ready", """{"status":"ready"}""")]
    public async Task Health_endpoints_report_live_and_ready(string path, string expectedBody)
    {
        await _api.PostAsync("/v1/sequences/healthy/next");
        var response = await _api.GetAsync(path);
        Assert.Equal((HttpStatusCode.OK, expectedBody), (response.Status, response.BodyText));
    }

    [Theory]
    [InlineData("GET", "/nope")]
    [InlineData("POST", "/v1/sequences//next")]
    [InlineData("GET", "/v1/sequences/a/b/c")]
    [InlineData("GET", "/v2/cluster")]
    public async Task Unknown_path_returns_404_with_problem_details(string method, string path)
    {
        var response = await _api.SendAsync(method, path);
        Assert.Equal(
            (HttpStatusCode.NotFound, "application/problem+json", "invalid"),
            (response.Status, response.MediaType, response.ErrorCode)
        );
    }

    [Theory]
    [InlineData("GET", "/v1/sequences/a/next", "POST")]
    [InlineData("HEAD", "/v1/sequences/a/next", "POST")]
    [InlineData("POST", "/v1/cluster", "GET, HEAD")]
    [InlineData("POST", "/v1/sequences/a", "DELETE, GET, HEAD, PATCH, PUT")]
    public async Task Unsupported_method_returns_405_with_the_allowed_methods(
        string method,
        string path,
        string allowed
    )
    {
        var response = await _api.SendAsync(method, path);
        Assert.Equal(
            (HttpStatusCode.MethodNotAllowed, "application/problem+json", "invalid"),
            (response.Status, response.MediaType, response.ErrorCode)
        );
        Assert.Equal(
            allowed,
            string.Join(", ", response.RawResponse.Content.Headers.Allow.Order(StringComparer.Ordinal))
        );
        Assert.StartsWith(
            $"{path} does not support {method}. Use ",
            (string?)response.BodyJson["detail"],
            StringComparison.Ordinal
        );
    }

    private static string SerializeWithoutProperty(System.Text.Json.Nodes.JsonNode node, string propertyName)
    {
        var copy = node.DeepClone().AsObject();
        copy.Remove(propertyName);
        return copy.ToJsonString();
    }
}
