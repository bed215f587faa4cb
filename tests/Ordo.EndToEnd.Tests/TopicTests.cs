using System.Text.Json.Nodes;
using Ordo.EndToEnd.Tests.Clusters;

namespace Ordo.EndToEnd.Tests;

/// <summary><c>ordo topic</c>: messages of a whole cluster, as people use them in a shell.</summary>
public sealed class TopicTests
{
    private const int Lines = 3000; // More than one request publishes, and more than one page holds.

    [Fact]
    public async Task Who_follows_gets_each_message_once_also_when_the_member_that_it_reads_from_dies()
    {
        await using var cluster = await UpCluster.StartAsync(3, "--processes");
        await cluster.PrintedAsync("topic", "create", "news");
        await using var reader = Start(cluster, "topic", "read", "news", "--follow");
        await using var writer = Start(cluster, "topic", "publish", "news");
        await writer.TypeAsync("message 1");
        await reader.LineAsync(line => line == "1\tmessage 1");

        cluster.KillMember(1); // Both asked the first server, and it answered.
        for (var i = 2; i <= Lines; i++)
        {
            await writer.TypeAsync($"message {i}");
        }

        Assert.Equal(0, await writer.EndInputAsync());
        Assert.Equal(Enumerable.Range(1, Lines).Select(i => $"{i}"), writer.Output);
        await reader.LineAsync(line => line.StartsWith($"{Lines}\t", StringComparison.Ordinal));
        Assert.Equal(Enumerable.Range(1, Lines).Select(i => $"{i}\tmessage {i}"), reader.Output);
    }

    [Fact]
    public async Task A_topic_has_offsets_readers_with_a_place_and_limits()
    {
        await using var cluster = await UpCluster.StartAsync(1);
        Assert.Equal(
            ["1"],
            await cluster.PrintedAsync("topic", "publish", "news", "a\tb\u001b", "--key", "k", "--type", "text/plain")
        );
        Assert.Equal(
            ["1"],
            await cluster.PrintedAsync("topic", "publish", "news", "a\tb\u001b", "--key", "k", "--type", "text/plain")
        );
        Assert.Equal(["2", "3"], (await cluster.TypeAsync("two\nthree", "topic", "publish", "news")).Succeeded());
        Assert.Equal(["1\ta b\\u001b", "2\ttwo", "3\tthree"], await cluster.PrintedAsync("topic", "read", "news"));
        Assert.Matches(
            """^{"offset":3,"time":"[^"]+","type":"","data":"three","cursor":"[0-9]+-3"}$""",
            Assert.Single(await cluster.PrintedAsync("topic", "read", "news", "--from", "3", "--json"))
        );

        Assert.Equal(3, (await cluster.PrintedAsync("topic", "read", "news", "--as", "mailer")).Count);
        Assert.Empty(await cluster.PrintedAsync("topic", "read", "news", "--as", "mailer"));
        Assert.Equal(["mailer goes on with 3"], await cluster.PrintedAsync("topic", "move", "news", "mailer", "3"));
        Assert.Equal(["3\tthree"], await cluster.PrintedAsync("topic", "read", "news", "--as", "mailer"));
        Assert.Equal(["replicas leave out 2"], await cluster.PrintedAsync("topic", "skip", "news", "2"));

        var shown = await cluster.PrintedAsync("topic", "set", "news", "--max-age", "7d", "--max-messages", "1");
        Assert.Equal(
            ["max messages: 1", "max bytes: none", "max age: 7 days", "reader mailer: goes on with 4"],
            shown.TakeLast(4)
        );
        (await cluster.OrdoAsync("topic", "read", "news", "--from", "1")).SaysOnly(
            1,
            "no longer has these messages",
            "from offset 3"
        );
        Assert.Equal(["forgot mailer"], await cluster.PrintedAsync("topic", "move", "news", "mailer", "0"));
        Assert.Equal(["removed news"], await cluster.PrintedAsync("topic", "rm", "news", "--yes"));
        Assert.Equal(["name  first  last  bytes"], await cluster.PrintedAsync("topic", "ls"));
    }

    [Fact]
    public async Task Following_waits_for_the_topic_and_its_cursor_is_rejected_after_a_recreation()
    {
        await using var cluster = await UpCluster.StartAsync(1);
        string cursor;
        await using (var reader = Start(cluster, "topic", "read", "news", "--follow", "--json"))
        {
            await Until.TrueAsync("the reader waits", () =>
                reader.Errors.Any(line => line.Contains("Waiting", StringComparison.Ordinal))
            );
            await cluster.PrintedAsync("topic", "publish", "news", "old");
            await reader.LineAsync(line => line.Contains("old", StringComparison.Ordinal));
            cursor = (string)JsonNode.Parse(reader.Output[0])!["cursor"]!;
        }

        Assert.Empty(await cluster.PrintedAsync("topic", "read", "news", "--from", cursor));
        await cluster.PrintedAsync("topic", "rm", "news", "--yes");
        (await cluster.TypeAsync("new 1\nnew 2", "topic", "publish", "news")).Succeeded();
        (await cluster.OrdoAsync("topic", "read", "news", "--from", cursor)).SaysOnly(1, "recreated or restored");
        (await cluster.OrdoAsync("topic", "read", "news", "--from", "4")).SaysOnly(1, "beyond the end");
    }

    private static RunningProgram Start(UpCluster cluster, params string[] arguments) =>
        RunningProgram.Start(cluster.Folder, Repository.Ordo, arguments, cluster.Environment);
}
