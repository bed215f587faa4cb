using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests <c>ordo consumer</c> against a cluster.</summary>
[Part(TestPart.Variants)]
public sealed class ConsumerCommandTests(SharedMember shared)
{
    private readonly string _topic = SharedMember.CreateUniqueName();

    [Fact]
    public async Task Fetch_acknowledges_nothing_when_piped_to_head()
    {
        await PublishAsync(50);
        await RunAsync($"consumer create {_topic} mailer");

        var head = await RunInShellAsync($"consumer fetch {_topic} mailer | head -1");

        Assert.Equal(Lines(1, 1), head.AssertSuccess());
        (await TryRunAsync($"consumer fetch {_topic} mailer --ack")).AssertFailedWithOneErrorLine(2, "to a pipe");
        Assert.Equal(Lines(1, 50), await FetchAsync());
    }

    [Fact]
    public async Task Fetch_with_a_command_acknowledges_the_messages_for_which_it_succeeds()
    {
        await PublishAsync(4);
        await RunAsync($"consumer create {_topic} mailer");

        var failed = await RunInShellAsync($"consumer fetch {_topic} mailer -- grep -v 3");
        var rest = await RunInShellAsync($"consumer fetch {_topic} mailer -- sh -c 'echo $ORDO_OFFSET'");

        Assert.Equal((1, "1 2"), (failed.ExitCode, string.Join(' ', failed.OutputLines)));
        Assert.Equal(["3", "4"], rest.AssertSuccess());
        Assert.Empty(await FetchAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("lock LOCK -- \"$0\" ")]
    public async Task Command_runs_under_the_lock_of_the_consumer_even_if_its_caller_holds_it(string wrapper)
    {
        await PublishAsync(1);
        await RunAsync($"consumer create {_topic} mailer");
        var command = $"{wrapper}consumer watch {_topic} mailer --limit 1 -- \"$0\" lock get LOCK";

        var result = await RunInShellAsync(
            command.Replace("LOCK", $"{_topic}:consumer:mailer", StringComparison.Ordinal)
        );

        Assert.StartsWith("holding", result.AssertSuccess()[^1], StringComparison.Ordinal);
        Assert.Empty(await FetchAsync());
        await RunAsync($"lock {_topic}:consumer:mailer --no-wait -- true");
    }

    [Theory]
    [InlineData("topic trim TOPIC --before 3", "'mailer' (2 unread messages)")]
    [InlineData("topic update TOPIC --max-messages 2", "'mailer' (1 unread message)")]
    [InlineData("topic update TOPIC --max-bytes 1", "'mailer' (2 unread messages)")]
    [InlineData("topic update TOPIC --max-age 1d", "even unread ones")]
    [InlineData("topic delete TOPIC", "'mailer' (3 unread messages)")]
    [InlineData("consumer update TOPIC mailer --last 1", "will skip 2 unread messages")]
    [InlineData("consumer delete TOPIC mailer", "which has 3 unread messages")]
    public async Task Discarding_unread_messages_needs_confirmation(string pattern, string effect)
    {
        await PublishAsync(3);
        await RunAsync($"consumer create {_topic} mailer");
        var command = pattern.Replace("TOPIC", _topic, StringComparison.Ordinal);

        (await TryRunAsync(command)).AssertFailedWithOneErrorLine(2, effect, "needs --yes");

        Assert.Equal(Lines(1, 3), await FetchAsync());
        await RunAsync($"{command} --yes");
    }

    [Fact]
    public async Task Fetch_with_ack_acknowledges_exactly_what_it_prints_across_pages()
    {
        await PublishAsync(2500);
        await RunAsync($"consumer create {_topic} mailer");

        Assert.Equal(Lines(1, 2500), await FetchAsync());
        Assert.Equal(Lines(1, 1200), await FetchToFileAsync("--ack --limit 1200"));
        Assert.Equal(Lines(1201, 2500), await FetchToFileAsync("--ack"));
        Assert.Empty(await FetchAsync());
    }

    [Fact]
    public async Task Ack_covers_earlier_messages_and_cannot_overwrite_a_move()
    {
        await PublishAsync(3);
        await RunAsync($"consumer create {_topic} mailer");
        var ackIds = await FetchAckIdsAsync();

        await AssertFailsAsync($"consumer acknowledge {_topic} mailer {ackIds[1]} --fence job=1", "'job'");
        Assert.Equal(["acknowledged"], await RunAsync($"consumer ack {_topic} mailer {ackIds[1]}"));
        Assert.Equal(Lines(3, 3), await FetchAsync());

        Assert.Equal(["mailer continues at offset 1"], await RunAsync($"consumer update {_topic} mailer --since 1h"));
        await AssertFailsAsync($"consumer ack {_topic} mailer {ackIds[2]}", "was moved");
        Assert.Equal(Lines(1, 3), await FetchAsync());
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Consumer_keeps_its_position_and_is_listed_until_it_is_deleted()
    {
        await PublishAsync(3);
        Assert.Equal(["created mailer at offset 3"], await RunAsync($"consumer create {_topic} mailer --last 1"));
        Assert.Equal(["exists mailer at offset 3"], await RunAsync($"consumer create {_topic} mailer"));

        foreach (var command in new[] { "consumer list", $"consumer list {_topic}", $"topic show {_topic}" })
        {
            Assert.Matches($@"{_topic} +mailer +3 +1 +\w+ +0 +behind", string.Join('\n', await RunAsync(command)));
        }

        Assert.Equal(["deleted mailer"], await RunAsync($"consumer delete {_topic} mailer --yes"));
        await AssertFailsAsync($"consumer fetch {_topic} mailer", "no consumer 'mailer'");
        await AssertFailsAsync($"consumer get {_topic} mailer", "no consumer 'mailer'");
        await AssertFailsAsync($"consumer delete {_topic} mailer", "no consumer 'mailer'");
    }

    [Fact]
    public async Task Trimming_unread_messages_blocks_the_consumer_until_it_is_moved()
    {
        await PublishAsync(3);
        await RunAsync($"consumer create {_topic} mailer");
        await RunAsync($"topic trim {_topic} --before 3 --yes");

        await AssertDetailsAsync("state: blocked", "trimmed: 2");
        await AssertFailsAsync($"consumer fetch {_topic} mailer", "offsets 1 to 2 were trimmed");

        await RunAsync($"consumer update {_topic} mailer --oldest");
        Assert.Equal(Lines(3, 3), await FetchAsync());
    }

    [Fact]
    public async Task Replay_delivers_dead_letters_only_to_their_consumer()
    {
        await PublishAsync(3);
        await RunAsync($"consumer create {_topic} mailer");
        await RunAsync($"consumer create {_topic} audit --last 0");
        var address = (await shared.GetClusterAsync()).GetMemberClient(1).ApiAddress;
        await using var client = TestClient.Create(address);
        var mailer = client.GetTopic(_topic).GetConsumer("mailer");
        foreach (var ackId in (await FetchAckIdsAsync()).Take(2))
        {
            await mailer.DeadLetterAsync(ackId, $"{_topic}.dead", 5, "Timeout", TestContext.Current.CancellationToken);
        }

        await AssertDetailsAsync("next offset: 3", "dead letters: 2", $"dead-letter topic: {_topic}.dead");
        var trim = await TryRunAsync($"topic trim {_topic}.dead --before 2");
        trim.AssertFailedWithOneErrorLine(2, $"'mailer' of '{_topic}' (up to 2 dead letters)");
        await RunAsync($"consumer replay {_topic} mailer");
        Assert.Equal(Lines(1, 3), await FetchAsync());
        Assert.Equal(Lines(1, 3), await FetchToFileAsync("--ack"));
        Assert.Empty(await RunAsync($"consumer fetch {_topic} audit"));

        await AssertFailsAsync($"consumer replay {_topic} mailer", "no dead letters");
        await RunAsync($"consumer replay {_topic} mailer --from-offset 2");
        Assert.Equal(Lines(2, 2), await FetchToFileAsync("--ack"));
    }

    /// <summary>Returns what a fetch prints for a range of offsets. The text of each message is its offset.</summary>
    private static IEnumerable<string> Lines(int first, int last) =>
        Enumerable.Range(first, last - first + 1).Select(offset => $"{offset}\t{offset}");

    private async Task PublishAsync(int count)
    {
        var cluster = await shared.GetClusterAsync();
        var input = string.Join('\n', Enumerable.Range(1, count));
        (await cluster.RunOrdoWithInputAsync(input, "topic", "publish", _topic)).AssertSuccess();
    }

    private Task<IReadOnlyList<string>> FetchAsync(string options = "") =>
        RunAsync($"consumer fetch {_topic} mailer {options}");

    private async Task<IReadOnlyList<string>> FetchToFileAsync(string options) =>
        (await RunInShellAsync($"consumer fetch {_topic} mailer {options} > {_topic} && cat {_topic}")).AssertSuccess();

    private async Task<ProcessResult> RunInShellAsync(string command)
    {
        var cluster = await shared.GetClusterAsync();
        return await TestChildProcess.RunAsync(
            cluster.WorkingDirectory,
            "sh",
            ["-c", $"\"$0\" {command}", Repository.OrdoExecutablePath],
            cluster.ClientEnvironmentVariables
        );
    }

    private async Task<string[]> FetchAckIdsAsync() =>
        [.. (await FetchAsync("--json")).Select(line => (string)JsonNode.Parse(line)!["ackId"]!)];

    private async Task AssertDetailsAsync(params HashSet<string> lines) =>
        Assert.Superset(lines, (await RunAsync($"consumer get {_topic} mailer")).ToHashSet());

    private async Task AssertFailsAsync(string command, string error) =>
        (await TryRunAsync(command)).AssertFailedWithOneErrorLine(ExitCodes.Rejected, error);

    private async Task<IReadOnlyList<string>> RunAsync(string command) => (await TryRunAsync(command)).AssertSuccess();

    private async Task<ProcessResult> TryRunAsync(string command) =>
        await (await shared.GetClusterAsync()).RunOrdoAsync(command.Split(' ', StringSplitOptions.RemoveEmptyEntries));
}
