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
    public async Task Response_includes_the_expiry_of_the_idempotency_key()
    {
        await _api.PutAsync("/v1/sequences/short", """{"keyRetention":"1m"}""");
        var response = await _api.PostAsync("/v1/sequences/short/next", (IdempotencyKeyHeaderName, "k"));
        var expires = DateTimeOffset.Parse((string)response.BodyJson["keyRetentionEndsAt"]!);
        Assert.Equal(member.Clock.GetUtcNow().AddMinutes(1), expires);
        Assert.Matches(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$", (string?)response.BodyJson["keyRetentionEndsAt"]);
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
    public async Task Accepts_a_JSON_content_type_with_a_charset() =>
        LockRequests.AssertOk(
            await _api.SendAsync("POST", "/v1/sequences/charset/next", "{}", "application/json; charset=utf-8")
        );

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
            """{"name":"said","first":5,"last":7,"keyRetentionEndsAt":""",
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
