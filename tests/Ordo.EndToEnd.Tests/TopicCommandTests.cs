using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests the <c>ordo topic</c> commands against a cluster.</summary>
public sealed class TopicCommandTests(SharedMember shared)
{
    // The count is high enough that publishing and reading each take several requests.
    private const int MessageCount = 3000;

    [Fact]
    public async Task Follow_receives_each_message_once_when_its_member_is_killed()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(3, "--processes");
        await cluster.RunOrdoAndGetOutputAsync("topic", "create", "news");
        var server = cluster.GetMemberClient(1).ApiAddress;
        await using var reader = StartOrdoCliProcess(cluster, "topic", "read", "news", "--follow", "--server", server);
        await using var writer = StartOrdoCliProcess(cluster, "topic", "publish", "news", "--server", server);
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
    public async Task Topic_commands_support_offsets_consumers_and_retention()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(1);
        Assert.Equal(
            ["1"],
            await cluster.RunOrdoAndGetOutputAsync(
                "topic",
                "publish",
                "news",
                "a\tb\u001b",
                "--key",
                "k",
                "--type",
                "text/plain"
            )
        );
        Assert.Equal(
            ["1"],
            await cluster.RunOrdoAndGetOutputAsync(
                "topic",
                "publish",
                "news",
                "a\tb\u001b",
                "--key",
                "k",
                "--type",
                "text/plain"
            )
        );
        Assert.Equal(
            ["2", "3"],
            (await cluster.RunOrdoWithInputAsync("two\nthree", "topic", "publish", "news")).AssertSuccess()
        );
        Assert.Equal(
            ["1\ta b\\u001b", "2\ttwo", "3\tthree"],
            await cluster.RunOrdoAndGetOutputAsync("topic", "read", "news")
        );
        Assert.Matches(
            """^{"offset":3,"time":"[^"]+","type":"","data":"three","cursor":"[0-9]+-3"}$""",
            Assert.Single(await cluster.RunOrdoAndGetOutputAsync("topic", "read", "news", "--from", "3", "--json"))
        );

        Assert.Equal(
            3,
            (await cluster.RunOrdoAndGetOutputAsync("topic", "read", "news", "--consumer", "mailer")).Count
        );
        Assert.Empty(await cluster.RunOrdoAndGetOutputAsync("topic", "read", "news", "--consumer", "mailer"));
        Assert.Equal(
            ["mailer continues at offset 3"],
            await cluster.RunOrdoAndGetOutputAsync("topic", "move", "news", "mailer", "3")
        );
        Assert.Equal(
            ["3\tthree"],
            await cluster.RunOrdoAndGetOutputAsync("topic", "read", "news", "--consumer", "mailer")
        );
        Assert.Equal(["replicas skip offset 2"], await cluster.RunOrdoAndGetOutputAsync("topic", "skip", "news", "2"));

        var output = await cluster.RunOrdoAndGetOutputAsync(
            "topic",
            "set",
            "news",
            "--max-age",
            "7d",
            "--max-messages",
            "1"
        );
        Assert.Equal(
            ["max messages: 1", "max bytes: none", "max age: 7 days", "consumer mailer: next offset 4"],
            output.TakeLast(4)
        );
        (await cluster.RunOrdoAsync("topic", "read", "news", "--from", "1")).AssertFailedWithOneErrorLine(
            1,
            "no longer has the messages at the requested offset",
            "from offset 3"
        );
        Assert.Equal(
            ["removed consumer mailer"],
            await cluster.RunOrdoAndGetOutputAsync("topic", "move", "news", "mailer", "0")
        );
        Assert.Equal(["removed news"], await cluster.RunOrdoAndGetOutputAsync("topic", "rm", "news", "--yes"));
        Assert.Equal(["name  first  last  bytes"], await cluster.RunOrdoAndGetOutputAsync("topic", "ls"));
    }

    [Fact]
    public async Task Trim_removes_old_messages_and_fails_if_replicas_need_them()
    {
        var cluster = await shared.GetClusterAsync();
        var topic = SharedMember.CreateUniqueName();
        (await cluster.RunOrdoWithInputAsync("a\nb\nc", "topic", "publish", topic)).AssertSuccess();
        Assert.Equal(
            [$"{topic} starts at offset 3"],
            await cluster.RunOrdoAndGetOutputAsync("topic", "trim", topic, "--before", "3")
        );
        (await cluster.RunOrdoAsync("topic", "trim", topic)).AssertFailedWithOneErrorLine(2, "--before");

        await cluster.RunOrdoAndGetOutputAsync("topic", "set", topic, "--require-checkpoint");
        var incomplete = await cluster.RunOrdoAsync("topic", "trim", topic, "--before", "4");
        Assert.Equal(1, incomplete.ExitCode);
        Assert.Equal(["3\tc"], await cluster.RunOrdoAndGetOutputAsync("topic", "read", topic));
    }

    [Fact]
    public async Task Follow_waits_for_the_topic_and_its_cursor_is_rejected_after_recreation()
    {
        var cluster = await shared.GetClusterAsync();
        var topic = SharedMember.CreateUniqueName();
        string cursor;
        await using (var reader = StartOrdoCliProcess(cluster, "topic", "read", topic, "--follow", "--json"))
        {
            await Eventually.TrueAsync("the reader waits", () =>
                reader.ErrorLines.Any(line => line.Contains("Waiting", StringComparison.Ordinal))
            );
            await cluster.RunOrdoAndGetOutputAsync("topic", "publish", topic, "old");
            await reader.WaitForOutputLineAsync(line => line.Contains("old", StringComparison.Ordinal));
            cursor = (string)JsonNode.Parse(reader.OutputLines[0])!["cursor"]!;
        }

        Assert.Empty(await cluster.RunOrdoAndGetOutputAsync("topic", "read", topic, "--from", cursor));
        await cluster.RunOrdoAndGetOutputAsync("topic", "rm", topic, "--yes");
        (await cluster.RunOrdoWithInputAsync("new 1\nnew 2", "topic", "publish", topic)).AssertSuccess();
        (await cluster.RunOrdoAsync("topic", "read", topic, "--from", cursor)).AssertFailedWithOneErrorLine(
            1,
            "recreated or restored"
        );
        (await cluster.RunOrdoAsync("topic", "read", topic, "--from", "4")).AssertFailedWithOneErrorLine(
            1,
            "beyond the end"
        );
    }

    [Fact]
    public async Task Publish_checks_the_expected_offset()
    {
        var cluster = await shared.GetClusterAsync();
        var topic = SharedMember.CreateUniqueName();
        string[] publish = ["topic", "publish", topic, "--key", "k", "--expect-offset", "1"];
        Assert.Equal(["1", "2"], (await cluster.RunOrdoWithInputAsync("a\nb", publish)).AssertSuccess());
        Assert.Equal(["1", "2"], (await cluster.RunOrdoWithInputAsync("a\nb", publish)).AssertSuccess());
        (
            await cluster.RunOrdoAsync("topic", "publish", topic, "c", "--expect-offset", "2")
        ).AssertFailedWithOneErrorLine(1, "offset");
        Assert.Equal(
            ["3"],
            await cluster.RunOrdoAndGetOutputAsync("topic", "publish", topic, "c", "--expect-offset", "3")
        );
    }

    private static TestChildProcess StartOrdoCliProcess(OrdoUpCluster cluster, params string[] arguments) =>
        TestChildProcess.Start(
            cluster.WorkingDirectory,
            Repository.OrdoExecutablePath,
            arguments,
            cluster.ClientEnvironmentVariables
        );
}
