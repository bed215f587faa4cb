using System.Globalization;
using System.Net;
using Ordo.Server.Tests.Hosting;
using Ordo.Server.Tests.Multiplexing;

namespace Ordo.Server.Tests.Http;

public sealed class MessageRoutesTests(OneMember member) : IClassFixture<OneMember>
{
    private readonly Api _api = member.Api;

    [Fact]
    public async Task Messages_get_offsets_in_a_row_and_are_read_as_they_were_published()
    {
        Assert.Equal(
            """{"name":"letters","offset":1}""",
            (await PublishAsync("letters", "a \"quoted\"\nword", "text/plain")).Text
        );
        Assert.Equal("""{"name":"letters","offset":2}""", (await PublishAsync("letters", """{"a":1}""")).Text);
        Assert.Equal("""{"name":"letters","offset":3}""", (await PublishAsync("letters", "", "")).Text);
        var page = (await _api.GetAsync("/v1/topics/letters/messages")).Json;
        Assert.Equal(["a \"quoted\"\nword", """{"a":1}""", ""], Texts(page));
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
        Assert.InRange(time, DateTime.UtcNow.AddMinutes(-5), DateTime.UtcNow.AddMinutes(5));
    }

    [Theory]
    [InlineData("text/plain", "é", "data", "é")]
    [InlineData("application/problem+json; charset=utf-8", "é", "data", "é")]
    [InlineData("application/x-www-form-urlencoded", "a=1", "data", "a=1")]
    [InlineData("image/png", "é", "base64", "w6k=")]
    public async Task Data_is_text_when_its_type_says_so(string type, string text, string member, string value)
    {
        var offset = (int)(await PublishAsync("typed", text, type)).Json["offset"]!;
        var message = (await _api.GetAsync($"/v1/topics/typed/messages?from={offset}")).Json["messages"]![0]!;
        Assert.Equal((type, value), ((string?)message["type"], (string?)message[member]));
    }

    [Fact]
    public async Task A_key_publishes_once()
    {
        var first = await PublishAsync("keyed", "x", "", ("Idempotency-Key", "k"));
        Assert.Equal((1, null), ((int)first.Json["offset"]!, first.Header("Ordo-Repeated")));
        var again = await PublishAsync("keyed", "x", "", ("Idempotency-Key", "k"));
        Assert.Equal((first.Text, "true"), (again.Text, again.Header("Ordo-Repeated")));
        Assert.NotNull(first.Json["keyExpires"]);
        Assert.Equal(
            (HttpStatusCode.UnprocessableEntity, "key-reused"),
            (
                (await PublishAsync("keyed", "y", "", ("Idempotency-Key", "k"))) is var other
                    ? (other.Status, other.Code)
                    : default
            )
        );
    }

    [Fact]
    public async Task A_session_publishes_once()
    {
        var session = (string)(await _api.PostAsync("/v1/sessions")).Json["session"]!.ToJsonString();
        (string, string)[] headers = [("Ordo-Session", session), ("Ordo-Request", "1"), ("Ordo-Lowest-Awaited", "1")];
        Assert.Equal(1, (int)(await PublishAsync("numbered", "x", "", headers)).Json["offset"]!);
        Assert.Equal(1, (int)(await PublishAsync("numbered", "x", "", headers)).Json["offset"]!);
        Assert.Equal(2, (int)(await PublishAsync("numbered", "x")).Json["offset"]!);
    }

    [Fact]
    public async Task Lines_are_messages_in_a_row()
    {
        var answer = await _api.SendAsync(
            "POST",
            "/v1/topics/lines/messages?lines=true",
            "one\r\n\nthree\nfour",
            "text/plain"
        );
        Assert.Equal("""{"name":"lines","offset":1}""", answer.Text);
        Assert.Equal(["one", "", "three", "four"], Texts((await _api.GetAsync("/v1/topics/lines/messages")).Json));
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
    [InlineData("create=no", "create is 'no'; allowed: true or false.")]
    [InlineData("lines=1", "lines is '1'; allowed: true or false.")]
    public async Task A_publication_says_clearly_what_it_wants(string query, string detail) =>
        Assert.Equal(
            detail,
            (string?)(await _api.SendAsync("POST", $"/v1/topics/any/messages?{query}", "x")).Json["detail"]
        );

    [Fact]
    public async Task An_unknown_topic_is_not_created_against_the_callers_will()
    {
        var refused = await _api.SendAsync("POST", "/v1/topics/mistyped/messages?create=false", "x");
        Assert.Equal((HttpStatusCode.NotFound, "unknown-topic"), (refused.Status, refused.Code));
        var read = await _api.GetAsync("/v1/topics/mistyped/messages?wait=5m");
        Assert.Equal((HttpStatusCode.NotFound, "unknown-topic"), (read.Status, read.Code));
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task A_message_may_be_longer_than_other_bodies_and_has_its_own_limit(string version)
    {
        await using var cluster = new Cluster(1) { With = options => options with { MaxBodyBytes = 1024 } };
        await cluster.StartAsync(1);
        using var client = new HttpClient
        {
            DefaultRequestVersion = new Version(version),
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            BaseAddress = cluster.Api(1).Address,
        };
        var api = new Api(client);
        Assert.Equal(
            HttpStatusCode.OK,
            (await api.SendAsync("POST", "/v1/topics/long/messages", new string('x', 1_000_000))).Status
        );
        var refused = await api.SendAsync("POST", "/v1/topics/long/messages", new string('x', 1_000_001));
        Assert.Equal(
            (HttpStatusCode.RequestEntityTooLarge, "A body must be at most 1000000 bytes."),
            (refused.Status, (string?)refused.Json["detail"])
        );
        Assert.Equal(
            HttpStatusCode.RequestEntityTooLarge,
            (await api.SendAsync("PUT", "/v1/topics/long", new string(' ', 1025))).Status
        );
    }

    [Fact]
    public async Task A_read_begins_where_it_is_told_and_ends_with_what_there_is()
    {
        await PublishLinesAsync("paged", 5);
        Assert.Equal(["2", "3"], Texts((await _api.GetAsync("/v1/topics/paged/messages?from=2&limit=2")).Json));
        var id = (await _api.GetAsync("/v1/topics/paged")).Json["id"];
        Assert.Equal(
            $$"""{"messages":[],"next":6,"cursor":"{{id}}-5"}""",
            (await _api.GetAsync("/v1/topics/paged/messages?from=6&wait=1ms")).Text
        );
        Assert.Equal("local", (await _api.GetAsync("/v1/topics/paged/messages?read=local")).Header("Ordo-Read"));
    }

    [Fact]
    public async Task Who_waits_gets_a_message_when_it_comes()
    {
        await PublishLinesAsync("awaited", 1);
        var reading = _api.GetAsync("/v1/topics/awaited/messages?from=2&wait=5m");
        await PublishAsync("awaited", "two");
        Assert.Equal(["two"], Texts((await reading).Json));
    }

    [Fact]
    public async Task Who_waits_is_sent_to_another_member_when_this_one_stops()
    {
        await using var cluster = new Cluster(1);
        await cluster.StartAsync(1);
        var api = cluster.Api(1);
        await api.PutAsync("/v1/topics/quiet", "{}");
        using var waiting = await Wire.ConnectAsync(new IPEndPoint(IPAddress.Loopback, cluster.Members[0].ApiPort));
        await waiting.SendAsync(
            "GET /v1/topics/quiet/messages?wait=5m&as=reader&from=1 HTTP/1.1\r\nHost: localhost\r\n\r\n"
        );
        await Until.TrueAsync("the place is kept, and it waits", async () =>
            (await api.GetAsync("/v1/topics/quiet")).Text.Contains("\"reader\":1", StringComparison.Ordinal)
        );
        await cluster.StopAsync(1);
        Assert.StartsWith("HTTP/1.1 503 ", await waiting.ReceiveAsync(13), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reader_goes_on_where_it_said_it_was()
    {
        await PublishLinesAsync("kept", 5);
        Assert.Equal(5, Texts((await _api.GetAsync("/v1/topics/kept/messages?as=mailer")).Json).Count);
        Assert.Equal(["3"], Texts((await _api.GetAsync("/v1/topics/kept/messages?as=mailer&from=3&limit=1")).Json));
        Assert.Equal(["3", "4", "5"], Texts((await _api.GetAsync("/v1/topics/kept/messages?as=mailer")).Json));
        await _api.GetAsync("/v1/topics/kept/messages?as=mailer&from=2"); // A late confirmation.
        Assert.Equal("""{"mailer":3}""", (await _api.GetAsync("/v1/topics/kept")).Json["readers"]!.ToJsonString());
    }

    [Fact]
    public async Task Messages_that_are_gone_are_told_with_where_to_go_on()
    {
        await _api.PutAsync("/v1/topics/short", """{"maxMessages":2}""");
        await PublishLinesAsync("short", 5);
        var answer = await _api.GetAsync("/v1/topics/short/messages?from=2&as=late");
        Assert.Equal(
            (HttpStatusCode.Gone, "history-gone", 0, 4),
            (answer.Status, answer.Code, (int)answer.Json["checkpoint"]!, (int)answer.Json["next"]!)
        );
        Assert.Equal(
            "The topic 'short' no longer has these messages. Go on from offset 4.",
            (string?)answer.Json["detail"]
        );
        Assert.Equal(["4", "5"], Texts((await _api.GetAsync("/v1/topics/short/messages?as=late")).Json)); // No place was kept.
    }

    [Fact]
    public async Task A_topic_that_was_created_anew_is_another_one()
    {
        await PublishLinesAsync("anew", 2);
        var id = (await _api.GetAsync("/v1/topics/anew")).Json["id"]!.ToJsonString();
        Assert.Equal(
            ["2"],
            Texts((await _api.SendAsync("GET", "/v1/topics/anew/messages", headers: ("Last-Event-ID", $"{id}-1"))).Json)
        );
        await _api.DeleteAsync("/v1/topics/anew");
        await PublishLinesAsync("anew", 2);
        Assert.Equal(
            "history-gone",
            (await _api.SendAsync("GET", "/v1/topics/anew/messages", headers: ("Last-Event-ID", $"{id}-1"))).Code
        );
    }

    [Fact]
    public async Task A_message_can_be_skipped_for_replicas()
    {
        await PublishLinesAsync("skipped", 1);
        Assert.Equal(HttpStatusCode.NoContent, (await _api.PostAsync("/v1/topics/skipped/messages/1/skip")).Status);
        Assert.Equal("no-message", (await _api.PostAsync("/v1/topics/skipped/messages/2/skip")).Code);
    }

    [Theory]
    [InlineData(
        "from=0",
        "from is '0'; allowed: the 'cursor' of an earlier response, or an offset from 1 to 9223372036854775807."
    )]
    [InlineData("limit=0", "limit is '0'; allowed: a whole number from 1 to 9223372036854775807.")]
    [InlineData("wait=30", "wait is '30'; allowed: a time such as 500ms, 30s or 2m, up to 5m.")]
    [InlineData("wait=6m", "wait is '6m'; allowed: a time such as 500ms, 30s or 2m, up to 5m.")]
    [InlineData("wait=s", "wait is 's'; allowed: a time such as 500ms, 30s or 2m, up to 5m.")]
    [InlineData("as=a%20b", "A reader name must be 1 to 200 characters out of A-Z a-z 0-9 . _ : -")]
    [InlineData("from=1", "Last-Event-ID is 'x-1'; allowed: the id of an event of this topic.", "x-1")]
    public async Task A_wrong_question_is_refused(string query, string detail, string? lastEvent = null)
    {
        var answer = await _api.SendAsync(
            "GET",
            $"/v1/topics/any/messages?{query}",
            headers: lastEvent is null ? [] : [("Last-Event-ID", lastEvent)]
        );
        Assert.Equal((HttpStatusCode.BadRequest, detail), (answer.Status, (string?)answer.Json["detail"]));
    }

    private Task<Answer> PublishAsync(
        string topic,
        string text,
        string type = "application/json",
        params (string Name, string Value)[] headers
    ) => _api.SendAsync("POST", $"/v1/topics/{topic}/messages", text, type, headers);

    /// <summary>Publishes the numbers from 1 on.</summary>
    private Task<Answer> PublishLinesAsync(string topic, int count) =>
        _api.SendAsync(
            "POST",
            $"/v1/topics/{topic}/messages?lines=true",
            string.Join('\n', Enumerable.Range(1, count)),
            "text/plain"
        );

    private static IReadOnlyList<string> Texts(System.Text.Json.Nodes.JsonNode page) =>
        [.. page["messages"]!.AsArray().Select(message => (string)message!["data"]!)];
}
