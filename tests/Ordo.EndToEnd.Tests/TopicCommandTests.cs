using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests the <c>ordo topic</c> commands against a cluster.</summary>
[Part(TestPart.Variants)]
public sealed class TopicCommandTests(SharedMember shared)
{
    // The count is high enough that publishing and reading each take several requests.
    private const int MessageCount = 3000;

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Watch_receives_each_message_once_when_its_member_is_killed()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(3, "--processes");
        await cluster.RunOrdoAndGetOutputAsync("topic", "create", "news");
        var server = cluster.GetMemberClient(1).ApiAddress;
        await using var reader = cluster.StartOrdo("topic", "watch", "news", "--server", server);
        await using var writer = cluster.StartOrdo("topic", "publish", "news", "--server", server);
        await writer.WriteInputLineAsync("message 1");
        await reader.WaitForOutputLineAsync(line => line == "1\tmessage 1");

        // The reader and the writer were given only the address of member 1. They must now discover another member.
        cluster.KillMember(1);
        for (var i = 2; i <= MessageCount; i++)
        {
            await writer.WriteInputLineAsync($"message {i}");
        }

        Assert.Equal(0, await writer.CloseInputAndWaitAsync());
        Assert.Equal(Enumerable.Range(1, MessageCount).Select(i => $"{i}"), writer.OutputLines);
        await reader.WaitForOutputLineAsync(line => line.StartsWith($"{MessageCount}\t", StringComparison.Ordinal));
        Assert.Equal(Enumerable.Range(1, MessageCount).Select(i => $"{i}\tmessage {i}"), reader.OutputLines);
    }

    [Fact]
    public async Task Topic_commands_support_offsets_and_retention()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(1);
        string[] publish = ["topic", "publish", "news", "a\tb\u001b", "--key", "k", "--content-type", "text/plain"];
        Assert.Equal(["1"], await cluster.RunOrdoAndGetOutputAsync(publish));
        Assert.Equal(["1"], await cluster.RunOrdoAndGetOutputAsync(publish));
        Assert.Equal(
            ["2", "3"],
            (await cluster.RunOrdoWithInputAsync("two\nthree", "topic", "publish", "news")).AssertSuccess()
        );
        Assert.Equal(
            ["1\ta b\\u001b", "2\ttwo", "3\tthree"],
            await cluster.RunOrdoAndGetOutputAsync("topic", "read", "news")
        );
        Assert.Matches(
            """^{"offset":3,"topicId":[0-9]+,"publishedAt":"[^"]+","contentType":"","data":"three",""",
            Assert.Single(await cluster.RunOrdoAndGetOutputAsync("topic", "read", "news", "--offset", "3", "--json"))
        );

        var output = await cluster.RunOrdoAndGetOutputAsync(
            "topic",
            "set",
            "news",
            "--max-age",
            "7d",
            "--key-retention",
            "36h",
            "--max-messages",
            "1",
            "--yes"
        );
        Assert.Equal(
            ["max messages: 1", "max bytes: none", "max age: 7d", "key retention: 36h", "consumers: 0"],
            output.TakeLast(5)
        );
        (await cluster.RunOrdoAsync("topic", "read", "news", "--offset", "1")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "no longer has the messages at the requested offset",
            "from offset 3"
        );
        Assert.Equal(["deleted news"], await cluster.RunOrdoAndGetOutputAsync("topic", "rm", "news", "--yes"));
        Assert.Equal(["name  first offset  last offset  bytes"], await cluster.RunOrdoAndGetOutputAsync("topic", "ls"));
    }

    [Fact]
    public async Task Trim_removes_old_messages()
    {
        var cluster = await shared.GetClusterAsync();
        var topic = SharedMember.CreateUniqueName();
        (await cluster.RunOrdoWithInputAsync("a\nb\nc", "topic", "publish", topic)).AssertSuccess();
        Assert.Equal(
            [$"{topic} starts at offset 3"],
            await cluster.RunOrdoAndGetOutputAsync("topic", "trim", topic, "--before", "3", "--yes")
        );
        (await cluster.RunOrdoAsync("topic", "trim", topic)).AssertFailedWithOneErrorLine(2, "--before");
        Assert.Equal(["3\tc"], await cluster.RunOrdoAndGetOutputAsync("topic", "read", topic));
    }

    [Fact]
    public async Task Watch_waits_for_the_topic_and_its_cursor_is_rejected_after_recreation()
    {
        var cluster = await shared.GetClusterAsync();
        var topic = SharedMember.CreateUniqueName();
        string topicId;
        await using (var reader = cluster.StartOrdo("topic", "watch", topic, "--json"))
        {
            await Eventually.TrueAsync("the reader waits", () =>
                reader.ErrorLines.Any(line => line.Contains("Waiting", StringComparison.Ordinal))
            );
            await cluster.RunOrdoAndGetOutputAsync("topic", "publish", topic, "old");
            await reader.WaitForOutputLineAsync(line => line.Contains("old", StringComparison.Ordinal));
            topicId = JsonNode.Parse(reader.OutputLines[0])!["topicId"]!.ToString();
        }

        Assert.Empty(
            await cluster.RunOrdoAndGetOutputAsync("topic", "read", topic, "--offset=2", "--topic-id", topicId)
        );
        await cluster.RunOrdoAndGetOutputAsync("topic", "rm", topic, "--yes");
        (await cluster.RunOrdoWithInputAsync("new 1\nnew 2", "topic", "publish", topic)).AssertSuccess();
        (
            await cluster.RunOrdoAsync("topic", "read", topic, "--offset=2", "--topic-id", topicId)
        ).AssertFailedWithOneErrorLine(ExitCodes.Rejected, "recreated or restored");
        (await cluster.RunOrdoAsync("topic", "read", topic, "--offset", "4")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "beyond the end"
        );
    }

    [Fact]
    public async Task Publish_checks_the_expected_offset()
    {
        var cluster = await shared.GetClusterAsync();
        var topic = SharedMember.CreateUniqueName();
        string[] publish = ["topic", "publish", topic, "--key", "k", "--expected-offset", "1"];
        Assert.Equal(["1", "2"], (await cluster.RunOrdoWithInputAsync("a\nb", publish)).AssertSuccess());
        Assert.Equal(["1", "2"], (await cluster.RunOrdoWithInputAsync("a\nb", publish)).AssertSuccess());
        (
            await cluster.RunOrdoAsync("topic", "publish", topic, "c", "--expected-offset", "2")
        ).AssertFailedWithOneErrorLine(ExitCodes.Rejected, "offset");
        Assert.Equal(
            ["3"],
            await cluster.RunOrdoAndGetOutputAsync("topic", "publish", topic, "c", "--expected-offset", "3")
        );
    }

    [Fact]
    public async Task Read_starts_at_the_newest_messages_or_at_a_time_and_stops_at_the_limit()
    {
        var cluster = await shared.GetClusterAsync();
        var topic = SharedMember.CreateUniqueName();
        await cluster.RunOrdoAndGetOutputAsync("topic", "publish", topic, "a");
        (await cluster.RunOrdoWithInputAsync("b\nc", "topic", "publish", topic)).AssertSuccess();

        var second = JsonNode.Parse(Assert.Single(await ReadAsync("--last 2 --limit 1 --json")))!;
        Assert.Equal("b", (string?)second["data"]);
        Assert.Equal(["1\ta", "2\tb", "3\tc"], await ReadAsync("--last 10"));
        Assert.Equal(["2\tb", "3\tc"], await ReadAsync($"--since {second["publishedAt"]}"));
        Assert.Equal(["1\ta", "2\tb"], await ReadAsync("--since 1h --limit 2"));
        Assert.Empty(await ReadAsync("--since 2999-01-01"));
        Assert.Empty(await ReadAsync("--last 0"));

        Task<IReadOnlyList<string>> ReadAsync(string options) =>
            cluster.RunOrdoAndGetOutputAsync(["topic", "read", topic, .. options.Split(' ')]);
    }

    [Fact]
    public async Task Watch_from_the_end_prints_only_new_messages_up_to_the_limit()
    {
        var cluster = await shared.GetClusterAsync();
        var topic = SharedMember.CreateUniqueName();
        await cluster.RunOrdoAndGetOutputAsync("topic", "publish", topic, "old");
        await using var reader = cluster.StartOrdo($"topic watch {topic} --last 0 --limit 2".Split(' '));

        // The reader does not report when it has found the end, so keep publishing.
        await Eventually.TrueAsync("the reader has reached its limit", async () =>
        {
            await cluster.RunOrdoAndGetOutputAsync("topic", "publish", topic, "new");
            return reader.HasExited;
        });

        var lines = (await reader.WaitForResultAsync()).AssertSuccess();
        Assert.Equal(["new", "new"], lines.Select(line => line.Split('\t')[1]));
    }

    [Fact]
    public async Task Publish_adds_the_headers_to_every_line()
    {
        var cluster = await shared.GetClusterAsync();
        var topic = SharedMember.CreateUniqueName();

        // The headers are so large that they limit the size of a batch.
        var query = "city=Zürich,".PadRight(2000, 'x');
        string[] publish = ["topic", "publish", topic, "--header", "tenant=acme", "--header", $"query={query}"];
        var input = string.Join('\n', Enumerable.Range(1, MessageCount));
        (await cluster.RunOrdoWithInputAsync(input, publish)).AssertSuccess();
        await cluster.RunOrdoAndGetOutputAsync([.. publish, "an argument"]);

        var lines = await cluster.RunOrdoAndGetOutputAsync("topic", "read", topic, "--json");
        Assert.Equal(MessageCount + 1, lines.Count);
        var expected = new JsonObject { ["tenant"] = "acme", ["query"] = query };
        Assert.All(lines, line => Assert.True(JsonNode.DeepEquals(expected, JsonNode.Parse(line)!["headers"])));
    }

    [Fact]
    public async Task Publish_reports_an_unknown_outcome_if_the_member_stops_responding()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(1);
        await using var writer = cluster.StartOrdo("topic", "publish", "news", "--json");
        await writer.WriteInputLineAsync("first");
        await writer.WaitForOutputLineAsync(_ => true);

        UnixProcess.Suspend(cluster.GetMemberProcessId(1));
        await writer.WriteInputLineAsync("second");

        Assert.Equal(ExitCodes.OutcomeUnknown, await writer.CloseInputAndWaitAsync());
        Assert.Equal("outcome-unknown", (string?)JsonNode.Parse(writer.ErrorLines[^1])!["kind"]);
    }
}
