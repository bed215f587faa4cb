using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Ordo.Systems.Tests.Labs.Chord.Node;
using Ordo.Systems.Tests.Labs.Chord.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.EndToEnd;

/// <summary>Tests rings of real processes through the CLI.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class UpCommandTests : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public async Task Value_survives_a_crash_of_its_owner()
    {
        await using var ring = await MultiProcessRing.StartAsync(_tempFolder.Path, 4);
        var putOutput = (
            await RunCliExpectingSuccessAsync([
                "put",
                "Kazan",
                "This is text for Kazan",
                "--node",
                ring.NodeAddresses[0],
                "--json",
            ])
        ).Single();
        var address = JsonDocument.Parse(putOutput).RootElement.GetProperty("node").GetString()!;
        var victim = Enumerable.Range(0, 4).Single(i => ring.NodeAddresses[i] == address);
        UnixProcess.Kill(ring.NodeProcessIds[victim]);

        var other = ring.NodeAddresses[(victim + 1) % 4];
        Assert.Equal(
            ["This is text for Kazan"],
            await RetryCliUntilRingRecoversAsync(["get", "Kazan", "--node", other])
        );
        Assert.Equal(
            ["removed"],
            (await RunCliExpectingSuccessAsync(["rm", "Kazan", "--node", other])).Select(line => line.Split(' ')[0])
        );
        Assert.Equal(
            (1, "ordo: key not found: 'Kazan'."),
            await RunCliExpectingErrorAsync(["get", "Kazan", "--node", other])
        );
        Assert.Equal(
            (1, "ordo: key not found: 'Kazan'."),
            await RunCliExpectingErrorAsync(["rm", "Kazan", "--node", other])
        );
        Assert.Equal(0, await ring.StopAsync());
        Assert.Contains(ring.UpCommandErrorLines, line =>
            line.Contains("killed by signal 9", StringComparison.Ordinal)
            && line.Contains($" {address} --web ", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Registry_ring_reproduces_the_reference_session()
    {
        await using var ring = await MultiProcessRing.StartAsync(_tempFolder.Path, 6);
        var registry = $"127.0.0.1:{int.Parse(ring.NodeAddresses[0].Split(':')[1], CultureInfo.InvariantCulture) - 1}";
        var (exitCode, output, _) = await ChordCliRunner.RunToExitAsync(
            _tempFolder.Path,
            $"connect {registry}\nget_info\nconnect {ring.NodeAddresses[3]}\nsave “Kazan” This is text for Kazan\nfind Kazan\nsave \"Kazan\" again\nremove Kazan\nremove Kazan\nfind Kazan\nquit\n",
            "client"
        );
        Assert.Equal(0, exitCode);
        int[] ids = [24, 26, 2, 16, 31, 25];
        Assert.Equal<string>(
            [
                "> Connected to registry",
                .. ids.Select((id, i) => $"{(i == 0 ? "> " : "")}{id}: {ring.NodeAddresses[i]}"),
                "> Connected to node 16",
                "> True, Kazan is saved in node 24",
                "> True, Kazan is saved in node 24",
                $"Address: {ring.NodeAddresses[0]}",
                "> False, key Kazan already exists",
                "> True, Kazan is removed from node 24",
                "> False, the key you are trying to remove doesn't exists",
                "> False, Kazan does not exist in node 24",
                "> Shutting down",
            ],
            output
        );
        Assert.Equal(0, await ring.StopAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("-")]
    [InlineData("a \"quoted\" 'key'")]
    [InlineData("línea\nдве 𝄞 \u202e")]
    public async Task Any_string_is_a_valid_key(string key)
    {
        await using var node = await SingleNodeRing.StartAsync();
        await RunCliExpectingSuccessAsync(["put", "--node", node.NodeAddress, "--", key, $"text of {key}"]);
        Assert.Equal(
            $"text of {key}",
            string.Join('\n', await RunCliExpectingSuccessAsync(["get", "--node", node.NodeAddress, "--", key]))
        );
        Assert.Equal(
            1,
            (
                await RunCliExpectingErrorAsync([
                    "put",
                    "--if-absent",
                    "--node",
                    node.NodeAddress,
                    "--",
                    key,
                    "another",
                ])
            ).ExitCode
        );
    }

    [Fact]
    public async Task Ring_command_prints_a_list_when_redirected_and_JSON_on_request()
    {
        await using var ring = await MultiProcessRing.StartAsync(_tempFolder.Path, 2, "--no-registry");
        var list = await RunCliExpectingSuccessAsync(["ring", "--node", ring.NodeAddresses[1]]);
        Assert.All(ring.NodeAddresses, address =>
            Assert.Contains(list, line => line.Contains(address, StringComparison.Ordinal))
        );
        var json = JsonDocument
            .Parse((await RunCliExpectingSuccessAsync(["ring", "--node", ring.NodeAddresses[0], "--json"])).Single())
            .RootElement;
        Assert.Equal(
            ring.NodeAddresses.Order(StringComparer.Ordinal),
            json.GetProperty("nodes")
                .EnumerateArray()
                .Select(node => node.GetProperty("address").GetString()!)
                .Order(StringComparer.Ordinal)
        );
        using var http = new HttpClient();
        Assert.Contains(
            "<title",
            await http.GetStringAsync(new Uri(ring.NodeWebPageUrls[0]), TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Ctrl_C_stops_all_processes_without_errors()
    {
        await using var ring = await MultiProcessRing.StartInOwnProcessGroupAsync(_tempFolder.Path, 3);
        Assert.Equal(0, await ring.InterruptProcessGroupAsync());
        Assert.Empty(DelayWarningFilter.RemoveDelayWarnings(ring.UpCommandErrorLines));
        Assert.Single(ring.UpCommandOutputLines);
        Assert.All(ring.NodeProcessIds, id => Assert.Throws<ArgumentException>(() => Process.GetProcessById(id)));
    }

    [Fact]
    public async Task Suspended_node_does_not_block_shutdown()
    {
        await using var ring = await MultiProcessRing.StartAsync(_tempFolder.Path, 1);
        UnixProcess.Suspend(ring.NodeProcessIds[0]);
        Assert.Equal(0, await ring.StopAsync());
    }

    [Fact]
    public async Task Port_in_use_fails_without_touching_the_existing_registry()
    {
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        var result = await RunCliExpectingErrorAsync(["up", "--nodes", "1", "--base-port", $"{registry.Address.Port}"]);
        Assert.Equal(
            (1, $"ordo: {registry.Address} is taken. Stop the process using it, or choose another port."),
            result
        );
        Assert.Empty(registry.CurrentRegistryTable.Nodes);
    }

    [Fact]
    public async Task Restart_hint_for_the_first_node_joins_the_remaining_ring()
    {
        await using var ring = await MultiProcessRing.StartAsync(_tempFolder.Path, 2, "--no-registry");
        UnixProcess.Kill(ring.NodeProcessIds[0]);
        Assert.Contains(
            $"chord server {ring.NodeAddresses[0]} --join {ring.NodeAddresses[1]} ",
            await ring.WaitForRestartHintAsync(),
            StringComparison.Ordinal
        );
    }

    /// <summary>Retries a command until the ring has recovered from a node failure.</summary>
    private async Task<IReadOnlyList<string>> RetryCliUntilRingRecoversAsync(string[] arguments)
    {
        var stopwatch = Stopwatch.StartNew();
        while (true)
        {
            var (exitCode, output, errors) = await ChordCliRunner.RunToExitAsync(_tempFolder.Path, "", arguments);
            if (
                exitCode == 0
                || stopwatch.Elapsed > Eventually.DefaultTimeout
                || errors.Any(line => line.Contains("key not found", StringComparison.Ordinal))
            )
            {
                Assert.True(exitCode == 0, string.Join('\n', errors));
                return output;
            }
        }
    }

    private async Task<IReadOnlyList<string>> RunCliExpectingSuccessAsync(string[] arguments)
    {
        var (exitCode, output, errors) = await ChordCliRunner.RunToExitAsync(_tempFolder.Path, "", arguments);
        Assert.True(exitCode == 0, string.Join('\n', errors));
        return output;
    }

    private async Task<(int ExitCode, string ErrorLine)> RunCliExpectingErrorAsync(string[] arguments)
    {
        var (exitCode, output, errors) = await ChordCliRunner.RunToExitAsync(_tempFolder.Path, "", arguments);
        Assert.Empty(output);
        return (exitCode, Assert.Single(errors));
    }
}
