using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Client;
using Ordo.Systems.Labs.Chord.Web;

namespace Ordo.Systems.Labs.Chord.Commands;

/// <summary><c>ordo systems chord ring</c>: lists the nodes that can be discovered from one node.</summary>
internal static class RingCommand
{
    public static CliCommand Create()
    {
        var node = NodeAddressOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "ring",
            "Lists the nodes of the ring with their IDs and key counts.",
            "ordo systems chord ring",
            "ordo systems chord ring --node 127.0.0.1:5002 --json"
        )
        {
            node,
            json,
        };
        command.SetAction(
            async (parseResult, cancellation) =>
            {
                var address = parseResult.GetNodeAddress(node);
                using var crawler = new RingCrawler(address);
                try
                {
                    var ring = await crawler.CrawlAsync(cancellation);
                    if (parseResult.GetValue(json))
                    {
                        Console.Out.WriteLine(JsonText.Serialize(ring));
                    }
                    else
                    {
                        PrintRing(ring);
                    }

                    return 0;
                }
                catch (RpcException failure)
                {
                    throw NodeAddressOption.ToCommandException(address, failure);
                }
            }
        );
        return command;
    }

    private static void PrintRing(RingInfo ring)
    {
        var table = new TextTable("node", "address", "keys", "copies", "state");
        foreach (var node in ring.Nodes)
        {
            table.AddRow(
                node.Label,
                LineSanitizer.Sanitize(node.Address),
                $"{node.KeyCount}",
                $"{node.ReplicaCount}",
                node.Id == ring.Self ? "queried" : node.State
            );
        }

        table.WriteToConsole();
        if (ring.Error is { } error)
        {
            StandardError.WriteLine(LineSanitizer.Sanitize(error));
        }
    }
}
