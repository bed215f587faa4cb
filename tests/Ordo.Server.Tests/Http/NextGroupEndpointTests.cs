using System.Text.Json.Nodes;
using Ordo.Server.Tests.Hosting;
using static Ordo.Server.Tests.Access.TestUsers;
using static Ordo.Server.Tests.Http.LockRequests;

namespace Ordo.Server.Tests.Http;

/// <summary>Each request of a group has the result that it would have on its own.</summary>
public sealed class NextGroupEndpointTests : IAsyncLifetime
{
    private const string SequencePath = "/v1/sequences/a";
    private const string Register = """{"format":"{yyyy}-{id}","period":"year"}""";

    private readonly SingleMemberFixture _member = new();

    private TestApiClient Api => _member.Api;

    public ValueTask InitializeAsync() => _member.InitializeAsync();

    public ValueTask DisposeAsync() => _member.DisposeAsync();

    /// <param name="settings">The settings of the sequence, or null if it does not exist.</param>
    [Theory]
    [InlineData(null, "{},{},{}", "1 2 3")]
    [InlineData(null, """{"mustExist":true},{},{"mustExist":true}""", "sequence-not-found 1 2")]
    [InlineData(null, """{"mustExist":true},{"series":"x"}""", "sequence-not-found invalid")]
    [InlineData(null, """{"series":"x"},{"reference":"x"}""", "invalid invalid")]
    [InlineData("""{"step":5}""", """{"count":1},{"series":"x"},{}""", "1 invalid 6")]
    [InlineData("""{"start":9223372036854775807}""", "{},{}", "9223372036854775807 exhausted")]
    [InlineData(
        "{}",
        """{"idempotencyKey":"k"},{"idempotencyKey":"a b"},{"idempotencyKey":"l"},{"idempotencyKey":"k"}""",
        "1 invalid 2 1"
    )]
    [InlineData(Register, "{},{}", "format-mismatch format-mismatch")]
    [InlineData(
        Register,
        """{"date":"2026-01-01"},{"date":"2026-01-01","reference":"x"},{"date":"x"},{"date":"2027-01-01"}""",
        "1 2 invalid 1"
    )]
    [InlineData(
        Register,
        """{"date":"2026-01-01","idempotencyKey":"k"},{"date":"2027-01-01","idempotencyKey":"k"}""",
        "1 key-reused"
    )]
    public async Task Results_equal_those_of_separate_requests(string? settings, string requests, string summary)
    {
        await using var other = new SingleMemberFixture();
        await other.InitializeAsync();
        if (settings is not null)
        {
            AssertCreated(await Api.PutAsync(SequencePath, settings));
            AssertCreated(await other.Api.PutAsync(SequencePath, settings));
        }

        var results = GetResults(await SendGroupAsync(requests));

        Assert.Equal(summary, Summarize(results));
        foreach (var (request, result) in JsonNode.Parse($"[{requests}]")!.AsArray().Zip(results))
        {
            var alone = await other.Api.SendAsync("POST", $"{SequencePath}/next", request!.ToJsonString());
            Assert.Equal(FormatWithoutTime(alone.BodyJson), FormatWithoutTime(result!["next"] ?? result["problem"]!));
        }
    }

    [Theory]
    [InlineData("", """9007199254740991 "9007199254740992" """)]
    [InlineData("?int64=number", "9007199254740991 9007199254740992")]
    [InlineData("?int64=string", """ "9007199254740991" "9007199254740992" """)]
    public async Task Large_IDs_have_the_requested_form(string query, string ids)
    {
        AssertCreated(await Api.PutAsync(SequencePath, """{"start":9007199254740991}"""));

        var results = GetResults(
            await Api.SendAsync("POST", $"{SequencePath}/next-group{query}", """{"requests":[{},{}]}""")
        );

        Assert.Equal(ids.Trim(), string.Join(' ', results.Select(result => result!["next"]!["first"]!.ToJsonString())));
    }

    [Fact]
    public async Task Largest_group_fits_although_its_text_is_escaped()
    {
        AssertCreated(await Api.PutAsync(SequencePath, Register));
        var requests = Enumerable
            .Range(100, 64)
            .Select(index => new JsonObject
            {
                ["date"] = "2026-01-01",
                ["idempotencyKey"] = $"{index}{new string('<', 197)}",
                ["reference"] = new string('<', 100),
            });

        var response = await SendGroupAsync(string.Join(',', requests.Select(request => request.ToJsonString())));

        Assert.Equal(string.Join(' ', Enumerable.Range(1, 64)), Summarize(GetResults(response)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    [InlineData("""{},{"count":2}""")]
    [InlineData("""{},{"idempotencyKey":"k"}""")]
    [InlineData("""{},{"date":"2026-01-01"}""")]
    [InlineData("""{"name":"b"},{"name":"b"}""")]
    [InlineData("""{},{"fence":{"lockName":"job","token":1}}""")]
    [InlineData("""{},{"session":{"sessionId":1,"requestNumber":1,"lowestPending":1}}""")]
    [InlineData("""{"idempotencyKey":"k"},{"idempotencyKey":""}""")]
    public async Task Malformed_group_has_no_effect(string requests)
    {
        AssertError(400, "invalid", await SendGroupAsync(requests));
        Assert.Empty(AssertOk(await Api.GetAsync("/v1/sequences"))["sequences"]!.AsArray());
    }

    [Fact]
    public async Task Rejects_more_than_64_requests() =>
        AssertError(400, "invalid", await SendGroupAsync(string.Join(',', Enumerable.Repeat("{}", 65))));

    [Theory]
    [InlineData("{},{}", "1 2", 2)]
    [InlineData("""{},{"series":"x"}""", "1 invalid", 1)]
    public async Task Retry_in_a_session_gets_the_same_results(string requests, string summary, long lastId)
    {
        var session = $"{AssertCreated(await Api.PostAsync("/v1/sessions"))["id"]}";
        var body = $$"""
            {"requests":[{{requests}}],"session":{"sessionId":{{session}},"requestNumber":1,"lowestPending":1} }
            """;

        var first = await Api.SendAsync("POST", $"{SequencePath}/next-group", body);
        var retry = await SendGroupAsync(requests, GetSessionHeaders(session));

        Assert.Equal(summary, Summarize(GetResults(first)));
        Assert.Equal(first.BodyText, retry.BodyText);
        Assert.Equal(lastId, (long?)AssertOk(await Api.GetAsync(SequencePath))["lastId"]);
    }

    [Theory]
    [InlineData("{},{}")]
    [InlineData("""{},{"series":"x"}""")]
    public async Task Lost_session_fails_the_whole_group(string requests) =>
        AssertError(409, "session-not-found", await SendGroupAsync(requests, GetSessionHeaders("12345")));

    [Fact]
    public async Task Group_needs_the_write_permission_on_its_sequence()
    {
        var admin = await CreateUserAndGetAuthHeaderAsync(Api, "root", "admin");
        var app = await CreateUserAndGetAuthHeaderAsync(Api, "app", "write", admin);
        Assert.Equal("1 2", Summarize(GetResults(await SendGroupAsync("{},{}", app))));

        AssertOk(await Api.PatchAsync("/v1/users/app", """{"permissions":{"write":["b"]}}""", admin));

        AssertError(403, "forbidden", await SendGroupAsync("{},{}", app));
    }

    private static (string, string)[] GetSessionHeaders(string session) =>
        [("Ordo-Session-Id", session), ("Ordo-Request-Number", "1"), ("Ordo-Lowest-Pending", "1")];

    private static JsonArray GetResults(TestHttpResponse response) => AssertOk(response)["results"]!.AsArray();

    private static string Summarize(JsonArray results) =>
        string.Join(' ', results.Select(result => $"{result!["next"]?["last"] ?? result["problem"]!["code"]}"));

    /// <summary>Keeps only whether there is a time, because each member has its own clock.</summary>
    private static string FormatWithoutTime(JsonNode result) =>
        $"{result.AsObject().Remove("keyRetentionEndsAt")} {result.ToJsonString()}";

    private Task<TestHttpResponse> SendGroupAsync(string requests, params (string, string)[] headers) =>
        Api.SendAsync("POST", $"{SequencePath}/next-group", $$"""{"requests":[{{requests}}]}""", headers: headers);
}
