using System.Net;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

public sealed class SequenceEndpointsTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private const string InvalidBodyMessage =
        "The body is not a valid JSON object. Send an object with the fields start, step, keyRetentionMs, format, "
        + "period, yearBegins, chronological, starts, maxLength.";

    private readonly TestApiClient _api = member.Api;

    [Fact]
    public async Task Create_is_idempotent_and_applies_start_and_step()
    {
        var created = await _api.PutAsync("/v1/sequences/fives", """{"start":10,"step":5}""");
        Assert.Equal(
            (
                HttpStatusCode.Created,
                """{"name":"fives","last":5,"step":5,"keyRetentionMs":604800000,"start":10,"suspended":false}"""
            ),
            (created.Status, created.BodyText)
        );
        Assert.Equal("/v1/sequences/fives", created.GetHeader("Location"));
        Assert.Equal(
            HttpStatusCode.OK,
            (await _api.PutAsync("/v1/sequences/fives", """{"start":10,"step":5}""")).Status
        );
        Assert.Equal(
            """{"name":"fives","first":10,"last":20}""",
            (await _api.PostAsync("/v1/sequences/fives/next?count=3")).BodyText
        );
        Assert.Equal(
            """{"name":"fives","last":20,"step":5,"keyRetentionMs":604800000,"start":10,"suspended":false}""",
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
                + "which 'ordo seq show there' lists, or choose another name.",
            (string?)response.BodyJson["detail"]
        );
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"start":1,"step":1}""")]
    [InlineData("""{"start":1,"step":1,"keyRetentionMs":604800000}""")]
    [InlineData(" { } ")]
    public async Task Omitted_settings_use_their_defaults(string body)
    {
        await _api.SendAsync("PUT", "/v1/sequences/defaults", "", "text/plain");
        Assert.Equal(HttpStatusCode.OK, (await _api.PutAsync("/v1/sequences/defaults", body)).Status);
    }

    [Theory]
    [InlineData("[]")]
    [InlineData("null")]
    [InlineData("{")]
    [InlineData("{} x")]
    [InlineData("{}{}")]
    [InlineData("""{"start":"1"}""", "Invalid start '\"1\"'. Use a whole number from 0 to 9223372036854775807.")]
    [InlineData("""{"start":1.5}""", "Invalid start '1.5'. Use a whole number from 0 to 9223372036854775807.")]
    [InlineData("""{"start":1e3}""", "Invalid start '1e3'. Use a whole number from 0 to 9223372036854775807.")]
    [InlineData("""{"start":null}""", "Invalid start 'null'. Use a whole number from 0 to 9223372036854775807.")]
    [InlineData(
        """{"start":{"x":1}}""",
        "Invalid start '{\"x\":1}'. Use a whole number from 0 to 9223372036854775807."
    )]
    [InlineData(
        """{"begin":1}""",
        "Unknown field 'begin'. Allowed fields: start, step, keyRetentionMs, format, period, "
            + "yearBegins, chronological, starts, maxLength."
    )]
    [InlineData("""{"start":1,"start":1}""", "The field 'start' is repeated. Send it once.")]
    [InlineData("""{"start":1,}""")]
    [InlineData("not json")]
    [InlineData("""{"s\u0074art":1,"start":1}""", "The field 'start' is repeated. Send it once.")]
    [InlineData("\"\\uD800\"")]
    public async Task Rejects_a_malformed_create_body(string body, string detail = InvalidBodyMessage)
    {
        var response = await _api.PutAsync("/v1/sequences/shapes", body);
        Assert.Equal("invalid", response.ErrorCode);
        Assert.Equal((HttpStatusCode.BadRequest, detail), (response.Status, (string?)response.BodyJson["detail"]));
    }

    [Theory]
    [InlineData("""{"start":-1}""", "Invalid start '-1'. Use a whole number from 0 to 9223372036854775807.")]
    [InlineData(
        """{"start":9223372036854775808}""",
        "Invalid start '9223372036854775808'. Use a whole number from 0 to 9223372036854775807."
    )]
    [InlineData("""{"step":0}""", "Invalid step '0'. Use a whole number from 1 to 1000000000.")]
    [InlineData("""{"step":1000000001}""", "Invalid step '1000000001'. Use a whole number from 1 to 1000000000.")]
    [InlineData(
        """{"keyRetentionMs":999}""",
        "Invalid keyRetentionMs '999'. Use a whole number from 1000 to 2592000000."
    )]
    [InlineData(
        """{"keyRetentionMs":2592000001}""",
        "Invalid keyRetentionMs '2592000001'. Use a whole number from 1000 to 2592000000."
    )]
    public async Task Rejects_out_of_range_settings(string body, string detail)
    {
        var response = await _api.PutAsync("/v1/sequences/numbers", body);
        Assert.Equal("invalid", response.ErrorCode);
        Assert.Equal((HttpStatusCode.BadRequest, detail), (response.Status, (string?)response.BodyJson["detail"]));
    }

    [Theory]
    [InlineData("""{"start":0}""")]
    [InlineData("""{"start":9223372036854775807}""")]
    [InlineData("""{"step":1000000000}""")]
    [InlineData("""{"keyRetentionMs":1000}""")]
    [InlineData("""{"keyRetentionMs":2592000000}""")]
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
    public async Task Removed_sequence_must_be_recreated_explicitly_and_then_restarts()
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
            "The sequence 'gone' was removed. Create it again. To continue the old numbering, create the sequence with "
                + "--start 6 and its original --step.",
            (string?)rejected.BodyJson["detail"]
        );
        Assert.Equal("sequence-not-found", (await _api.PostAsync("/v1/sequences/gone/next?create=false")).ErrorCode);

        var created = await _api.PutAsync("/v1/sequences/gone", "{}");
        Assert.Equal(
            (
                HttpStatusCode.Created,
                """{"name":"gone","last":0,"step":1,"keyRetentionMs":604800000,"start":1,"suspended":false,"removedNext":6}"""
            ),
            (created.Status, created.BodyText)
        );
        Assert.Equal(1, (long)(await _api.PostAsync("/v1/sequences/gone/next")).BodyJson["first"]!);
    }

    [Fact]
    public async Task Key_retention_can_be_updated()
    {
        await _api.PutAsync("/v1/sequences/kept", "{}");
        var updated = await _api.SendAsync("PATCH", "/v1/sequences/kept", """{"keyRetentionMs":2592000000}""");
        Assert.Equal(
            (
                HttpStatusCode.OK,
                """{"name":"kept","last":0,"step":1,"keyRetentionMs":2592000000,"start":1,"suspended":false}"""
            ),
            (updated.Status, updated.BodyText)
        );
        Assert.Equal(updated.BodyText, (await _api.GetAsync("/v1/sequences/kept")).BodyText);
        Assert.Equal(HttpStatusCode.OK, (await _api.PutAsync("/v1/sequences/kept", "{}")).Status);
        Assert.Equal(
            "sequence-not-found",
            (await _api.SendAsync("PATCH", "/v1/sequences/nobody", """{"keyRetentionMs":1000}""")).ErrorCode
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    [InlineData(
        """{"keyRetentionMs":1000,"step":1}""",
        "Unknown field 'step'. Allowed fields: keyRetentionMs, format, fromPeriod."
    )]
    [InlineData(
        """{"keyRetentionMs":"7d"}""",
        "Invalid keyRetentionMs '\"7d\"'. Use a whole number from 1000 to 2592000000."
    )]
    [InlineData("""{"keyRetentionMs":0}""", "Invalid keyRetentionMs '0'. Use a whole number from 1000 to 2592000000.")]
    public async Task Rejects_an_invalid_update_body(
        string body,
        string detail = "Send exactly one of the fields keyRetentionMs and format."
    )
    {
        var response = await _api.SendAsync("PATCH", "/v1/sequences/kept", body);
        Assert.Equal("invalid", response.ErrorCode);
        Assert.Equal((HttpStatusCode.BadRequest, detail), (response.Status, (string?)response.BodyJson["detail"]));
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
        Assert.Equal(["z:a1", "z:b"], await ListSequenceNamesAsync("?after=z:a&limit=2&read=local"));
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

    [Fact]
    public async Task Long_list_is_returned_completely()
    {
        const int Count = 2345; // The list of this many sequences takes more than one page.
        await Task.WhenAll(
            Enumerable
                .Range(0, Count)
                .Select(i => _api.PutAsync($"/v1/sequences/long-{i:D5}-{new string('x', 50)}", "{}"))
        );
        Assert.Equal(
            Count,
            (await ListSequenceNamesAsync(""))
                .Distinct()
                .Count(name => name.StartsWith("long-", StringComparison.Ordinal))
        );
        var names = await ListSequenceNamesAsync("");
        Assert.Equal(names.Order(StringComparer.Ordinal), names);
        Assert.Equal(1999, (await ListSequenceNamesAsync("?after=long-&limit=1999")).Count);
        Assert.Equal(2000, (await ListSequenceNamesAsync("?after=long-&limit=2000")).Distinct().Count());
    }

    [Fact]
    public async Task Long_list_is_streamed_with_backpressure()
    {
        // The list has about 500 KB, which exceeds the buffers between the member and the client.
        await Task.WhenAll(
            Enumerable
                .Range(0, 2000)
                .Select(i => _api.PutAsync($"/v1/sequences/taken-{i:D5}-{new string('x', 180)}", "{}"))
        );
        using var client = ((TestServer)member.Services.GetRequiredService<IServer>()).CreateClient();
        using var response = await client.GetAsync(
            "/v1/sequences?after=taken-",
            HttpCompletionOption.ResponseHeadersRead,
            TestContext.Current.CancellationToken
        );
        await _api.PutAsync("/v1/sequences/taken-later", "{}");
        Assert.Contains(
            "taken-later",
            await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("limit=0", "Invalid limit '0'. Use a whole number from 1 to 9223372036854775807.")]
    [InlineData("limit=-1", "Invalid limit '-1'. Use a whole number from 1 to 9223372036854775807.")]
    [InlineData(
        "limit=9223372036854775808",
        "Invalid limit '9223372036854775808'. Use a whole number from 1 to 9223372036854775807."
    )]
    [InlineData("limit=x", "Invalid limit 'x'. Use a whole number from 1 to 9223372036854775807.")]
    [InlineData(
        "after=a%20b",
        "Invalid after 'a b'. A sequence name must be 1 to 200 characters out of A-Z a-z 0-9 . _ : -"
    )]
    [InlineData("read=dirty", "Invalid read 'dirty'. Use linearizable or local.")]
    [InlineData("read=", "Invalid read ''. Use linearizable or local.")]
    public async Task Rejects_an_invalid_list_query(string query, string detail)
    {
        var response = await _api.GetAsync($"/v1/sequences?{query}");
        Assert.Equal(
            (HttpStatusCode.BadRequest, "invalid", detail),
            (response.Status, response.ErrorCode, (string?)response.BodyJson["detail"])
        );
    }

    [Theory]
    [InlineData("2147483647")]
    [InlineData("99999999999")]
    [InlineData("9223372036854775807")]
    public async Task Limit_above_the_sequence_count_returns_all_sequences(string limit)
    {
        await _api.PutAsync("/v1/sequences/one-at-least", "{}");
        Assert.Equal(await ListSequenceNamesAsync(""), await ListSequenceNamesAsync($"?limit={limit}"));
    }

    [Theory]
    [InlineData("", "linearizable")]
    [InlineData("?read=linearizable", "linearizable")]
    [InlineData("?read=local", "local")]
    public async Task Read_reports_its_consistency_level_in_a_header(string query, string level)
    {
        await _api.PutAsync("/v1/sequences/read", "{}");
        Assert.Equal(level, (await _api.GetAsync($"/v1/sequences/read{query}")).GetHeader("Ordo-Read"));
        Assert.Equal(level, (await _api.GetAsync($"/v1/sequences{query}")).GetHeader("Ordo-Read"));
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
