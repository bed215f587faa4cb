using System.Net;
using System.Text.RegularExpressions;
using Ordo.Server.Features;
using Ordo.Server.Http;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

/// <summary>Tests the rules that apply to every route.</summary>
public sealed partial class RestRouteTests(ListeningMemberFixture member) : IClassFixture<ListeningMemberFixture>
{
    private readonly TestApiClient _api = member.Api;

    /// <summary>A write without fields is invalid, unless its URL says everything or it changes nothing.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    [InlineData("null")]
    public async Task Empty_request_never_does_the_dangerous_thing(string body)
    {
        string[] harmless =
        [
            "Next",
            "CreateSequence",
            "CreateSession",
            "CreateTopic",
            "CreateConsumer",
            "CreateNode",
            "CreateSequentialNode",
            "UpdateTopic",
            "UpdateUser",
            "KeepAlive",
        ];
        string[] statedByUrl =
        [
            "ClosePeriod",
            "ReopenPeriod",
            "ExpireSequenceKeys",
            "ExpireTopicKeys",
            "Replay",
            "RevokeLease",
            "InitializeCluster",
            "ConfirmBackup",
            "TransferLeader",
            "PromoteMember",
            "ReplaceMember",
        ];
        await _api.PutAsync("/v1/nodes/1", "");
        var writes = RouteCatalog.All.Where(route => route is { Method: not ("GET" or "DELETE"), HasRawBody: false });

        foreach (var route in writes.ExceptBy([.. harmless, .. statedByUrl], route => route.Name))
        {
            var response = await _api.SendAsync(route.Method, GetSamplePath(route), body);
            Assert.True(response.Status == HttpStatusCode.BadRequest, $"{route.Name}: {response.BodyText}");
        }
    }

    [Theory]
    [InlineData("sequences/a/resume", """{"used":{}}""")]
    [InlineData("sequences/a/resume", """{"used":{"numbers":[]}}""")]
    [InlineData("sequences/a/resume", """{"unused":false}""")]
    [InlineData("sequences/a/resume", """{"omitted":false}""")]
    [InlineData("sequences/a/resume", """{"skip":0}""")]
    [InlineData("sequences/a/resume", """{"used":{"numbers":["1"]},"unused":true}""")]
    [InlineData("sequences/a/resume", """{"used":{"numbers":["1"],"more":true}}""")]
    [InlineData("sequences/a/resume?numbers=1&skip=5", "")]
    [InlineData("sequences/a/resume?unused=true&hasMore=true", "")]
    [InlineData("cluster/resume-new-names", """{"allSequencesCreated":false}""")]
    public async Task Request_without_one_clear_statement_is_rejected(string route, string body) =>
        Assert.Equal("invalid", (await _api.SendAsync("POST", $"/v1/{route}", body)).ErrorCode);

    [Theory]
    [InlineData("resume", """{"used":{"numbers":["41"]}}""", true)]
    [InlineData("resume", """{"used":{"numbers":["41"],"hasMore":true}}""", true)]
    [InlineData("advance", """{"afterId":41}""", true)]
    [InlineData("resume", """{"unused":true}""", false)]
    [InlineData("resume", """{"omitted":{"skip":41}}""", false)]
    public async Task Response_says_whether_an_active_sequence_changed(string route, string body, bool raises)
    {
        var path = $"/v1/sequences/{Guid.NewGuid()}";
        await _api.SendAsync("PUT", path, "{}");

        Assert.Equal(raises, (bool?)(await _api.SendAsync("POST", $"{path}/{route}", body)).BodyJson["changed"]);
        Assert.False((bool?)(await _api.SendAsync("POST", $"{path}/{route}", body)).BodyJson["changed"]);
        Assert.Equal(raises ? 41 : 0, (long?)(await _api.GetAsync(path)).BodyJson["lastId"]);
    }

    [Fact]
    public async Task Routes_reject_an_undeclared_query_parameter()
    {
        foreach (var route in RouteCatalog.All.Where(route => route.Pattern != "/v1/cluster"))
        {
            var response = await _api.SendAsync(route.Method, $"{GetSamplePath(route)}?cuont=5");
            AssertBadRequest(response, "Unknown query parameter 'cuont'.");
        }
    }

    [Fact]
    public async Task Routes_reject_a_duplicate_query_parameter()
    {
        foreach (var route in RouteCatalog.All)
        {
            var parameters = new RequestBinder(route).QueryFields;
            foreach (var (name, _) in parameters.Where(parameter => !parameter.Value.Field.IsRepeated))
            {
                var response = await _api.SendAsync(route.Method, $"{GetSamplePath(route)}?{name}=2&{name}=3");
                AssertBadRequest(response, $"The query parameter '{name}' is repeated. Send it once.");
            }
        }
    }

    [Theory]
    [InlineData("Idempotency-Key", "idempotency_key")]
    [InlineData("Ordo-Fence", "fence")]
    [InlineData("Ordo-Session-Id", "session")]
    public async Task Writes_reject_a_header_that_would_have_no_effect(string header, string field)
    {
        var writes = RouteCatalog.All.Where(route => route.IsWrite);
        foreach (var route in writes.Where(route => route.Operation.Rpc.InputType.FindFieldByName(field) is null))
        {
            var response = await _api.SendAsync(route.Method, GetSamplePath(route), headers: (header, "1"));
            AssertBadRequest(response, $"This request does not support the header {header}.");
        }
    }

    [Theory]
    [InlineData("?count=2&MustExit=true", "Unknown query parameter 'MustExit'. Allowed parameters: count, mustExist,")]
    [InlineData("?count=2&COUNT=3", "The query parameter 'COUNT' is repeated. Send it once.")]
    [InlineData("?=1", "Unknown query parameter ''.")]
    [InlineData("?%01%22", "Unknown query parameter '\u0001\"'.")]
    [InlineData("?int64=text", "Invalid int64 'text'. Use number or string.")]
    public async Task Rejected_request_has_no_effect(string query, string detail)
    {
        AssertBadRequest(await _api.PostAsync($"/v1/sequences/untouched/next{query}"), detail);
        Assert.Equal(HttpStatusCode.NotFound, (await _api.GetAsync("/v1/sequences/untouched")).Status);
    }

    [Theory]
    [InlineData("?")]
    [InlineData("?count=1")]
    [InlineData("?&count=1&")]
    [InlineData("?%63ount=1&mustExist=false")]
    public async Task Accepts_declared_query_parameters(string query)
    {
        Assert.Equal(HttpStatusCode.OK, (await _api.PostAsync($"/v1/sequences/declared/next{query}")).Status);
    }

    [Theory]
    [InlineData("/health/live?x=1")]
    [InlineData("/metrics?x=1")]
    [InlineData("/?x=1")]
    [InlineData("/v1/cluster?x=1")]
    public async Task Monitoring_endpoints_ignore_unknown_query_parameters(string path) =>
        Assert.Equal(HttpStatusCode.OK, (await _api.GetAsync(path)).Status);

    private static string GetSamplePath(RestRoute route) => ParameterRegex().Replace(route.Pattern, "1");

    private static void AssertBadRequest(TestHttpResponse response, string detail)
    {
        LockRequests.AssertError(400, "invalid", response);
        Assert.StartsWith(detail, (string?)response.BodyJson["detail"], StringComparison.Ordinal);
    }

    [GeneratedRegex("{.+?}", RegexOptions.None, matchTimeoutMilliseconds: RegexDefaults.TimeoutMs)]
    private static partial Regex ParameterRegex();
}
