using Ordo.Chord.Client;
using Ordo.Chord.Tests.Hosting;
using Ordo.Chord.Tests.Node;
using Ordo.Chord.Tests.Registry;
using Ordo.CommandLine;

namespace Ordo.Chord.Tests.EndToEnd;

/// <summary>Node processes that are told to stop.</summary>
[Tier(TestTier.Integration)]
public sealed class LeaveTests : IDisposable
{
    private readonly TemporaryFolder _directory = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_node_that_has_just_joined_receives_every_key_when_the_others_stop()
    {
        HostAndPort[] addresses = [FreeAddress.Take(), FreeAddress.Take(), FreeAddress.Take(), FreeAddress.Take()];
        await using var first = await StartAsync(addresses[0]);
        await using var second = await StartAsync(addresses[1], "--join", $"{addresses[0]}");
        await using var third = await StartAsync(addresses[2], "--join", $"{addresses[0]}");
        var keys = await SaveKeysAsync(addresses[0]);

        await using var joiner = await StartAsync(addresses[3], "--join", $"{addresses[0]}");
        var exitCodes = await Task.WhenAll(first.StopAsync(), second.StopAsync(), third.StopAsync());

        Assert.Equal([0, 0, 0], exitCodes);
        using var client = new RingClient(addresses[3], RegistryUnderTest.Limit);
        foreach (var key in keys)
        {
            await Eventually.TrueAsync(
                async () => (await client.GetAsync(key, Token)).Text == key,
                () => $"{key} was lost."
            );
        }

        Assert.Equal(0, await joiner.StopAsync());
    }

    [Fact]
    public async Task A_node_that_cannot_hand_over_its_keys_says_so_and_exits_with_code_1()
    {
        HostAndPort[] addresses = [FreeAddress.Take(), FreeAddress.Take()];
        await using var leaver = await StartAsync(addresses[0]);
        await using var other = await StartAsync(addresses[1], "--join", $"{addresses[0]}");
        await SaveKeysAsync(addresses[1]);

        Signals.KillProcess(other.Id);
        await other.ExitAsync();

        Assert.Equal(1, await leaver.StopAsync());
        Assert.Contains(leaver.Errors, line =>
            line.StartsWith(
                "ordo: could not hand over this node's keys: no other node was reachable",
                StringComparison.Ordinal
            )
        );
    }

    private static async Task<List<string>> SaveKeysAsync(HostAndPort address)
    {
        using var client = new RingClient(address, RegistryUnderTest.Limit);
        var keys = Enumerable.Range(0, 50).Select(i => $"key {i}").ToList();
        foreach (var key in keys)
        {
            await Eventually.TrueAsync(
                async () =>
                {
                    await client.PutAsync(key, key, onlyIfAbsent: false, Token);
                    return true;
                },
                () => $"{key} could not be saved."
            );
        }

        return keys;
    }

    private async Task<RunningProgram> StartAsync(HostAndPort address, params string[] options)
    {
        var node = ChordProgram.Start(_directory.Path, ["node", $"{address}", .. options]);
        try
        {
            await node.LineAsync(line => line.Contains("my id", StringComparison.Ordinal));
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }
}
