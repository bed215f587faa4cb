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
        Assert.Matches(
            """^{"name":"fives","start":10,"step":5,"lastId":20,"keyRetention":"604800s","suspended":false,"mustBeNamed":false,"lastUsedAt":"[-0-9]+T..:00:00(.000)?Z"}$""",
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
    [InlineData("""{"start":-1}""", "Invalid start '-1'. Use a whole number without a sign, below 2^63.")]
    [InlineData(
        """{"start":9223372036854775808}""",
        "Invalid start '9223372036854775808'. Use a whole number without a sign, below 2^63."
    )]
    [InlineData("""{"step":0}""", "A step must be 1 to 1000000000.")]
    [InlineData("""{"step":1000000001}""", "A step must be 1 to 1000000000.")]
    [InlineData("""{"keyRetention":"999ms"}""", "1 second to 30 days")]
    [InlineData("""{"keyRetention":"2592000001ms"}""", "1 second to 30 days")]
    public async Task Rejects_an_invalid_create_body(string body, string detail = InvalidBodyMessage)
    {
        var response = await _api.PutAsync("/v1/sequences/numbers", body);
        LockRequests.AssertError(400, "invalid", response);
        Assert.Contains(detail, (string?)response.BodyJson["detail"], StringComparison.Ordinal);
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
            "The sequence 'gone' was deleted. To continue it, create it with the start 6 and its original step.",
            (string?)rejected.BodyJson["detail"]
        );
        Assert.Equal("sequence-not-found", (await _api.PostAsync("/v1/sequences/gone/next?mustExist=true")).ErrorCode);

        Assert.Equal("sequence-deleted", (await _api.PutAsync("/v1/sequences/gone", "{}")).ErrorCode);

        Assert.Equal(HttpStatusCode.NoContent, (await _api.DeleteAsync("/v1/sequences/gone?purge=true")).Status);
        Assert.Equal(1, (long)(await _api.PostAsync("/v1/sequences/gone/next")).BodyJson["first"]!);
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
}
