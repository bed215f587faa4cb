using System.Net;
using System.Text.RegularExpressions;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

public sealed partial class TopicEndpointsTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private readonly TestApiClient _api = member.Api;

    [Fact]
    public async Task Create_is_idempotent_and_applies_the_retention()
    {
        var created = await _api.PutAsync("/v1/topics/news", """{"maxMessages":3,"maxAgeMs":60000}""");
        Assert.Equal((HttpStatusCode.Created, "/v1/topics/news"), (created.Status, created.GetHeader("Location")));
        Assert.Equal(
            """{"name":"news","id":N,"first":1,"last":0,"bytes":0,"limits":{"maxMessages":3,"maxBytes":0,"maxAgeMs":60000,"onlyCovered":false},"checkpoint":0,"consumerCount":0}""",
            TopicIdRegex().Replace(created.BodyText, "\"id\":N")
        );
        var retry = await _api.PutAsync("/v1/topics/news", """{"maxMessages":3,"maxAgeMs":60000}""");
        Assert.Equal((HttpStatusCode.OK, created.BodyText), (retry.Status, retry.BodyText));
        Assert.Equal(created.BodyText, (await _api.GetAsync("/v1/topics/news")).BodyText);
        Assert.Equal("configuration-mismatch", (await _api.PutAsync("/v1/topics/news", "{}")).ErrorCode);
    }

    [Fact]
    public async Task Update_changes_only_the_specified_retention_settings()
    {
        await _api.PutAsync("/v1/topics/changed", """{"maxMessages":3,"maxBytes":5000}""");
        var updated = await _api.SendAsync("PATCH", "/v1/topics/changed", """{"maxMessages":1}""");
        Assert.Equal(
            (HttpStatusCode.OK, """{"maxMessages":1,"maxBytes":5000,"maxAgeMs":0,"onlyCovered":false}"""),
            (updated.Status, updated.BodyJson["limits"]!.ToJsonString())
        );
        Assert.Equal("topic-not-found", (await _api.SendAsync("PATCH", "/v1/topics/nobody", "{}")).ErrorCode);
    }

    [Theory]
    [InlineData(
        "[]",
        "The body is not a valid JSON object. Send an object with the fields "
            + "maxMessages, maxBytes, maxAgeMs, onlyCovered."
    )]
    [InlineData(
        """{"maxMessages":"3"}""",
        "Invalid maxMessages '\"3\"'. Use a whole number from 0 to 9223372036854775807."
    )]
    [InlineData(
        """{"maxAge":3}""",
        "Unknown field 'maxAge'. Allowed fields: maxMessages, maxBytes, maxAgeMs, onlyCovered."
    )]
    [InlineData(
        """{"maxMessages":-3}""",
        "Invalid maxMessages '-3'. Use a whole number from 0 to 9223372036854775807."
    )]
    public async Task Rejects_invalid_retention_settings(string body, string detail)
    {
        var response = await _api.PutAsync("/v1/topics/wrong", body);
        Assert.Equal("invalid", response.ErrorCode);
        Assert.Equal((HttpStatusCode.BadRequest, detail), (response.Status, (string?)response.BodyJson["detail"]));
    }

    [Fact]
    public async Task Removed_topic_is_not_found()
    {
        await _api.PutAsync("/v1/topics/gone", "{}");
        Assert.Equal(HttpStatusCode.NoContent, (await _api.DeleteAsync("/v1/topics/gone")).Status);
        Assert.Equal("topic-not-found", (await _api.DeleteAsync("/v1/topics/gone")).ErrorCode);
        Assert.Equal("topic-not-found", (await _api.GetAsync("/v1/topics/gone")).ErrorCode);
    }

    [Fact]
    public async Task List_is_in_ordinal_order_and_supports_paging()
    {
        foreach (var name in new[] { "z:b", "z:B", "z:a" })
        {
            await _api.PutAsync($"/v1/topics/{name}", "{}");
        }

        Assert.Equal(["z:B", "z:a", "z:b"], await ListTopicNamesAsync("?after=z:"));
        Assert.Equal(["z:a"], await ListTopicNamesAsync("?after=z:B&limit=1&read=local"));
        var rejected = await _api.GetAsync("/v1/topics?after=a%20b");
        Assert.Equal("invalid", rejected.ErrorCode);
        Assert.Equal(
            "Invalid after 'a b'. A topic name must be 1 to 200 characters out of A-Z a-z 0-9 . _ : -",
            (string?)rejected.BodyJson["detail"]
        );
    }

    [Theory]
    [InlineData("GET", "/v1/topics/a%20b")]
    [InlineData("PUT", "/v1/topics/a%20b")]
    [InlineData("PATCH", "/v1/topics/a%20b")]
    [InlineData("DELETE", "/v1/topics/a%20b")]
    [InlineData("DELETE", "/v1/topics/a%20b/consumers/r")]
    [InlineData("DELETE", "/v1/topics/a/consumers/r%20r")]
    [InlineData("PUT", "/v1/topics/a/consumers/r%20r")]
    [InlineData("GET", "/v1/topics/a%20b/messages")]
    [InlineData("POST", "/v1/topics/a%20b/messages")]
    [InlineData("POST", "/v1/topics/a%20b/messages/1/skip")]
    [InlineData("POST", "/v1/topics/a/messages/x/skip")]
    [InlineData("POST", "/v1/topics/a/messages/0/skip")]
    [InlineData("GET", "/v1/topics/a%20b/checkpoint")]
    [InlineData("PUT", "/v1/topics/a%20b/checkpoint?offset=1")]
    [InlineData("PUT", "/v1/topics/a/checkpoint")]
    public async Task Every_endpoint_rejects_invalid_names_and_offsets(string method, string path) =>
        Assert.Equal(HttpStatusCode.BadRequest, (await _api.SendAsync(method, path)).Status);

    private async Task<IReadOnlyList<string>> ListTopicNamesAsync(string query) =>
        [
            .. (await _api.GetAsync($"/v1/topics{query}")).BodyJson["topics"]!
                .AsArray()
                .Select(topic => (string)topic!["name"]!),
        ];

    [GeneratedRegex("\"id\":[0-9]+", RegexOptions.None, matchTimeoutMilliseconds: RegexDefaults.TimeoutMs)]
    private static partial Regex TopicIdRegex();
}
