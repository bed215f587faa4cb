using Ordo.Client;
using Ordo.Server.Tests.Topics;

namespace Ordo.Testing.Tests;

/// <summary>Messages and replicas over a member in memory, with its faults.</summary>
public sealed class TopicTests : IAsyncLifetime
{
    private OrdoTestMember _ordo = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private ITopic Scores => _ordo.Client.Topic("scores");

    public async ValueTask InitializeAsync() => _ordo = await OrdoTestMember.StartAsync();

    public ValueTask DisposeAsync() => _ordo.DisposeAsync();

    [Fact]
    public async Task A_message_whose_answer_was_lost_is_found_by_its_key()
    {
        _ordo.Faults.LoseAnswers();
        await Assert.ThrowsAsync<OrdoUnknownException>(async () =>
            await Scores.PublishAsync("1:0", key: "goal-1", Cancellation)
        );
        Assert.Equal(1, await Scores.PublishAsync("1:0", key: "goal-1", Cancellation));
        _ordo.Faults.Refuse();
        await Assert.ThrowsAsync<OrdoNotDoneException>(async () =>
            await Scores.PublishAsync("2:0", cancellationToken: Cancellation)
        );
        Assert.Equal(1, (await Scores.GetAsync(cancellationToken: Cancellation))!.Last);
    }

    [Fact]
    public async Task A_reader_goes_on_when_the_member_was_killed_and_started_again()
    {
        await Scores.PublishAsync("1:0", cancellationToken: Cancellation);
        await using var messages = Scores.ReadAsync(cancellationToken: Cancellation).GetAsyncEnumerator(Cancellation);
        Assert.True(await messages.MoveNextAsync());
        var next = messages.MoveNextAsync().AsTask();
        await _ordo.RestartAsync();
        await Scores.PublishAsync("1:1", cancellationToken: Cancellation);
        Assert.True(await next);
        Assert.Equal((2, "1:1"), (messages.Current.Offset, messages.Current.Text));
    }

    [Fact]
    public async Task A_replica_tells_what_became_of_a_command_though_its_answer_was_lost()
    {
        await using var goals = await Scores.JoinAsync<Goals>(cancellationToken: Cancellation);
        Assert.Equal(1, await goals.SubmitAsync(new Goal("home"), Cancellation));
        _ordo.Faults.LoseAnswers();
        Assert.Equal(2, await goals.SubmitAsync(new Goal("home"), Cancellation));
        _ordo.Faults.LoseRequests();
        await Assert.ThrowsAsync<OrdoUnknownException>(() => goals.SubmitAsync(new Goal("home"), Cancellation));
        _ordo.Faults.Refuse();
        await Assert.ThrowsAsync<OrdoNotDoneException>(() => goals.SubmitAsync(new Goal("home"), Cancellation));

        await _ordo.RestartAsync();
        Assert.Equal(3, await goals.SubmitAsync(new Goal("home"), Cancellation));
    }

    [Fact]
    public async Task A_retry_with_the_same_key_gets_the_result_whose_response_was_lost()
    {
        await using var tally = await Scores.JoinAsync<Tally>(cancellationToken: Cancellation);
        _ordo.Faults.LoseAnswers();
        await Assert.ThrowsAsync<OrdoUnknownException>(() => tally.SubmitAsync(2, "k", Cancellation));
        Assert.Equal(5, await tally.SubmitAsync(3, Cancellation));
        Assert.Equal(2, await tally.SubmitAsync(2, "k", Cancellation));
    }

    [Fact]
    public async Task A_replica_checkpoints_after_its_first_command()
    {
        await using var tally = await Scores.JoinAsync<Tally>(cancellationToken: Cancellation);
        await tally.SubmitAsync(1, Cancellation);
        await Until.TrueAsync("there is a checkpoint", async () =>
            await Scores.GetCheckpointAsync(Cancellation) is not null
        );
    }

    [Fact]
    public async Task The_first_command_whose_effect_a_checkpoint_would_lose_fails_the_test()
    {
        await using var tally = await Scores.JoinAsync(new Tally.LossySerializer(), cancellationToken: Cancellation);
        var failure = await Assert.ThrowsAsync<OrdoUnknownException>(() => tally.SubmitAsync(1, Cancellation));
        Assert.Contains("Tally._sum", failure.Message, StringComparison.Ordinal);
    }

    private sealed record Goal(string Team);

    private sealed class Goals : IReplicated<Goal, int>
    {
        public Dictionary<string, int> All { get; init; } = [];

        public int Apply(Goal command) => All[command.Team] = All.GetValueOrDefault(command.Team) + 1;
    }
}
