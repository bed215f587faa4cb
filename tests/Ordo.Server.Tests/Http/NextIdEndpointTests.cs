using System.Net;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

public sealed class NextIdEndpointTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private const string IdempotencyKeyHeaderName = "Idempotency-Key";
    private const string AllowedFields =
        "Allowed fields: name, count, mustExist, idempotencyKey, date, series, fence, session, reference.";
    private const string InvalidBodyMessage =
        $"The body is not a valid JSON object, or it repeats a field. {AllowedFields}";

    private readonly TestApiClient _api = member.Api;

    [Fact]
    public async Task Returns_consecutive_IDs_with_only_name_first_and_last()
    {
        Assert.Equal(
            """{"name":"plain","first":1,"last":1}""",
            (await _api.PostAsync("/v1/sequences/plain/next")).BodyText
        );
        Assert.Equal(
            """{"name":"plain","first":2,"last":6}""",
            (await _api.PostAsync("/v1/sequences/plain/next?count=5")).BodyText
        );
        var third = await _api.PostAsync("/v1/sequences/plain/next");
        Assert.Equal("""{"name":"plain","first":7,"last":7}""", third.BodyText);
        Assert.Equal((HttpStatusCode.OK, "application/json"), (third.Status, third.MediaType));
        Assert.Equal(third.BodyText.Length, third.RawResponse.Content.Headers.ContentLength);
    }

    [Theory]
    [InlineData("?count=1", 1)]
    [InlineData("?count=100000", 100_000)]
    [InlineData("?count=2&mustExist=false", 2)]
    public async Task Accepts_the_minimum_and_maximum_count(string query, long last)
    {
        var response = await _api.PostAsync($"/v1/sequences/limits{last}/next{query}");
        Assert.Equal((HttpStatusCode.OK, last), (response.Status, (long)response.BodyJson["last"]!));
    }

    [Theory]
    [InlineData("4294967297")]
    [InlineData("-1")]
    [InlineData("abc")]
    [InlineData("")]
    [InlineData("1.5")]
    [InlineData("99999999999999999999")]
    public async Task Rejects_an_invalid_count(string count)
    {
        var response = await _api.PostAsync($"/v1/sequences/counted/next?count={count}");
        AssertProblemDetails(
            response,
            HttpStatusCode.BadRequest,
            "invalid",
            $"Invalid count '{count}'. Use a whole number without a sign, below 2^31."
        );
    }

    [Fact]
    public async Task Rejects_a_flag_that_is_not_true_or_false()
    {
        AssertProblemDetails(
            await _api.PostAsync("/v1/sequences/unsure/next?mustExist=maybe"),
            HttpStatusCode.BadRequest,
            "invalid",
            "Invalid mustExist 'maybe'. Use true or false."
        );
    }

    [Fact]
    public async Task Truncates_long_values_echoed_in_an_error()
    {
        var response = await _api.PostAsync($"/v1/sequences/counted/next?count={new string('1', 1000)}");
        AssertProblemDetails(
            response,
            HttpStatusCode.BadRequest,
            "invalid",
            $"Invalid count '{new string('1', 60)}…'. Use a whole number without a sign, below 2^31."
        );
    }

    [Theory]
    [InlineData(1)]
    [InlineData(200)]
    public async Task Accepts_names_of_minimum_and_maximum_length(int length)
    {
        var name = new string('n', length);
        Assert.Equal(name, (string?)(await _api.PostAsync($"/v1/sequences/{name}/next")).BodyJson["name"]);
    }

    [Fact]
    public async Task Accepts_every_allowed_character_in_a_name()
    {
        const string Name = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._:-";
        Assert.Equal(Name, (string?)(await _api.PostAsync($"/v1/sequences/{Name}/next")).BodyJson["name"]);
    }

    [Theory]
    [InlineData("a%20b")]
    [InlineData("a%2Fb")]
    [InlineData("%C3%A4")]
    [InlineData("a+b")]
    public async Task Rejects_a_name_with_invalid_characters(string name)
    {
        var response = await _api.PostAsync($"/v1/sequences/{name}/next");
        AssertProblemDetails(
            response,
            HttpStatusCode.BadRequest,
            "invalid",
            "A sequence name must be 1 to 200 characters out of A-Z a-z 0-9 . _ : -"
        );
    }

    [Fact]
    public async Task Rejects_a_name_longer_than_200_characters()
    {
        Assert.Equal(
            HttpStatusCode.BadRequest,
            (await _api.PostAsync($"/v1/sequences/{new string('n', 201)}/next")).Status
        );
    }

    [Fact]
    public async Task Does_not_create_the_sequence_if_it_must_exist()
    {
        AssertProblemDetails(
            await _api.PostAsync("/v1/sequences/nobody/next?mustExist=true"),
            HttpStatusCode.NotFound,
            "sequence-not-found",
            "There is no sequence 'nobody'."
        );
        Assert.Equal(HttpStatusCode.NotFound, (await _api.GetAsync("/v1/sequences/nobody")).Status);
    }

    [Fact]
    public async Task Returns_exhausted_when_too_few_IDs_remain()
    {
        Assert.Equal(
            HttpStatusCode.Created,
            (await _api.PutAsync("/v1/sequences/last", """{"start":9223372036854775806}""")).Status
        );
        AssertProblemDetails(
            await _api.PostAsync("/v1/sequences/last/next?count=3"),
            HttpStatusCode.Conflict,
            "exhausted",
            "The sequence 'last' cannot issue 3 IDs without exceeding 9223372036854775807."
        );
        Assert.Equal(
            """{"name":"last","first":9223372036854775806,"last":9223372036854775807}""",
            (await _api.PostAsync("/v1/sequences/last/next?count=2")).BodyText
        );
        var response = await _api.PostAsync("/v1/sequences/last/next");
        AssertProblemDetails(
            response,
            HttpStatusCode.Conflict,
            "exhausted",
            "The sequence 'last' cannot issue 1 ID without exceeding 9223372036854775807."
        );
    }

    [Fact]
    public async Task Retry_with_the_same_key_returns_the_same_IDs_marked_as_replayed()
    {
        var first = await _api.PostAsync("/v1/sequences/keyed/next?count=3", (IdempotencyKeyHeaderName, "order-17"));
        var retry = await _api.PostAsync("/v1/sequences/keyed/next?count=3", (IdempotencyKeyHeaderName, "order-17"));
        Assert.False((bool?)first.BodyJson["replayed"]);
        Assert.Equal(MarkAsReplayed(first), retry.BodyText);
        Assert.Equal(4, (long)(await _api.PostAsync("/v1/sequences/keyed/next")).BodyJson["first"]!);
    }

    [Fact]
    public async Task Response_includes_the_expiry_of_the_idempotency_key()
    {
        await _api.PutAsync("/v1/sequences/short", """{"keyRetention":"1m"}""");
        var response = await _api.PostAsync("/v1/sequences/short/next", (IdempotencyKeyHeaderName, "k"));
        var expires = DateTimeOffset.Parse((string)response.BodyJson["keyExpiresAt"]!);
        Assert.Equal(member.Clock.GetUtcNow().AddMinutes(1), expires);
        Assert.Matches(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$", (string?)response.BodyJson["keyExpiresAt"]);
    }

    [Theory]
    [InlineData("?count=2")]
    [InlineData("?mustExist=true")]
    public async Task Rejects_an_idempotency_key_reused_for_a_different_request(string query)
    {
        await _api.PostAsync("/v1/sequences/reused/next", (IdempotencyKeyHeaderName, "k"));
        var response = await _api.PostAsync($"/v1/sequences/reused/next{query}", (IdempotencyKeyHeaderName, "k"));
        AssertProblemDetails(
            response,
            HttpStatusCode.UnprocessableEntity,
            "key-reused",
            "This idempotency key was used for another request. To retry the earlier request, send it unchanged. "
                + "For a new request, use a new key."
        );
    }

    [Fact]
    public async Task Idempotency_keys_are_scoped_to_their_sequence()
    {
        Assert.Equal(
            1,
            (long)
                (await _api.PostAsync("/v1/sequences/scope-a/next", (IdempotencyKeyHeaderName, "k"))).BodyJson["last"]!
        );
        Assert.Equal(
            2,
            (long)
                (await _api.PostAsync("/v1/sequences/scope-b/next?count=2", (IdempotencyKeyHeaderName, "k"))).BodyJson[
                    "last"
                ]!
        );
    }

    [Theory]
    [InlineData("!")]
    [InlineData("~")]
    [InlineData("a,b/c?d%20")]
    public async Task Accepts_visible_ASCII_characters_in_an_idempotency_key(string key)
    {
        Assert.Equal(
            HttpStatusCode.OK,
            (await _api.PostAsync("/v1/sequences/visible/next", (IdempotencyKeyHeaderName, key))).Status
        );
    }

    [Fact]
    public async Task Rejects_an_idempotency_key_over_200_characters_or_with_a_space()
    {
        Assert.Equal(
            HttpStatusCode.OK,
            (await _api.PostAsync("/v1/sequences/length/next", (IdempotencyKeyHeaderName, new string('k', 200)))).Status
        );
        var response = await _api.PostAsync(
            "/v1/sequences/length/next",
            (IdempotencyKeyHeaderName, new string('k', 201))
        );
        AssertProblemDetails(
            response,
            HttpStatusCode.BadRequest,
            "invalid",
            "An idempotency key must be 1 to 200 visible ASCII characters (! to ~, no space)."
        );
        Assert.Equal(
            HttpStatusCode.BadRequest,
            (await _api.PostAsync("/v1/sequences/length/next", (IdempotencyKeyHeaderName, "a b"))).Status
        );
    }

    [Fact]
    public async Task Rejects_duplicate_idempotency_key_headers()
    {
        var response = await _api.PostAsync(
            "/v1/sequences/twice/next",
            (IdempotencyKeyHeaderName, "a"),
            (IdempotencyKeyHeaderName, "b")
        );
        AssertProblemDetails(
            response,
            HttpStatusCode.BadRequest,
            "invalid",
            "The header 'Idempotency-Key' is repeated. Send it once."
        );
    }

    [Theory]
    [InlineData("text/plain")]
    [InlineData("application/json")]
    [InlineData("")]
    public async Task Accepts_an_empty_body_of_any_content_type(string contentType)
    {
        Assert.Equal(
            HttpStatusCode.OK,
            (await _api.SendAsync("POST", "/v1/sequences/empty/next", "", contentType)).Status
        );
    }

    [Theory]
    [InlineData("text/plain")]
    [InlineData("application/xml")]
    [InlineData("")]
    public async Task Rejects_a_body_with_a_non_JSON_content_type(string contentType)
    {
        var response = await _api.SendAsync("POST", "/v1/sequences/bodies/next", "{}", contentType);
        AssertProblemDetails(
            response,
            HttpStatusCode.UnsupportedMediaType,
            "invalid",
            "This request takes JSON. Send it with Content-Type application/json."
        );
    }

    [Fact]
    public async Task Accepts_a_JSON_object_sent_with_the_form_content_type()
    {
        Assert.Equal(
            3,
            (int)
                (
                    await _api.SendAsync(
                        "POST",
                        "/v1/sequences/curl/next",
                        """{"count":3}""",
                        "application/x-www-form-urlencoded"
                    )
                ).BodyJson["last"]!
        );
        Assert.Equal(
            HttpStatusCode.UnsupportedMediaType,
            (
                await _api.SendAsync("POST", "/v1/sequences/curl/next", "count=3", "application/x-www-form-urlencoded")
            ).Status
        );
    }

    [Fact]
    public async Task Body_fields_are_equivalent_to_query_parameters_and_headers()
    {
        Assert.Equal(
            """{"name":"said","first":1,"last":1}""",
            (await _api.SendAsync("POST", "/v1/sequences/said/next", "{}")).BodyText
        );
        Assert.Equal(
            """{"name":"said","first":2,"last":4}""",
            (await _api.SendAsync("POST", "/v1/sequences/said/next", """{"count":3,"idempotencyKey":null}""")).BodyText
        );
        var first = await _api.SendAsync(
            "POST",
            "/v1/sequences/said/next",
            """{"count":3,"mustExist":false,"idempotencyKey":"order-17"}"""
        );
        Assert.StartsWith(
            """{"name":"said","first":5,"last":7,"keyExpiresAt":""",
            first.BodyText,
            StringComparison.Ordinal
        );
        Assert.Equal(
            MarkAsReplayed(first),
            (await _api.PostAsync("/v1/sequences/said/next?count=3", (IdempotencyKeyHeaderName, "order-17"))).BodyText
        );
        Assert.Equal(
            MarkAsReplayed(first),
            (
                await _api.SendAsync(
                    "POST",
                    "/v1/sequences/said/next?count=3",
                    """{"count":3,"idempotencyKey":"order-17"}""",
                    headers: (IdempotencyKeyHeaderName, "order-17")
                )
            ).BodyText
        );
        Assert.Equal(
            "sequence-not-found",
            (await _api.SendAsync("POST", "/v1/sequences/unsaid/next", """{"mustExist":true}""")).ErrorCode
        );
    }

    [Theory]
    [InlineData("""{"count":0}""", "A count must be 1 to 100000.")]
    [InlineData("""{"count":100001}""", "A count must be 1 to 100000.")]
    [InlineData("""{"count":1e2}""", "Invalid count '1e2'. Use a whole number without a sign, below 2^31.")]
    [InlineData("""{"idempotencyKey":""}""", "Invalid idempotencyKey ''. Use a string that is not empty.")]
    [InlineData("""{"count":3}""", "The request has different values for 'count'. Send it once.", "?count=2")]
    [InlineData(
        """{"mustExist":true}""",
        "The request has different values for 'mustExist'. Send it once.",
        "?mustExist=false"
    )]
    [InlineData(
        """{"mustExist":false}""",
        "The request has different values for 'mustExist'. Send it once.",
        "?mustExist=true"
    )]
    [InlineData(
        """{"idempotencyKey":"a"}""",
        "The request has different values for 'idempotencyKey'. Send it once.",
        "",
        "b"
    )]
    [InlineData("""{"count":[3]}""", "Invalid count '[3]'. Use a whole number without a sign, below 2^31.")]
    [InlineData("""{"count":3,"count":3}""", InvalidBodyMessage)]
    [InlineData("""{"number":3}""", $"Unknown field 'number'. {AllowedFields}")]
    [InlineData("""{"idempotencyKey":"\ud800"}""", InvalidBodyMessage)]
    [InlineData("3", InvalidBodyMessage)]
    [InlineData("{", InvalidBodyMessage)]
    public async Task Rejects_an_invalid_or_conflicting_body(
        string body,
        string detail,
        string query = "",
        string? key = null
    )
    {
        (string, string)[] headers = key is null ? [] : [(IdempotencyKeyHeaderName, key)];
        AssertProblemDetails(
            await _api.SendAsync("POST", $"/v1/sequences/bodies/next{query}", body, headers: headers),
            HttpStatusCode.BadRequest,
            "invalid",
            detail
        );
    }

    [Fact]
    public async Task Rejects_an_oversized_body_with_413()
    {
        var response = await _api.SendAsync(
            "POST",
            "/v1/sequences/bodies/next",
            new string('x', (64 * 1024) + 1),
            "text/plain"
        );
        AssertProblemDetails(
            response,
            HttpStatusCode.RequestEntityTooLarge,
            "invalid",
            "The request body must be at most 65536 bytes."
        );
    }

    [Fact]
    public async Task Concurrent_callers_get_unique_consecutive_IDs()
    {
        const int CallerCount = 200;
        var responses = await Task.WhenAll(
            Enumerable.Range(0, CallerCount).Select(_ => _api.PostAsync("/v1/sequences/many/next"))
        );
        Assert.Equal(
            Enumerable.Range(1, CallerCount).Select(id => (long)id),
            responses.Select(response => (long)response.BodyJson["first"]!).Order()
        );
    }

    private static string MarkAsReplayed(TestHttpResponse original) =>
        original.BodyText.Replace("\"replayed\":false", "\"replayed\":true", StringComparison.Ordinal);

    private static void AssertProblemDetails(
        TestHttpResponse response,
        HttpStatusCode status,
        string code,
        string detail
    )
    {
        Assert.Equal((status, "application/problem+json"), (response.Status, response.MediaType));
        Assert.Equal(
            ((int)status, "rejected"),
            ((int)response.BodyJson["status"]!, (string?)response.BodyJson["kind"])
        );
        Assert.Equal((code, detail), (response.ErrorCode, (string?)response.BodyJson["detail"]));
    }
}
