using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Server;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Labs.Chord.Commands;

/// <summary>Runs the registry in this process, and each node in a child process.</summary>
internal static class UpCommand
{
    private const int MaxNodes = 32;
    private const int DocumentBits = 5;

    public static CliCommand Create()
    {
        var nodes = CliOptions.IntegerOption("--nodes", "The number of nodes. Default 6.", 1, MaxNodes);
        var basePort = CliOptions.IntegerOption(
            "--base-port",
            "The registry's port. The nodes use the next ports, followed by their diagrams. Default 5000.",
            1,
            HostAndPort.MaxPort - (2 * MaxNodes)
        );
        var command = new CliCommand(
            "up",
            "Runs the document's ring, with 5-bit IDs. Ctrl-C stops all servers and discards the keys.",
            "ordo systems chord up"
        )
        {
            nodes,
            basePort,
        };
        command.SetRunUntilShutdownAction(
            async (parsed, stop) =>
            {
                var address = new HostAndPort("127.0.0.1", (int)(parsed.GetValue(basePort) ?? 5000));
                var directory = Directory.CreateTempSubdirectory("ordo-chord-");
                try
                {
                    await RunAsync(address, (int)(parsed.GetValue(nodes) ?? 6), directory.FullName, stop);
                }
                finally
                {
                    directory.Delete(recursive: true);
                }
            }
        );
        return command;
    }

    private static async Task RunAsync(HostAndPort address, int nodeCount, string directory, CancellationToken stop)
    {
        await using var registry = await ChordServer.StartRegistryAsync(
            address,
            DocumentBits,
            directory,
            Registry.DefaultFailureTimeout,
            Console.WriteLine
        );
        Console.WriteLine($"The registry is listening on {address}.");
        List<ChildProcess> nodes = [];
        try
        {
            var table = new TextTable("node", "address", "diagram", "process");
            foreach (var port in Enumerable.Range(address.Port + 1, nodeCount))
            {
                var web = address with { Port = port + nodeCount };
                var node = ChildProcess.Start([
                    "systems",
                    "chord",
                    "server",
                    $"{address}",
                    $"{port}",
                    "--web",
                    $"{web.Port}",
                ]);
                nodes.Add(node);

                // A node prints its first line when it has joined. Waiting for it gives the document's order of IDs.
                await node.FirstOutputLineTask.WaitAsync(stop);
                var joined = (await registry.DescribeAsync(stop)).View!.Ring.Members[^1];
                table.AddRow($"{joined.Id}", $"{address with { Port = port }}", $"{web.ToUri()}", $"{node.ProcessId}");
            }

            table.WriteToConsole();
            Console.WriteLine("To see the ring recover from a crash, and to start the node again, run:");
            Console.WriteLine($"kill -9 {nodes[^1].ProcessId}");
            Console.WriteLine(ChildProcess.FormatOrdoCommandLine(nodes[^1].Arguments));
            await registry.Running.WaitAsync(stop);
        }
        finally
        {
            // The whole ring ends, so a handover would be pointless.
            await Task.WhenAll(nodes.Select(node => node.KillAsync()));
            nodes.ForEach(node => node.Dispose());
        }
    }
}
