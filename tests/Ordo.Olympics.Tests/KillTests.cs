using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Ordo.Hosting;
using Ordo.Olympics.Faces;

namespace Ordo.Olympics.Tests;

/// <summary>Any server may die under load, and come back: nobody loses a medal that was acknowledged.</summary>
[Tier(TestTier.Integration)]
public sealed class KillTests(RunningGames games) : IClassFixture<RunningGames>
{
    private const int Callers = 4;

    [Theory]
    [InlineData("dispatcher")]
    [InlineData("frontend 0")]
    [InlineData("frontend 1")]
    [InlineData("database")]
    public Task The_games_go_on_without_it_and_it_comes_back(string server) =>
        CountWhileAsync(() => KillAndStartAsync(server));

    [Fact]
    public Task Twenty_deaths_of_any_servers_lose_nothing()
    {
        var random = new Random(TestSeed.Get());
        return CountWhileAsync(async () =>
        {
            for (var death = 0; death < 20; death++)
            {
                await KillAndStartAsync(games.Names[random.Next(games.Names.Count)]);
            }
        });
    }

    [Fact]
    public async Task A_front_end_that_hangs_and_goes_on_takes_part_in_the_order_again()
    {
        Signals.StopProcess(games.ProcessOf("frontend 0"));
        await Until.TrueAsync("the order goes on without it", async () => await IsOrderedAsync(1));
        await Until.TrueAsync("its silence is noticed", async () =>
            (await games.AskAsync(games.Dispatcher, "getAllFrontEndServers"))?["servers"]?.AsArray().Count == 1
        );
        Signals.ContinueProcess(games.ProcessOf("frontend 0"));
        await games.AllListedAsync();
        await Until.TrueAsync("both order requests again", async () =>
            await IsOrderedAsync(0) && await IsOrderedAsync(1)
        );
    }

    [Fact]
    public async Task Whoever_listens_to_a_front_end_that_dies_hears_of_scores_from_another()
    {
        var heard = new ConcurrentQueue<string>();
        await using var listener = new ServerPorts();
        listener.ListenWeb(IPEndPoint.Parse($"127.0.0.1:{FreePorts.Tcp()}"));
        listener.Map(app =>
            app.Run(context =>
            {
                heard.Enqueue(string.Join('/', context.Request.Path.Value!.Split('/')[1..5]));
                return Task.CompletedTask;
            })
        );
        await listener.StartAsync(TestContext.Current.CancellationToken);
        await games.AskAsync(games.FrontEnds[0], $"registerClient/127.0.0.1:{listener.Port}/Luge");
        await games.KillAsync("frontend 0");
        await Until.TrueAsync("a score is set", async () =>
            $"{(await games.AskAsync(games.FrontEnds[1], $"setScore/Luge/4/5/{RunningGames.Secret}"))?["response"]}"
            == "success"
        );
        await Until.TrueAsync("it is told", () => heard.Contains("pushUpdate/Luge/4/5"));
        await games.StartAgainAsync("frontend 0");
        await games.AllListedAsync();
    }

    /// <summary>Whether a request to a front-end comes into the order of all of them.</summary>
    private async Task<bool> IsOrderedAsync(int frontEnd)
    {
        var before = await CountAsync();
        await games.AskAsync(games.FrontEnds[frontEnd], "getScore/Luge");
        for (var look = 0; look < 20; look++)
        {
            if (await CountAsync() is { } count && count > before)
            {
                return true;
            }
        }

        return false;

        async Task<long?> CountAsync() =>
            (long?)(await games.AskAsync(games.FrontEnds[frontEnd], "watch/x"))?["picture"]?["orders"]?[0]?["count"];
    }

    private async Task KillAndStartAsync(string server)
    {
        await games.KillAsync(server);
        await games.StartAgainAsync(server);
        await games.AllListedAsync();
    }

    /// <summary>Counts medals while something happens, and finds as many on every server.</summary>
    private async Task CountWhileAsync(Func<Task> happens)
    {
        var before = -1;
        await Until.TrueAsync("the database answers", async () =>
            (before = await TallyAsync(games.Database, "query_medal_tally_by_team/Gaul")) >= 0
        );
        var (sure, unsure) = (0, 0);
        var happening = happens();
        await Task.WhenAll(
            Enumerable
                .Range(0, Callers)
                .Select(async _ =>
                {
                    await using var cacofonix = new GamesClient(games.Dispatcher, TextWriter.Null);
                    while (!happening.IsCompleted)
                    {
                        var answer = await cacofonix.AskAsync(
                            mayRepeat: false,
                            TestContext.Current.CancellationToken,
                            "incrementMedalTally",
                            "Gaul",
                            "Gold",
                            RunningGames.Secret
                        );
                        _ =
                            $"{answer?["response"]}" == "success"
                                ? Interlocked.Increment(ref sure)
                                : Interlocked.Increment(ref unsure);
                    }
                })
        );
        await happening;
        Assert.NotEqual(0, sure);
        var tallies = games
            .FrontEnds.Select(server => (server, "getMedalTally/Gaul"))
            .Append((games.Database, "query_medal_tally_by_team/Gaul"));
        await Until.TrueAsync("every server has the same medals", async () =>
            (await Task.WhenAll(tallies.Select(server => TallyAsync(server.Item1, server.Item2)))).Distinct().Count()
            == 1
        );
        Assert.InRange(
            await TallyAsync(games.Database, "query_medal_tally_by_team/Gaul") - before,
            sure,
            sure + unsure
        );
    }

    private async Task<int> TallyAsync(string server, string request) =>
        (int?)(await games.AskAsync(server, request))?["medals"]?["Gold"] ?? -1;
}
