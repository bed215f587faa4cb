using Ordo.Server.Tests.ZooKeeper.Wire;
using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Differential;

/// <summary>Sends the same random requests to Apache ZooKeeper and to Ordo, and compares the outcomes.</summary>
[Kind(TestKind.RealTime)]
[Part(TestPart.ThirdParty)]
public sealed class DifferentialTests
{
    private const int StepsPerSeed = 500;

    [Fact]
    public async Task Ordo_and_ZooKeeper_send_the_same_replies_and_events()
    {
        // A sweep would remove a container at a different step on each server.
        await using var servers = new WireServers { SweepInterval = TimeSpan.FromHours(1) };
        var seeds = TestSeed.GetSeeds(fixedCount: 0, variableCount: TestRun.Tier == TestTier.All ? 50 : 5);
        var zooKeeperPort = await servers.GetZooKeeperPortAsync();
        var ordoPort = await servers.GetOrdoPortAsync();

        await Assert.AllAsync(seeds, async seed =>
        {
            await using var zooKeeper = new ObservedServer(zooKeeperPort);
            await using var ordo = new ObservedServer(ordoPort);
            await RunAsync((int)seed, zooKeeper, ordo);
        });
    }

    private static async Task RunAsync(int seed, ObservedServer zooKeeper, ObservedServer ordo)
    {
        var root = $"/{seed}";
        var random = new Random(seed);
        var generator = new RequestGenerator(random, root);
        List<string> history = [];

        await ConnectAsync(0);
        await CompareAsync(0, Create(root), Create(root));
        for (var step = 0; step < StepsPerSeed; step++)
        {
            var client = random.Next(ObservedServer.ClientCount);
            if (!ordo.IsConnected(client))
            {
                await ConnectAsync(client);
            }
            else if (random.Next(40) == 0)
            {
                history.Add($"Client {client} disconnects.");
                await Task.WhenAll(zooKeeper.DisconnectAsync(client), ordo.DisconnectAsync(client));
            }
            else
            {
                var request = generator.Next(client);
                await CompareAsync(client, request, request);
            }
        }

        async Task ConnectAsync(int client)
        {
            var setWatches = generator.NextSetWatches(client);
            await CompareAsync(
                client,
                setWatches(await zooKeeper.ConnectAsync(client)),
                setWatches(await ordo.ConnectAsync(client))
            );
        }

        async Task CompareAsync(int client, ZkRequest zooKeeperRequest, ZkRequest ordoRequest)
        {
            var (reply, expected) = await zooKeeper.SendAsync(client, zooKeeperRequest);
            if (ordoRequest.OpCode == OpCode.RemoveWatches)
            {
                // In ZooKeeper 3.8, checkWatches also finds the watches of other clients, so it is no reference.
                var (check, _) = await ordo.SendAsync(client, new(OpCode.CheckWatches) { Body = ordoRequest.Body });
                Assert.Equal(reply.Error, check.Error);
            }

            var (_, actual) = await ordo.SendAsync(client, ordoRequest);
            history.Add($"Client {client}: {ordoRequest}\n  ZooKeeper: {expected}");
            if (expected != actual)
            {
                TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', history));
                Assert.Fail($"The servers differ with seed {seed}.\n{history[^1]}\n  Ordo:      {actual}");
            }

            generator.Observe(reply);
        }
    }
}
