using Grpc.Core;
using Ordo.Chord.Client;
using Ordo.Chord.Web;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Chord.Commands;

/// <summary><c>ordo chord ring</c>: the ring as one node sees it.</summary>
internal static class RingCommand
{
    public static Verb Create()
    {
        var node = NodeOption.Create();
        var json = VerbOptions.Json();
        var verb = new Verb(
            "ring",
            "Shows the ring: its nodes, their places, and how many keys each has.",
            "ordo chord ring",
            "ordo chord ring --node 127.0.0.1:7520 --json"
        )
        {
            node,
            json,
        };
        verb.SetAction(
            async (parsed, cancellation) =>
            {
                var address = parsed.NodeOf(node);
                using var walk = new RingWalk(address);
                try
                {
                    var ring = await walk.WalkAsync(cancellation);
                    if (parsed.GetValue(json))
                    {
                        Console.Out.WriteLine(JsonText.Of(ring));
                    }
                    else
                    {
                        Show(ring);
                    }

                    return 0;
                }
                catch (RpcException failure)
                {
                    throw NodeOption.Explain(address, failure);
                }
            }
        );
        return verb;
    }

    private static void Show(RingPicture ring)
    {
        var table = new TextTable("node", "address", "keys", "copies", "state");
        foreach (var node in ring.Nodes)
        {
            table.Add(
                node.Label,
                PlainLine.Of(node.Address),
                $"{node.Keys}",
                $"{node.Copies}",
                node.Id == ring.Self ? "asked" : node.State
            );
        }

        table.Write();
        if (ring.Problem is { } problem)
        {
            ErrorLine.Tell(PlainLine.Of(problem));
        }
    }
}
