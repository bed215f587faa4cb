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
            """{"name":"letters","first":1,"last":1}""",
            (await PublishAsync("letters", "a \"quoted\"\nword", "text/plain")).BodyText
        );
        Assert.Equal(
            """{"name":"letters","first":2,"last":2}""",
            (await PublishAsync("letters", """{"a":1}""")).BodyText
        );
        Assert.Equal("""{"name":"letters","first":3,"last":3}""", (await PublishAsync("letters", "", "")).BodyText);
        var page = (await _api.GetAsync("/v1/topics/letters/messages")).BodyJson;
        Assert.Equal(["a \"quoted\"\nword", """{"a":1}""", ""], GetMessageTexts(page));
        Assert.Equal(
            ["text/plain", "application/json", ""],
            page["messages"]!.AsArray().Select(message => (string)message!["contentType"]!)
        );
        Assert.Equal((3, 4), ((int)page["messages"]![2]!["offset"]!, (int)page["nextOffset"]!));
        var time = DateTime.Parse(
            (string)page["messages"]![0]!["publishedAt"]!,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AdjustToUniversal
        );
        Assert.Equal(member.Clock.GetUtcNow().UtcDateTime, time);
    }

    [Theory]
    [InlineData("text/plain", "é", "data", "é")]
    [InlineData("application/problem+json; charset=utf-8", "é", "data", "é")]
    [InlineData("application/x-www-form-urlencoded", "a=1", "data", "a=1")]
    [InlineData("image/png", "\0", "dataBase64", "AA==")]
    public async Task Data_is_text_or_base64_depending_on_its_bytes(
        string contentType,
        string text,
        string property,
        string value
    )
    {
        var offset = (int)(await PublishAsync("typed", text, contentType)).BodyJson["first"]!;
        var message = (await _api.GetAsync($"/v1/topics/typed/messages?offset={offset}")).BodyJson["messages"]![0]!;
        Assert.Equal((contentType, value), ((string?)message["contentType"], (string?)message[property]));
    }

    [Fact]
    public async Task Retry_in_a_session_publishes_once()
    {
        var session = (string)(await _api.PostAsync("/v1/sessions")).BodyJson["id"]!.ToJsonString();
        (string, string)[] headers =
        [
            ("Ordo-Session-Id", session),
            ("Ordo-Request-Number", "1"),
            ("Ordo-Lowest-Pending", "1"),
        ];
        Assert.Equal(1, (int)(await PublishAsync("numbered", "x", "", headers)).BodyJson["first"]!);
        Assert.Equal(1, (int)(await PublishAsync("numbered", "x", "", headers)).BodyJson["first"]!);
        Assert.Equal(2, (int)(await PublishAsync("numbered", "x")).BodyJson["first"]!);
    }

    [Fact]
    public async Task A_batch_has_1_to_1000_messages()
    {
        var response = await _api.PublishBatchAsync("/v1/topics/batch", "one", "", "three");
        Assert.Equal("""{"name":"batch","first":1,"last":3}""", response.BodyText);
        Assert.Equal("invalid", (await PublishNumberedMessagesAsync("batch", 1001)).ErrorCode);
        Assert.Equal("invalid", (await PublishNumberedMessagesAsync("batch", 0)).ErrorCode);
        Assert.Equal(
            ["one", "", "three"],
            GetMessageTexts((await _api.GetAsync("/v1/topics/batch/messages")).BodyJson)
        );
    }

    [Fact]
    public async Task Publish_with_must_exist_does_not_create_the_topic()
    {
        var rejected = await _api.SendAsync("POST", "/v1/topics/mistyped/messages?mustExist=true", "x");
        Assert.Equal((HttpStatusCode.NotFound, "topic-not-found"), (rejected.Status, rejected.ErrorCode));
        var read = await _api.GetAsync("/v1/topics/mistyped/messages?wait=5m");
        Assert.Equal((HttpStatusCode.NotFound, "topic-not-found"), (read.Status, read.ErrorCode));
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Messages_have_their_own_body_size_limit(string version)
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        using var client = TestApiClient.CreateHttpClient(cluster.CreateApiClient(1).BaseAddress, new Version(version));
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
            (await api.SendAsync("PUT", "/v1/topics/long", new string(' ', 65_537))).Status
        );
    }

    [Fact]
    public async Task Read_starts_at_the_given_offset_and_stops_at_the_limit_or_end()
    {
        await PublishNumberedMessagesAsync("paged", 5);
        Assert.Equal(
            ["2", "3"],
            GetMessageTexts((await _api.GetAsync("/v1/topics/paged/messages?offset=2&limit=2")).BodyJson)
        );
        var topicId = (await _api.GetAsync("/v1/topics/paged")).BodyJson["id"];
        Assert.Equal(
            $$"""{"messages":[],"nextOffset":6,"topicId":{{topicId}}}""",
            (await member.Clock.SkipUntilAsync(_api.GetAsync("/v1/topics/paged/messages?offset=6&wait=1ms"))).BodyText
        );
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
    public async Task Headers_keep_their_case()
    {
        const string Batch = """{"messages":[{"headers":{"Why":"a, b","c":""}},{}]}""";
        await _api.SendAsync("POST", "/v1/topics/headers/publish", Batch);

        var messages = (await _api.GetAsync("/v1/topics/headers/messages")).BodyJson["messages"]!.AsArray();
        Assert.Equal(["a, b", null], messages.Select(message => (string?)message!["headers"]!["Why"]));
    }

    [Theory]
    [InlineData("""{"a":1}""")]
    [InlineData("""{"a":"1","a":"2"}""")]
    [InlineData("""{"a b":"1"}""")]
    [InlineData("""{"ordo-dead-letter-consumer":"forged"}""")]
    public async Task Rejects_invalid_headers(string headers)
    {
        var batch = $$"""{"messages":[{"headers":{{headers}}}]}""";
        Assert.Equal("invalid", (await _api.SendAsync("POST", "/v1/topics/any/publish", batch)).ErrorCode);
    }

    [Fact]
    public async Task Reading_trimmed_messages_returns_410_with_the_resume_offset()
    {
        await _api.PutAsync("/v1/topics/short", """{"retention":{"maxMessages":2}}""");
        await PublishNumberedMessagesAsync("short", 5);
        var response = await _api.GetAsync("/v1/topics/short/messages?offset=2");
        Assert.Equal(
            (HttpStatusCode.Gone, "offset-out-of-range", 4),
            (response.Status, response.ErrorCode, (int)response.BodyJson["nextOffset"]!)
        );
        Assert.Equal(
            "The topic 'short' no longer has the messages at the requested offset. Continue from offset 4.",
            (string?)response.BodyJson["detail"]
        );
    }

    [Fact]
    public async Task Expected_offset_is_read_from_the_query()
    {
        var response = await _api.SendAsync("POST", "/v1/topics/expected/messages?expectedOffset=2", "a");
        Assert.Equal((HttpStatusCode.PreconditionFailed, "offset-mismatch"), (response.Status, response.ErrorCode));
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
        Assert.Equal(
            "offset-out-of-range",
            (await _api.GetAsync("/v1/topics/trim-by-hand/messages?offset=3")).ErrorCode
        );
    }

    [Theory]
    [InlineData("offset=0", "An offset must be 1 to 9223372036854775807.")]
    [InlineData("limit=0", "Invalid limit 0. Use 1 to 1000.")]
    [InlineData("wait=30", "Invalid wait '30'. Use a duration such as 500ms, 30s, 5m, 2h or 7d.")]
    [InlineData("wait=6m", "Invalid wait 360s. Use 0s to 300s.")]
    [InlineData("offset=1&last=1", "Send either 'offset' or 'last', but not both.")]
    [InlineData("since=2030-01-01", "Invalid since '2030-01-01'. Use a time such as 2026-12-31T08:00:00Z.")]
    [InlineData("offset=1", "Invalid Last-Event-ID 'x-1'. Use the ID of an earlier event.", "x-1")]
    public async Task Rejects_invalid_read_parameters(string query, string detail, string? lastEventId = null)
    {
        var response = await _api.SendAsync(
            "GET",
            $"/v1/topics/any/{(lastEventId is null ? "messages" : "watch")}?{query}",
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
        _api.PublishBatchAsync($"/v1/topics/{topic}", Enumerable.Range(1, count).Select(number => $"{number}"));

    private static IReadOnlyList<string> GetMessageTexts(System.Text.Json.Nodes.JsonNode page) =>
        [.. page["messages"]!.AsArray().Select(message => (string)message!["data"]!)];
}
