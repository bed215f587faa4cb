using System.Net;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

public sealed class SequenceEndpointsTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private const string InvalidBodyMessage = "The body is not a valid JSON object, or it repeats a field.";

    private readonly TestApiClient _api = member.Api;

    [Fact]
    public async Task Create_is_idempotent_and_applies_start_and_step()
    {
        var created = await _api.PutAsync("/v1/sequences/fives", """{"start":10,"step":5}""");
        Assert.Equal((HttpStatusCode.Created, 5), (created.Status, (int)created.BodyJson["lastId"]!));
        Assert.Equal(
            HttpStatusCode.OK,
            (await _api.PutAsync("/v1/sequences/fives", """{"start":10,"step":5}""")).Status
        );
        Assert.Equal(
            """{"name":"fives","first":10,"last":20,"step":5}""",
            (await _api.PostAsync("/v1/sequences/fives/next?count=3")).BodyText
        );
        Assert.Equal(
            """{"name":"fives","start":10,"step":5,"lastId":20,"keyRetention":"604800s","suspended":false,"mustBeNamed":false}""",
            (await _api.GetAsync("/v1/sequences/fives")).BodyText
        );
    }

    [Fact]
    public async Task Create_with_different_settings_names_the_difference()
    {
        await _api.PutAsync("/v1/sequences/there", """{"start":2,"step":3}""");
        var response = await _api.PutAsync("/v1/sequences/there", """{"start":2,"step":4}""");
        Assert.Equal((HttpStatusCode.Conflict, "configuration-mismatch"), (response.Status, response.ErrorCode));
        Assert.Equal(
            "The sequence 'there' exists with step 3, but the request has step 4. Use the existing settings, "
                + "which 'ordo seq get there' lists, or choose another name.",
            (string?)response.BodyJson["detail"]
        );
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"start":1,"step":1}""")]
    [InlineData("""{"start":1,"step":1,"keyRetention":"7d"}""")]
    [InlineData(" { } ")]
    [InlineData("null")]
    [InlineData("""{"start":null,"keyRetention":null,"format":null,"period":null,"periodStartIds":null}""")]
    public async Task Omitted_settings_use_their_defaults(string body)
    {
        await _api.SendAsync("PUT", "/v1/sequences/defaults", "", "text/plain");
        Assert.Equal(HttpStatusCode.OK, (await _api.PutAsync("/v1/sequences/defaults", body)).Status);
    }

    [Theory]
    [InlineData("[]")]
    [InlineData("{")]
    [InlineData("{} x")]
    [InlineData("{}{}")]
    [InlineData("""{"start":1.5}""", "Invalid start '1.5'. Use a whole number without a sign, below 2^63.")]
    [InlineData("""{"start":1e3}""", "Invalid start '1e3'. Use a whole number without a sign, below 2^63.")]
    [InlineData("""{"start":{"x":1}}""", "Invalid start '{\"x\":1}'. Use a whole number without a sign, below 2^63.")]
    [InlineData("""{"begin":1}""", "Unknown field 'begin'. Allowed fields: name, start, step,")]
    [InlineData("""{"start":1,"start":1}""")]
    [InlineData("""{"start":1,}""")]
    [InlineData("not json")]
    [InlineData("""{"s\u0074art":1,"start":1}""")]
    [InlineData("\"\\uD800\"")]
    public async Task Rejects_a_malformed_create_body(string body, string detail = InvalidBodyMessage)
    {
        var response = await _api.PutAsync("/v1/sequences/shapes", body);
        LockRequests.AssertError(400, "invalid", response);
        Assert.Contains(detail, (string?)response.BodyJson["detail"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"start":-1}""", "Invalid start '-1'. Use a whole number without a sign, below 2^63.")]
    [InlineData(
        """{"start":9223372036854775808}""",
        "Invalid start '9223372036854775808'. Use a whole number without a sign, below 2^63."
    )]
    [InlineData("""{"step":0}""", "A step must be 1 to 1000000000.")]
    [InlineData("""{"step":1000000001}""", "A step must be 1 to 1000000000.")]
    [InlineData("""{"keyRetention":"999ms"}""", "1 second to 30 days")]
    [InlineData("""{"keyRetention":"2592000001ms"}""", "1 second to 30 days")]
    public async Task Rejects_out_of_range_settings(string body, string detail)
    {
        var response = await _api.PutAsync("/v1/sequences/numbers", body);
        LockRequests.AssertError(400, "invalid", response);
        Assert.Contains(detail, (string?)response.BodyJson["detail"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"start":0}""")]
    [InlineData("""{"start":9223372036854775807}""")]
    [InlineData("""{"step":1000000000}""")]
    [InlineData("""{"keyRetention":"1s"}""")]
    [InlineData("""{"keyRetention":"30d"}""")]
    public async Task Accepts_settings_at_their_limits(string body)
    {
        Assert.Equal(
            HttpStatusCode.Created,
            (await _api.PutAsync($"/v1/sequences/edge-{Guid.NewGuid():N}", body)).Status
        );
    }

    [Fact]
    public async Task Validates_the_content_type_and_size_of_the_body()
    {
        Assert.Equal(
            HttpStatusCode.UnsupportedMediaType,
            (await _api.SendAsync("PUT", "/v1/sequences/typed", "{}", "text/plain")).Status
        );
        Assert.Equal(
            HttpStatusCode.UnsupportedMediaType,
            (await _api.SendAsync("PUT", "/v1/sequences/typed", "{}", "")).Status
        );
        Assert.Equal(
            HttpStatusCode.RequestEntityTooLarge,
            (await _api.PutAsync("/v1/sequences/typed", new string(' ', (64 * 1024) + 1))).Status
        );
        Assert.Equal(
            HttpStatusCode.Created,
            (await _api.SendAsync("PUT", "/v1/sequences/typed", "{}", "application/json; charset=utf-8")).Status
        );
    }

    [Fact]
    public async Task Deleted_sequence_starts_over_only_after_a_purge()
    {
        await _api.PostAsync("/v1/sequences/gone/next?count=5");
        var removed = await _api.DeleteAsync("/v1/sequences/gone");
        Assert.Equal((HttpStatusCode.NoContent, ""), (removed.Status, removed.BodyText));
        Assert.Equal(
            (HttpStatusCode.NotFound, "sequence-not-found"),
            (
                (await _api.GetAsync("/v1/sequences/gone")).Status,
                (await _api.DeleteAsync("/v1/sequences/gone")).ErrorCode
            )
        );
        var rejected = await _api.PostAsync("/v1/sequences/gone/next");
        Assert.Equal((HttpStatusCode.Conflict, "sequence-deleted"), (rejected.Status, rejected.ErrorCode));
        Assert.Equal(
            "The sequence 'gone' was deleted. To continue it, create it with the start 6 and its original step. "
                + "To start over, which can repeat its numbers, run 'ordo seq delete gone --purge' first.",
            (string?)rejected.BodyJson["detail"]
        );
        Assert.Equal("sequence-not-found", (await _api.PostAsync("/v1/sequences/gone/next?mustExist=true")).ErrorCode);

        Assert.Equal("sequence-deleted", (await _api.PutAsync("/v1/sequences/gone", "{}")).ErrorCode);

        Assert.Equal(HttpStatusCode.NoContent, (await _api.DeleteAsync("/v1/sequences/gone?purge=true")).Status);
        Assert.Equal(1, (long)(await _api.PostAsync("/v1/sequences/gone/next")).BodyJson["first"]!);
    }

    [Fact]
    public async Task Key_retention_can_be_updated()
    {
        await _api.PutAsync("/v1/sequences/kept", "{}");
        var updated = await _api.SendAsync("PATCH", "/v1/sequences/kept", """{"keyRetention":"30d"}""");
        Assert.Equal("2592000s", (string?)updated.BodyJson["keyRetention"]);
        Assert.Equal(updated.BodyText, (await _api.GetAsync("/v1/sequences/kept")).BodyText);
        Assert.Equal(HttpStatusCode.OK, (await _api.PutAsync("/v1/sequences/kept", "{}")).Status);
        Assert.Equal(
            "sequence-not-found",
            (await _api.SendAsync("PATCH", "/v1/sequences/nobody", """{"keyRetention":"1s"}""")).ErrorCode
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    [InlineData("null")]
    [InlineData(
        """{"keyRetention":"1s","step":1}""",
        "Unknown field 'step'. Allowed fields: name, keyRetention, format, fromPeriod,"
    )]
    [InlineData("""{"keyRetention":"0d"}""", "1 second to 30 days")]
    public async Task Rejects_an_invalid_update_body(
        string body,
        string detail = "The request changes nothing. Send keyRetention or format."
    )
    {
        var response = await _api.SendAsync("PATCH", "/v1/sequences/kept", body);
        LockRequests.AssertError(400, "invalid", response);
        Assert.Contains(detail, (string?)response.BodyJson["detail"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task List_is_in_ordinal_order_and_supports_paging()
    {
        foreach (var name in new[] { "z:b", "z:B", "z:a1", "z:a" })
        {
            await _api.PutAsync($"/v1/sequences/{name}", "{}");
        }

        Assert.Equal(["z:B", "z:a", "z:a1", "z:b"], await ListSequenceNamesAsync("?after=z:"));
        Assert.Equal(["z:B", "z:a"], await ListSequenceNamesAsync("?after=z:&limit=2"));
        Assert.Equal(["z:a1", "z:b"], await ListSequenceNamesAsync("?after=z:a&limit=2&readLevel=local"));
        Assert.Empty(await ListSequenceNamesAsync("?after=zz"));
        Assert.Equal(
            ["z:B", "z:a", "z:a1", "z:b"],
            (await ListSequenceNamesAsync("")).Where(name => name.StartsWith("z:", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task List_is_empty_without_sequences()
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        Assert.Equal("""{"sequences":[]}""", (await cluster.CreateApiClient(1).GetAsync("/v1/sequences")).BodyText);
    }

    [Theory]
    [InlineData("limit=-1", "Invalid limit '-1'. Use a whole number without a sign, below 2^31.")]
    [InlineData("after=a%20b", "Invalid after 'a b'. Use up to 200 letters, digits, '.', '_', ':' or '-'.")]
    [InlineData("readLevel=dirty", "Invalid readLevel 'dirty'. Use one of linearizable, local.")]
    [InlineData("readLevel=", "Invalid readLevel ''. Use one of linearizable, local.")]
    public async Task Rejects_an_invalid_list_query(string query, string detail)
    {
        var response = await _api.GetAsync($"/v1/sequences?{query}");
        Assert.Equal(
            (HttpStatusCode.BadRequest, "invalid", detail),
            (response.Status, response.ErrorCode, (string?)response.BodyJson["detail"])
        );
    }

    [Theory]
    [InlineData("GET", "/v1/sequences/a%20b")]
    [InlineData("PUT", "/v1/sequences/a%20b")]
    [InlineData("DELETE", "/v1/sequences/a%20b")]
    [InlineData("GET", "/v1/sequences/a%20b/keys/k")]
    public async Task Every_endpoint_rejects_an_invalid_name(string method, string path)
    {
        Assert.Equal(HttpStatusCode.BadRequest, (await _api.SendAsync(method, path)).Status);
    }

    [Fact]
    public async Task Delete_rejects_a_body_other_than_an_empty_object()
    {
        Assert.Equal(
            HttpStatusCode.UnsupportedMediaType,
            (await _api.SendAsync("DELETE", "/v1/sequences/x", "a=1", "text/plain")).Status
        );
        Assert.Equal(
            HttpStatusCode.BadRequest,
            (await _api.SendAsync("DELETE", "/v1/sequences/x", """{"count":1}""")).Status
        );
        // Many HTTP libraries send an empty JSON object when there is no body, so the server must not reject such a
        // request as malformed.
        Assert.Equal(HttpStatusCode.NotFound, (await _api.SendAsync("DELETE", "/v1/sequences/x", "{}")).Status);
    }

    private async Task<IReadOnlyList<string>> ListSequenceNamesAsync(string query) =>
        [
            .. (await _api.GetAsync($"/v1/sequences{query}")).BodyJson["sequences"]!
                .AsArray()
                .Select(sequence => (string)sequence!["name"]!),
        ];
}
