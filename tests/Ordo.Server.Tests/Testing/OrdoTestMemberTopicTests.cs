using Ordo.Client;
using Ordo.Server.Tests.Topics;

namespace Ordo.Testing.Tests;

/// <summary>Tests topics and replicas on the in-memory member with injected faults.</summary>
[Kind(TestKind.RealTime)]
public sealed class OrdoTestMemberTopicTests : IAsyncLifetime
{
    private OrdoTestMember _member = null!;

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    private ITopic ScoresTopic => _member.Client.GetTopic("scores");

    public async ValueTask InitializeAsync() => _member = await OrdoTestMember.StartAsync();

    public ValueTask DisposeAsync() => _member.DisposeAsync();

    [Fact]
    public async Task Publish_retry_with_the_same_key_returns_the_original_offset()
    {
        _member.Faults.DropResponses();
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(async () =>
            await ScoresTopic.PublishAsync("1:0", idempotencyKey: "goal-1", cancellationToken: TestCancellationToken)
        );
        Assert.Equal(
            1,
            await ScoresTopic.PublishAsync("1:0", idempotencyKey: "goal-1", cancellationToken: TestCancellationToken)
        );
        _member.Faults.FailAsUnavailable();
        await Assert.ThrowsAsync<OrdoUnavailableException>(async () =>
            await ScoresTopic.PublishAsync("2:0", cancellationToken: TestCancellationToken)
        );
        Assert.Equal(1, (await ScoresTopic.GetAsync(cancellationToken: TestCancellationToken))!.LastOffset);
    }

    [Fact]
    public async Task Reader_resumes_after_a_member_restart()
    {
        await ScoresTopic.PublishAsync("1:0", cancellationToken: TestCancellationToken);
        await using var messages = ScoresTopic
            .WatchAsync(cancellationToken: TestCancellationToken)
            .GetAsyncEnumerator(TestCancellationToken);
        Assert.True(await messages.MoveNextAsync());
        var next = messages.MoveNextAsync().AsTask();
        await _member.RestartAsync();
        await ScoresTopic.PublishAsync("1:1", cancellationToken: TestCancellationToken);
        Assert.True(await next);
        Assert.Equal((2, "1:1"), (messages.Current.Offset, messages.Current.Text));
    }

    [Fact]
    public async Task Replica_returns_the_result_despite_a_dropped_response()
    {
        await using var scoreboard = await ScoresTopic.JoinAsync<Scoreboard>(cancellationToken: TestCancellationToken);
        Assert.Equal(1, await scoreboard.SubmitAsync(new GoalScored("home"), TestCancellationToken));
        _member.Faults.DropResponses();
        Assert.Equal(2, await scoreboard.SubmitAsync(new GoalScored("home"), TestCancellationToken));
        _member.Faults.DropRequests();
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() =>
            scoreboard.SubmitAsync(new GoalScored("home"), TestCancellationToken)
        );
        _member.Faults.FailAsUnavailable();
        await Assert.ThrowsAsync<OrdoUnavailableException>(() =>
            scoreboard.SubmitAsync(new GoalScored("home"), TestCancellationToken)
        );

        await _member.RestartAsync();
        Assert.Equal(3, await scoreboard.SubmitAsync(new GoalScored("home"), TestCancellationToken));
    }

    [Fact]
    public async Task A_retry_with_the_same_key_gets_the_result_whose_response_was_lost()
    {
        await using var tally = await ScoresTopic.JoinAsync<Tally>(cancellationToken: TestCancellationToken);
        _member.Faults.DropResponses();
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => tally.SubmitAsync(2, "k", TestCancellationToken));
        Assert.Equal(5, await tally.SubmitAsync(3, TestCancellationToken));
        Assert.Equal(2, await tally.SubmitAsync(2, "k", TestCancellationToken));
    }

    [Fact]
    public async Task A_replica_checkpoints_after_its_first_command()
    {
        await using var tally = await ScoresTopic.JoinAsync<Tally>(cancellationToken: TestCancellationToken);
        await tally.SubmitAsync(1, TestCancellationToken);
        await Eventually.TrueAsync("there is a checkpoint", async () =>
            await ScoresTopic.GetCheckpointAsync(cancellationToken: TestCancellationToken) is not null
        );
    }

    [Fact]
    public async Task Test_replica_fails_as_soon_as_a_checkpoint_would_lose_state()
    {
        await using var tally = await ScoresTopic.JoinAsync(
            new Tally.LossySerializer(),
            cancellationToken: TestCancellationToken
        );
        var failure = await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() =>
            tally.SubmitAsync(1, TestCancellationToken)
        );
        Assert.Contains("Tally._sum", failure.Message, StringComparison.Ordinal);
    }

    private sealed record GoalScored(string Team);

    private sealed class Scoreboard : IReplicatedState<GoalScored, int>
    {
        public Dictionary<string, int> GoalsByTeam { get; init; } = [];

        public int Apply(GoalScored command) =>
            GoalsByTeam[command.Team] = GoalsByTeam.GetValueOrDefault(command.Team) + 1;
    }
}
