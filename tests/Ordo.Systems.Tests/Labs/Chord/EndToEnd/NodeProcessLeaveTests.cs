using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Client;
using Ordo.Systems.Tests.Labs.Chord.Node;
using Ordo.Systems.Tests.Labs.Chord.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.EndToEnd;

/// <summary>Tests the graceful shutdown of node processes.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class NodeProcessLeaveTests : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();

    private static CancellationToken CancellationToken => TestContext.Current.CancellationToken;

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public async Task A_node_that_has_just_joined_receives_every_key_when_the_others_stop()
    {
        HostAndPort[] addresses =
        [
            FreeAddress.Allocate(),
            FreeAddress.Allocate(),
            FreeAddress.Allocate(),
            FreeAddress.Allocate(),
        ];
        await using var first = await StartNodeProcessAsync(addresses[0]);
        await using var second = await StartNodeProcessAsync(addresses[1], "--join", $"{addresses[0]}");
        await using var third = await StartNodeProcessAsync(addresses[2], "--join", $"{addresses[0]}");
        var keys = await SaveKeysAsync(addresses[0]);

        await using var joiner = await StartNodeProcessAsync(addresses[3], "--join", $"{addresses[0]}");
        var exitCodes = await Task.WhenAll(
            first.TerminateAndWaitAsync(),
            second.TerminateAndWaitAsync(),
            third.TerminateAndWaitAsync()
        );

        Assert.Equal([0, 0, 0], exitCodes);
        using var client = new RingClient(addresses[3], RegistryHarness.CallTimeout);
        foreach (var key in keys)
        {
            await RingWait.UntilAsync(
                async () => (await client.GetAsync(key, CancellationToken)).Text == key,
                () => $"{key} was lost."
            );
        }

        Assert.Equal(0, await joiner.TerminateAndWaitAsync());
    }

    [Fact]
    public async Task Failed_key_handover_prints_an_error_and_exits_with_code_1()
    {
        HostAndPort[] addresses = [FreeAddress.Allocate(), FreeAddress.Allocate()];
        await using var leaver = await StartNodeProcessAsync(addresses[0]);
        await using var other = await StartNodeProcessAsync(addresses[1], "--join", $"{addresses[0]}");
        await SaveKeysAsync(addresses[1]);

        UnixProcess.Kill(other.ProcessId);
        await other.WaitForExitAsync();

        Assert.Equal(1, await leaver.TerminateAndWaitAsync());
        Assert.Contains(leaver.ErrorLines, line =>
            line.StartsWith(
                "ordo: could not hand over this node's keys: no other node was reachable",
                StringComparison.Ordinal
            )
        );
    }

    private static async Task<List<string>> SaveKeysAsync(HostAndPort address)
    {
        using var client = new RingClient(address, RegistryHarness.CallTimeout);
        var keys = Enumerable.Range(0, 50).Select(i => $"key {i}").ToList();
        foreach (var key in keys)
        {
            await RingWait.UntilAsync(
                async () =>
                {
                    await client.PutAsync(key, key, onlyIfAbsent: false, CancellationToken);
                    return true;
                },
                () => $"{key} could not be saved."
            );
        }

        return keys;
    }

    private async Task<TestChildProcess> StartNodeProcessAsync(HostAndPort address, params string[] options)
    {
        var node = ChordCliRunner.StartProcess(_tempFolder.Path, ["node", $"{address}", .. options]);
        try
        {
            await node.WaitForOutputLineAsync(line => line.Contains("my id", StringComparison.Ordinal));
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }
}
