using Microsoft.Extensions.Time.Testing;
using Ordo.Client;
using Ordo.Olympics.Api;
using Ordo.Olympics.Scores;
using Ordo.Testing;

namespace Ordo.Olympics.Tests;

/// <summary>What a server does with its copy of the scores besides showing it at once.</summary>
public sealed class ScoresTests : IAsyncLifetime
{
    private OrdoTestMember _member = null!;
    private IReplica<Scoreboard> _board = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _member = await OrdoTestMember.StartAsync();
        _board = await _member.Client.Topic("olympics").JoinAsync<Scoreboard>();
    }

    public async ValueTask DisposeAsync()
    {
        await _board.DisposeAsync();
        await _member.DisposeAsync();
    }

    [Fact]
    public async Task Who_pulls_shows_a_new_score_when_it_looks_again()
    {
        var time = new FakeTimeProvider();
        var store = new ReplicatedStore(_board, TimeSpan.FromSeconds(2), time);
        await SetAsync("Luge", 1);
        Assert.Equal(1, (await store.ReadAsync("Luge"))!["Gaul"].Value);
        await SetAsync("Luge", 2);
        Assert.Equal(1, (await store.ReadAsync("Luge"))!["Gaul"].Value);
        time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(2, (await store.ReadAsync("Luge"))!["Gaul"].Value);
    }

    [Fact]
    public async Task The_raffle_can_go_by_the_order_of_the_cluster()
    {
        await using var group = await _member
            .Client.Topic("olympics-requests")
            .JoinAsync<SharedGroup>(cancellationToken: Cancellation);
        var order = new OrderLoop(3, "", group, followsCluster: true);
        using var stop = new CancellationTokenSource();
        var counting = order.CountAsync(stop.Token);
        Enumerable.Range(0, 250).ToList().ForEach(_ => order.AddRequest());
        await Until.TrueAsync("two requests may win", () => order.Log.Taken.Entries.Count == 2);
        Assert.Equal(("(100, 3)", "(200, 3)"), (order.Choose(0), order.Choose(0.5)));
        await order.ClearAsync();
        Assert.Null(order.Choose(0));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => counting);
    }

    private Task<bool> SetAsync(string game, long score) =>
        _board.SubmitAsync(
            new Change(
                game,
                new Dictionary<string, Mark> { ["Gaul"] = new(score, "5.0"), ["Rome"] = new(score, "5.0") }
            )
        );
}
