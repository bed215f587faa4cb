using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Clients;

namespace Ordo.Systems.Tests.Olympics;

/// <summary>Tests that <c>--replicated</c> recovers from server failures without losing acknowledged updates.</summary>
[Kind(TestKind.RealTime)]
[Part(TestPart.Variants)]
public sealed class ServerFailureTests(ServerFailureTests.ReplicatedFixture olympics)
    : IClassFixture<ServerFailureTests.ReplicatedFixture>
{
    [Theory]
    [InlineData("dispatcher")]
    [InlineData("frontend 0")]
    [InlineData("frontend 1")]
    [InlineData("database")]
    public Task No_acknowledged_medal_is_lost_when_any_server_is_killed(string server) =>
        olympics.AssertNoMedalLostDuringAsync(async () =>
        {
            await olympics.KillServerAsync(server);
            var survivor = olympics.FrontEndAddresses[server == "frontend 0" ? 1 : 0];
            var update = $"setScore/Luge/1/2/{OlympicsClusterFixture.ScoreUpdateSecret}";
            await Eventually.TrueAsync("a score is set while the server is down", async () =>
                HttpRpcClient.IsSuccessResponse(await olympics.CallServerAsync(survivor, update))
            );
            await olympics.RestartServerAsync(server);
            await olympics.WaitUntilAllServersRegisteredAsync();
        });

    [Fact]
    public async Task New_clients_are_served_by_a_second_or_restarted_dispatcher()
    {
        await olympics.KillServerAsync("dispatcher");
        var port = TestPortAllocator.AllocateTcp();
        await using (olympics.StartServerProcess("dispatcher", olympics.ExtraServerArguments, port))
        {
            await AssertNewClientIsServedAsync($"127.0.0.1:{port}");
        }

        await olympics.RestartServerAsync("dispatcher");
        await AssertNewClientIsServedAsync(olympics.DispatcherAddress);

        static async Task AssertNewClientIsServedAsync(string dispatcher)
        {
            await using var client = new OlympicsClient(dispatcher, _ => { });
            var read = client.GetMedalTallyAsync("Gaul", TestContext.Current.CancellationToken);
            await Eventually.TrueAsync("the new client gets a response", () => read.IsCompleted);
            Assert.True(HttpRpcClient.IsSuccessResponse(await read));
        }
    }

    [Fact]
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
                    ?["order"]
                    ?["count"];
    }

    public sealed class ReplicatedFixture : OlympicsClusterFixture
    {
        public ReplicatedFixture() => ExtraServerArguments = ["--replicated"];
    }
}
