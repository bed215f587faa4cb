using System.Diagnostics;
using Ordo.Chord.Client;
using Ordo.Chord.Tests.EndToEnd;
using Ordo.Chord.Tests.Registry;
using Ordo.CommandLine;

namespace Ordo.Chord.Tests.Node;

/// <summary>Tests recovery after a node's process is killed.</summary>
[Kind(TestKind.RealTime)]
public sealed class KilledNodeTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();

    private static CancellationToken CancellationToken => TestContext.Current.CancellationToken;

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public async Task All_keys_are_readable_through_every_survivor_after_a_kill()
    {
        await using var ring = await MultiProcessRing.StartAsync(_tempFolder.Path, 6);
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
