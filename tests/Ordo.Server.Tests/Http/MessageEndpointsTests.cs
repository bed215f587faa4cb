using System.Globalization;
using System.Net;
using Ordo.Server.Tests.Hosting;
using Ordo.Server.Tests.Multiplexing;

namespace Ordo.Server.Tests.Http;

public sealed class MessageEndpointsTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private readonly TestApiClient _api = member.Api;

    [Fact]
    public async Task Published_messages_get_consecutive_offsets_and_read_back_unchanged()
    {
        Assert.Equal(
            """{"name":"letters","offset":1}""",
            (await PublishAsync("letters", "a \"quoted\"\nword", "text/plain")).BodyText
        );
        Assert.Equal("""{"name":"letters","offset":2}""", (await PublishAsync("letters", """{"a":1}""")).BodyText);
        Assert.Equal("""{"name":"letters","offset":3}""", (await PublishAsync("letters", "", "")).BodyText);
        var page = (await _api.GetAsync("/v1/topics/letters/messages")).BodyJson;
        Assert.Equal(["a \"quoted\"\nword", """{"a":1}""", ""], GetMessageTexts(page));
        Assert.Equal(
            ["text/plain", "application/json", ""],
            page["messages"]!.AsArray().Select(message => (string)message!["type"]!)
        );
        Assert.Equal((3, 4), ((int)page["messages"]![2]!["offset"]!, (int)page["next"]!));
        var time = DateTime.Parse(
            (string)page["messages"]![0]!["time"]!,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AdjustToUniversal
        );
        Assert.Equal(member.Clock.GetUtcNow().UtcDateTime, time);
    }

    [Theory]
    [InlineData("text/plain", "é", "data", "é")]
    [InlineData("application/problem+json; charset=utf-8", "é", "data", "é")]
    [InlineData("application/x-www-form-urlencoded", "a=1", "data", "a=1")]
    [InlineData("image/png", "é", "base64", "w6k=")]
    public async Task Data_is_text_or_base64_depending_on_the_content_type(
        string contentType,
        string text,
        string property,
        string value
    )
    {
        var offset = (int)(await PublishAsync("typed", text, contentType)).BodyJson["offset"]!;
        var message = (await _api.GetAsync($"/v1/topics/typed/messages?from={offset}")).BodyJson["messages"]![0]!;
        Assert.Equal((contentType, value), ((string?)message["type"], (string?)message[property]));
    }

    [Fact]
    public async Task Retry_with_the_same_idempotency_key_publishes_once()
    {
        var first = await PublishAsync("keyed", "x", "", ("Idempotency-Key", "k"));
        Assert.Equal((1, null), ((int)first.BodyJson["offset"]!, first.GetHeader("Ordo-Repeated")));
        var retry = await PublishAsync("keyed", "x", "", ("Idempotency-Key", "k"));
        Assert.Equal((first.BodyText, "true"), (retry.BodyText, retry.GetHeader("Ordo-Repeated")));
        Assert.NotNull(first.BodyJson["keyExpires"]);
        Assert.Equal(
            (HttpStatusCode.UnprocessableEntity, "key-reused"),
            (
                (await PublishAsync("keyed", "y", "", ("Idempotency-Key", "k"))) is var conflicting
                    ? (conflicting.Status, conflicting.ErrorCode)
                    : default
            )
        );
    }

    [Fact]
    public async Task Retry_in_a_session_publishes_once()
    {
        var session = (string)(await _api.PostAsync("/v1/sessions")).BodyJson["session"]!.ToJsonString();
        (string, string)[] headers = [("Ordo-Session", session), ("Ordo-Request", "1"), ("Ordo-Lowest-Awaited", "1")];
        Assert.Equal(1, (int)(await PublishAsync("numbered", "x", "", headers)).BodyJson["offset"]!);
        Assert.Equal(1, (int)(await PublishAsync("numbered", "x", "", headers)).BodyJson["offset"]!);
        Assert.Equal(2, (int)(await PublishAsync("numbered", "x")).BodyJson["offset"]!);
    }

    [Fact]
    public async Task Lines_option_publishes_each_line_as_a_message()
    {
        var response = await _api.SendAsync(
            "POST",
            "/v1/topics/lines/messages?lines=true",
            "one\r\n\nthree\nfour",
            "text/plain"
        );
        Assert.Equal("""{"name":"lines","offset":1}""", response.BodyText);
        Assert.Equal(
            ["one", "", "three", "four"],
            GetMessageTexts((await _api.GetAsync("/v1/topics/lines/messages")).BodyJson)
        );
        Assert.Equal(
            HttpStatusCode.BadRequest,
            (await _api.SendAsync("POST", "/v1/topics/lines/messages?lines=true", new string('\n', 1001))).Status
        );
        Assert.Equal(
            HttpStatusCode.BadRequest,
            (await _api.SendAsync("POST", "/v1/topics/lines/messages?lines=true", "")).Status
        );
    }

    [Theory]
    [InlineData("create=no", "Invalid create 'no'. Use true or false.")]
    [InlineData("lines=1", "Invalid lines '1'. Use true or false.")]
    public async Task Publish_rejects_invalid_boolean_parameters(string query, string detail) =>
        Assert.Equal(
            detail,
            (string?)(await _api.SendAsync("POST", $"/v1/topics/any/messages?{query}", "x")).BodyJson["detail"]
        );

    [Fact]
    public async Task Publish_with_create_false_does_not_create_the_topic()
    {
        var rejected = await _api.SendAsync("POST", "/v1/topics/mistyped/messages?create=false", "x");
        Assert.Equal((HttpStatusCode.NotFound, "topic-not-found"), (rejected.Status, rejected.ErrorCode));
        var read = await _api.GetAsync("/v1/topics/mistyped/messages?wait=5m");
        Assert.Equal((HttpStatusCode.NotFound, "topic-not-found"), (read.Status, read.ErrorCode));
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Messages_have_their_own_body_size_limit(string version)
    {
        await using var cluster = new TestCluster(1)
        {
            ConfigureOptions = options => options with { MaxBodyBytes = 1024 },
        };
        await cluster.StartMemberAsync(1);
        using var client = new HttpClient
        {
            DefaultRequestVersion = new Version(version),
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            BaseAddress = cluster.CreateApiClient(1).BaseAddress,
        };
        var api = new TestApiClient(client);
        Assert.Equal(
            HttpStatusCode.OK,
            (await api.SendAsync("POST", "/v1/topics/long/messages", new string('x', 1_000_000))).Status
        );
        var rejected = await api.SendAsync("POST", "/v1/topics/long/messages", new string('x', 1_000_001));
        Assert.Equal((HttpStatusCode.RequestEntityTooLarge, "invalid"), (rejected.Status, rejected.ErrorCode));
        Assert.Contains("1000000 bytes", rejected.BodyText, StringComparison.Ordinal);
        Assert.Equal(
            HttpStatusCode.RequestEntityTooLarge,
            (await api.SendAsync("PUT", "/v1/topics/long", new string(' ', 1025))).Status
        );
    }

    [Fact]
    public async Task Read_starts_at_the_given_offset_and_stops_at_the_limit_or_end()
    {
        await PublishNumberedMessagesAsync("paged", 5);
        Assert.Equal(
            ["2", "3"],
            GetMessageTexts((await _api.GetAsync("/v1/topics/paged/messages?from=2&limit=2")).BodyJson)
        );
        var topicId = (await _api.GetAsync("/v1/topics/paged")).BodyJson["id"];
        Assert.Equal(
            $$"""{"messages":[],"next":6,"cursor":"{{topicId}}-5"}""",
            (await member.Clock.SkipUntilAsync(_api.GetAsync("/v1/topics/paged/messages?from=6&wait=1ms"))).BodyText
        );
        Assert.Equal("local", (await _api.GetAsync("/v1/topics/paged/messages?read=local")).GetHeader("Ordo-Read"));
    }

    [Fact]
    public async Task Long_poll_returns_when_a_message_is_published()
    {
        await PublishNumberedMessagesAsync("awaited", 1);
        var readTask = _api.GetAsync("/v1/topics/awaited/messages?from=2&wait=5m");
        await PublishAsync("awaited", "two");
        Assert.Equal(["two"], GetMessageTexts((await readTask).BodyJson));
    }

    [Fact]
    public async Task Long_poll_returns_503_when_the_member_stops()
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        var api = cluster.CreateApiClient(1);
        await api.PutAsync("/v1/topics/quiet", "{}");
        using var connection = await RawTcpConnection.ConnectAsync(
            new IPEndPoint(IPAddress.Loopback, cluster.MemberConfigEntries[0].ApiPort)
        );
        await connection.SendAsync("GET /v1/topics/quiet/messages?wait=217s HTTP/1.1\r\nHost: localhost\r\n\r\n");
        await cluster.Clock.WaitForTimerAsync(TimeSpan.FromSeconds(217));
        await cluster.StopMemberAsync(1);
        Assert.StartsWith("HTTP/1.1 503 ", await connection.ReceiveAsync(13), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Headers_keep_their_case_and_are_copied_to_each_line()
    {
        const string Path = "/v1/topics/headers/messages";
        await _api.SendAsync("POST", $"{Path}?lines=true", "1\n2", headers: ("Ordo-Headers", "Why=a%2C%20b, c="));
        await PublishAsync("headers", "3");

        var messages = (await _api.GetAsync(Path)).BodyJson["messages"]!.AsArray();
        Assert.Equal(["a, b", "a, b", null], messages.Select(message => (string?)message!["headers"]?["Why"]));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("a=1,a=2")]
    [InlineData("a b=1")]
    [InlineData("ordo-dead-letter-consumer=forged")]
    public async Task Rejects_invalid_headers(string headers) =>
        Assert.Equal("invalid", (await PublishAsync("any", "x", "", ("Ordo-Headers", headers))).ErrorCode);

    [Fact]
    public async Task Reading_trimmed_messages_returns_410_with_the_resume_offset()
    {
        await _api.PutAsync("/v1/topics/short", """{"maxMessages":2}""");
        await PublishNumberedMessagesAsync("short", 5);
        var response = await _api.GetAsync("/v1/topics/short/messages?from=2");
        Assert.Equal(
            (HttpStatusCode.Gone, "offset-out-of-range", 0, 4),
            (
                response.Status,
                response.ErrorCode,
                (int)response.BodyJson["checkpoint"]!,
                (int)response.BodyJson["next"]!
            )
        );
        Assert.Equal(
            "The topic 'short' no longer has the messages at the requested offset. Continue from offset 4.",
            (string?)response.BodyJson["detail"]
        );
    }

    [Fact]
    public async Task Rejects_an_event_ID_from_before_the_topic_was_recreated()
    {
        await PublishNumberedMessagesAsync("anew", 2);
        var topicId = (await _api.GetAsync("/v1/topics/anew")).BodyJson["id"]!.ToJsonString();
        Assert.Equal(
            ["2"],
            GetMessageTexts(
                (
                    await _api.SendAsync("GET", "/v1/topics/anew/messages", headers: ("Last-Event-ID", $"{topicId}-1"))
                ).BodyJson
            )
        );
        await _api.DeleteAsync("/v1/topics/anew");
        await PublishNumberedMessagesAsync("anew", 2);
        Assert.Equal(
            "offset-out-of-range",
            (
                await _api.SendAsync("GET", "/v1/topics/anew/messages", headers: ("Last-Event-ID", $"{topicId}-1"))
            ).ErrorCode
        );
    }

    [Fact]
    public async Task Publish_at_an_expected_offset_succeeds_only_at_that_offset()
    {
        const string Path = "/v1/topics/expected/messages";
        var first = await _api.SendAsync("POST", $"{Path}?expectOffset=1", "a", headers: ("Idempotency-Key", "k"));
        Assert.Equal(1, (int)first.BodyJson["offset"]!);

        var stale = await _api.SendAsync("POST", $"{Path}?expectOffset=1", "b");
        Assert.Equal((HttpStatusCode.PreconditionFailed, "offset-mismatch"), (stale.Status, stale.ErrorCode));

        // The first attempt has already used offset 1. The retry still gets the original result, because it has the
        // same idempotency key.
        var retry = await _api.SendAsync("POST", $"{Path}?expectOffset=1", "a", headers: ("Idempotency-Key", "k"));
        Assert.Equal(first.BodyText, retry.BodyText);

        await _api.SendAsync("POST", $"{Path}?expectOffset=2&lines=true", "c\nd");
        Assert.Equal(["a", "c", "d"], GetMessageTexts((await _api.GetAsync(Path)).BodyJson));
        Assert.Equal("invalid", (await _api.SendAsync("POST", $"{Path}?expectOffset=0", "e")).ErrorCode);
    }

    [Fact]
    public async Task Trim_needs_an_offset_within_the_topic()
    {
        const string Path = "/v1/topics/trim-by-hand/trim";
        await PublishNumberedMessagesAsync("trim-by-hand", 3);
        Assert.Equal("invalid", (await _api.PostAsync(Path)).ErrorCode);
        Assert.Equal("invalid", (await _api.PostAsync($"{Path}?before=0")).ErrorCode);
        Assert.Equal("not-found", (await _api.PostAsync($"{Path}?before=5")).ErrorCode);
        Assert.Equal(HttpStatusCode.OK, (await _api.PostAsync($"{Path}?before=4")).Status);
        Assert.Equal("offset-out-of-range", (await _api.GetAsync("/v1/topics/trim-by-hand/messages?from=3")).ErrorCode);
    }

    [Fact]
    public async Task A_message_can_be_skipped_for_replicas()
    {
        await PublishNumberedMessagesAsync("skipped", 1);
        Assert.Equal(HttpStatusCode.NoContent, (await _api.PostAsync("/v1/topics/skipped/messages/1/skip")).Status);
        Assert.Equal("not-found", (await _api.PostAsync("/v1/topics/skipped/messages/2/skip")).ErrorCode);
    }

    [Theory]
    [InlineData("from=0", "Invalid from '0'. Use the cursor of an earlier response, or an offset of at least 1.")]
    [InlineData("limit=0", "Invalid limit '0'. Use a whole number from 1 to 9223372036854775807.")]
    [InlineData("wait=30", "Invalid wait '30'. Use a time such as 500ms, 30s or 2m, up to 5m.")]
    [InlineData("wait=6m", "Invalid wait '6m'. Use a time such as 500ms, 30s or 2m, up to 5m.")]
    [InlineData("wait=s", "Invalid wait 's'. Use a time such as 500ms, 30s or 2m, up to 5m.")]
    [InlineData("from=1&last=1", "Send only one of 'from', 'last' and 'since'.")]
    [InlineData("since=2030-01-01", "Invalid since '2030-01-01'. Use a time such as 2026-12-31T08:00:00Z.")]
    [InlineData("from=1", "Invalid Last-Event-ID 'x-1'. Use the cursor of an earlier response.", "x-1")]
    public async Task Rejects_invalid_read_parameters(string query, string detail, string? lastEventId = null)
    {
        var response = await _api.SendAsync(
            "GET",
            $"/v1/topics/any/messages?{query}",
            headers: lastEventId is null ? [] : [("Last-Event-ID", lastEventId)]
        );
        Assert.Equal("invalid", response.ErrorCode);
        Assert.Equal((HttpStatusCode.BadRequest, detail), (response.Status, (string?)response.BodyJson["detail"]));
    }

    private Task<TestHttpResponse> PublishAsync(
        string topic,
        string text,
        string contentType = "application/json",
        params (string Name, string Value)[] headers
    ) => _api.SendAsync("POST", $"/v1/topics/{topic}/messages", text, contentType, headers);

    /// <summary>Publishes the numbers from 1 to <paramref name="count"/> as separate messages.</summary>
    private Task<TestHttpResponse> PublishNumberedMessagesAsync(string topic, int count) =>
        _api.SendAsync(
            "POST",
            $"/v1/topics/{topic}/messages?lines=true",
            string.Join('\n', Enumerable.Range(1, count)),
            "text/plain"
        );

    private static IReadOnlyList<string> GetMessageTexts(System.Text.Json.Nodes.JsonNode page) =>
        [.. page["messages"]!.AsArray().Select(message => (string)message!["data"]!)];
}
