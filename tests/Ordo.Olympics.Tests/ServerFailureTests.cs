using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Ordo.Systems.Hosting;

namespace Ordo.Olympics.Tests;

/// <summary>Tests that the system recovers from server failures without losing acknowledged updates.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class ServerFailureTests(OlympicsClusterFixture olympics) : IClassFixture<OlympicsClusterFixture>
{
    [Theory]
    [InlineData("dispatcher")]
    [InlineData("frontend 0")]
    [InlineData("frontend 1")]
    [InlineData("database")]
    public Task No_acknowledged_medal_is_lost_when_any_server_is_killed(string server) =>
        olympics.AssertNoMedalLostDuringAsync(() => olympics.KillAndRestartServerAsync(server));

    [Fact]
    [Part(TestPart.Variants)]
    public Task Twenty_random_crashes_lose_no_acknowledged_medal()
    {
        var random = new Random(TestSeed.Get());
        return olympics.AssertNoMedalLostDuringAsync(async () =>
        {
            for (var crash = 0; crash < 20; crash++)
            {
                await olympics.KillAndRestartServerAsync(olympics.ServerNames[random.Next(olympics.ServerNames.Count)]);
            }
        });
    }

    [Fact]
    public async Task A_paused_front_end_rejoins_the_multicast()
    {
        UnixProcess.Suspend(olympics.GetServerProcessId("frontend 0"));
        await Eventually.TrueAsync("the multicast continues without front end 0", async () =>
            await SendRequestAndCheckDeliveryAsync(1)
        );
        await Eventually.TrueAsync("front end 0 is marked unresponsive", async () =>
            (await olympics.CallServerAsync(olympics.DispatcherAddress, "getAllFrontEndServers"))
                ?["servers"]?.AsArray()
                .Count == 1
        );
        UnixProcess.Resume(olympics.GetServerProcessId("frontend 0"));
        await olympics.WaitUntilAllServersRegisteredAsync();
        await Eventually.TrueAsync("both order requests again", async () =>
            await SendRequestAndCheckDeliveryAsync(0) && await SendRequestAndCheckDeliveryAsync(1)
        );
    }

    [Fact]
    public async Task Another_front_end_takes_over_the_push_clients_of_a_killed_one()
    {
        var received = new ConcurrentQueue<string>();
        await using var listener = new KestrelHost();
        listener.ListenHttp(IPEndPoint.Parse($"127.0.0.1:{TestPortAllocator.AllocateTcp()}"));
        listener.MapRoutes(app =>
            app.Run(context =>
            {
                received.Enqueue(string.Join('/', context.Request.Path.Value!.Split('/')[1..5]));
                return Task.CompletedTask;
            })
        );
        await listener.StartAsync(TestContext.Current.CancellationToken);
        await olympics.CallServerAsync(
            olympics.FrontEndAddresses[0],
            $"registerClient/127.0.0.1:{listener.FirstHttpPort}/Luge"
        );
        await olympics.KillServerAsync("frontend 0");
        await Eventually.TrueAsync("a score is set", async () =>
            $"{(await olympics.CallServerAsync(olympics.FrontEndAddresses[1], $"setScore/Luge/4/5/{OlympicsClusterFixture.ScoreUpdateSecret}"))?["response"]}"
            == "success"
        );
        await Eventually.TrueAsync("the client receives the update", () => received.Contains("pushUpdate/Luge/4/5"));
        await olympics.RestartServerAsync("frontend 0");
        await olympics.WaitUntilAllServersRegisteredAsync();
    }

    /// <summary>
    /// Sends a read request to a front end. Returns true if the multicast then delivers a request to that front end.
    /// </summary>
    private async Task<bool> SendRequestAndCheckDeliveryAsync(int frontEnd)
    {
        var before = await GetDeliveredCountAsync();
        await olympics.CallServerAsync(olympics.FrontEndAddresses[frontEnd], "getScore/Luge");
        for (var attempt = 0; attempt < 20; attempt++)
        {
            if (await GetDeliveredCountAsync() is { } count && count > before)
            {
                return true;
            }
        }

        return false;

        async Task<long?> GetDeliveredCountAsync() =>
            (long?)
                (await olympics.CallServerAsync(olympics.FrontEndAddresses[frontEnd], "watch/x"))
                    ?["status"]
                    ?["orders"]
                    ?[0]
                    ?["count"];
    }
}
