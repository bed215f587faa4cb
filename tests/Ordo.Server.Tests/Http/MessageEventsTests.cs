using System.IO.Pipelines;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Server.Http;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.Server.Tests.Hosting;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Tests.Http;

/// <summary>Messages as server-sent events, as a browser reads them.</summary>
public sealed class MessageEventsTests
{
    [Fact]
    public async Task Events_come_with_the_messages_and_go_on_behind_the_last_one()
    {
        await using var cluster = new Cluster(1);
        await cluster.StartAsync(1);
        var api = cluster.Api(1);
        await api.SendAsync("POST", "/v1/topics/live/messages", "one\ntwo", "text/plain");
        var id = (await api.GetAsync("/v1/topics/live")).Json["id"]!.ToJsonString();

        using var stream = await EventReader.OpenAsync(api, "/v1/topics/live/messages");
        var first = await stream.NextAsync();
        Assert.Equal($"id: {id}-1", first[0]);
        Assert.Contains("""{"offset":1,"time":""", first[1], StringComparison.Ordinal);
        Assert.EndsWith(
            $$""","type":"text/plain","data":"one\ntwo","cursor":"{{id}}-1"}""",
            first[1],
            StringComparison.Ordinal
        );
        var next = stream.NextAsync();
        await api.SendAsync("POST", "/v1/topics/live/messages?lines=true", "2\n3", "text/plain");
        Assert.Equal($"id: {id}-2", (await next)[0]);

        using var again = await EventReader.OpenAsync(api, "/v1/topics/live/messages?from=1", $"{id}-2");
        Assert.Equal($"id: {id}-3", (await again.NextAsync())[0]);
        await cluster.StopAsync(1);
        Assert.Equal([$"id: {id}-3"], (await stream.NextAsync())[..1]);
        Assert.Empty(await stream.NextAsync()); // The end.
        Assert.Empty(await again.NextAsync());
    }

    [Fact]
    public async Task History_that_is_gone_is_the_last_event_and_its_id_leads_on()
    {
        await using var cluster = new Cluster(1);
        await cluster.StartAsync(1);
        var api = cluster.Api(1);
        await api.PutAsync("/v1/topics/short", """{"maxMessages":1}""");
        await api.SendAsync("POST", "/v1/topics/short/messages?lines=true", "1\n2\n3", "text/plain");
        using var stream = await EventReader.OpenAsync(api, "/v1/topics/short/messages?from=1");
        var gone = await stream.NextAsync();
        var id = (await api.GetAsync("/v1/topics/short")).Json["id"];
        Assert.Equal(
            ["event: history-gone", $"id: {id}-2", $$"""data: {"checkpoint":0,"next":3,"cursor":"{{id}}-2"}"""],
            gone
        );
        Assert.Empty(await stream.NextAsync());

        using var again = await EventReader.OpenAsync(
            api,
            "/v1/topics/short/messages?from=1",
            gone[1]["id: ".Length..]
        );
        Assert.Contains("\"data\":\"3\"", (await again.NextAsync())[1], StringComparison.Ordinal);
        await api.DeleteAsync("/v1/topics/short");
        Assert.Empty(await again.NextAsync());
        var unknown = await api.SendAsync(
            "GET",
            "/v1/topics/short/messages",
            headers: [("Accept", "text/event-stream"), ("Last-Event-ID", $"{id}-3")]
        );
        Assert.Equal((HttpStatusCode.NotFound, "unknown-topic"), (unknown.Status, unknown.Code));
    }

    [Fact]
    public async Task A_stream_waits_for_a_topic_that_does_not_exist_yet()
    {
        await using var cluster = new Cluster(1);
        await cluster.StartAsync(1);
        var api = cluster.Api(1);
        using var stream = await EventReader.OpenAsync(api, "/v1/topics/later/messages");
        await api.SendAsync("POST", "/v1/topics/later/messages", "one", "text/plain");
        Assert.Contains("\"data\":\"one\"", (await stream.NextAsync())[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stream_identifies_its_topic_before_the_first_message()
    {
        await using var cluster = new Cluster(1);
        await cluster.StartAsync(1);
        var api = cluster.Api(1);
        await api.SendAsync("POST", "/v1/topics/t/messages", "old", "text/plain");
        using var stream = await EventReader.OpenAsync(api, "/v1/topics/t/messages?from=2");
        var id = Assert.Single(await stream.NextAsync())["id: ".Length..];

        await api.DeleteAsync("/v1/topics/t");
        await api.SendAsync("POST", "/v1/topics/t/messages?lines=true", "1\n2", "text/plain");
        using var again = await EventReader.OpenAsync(api, "/v1/topics/t/messages?from=2", id);
        Assert.Equal("event: history-gone", (await again.NextAsync())[0]);
    }

    [Theory]
    [InlineData("")]
    [InlineData("a-token-that-is-long-enough-for-an-admin")] // The access check then needs a quorum, too.
    public async Task Without_a_quorum_a_stream_makes_the_browser_reconnect(string firstAdmin)
    {
        await using var cluster = new Cluster(2)
        {
            With = options => options with { Deadline = TimeSpan.FromMilliseconds(50), FirstAdmin = firstAdmin },
        };
        await using var server = cluster.Build(1);
        await server.StartAsync(TestContext.Current.CancellationToken);
        var api = cluster.Api(1);
        (string, string)[] headers = [("Authorization", $"Bearer {firstAdmin}"), ("Last-Event-ID", "1-1")];

        var stream = await api.SendAsync(
            "GET",
            "/v1/topics/t/messages",
            headers: [.. headers, ("Accept", "text/event-stream")]
        );
        Assert.Equal((HttpStatusCode.OK, "text/event-stream"), (stream.Status, stream.Type));
        Assert.StartsWith("retry: 1000\n", stream.Text, StringComparison.Ordinal);

        var page = await api.SendAsync("GET", "/v1/topics/t/messages", headers: headers);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, page.Status);
        var ready = await api.SendAsync("GET", "/health/ready", headers: ("Accept", "text/event-stream"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.Status);
    }

    [Fact]
    public async Task A_quiet_stream_shows_every_15_seconds_that_it_lives()
    {
        var options = new OrdoMemberOptions
        {
            Member = 1,
            Members = [new MemberEntry(1, "127.0.0.1", 7410, 7412, "member-1")],
            DataDirectory = "member-1",
            Bootstrap = true,
            DiscoveryPeriod = TimeSpan.Zero,
        };
        await using var host = MemberHost.Open(
            MemberOpening.ToHostOptions(options),
            NullLoggerFactory.Instance,
            new MemoryDisk()
        );
        host.Start();
        await host.Running;
        Assert.Null(
            (
                await host.SubmitAsync(
                    Principal.System,
                    new SetTopicCommand("quiet", default),
                    session: null,
                    Until.Limit
                )
            ).Failure
        );

        var (clock, answer) = (new HandClock(), new Pipe());
        using var leaves = new CancellationTokenSource();
        var context = new DefaultHttpContext { RequestAborted = leaves.Token };
        context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(answer.Writer.AsStream()));
        var sending = new MessageEvents(
            new MemberFace(host, Until.Limit, maxBodyBytes: 1024),
            clock,
            CancellationToken.None
        ).SendAsync(context, "quiet", default);
        for (var isQuiet = false; !isQuiet; )
        {
            var timer = await clock.NextAsync();
            isQuiet = timer.Due == TimeSpan.FromSeconds(15); // Another one is for readers that take nothing.
            if (isQuiet)
            {
                timer.End();
            }
        }

        Assert.Equal(
            ":\n\n",
            Encoding.UTF8.GetString(
                (await answer.Reader.ReadAtLeastAsync(3, TestContext.Current.CancellationToken)).Buffer
            )
        );
        await leaves.CancelAsync();
        await sending;
    }

    [Fact]
    public async Task HEAD_has_an_end()
    {
        await using var cluster = new Cluster(1);
        await cluster.StartAsync(1);
        await cluster.Api(1).PutAsync("/v1/topics/quiet", "{}");
        var answer = await cluster
            .Api(1)
            .SendAsync("HEAD", "/v1/topics/quiet/messages", headers: ("Accept", "text/event-stream"));
        Assert.Equal((HttpStatusCode.OK, "text/event-stream"), (answer.Status, answer.Type));
    }

    private sealed class EventReader(HttpResponseMessage answer, StreamReader reader) : IDisposable
    {
        public static async Task<EventReader> OpenAsync(Api api, string path, string? lastEvent = null)
        {
            var client = new HttpClient { BaseAddress = api.Address };
            client.DefaultRequestHeaders.Add("Accept", "text/event-stream");
            client.DefaultRequestHeaders.Add("Last-Event-ID", lastEvent is null ? [] : [lastEvent]);
            var answer = await client.GetAsync(
                path,
                HttpCompletionOption.ResponseHeadersRead,
                TestContext.Current.CancellationToken
            );
            Assert.Equal("text/event-stream", answer.Content.Headers.ContentType!.MediaType);
            return new EventReader(
                answer,
                new StreamReader(await answer.Content.ReadAsStreamAsync(TestContext.Current.CancellationToken))
            );
        }

        /// <summary>The lines of the next event; none at the end.</summary>
        public async Task<List<string>> NextAsync()
        {
            var lines = new List<string>();
            while (await reader.ReadLineAsync(TestContext.Current.CancellationToken) is { Length: > 0 } line)
            {
                lines.Add(line);
            }

            return lines;
        }

        public void Dispose()
        {
            reader.Dispose();
            answer.Dispose();
        }
    }
}
