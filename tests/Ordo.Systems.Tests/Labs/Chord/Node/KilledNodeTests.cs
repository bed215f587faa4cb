using System.Diagnostics;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Client;
using Ordo.Systems.Tests.Labs.Chord.EndToEnd;
using Ordo.Systems.Tests.Labs.Chord.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.Node;

/// <summary>Tests recovery after a node's process is killed.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class KilledNodeTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();

    private static CancellationToken CancellationToken => TestContext.Current.CancellationToken;

    public void Dispose() => _tempFolder.Dispose();

    [Theory]
    [InlineData("--bits=5")]
    [InlineData("--no-registry")]
    public async Task All_keys_are_readable_through_every_survivor_after_a_kill(string ringOption)
    {
        await using var ring = await MultiProcessRing.StartAsync(_tempFolder.Path, 4, ringOption);
        var clients = ring
            .NodeAddresses.Select(address => new RingClient(
                HostAndPort.TryParse(address, out var parsed) ? parsed : throw new UnreachableException(),
                RegistryHarness.CallTimeout
            ))
            .ToList();
        var keys = Enumerable.Range(0, 60).Select(i => $"key {i}").ToList();
        foreach (var key in keys)
        {
            await clients[0].PutAsync(key, $"text of {key}", onlyIfAbsent: true, CancellationToken);
        }

        UnixProcess.Kill(ring.NodeProcessIds[2]);
        var killedAt = TimeProvider.System.GetTimestamp();
        foreach (var key in keys)
        {
            foreach (var client in clients.Where(client => client != clients[2]))
            {
                await RingWait.UntilAsync(
                    async () => (await client.GetAsync(key, CancellationToken)).Text == $"text of {key}",
                    () => $"{key} is not found through {client.Address}."
                );
            }
        }

        output.WriteLine(
            $"all keys found through all nodes {TimeProvider.System.GetElapsedTime(killedAt)} after the kill"
        );
        clients.ForEach(client => client.Dispose());
    }
}
