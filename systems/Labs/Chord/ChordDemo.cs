using System.Collections.Concurrent;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Client;
using Ordo.Systems.Labs.Chord.Server;
using Ordo.Systems.Shared.Demos;

namespace Ordo.Systems.Labs.Chord;

/// <summary>Builds the document's ring, saves a key, and finds the key again after its owner is killed.</summary>
/// <remarks>The owner is a child process. The other servers run in this process, each on its own port.</remarks>
internal sealed class ChordDemo(Demo demo) : IAsyncDisposable
{
    private const int IdBits = 5;

    /// <summary>The document's node IDs, in the order of registration.</summary>
    private static readonly int[] NodeIds = [24, 26, 2, 16, 31, 25];

    private static readonly string[] ExpectedRegistryLines =
    [
        "assigned node_id=24, successor_id=24, predecessor_id=24",
        "assigned node_id=26, successor_id=24, predecessor_id=24",
        "assigned node_id=2, successor_id=24, predecessor_id=26",
        "assigned node_id=16, successor_id=24, predecessor_id=2",
        "assigned node_id=31, successor_id=2, predecessor_id=26",
        "assigned node_id=25, successor_id=26, predecessor_id=24",
    ];

    private readonly HostAndPort _registryAddress = new("127.0.0.1", demo.BasePort);
    private readonly ConcurrentQueue<string> _registryLines = new();
    private readonly Stack<ChordServer> _servers = [];

    public static async Task RunAsync(Demo demo)
    {
        await using var scenario = new ChordDemo(demo);
        var owner = await scenario.StartRingAsync();
        await scenario.ShowRingAsync();
        await scenario.SaveKeyAsync();
        await scenario.KillOwnerAsync(owner);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
        {
            await server.DisposeAsync();
        }
    }

    /// <returns>The process of node 24.</returns>
    private async Task<DemoProcess> StartRingAsync()
    {
        demo.BeginStep("Start a registry for 5-bit IDs, and then six nodes, one after another.");
        await StartRegistryAsync();
        var firstNode = demo.Start("node 24", "server", $"{_registryAddress}", $"{GetAddress(24)}");
        await firstNode.WaitForLineAsync("my id");
        foreach (var id in NodeIds.Skip(1))
        {
            _servers.Push(await ChordServer.StartNodeAsync(_registryAddress, GetAddress(id), webPort: null, _ => { }));
            await _servers.Peek().WaitUntilJoinedAsync(demo.Cancellation);
        }

        foreach (var line in _registryLines)
        {
            demo.Print("registry", line);
        }

        demo.CheckEqual(ExpectedRegistryLines, _registryLines.ToArray(), "The IDs and neighbors are the document's.");
        return firstNode;
    }

    private async Task StartRegistryAsync()
    {
        // A node that is removed for being slow would get a new ID. This registry removes only nodes that have exited.
        var registry = await ChordServer.StartRegistryAsync(
            _registryAddress,
            IdBits,
            demo.DataDirectory,
            failureTimeout: DemoRunner.TimeLimit,
            _registryLines.Enqueue
        );
        _servers.Push(registry);
    }

    private async Task ShowRingAsync()
    {
        demo.BeginStep("Ask the registry for the nodes.");
        var nodes = await RunClientUntilAsync(_registryAddress, "get_info", lines => lines.Length > 1);
        demo.CheckEqual(FormatNodes(NodeIds), nodes, "The registry lists the nodes in the order of registration.");

        demo.BeginStep("Wait until the fingers of node 24 point to the owners of the IDs 24 + 1, 2, 4, 8 and 16.");
        string[] table = ["Node id: 24", "Finger table:", .. FormatNodes(25, 26, 31, 2, 16)];
        await RunClientUntilAsync(GetAddress(24), "get_info", lines =>
            lines.SequenceEqual(table, StringComparer.Ordinal)
        );
    }

    private async Task SaveKeyAsync()
    {
        demo.BeginStep("Save the key Kazan, whose ID is 22, through node 2. Then find it through node 31.");

        // If the outcome of an attempt is unknown, the next attempt may report that the key already exists.
        await RunClientUntilAsync(GetAddress(2), "save \"Kazan\" This is text for Kazan", lines =>
            lines[0].Split(',')[0] is "True" or "False"
        );
        demo.Check(await FindKeyAsync(ownerId: 24), "Node 24, the first node after ID 22, has the key.");
    }

    private async Task KillOwnerAsync(DemoProcess owner)
    {
        demo.BeginStep("Kill node 24, and find the key again.");
        await owner.KillAsync();
        demo.Check(await FindKeyAsync(ownerId: 25), "Node 25 has taken over, and the key is not lost.");
    }

    /// <summary>Waits until the ring routes the key to the given node, and returns whether that node has it.</summary>
    private async Task<bool> FindKeyAsync(int ownerId)
    {
        var response = await RunClientUntilAsync(GetAddress(31), "find Kazan", lines =>
            lines[0].EndsWith($" in node {ownerId}", StringComparison.Ordinal)
        );
        return response[0].StartsWith("True", StringComparison.Ordinal);
    }

    /// <summary>Repeats a command while the ring is changing. Prints and returns the final response.</summary>
    private async Task<string[]> RunClientUntilAsync(HostAndPort server, string command, Func<string[], bool> isFinal)
    {
        demo.Print("client", $"> connect {server}");
        demo.Print("client", $"> {command}");
        string[] response = [];
        await demo.WaitUntilAsync(async () =>
        {
            response = await RunClientAsync(server, command);
            return response.Length > 0 && isFinal(response);
        });
        foreach (var line in response)
        {
            demo.Print("client", line);
        }

        return response;
    }

    private async Task<string[]> RunClientAsync(HostAndPort server, string command)
    {
        using var client = new InteractiveClient();
        await client.ExecuteAsync(new ReplCommand.Connect($"{server}"), demo.Cancellation);
        return await client.ExecuteAsync(ReplCommandParser.Parse(command), demo.Cancellation);
    }

    private string[] FormatNodes(params int[] ids) => [.. ids.Select(id => $"{id}: {GetAddress(id)}")];

    private HostAndPort GetAddress(int id) =>
        _registryAddress with
        {
            Port = demo.BasePort + 1 + Array.IndexOf(NodeIds, id),
        };
}
