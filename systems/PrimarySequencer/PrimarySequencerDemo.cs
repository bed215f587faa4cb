using Ordo.CommandLine;
using Ordo.Systems.Shared.Demos;

namespace Ordo.Systems.PrimarySequencer;

/// <summary>Plays the document's three tests, which give the IDs 1 to 13, and then kills the primary.</summary>
internal sealed class PrimarySequencerDemo(Demo demo)
{
    private readonly PrimaryBackupConfig _config = new()
    {
        FirstPeerPort = demo.BasePort,
        ClientPortOffset = 10,
        ControllerPort = demo.BasePort + 20,
    };
    private readonly Dictionary<int, DemoProcess> _servers = [];

    public static async Task RunAsync(Demo demo)
    {
        var scenario = new PrimarySequencerDemo(demo);
        await scenario.StartServersAsync();
        await scenario.RunDocumentTestsAsync();
        await scenario.CheckUpdatesAsync();
        await scenario.KillPrimaryAsync();
    }

    private async Task StartServersAsync()
    {
        demo.BeginStep("Start three servers, each in its own process.");
        var configPath = Path.Combine(demo.DataDirectory, "config.json");
        var json = $$"""
            {
                "MASTER_PORT": {{_config.ControllerPort}},
                "PORT_START_RANGE": {{_config.FirstPeerPort}},
                "CLIENT_PORT_OFFSET": {{_config.ClientPortOffset}}
            }
            """;
        await File.WriteAllTextAsync(configPath, json, demo.Cancellation);

        // The demo expects exact IDs, so only a closed connection may count as a failure. A timeout could skip an ID.
        string[] options = ["--config", configPath, "--data", demo.DataDirectory, "--failure-timeout", "60"];
        foreach (var number in _config.ServerNumbers)
        {
            _servers[number] = demo.Start($"server {number}", ["server", $"{number}", .. options]);
        }

        foreach (var server in _servers.Values)
        {
            await server.ShowLineAsync("CAN HANDLE CLIENT REQUESTS");
        }

        await _servers[1].ShowLineAsync("is the primary server");
        await _servers[1].ShowLineAsync("got details of all other servers");
    }

    private async Task RunDocumentTestsAsync()
    {
        demo.BeginStep("Test 1: three clients call servers 1, 2 and 3 at the same time.");
        demo.CheckEqual([1, 2, 3], await CallConcurrentlyAsync(1, 2, 3), "The clients got the IDs 1 to 3, each once.");

        demo.BeginStep("Test 2: six clients call server 2, one after another.");
        List<long> ids = [];
        for (var client = 1; client <= 6; client++)
        {
            ids.Add(await CallAsync(client, server: 2));
        }

        demo.CheckEqual([4, 5, 6, 7, 8, 9], ids, "The clients got the IDs 4 to 9, in order.");

        demo.BeginStep("Test 3: four clients call server 2 at the same time.");
        demo.CheckEqual(
            [10, 11, 12, 13],
            await CallConcurrentlyAsync(2, 2, 2, 2),
            "The clients got the IDs 10 to 13, each once."
        );
    }

    private async Task CheckUpdatesAsync()
    {
        demo.BeginStep("Compare the logs of the servers.");
        foreach (var (number, server) in _servers)
        {
            await server.ShowLineAsync("to 13 on server");
            var expected = Enumerable.Range(1, 13).Select(id => $"Updated id from {id - 1} to {id} on server {number}");
            var messages = server.Lines.Select(line => line.Split("] ")[^1]);
            var updates = messages.Where(message => message.StartsWith("Updated id", StringComparison.Ordinal));
            demo.CheckEqual(expected.ToList(), updates.ToList(), $"Server {number} applied all 13 updates in order.");
        }
    }

    private async Task KillPrimaryAsync()
    {
        demo.BeginStep("Kill the primary. Two clients then call servers 2 and 3.");
        await _servers[1].KillAsync();
        await _servers[2].ShowLineAsync("is the primary server");
        demo.CheckEqual(
            [14, 15],
            await CallConcurrentlyAsync(2, 3),
            "The new primary continued with the IDs 14 and 15."
        );
    }

    /// <summary>Runs one client for each given server, and returns the IDs in ascending order.</summary>
    private async Task<List<long>> CallConcurrentlyAsync(params int[] servers)
    {
        var ids = await Task.WhenAll(servers.Select((server, index) => CallAsync(client: index + 1, server)));
        return [.. ids.Order()];
    }

    private async Task<long> CallAsync(int client, int server)
    {
        var address = new HostAndPort(_config.Host, _config.GetClientPort(server));
        var id = await IdClient.GetIdAsync(address, demo.Cancellation);
        demo.Print($"client {client}", IdClient.FormatId(id));
        return id;
    }
}
