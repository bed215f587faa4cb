using Ordo.Client;
using Ordo.Olympics.Api;
using Ordo.Olympics.Scores;
using Ordo.Testing;

namespace Ordo.Olympics.Tests;

/// <summary>Tests the score cache, and the raffle that uses the cluster's log.</summary>
public sealed class ReplicatedScoresTests : IAsyncLifetime
{
    private OrdoTestMember _ordoTestMember = null!;
    private IReplica<Scoreboard> _scoreboardReplica = null!;

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _ordoTestMember = await OrdoTestMember.StartAsync();
        _scoreboardReplica = await _ordoTestMember.Client.GetTopic("olympics").JoinAsync<Scoreboard>();
    }

    public async ValueTask DisposeAsync()
    {
        await _scoreboardReplica.DisposeAsync();
        await _ordoTestMember.DisposeAsync();
    }

    [Fact]
    public async Task Pull_mode_serves_the_cached_score_until_the_interval_elapses()
    {
        var time = new TestClock();
        var store = new ReplicatedScoreStore(_scoreboardReplica, TimeSpan.FromSeconds(2), time);
        await SetScoreAsync("Luge", 1);
        Assert.Equal(1, (await store.ReadRowAsync("Luge"))!["Gaul"].Value);
        await SetScoreAsync("Luge", 2);
        Assert.Equal(1, (await store.ReadRowAsync("Luge"))!["Gaul"].Value);
        time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(2, (await store.ReadRowAsync("Luge"))!["Gaul"].Value);
    }

    [Fact]
    public async Task Raffle_can_draw_from_the_cluster_log()
    {
        await using var group = await _ordoTestMember
            .Client.GetTopic("olympics-requests")
            .JoinAsync<ReplicatedMulticastGroup>(cancellationToken: TestCancellationToken);
        var multicast = new MulticastLoop(3, "", group, usesClusterLog: true);
        using var stop = new CancellationTokenSource();
        var reportLoop = multicast.ReportRequestCountsToClusterAsync(stop.Token);
        Enumerable.Range(0, 250).ToList().ForEach(_ => multicast.CountClientRequestForOrdering());
        await Eventually.TrueAsync("the raffle has two entries", () =>
            multicast.ClusterLogRaffleAndWinners.Raffle.Entries.Count == 2
        );
        Assert.Equal(("(100, 3)", "(200, 3)"), (multicast.ChooseRaffleWinner(0), multicast.ChooseRaffleWinner(0.5)));
        await multicast.CommitRaffleDrawAsync();
        Assert.Null(multicast.ChooseRaffleWinner(0));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reportLoop);
    }

    private Task<bool> SetScoreAsync(string eventName, long score) =>
        _scoreboardReplica.SubmitAsync(
            new ScoreChange(
                eventName,
                new Dictionary<string, ScoreCell> { ["Gaul"] = new(score, "5.0"), ["Rome"] = new(score, "5.0") }
            )
        );
}
