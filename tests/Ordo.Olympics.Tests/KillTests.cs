using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Ordo.Systems.Hosting;

namespace Ordo.Olympics.Tests;

/// <summary>Any server may die under load, and come back: nobody loses a medal that was acknowledged.</summary>
[Tier(TestTier.Integration)]
public sealed class KillTests(RunningGames games) : IClassFixture<RunningGames>
{
    [Theory]
    [InlineData("dispatcher")]
    [InlineData("frontend 0")]
    [InlineData("frontend 1")]
    [InlineData("database")]
    public Task No_acknowledged_medal_is_lost_when_any_server_is_killed(string server) =>
        games.CountMedalsWhileAsync(() => games.KillAndStartAsync(server));

    [Fact]
    public Task Twenty_random_crashes_lose_no_acknowledged_medal()
    {
        var random = new Random(TestSeed.Get());
        return games.CountMedalsWhileAsync(async () =>
        {
            for (var death = 0; death < 20; death++)
            {
                await games.KillAndStartAsync(games.Names[random.Next(games.Names.Count)]);
            }
        });
    }

    [Fact]
    public async Task A_paused_front_end_rejoins_the_multicast()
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
    public async Task Another_front_end_takes_over_the_push_clients_of_a_killed_one()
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
}
