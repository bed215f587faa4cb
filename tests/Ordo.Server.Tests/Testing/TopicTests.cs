using Ordo.Client;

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

    private sealed record Goal(string Team);

    private sealed class Goals : IReplicated<Goal, int>
    {
        public Dictionary<string, int> All { get; init; } = [];

        public int Apply(Goal command) => All[command.Team] = All.GetValueOrDefault(command.Team) + 1;
    }
}
