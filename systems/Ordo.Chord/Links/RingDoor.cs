using Grpc.Core;
using Ordo.Chord.V1;
using Ordo.CommandLine;
using NodeRef = Ordo.Chord.Core.NodeRef;

namespace Ordo.Chord.Links;

/// <summary>
/// The node by which another one comes onto the ring: who it is, and whether its ring is the right one.
/// </summary>
internal static class RingDoor
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>Asks an address until a node of a ring answers there.</summary>
    /// <exception cref="CommandException">Whoever is there can never be joined.</exception>
    public static async Task<NodeRef> FindAsync(
        HostAndPort address,
        string ring,
        Action<string> warn,
        CancellationToken cancellation
    )
    {
        using var channel = new PeerChannel(address, Timeout);
        var door = new Ring.RingClient(channel.Calls);
        var warned = false;
        while (true)
        {
            string problem;
            try
            {
                var answer = await door.KindAsync(new KindRequest(), cancellationToken: cancellation);
                if (answer.Ring.Length > 0 && answer.Ring != ring)
                {
                    throw new CommandException(
                        $"{address} is on another ring, {answer.Ring} (bits/hash/replicas), and this node would be on one of {ring}: give it the same --bits and --replicas."
                    );
                }

                if (answer.Here.Count > 0 && RingCodec.ToNode(answer.Here[0]) is { } node)
                {
                    return node;
                }

                problem = "it is on no ring yet";
            }
            catch (RpcException failure) when (failure.StatusCode == StatusCode.Unimplemented)
            {
                throw new CommandException(
                    $"{address} is no node of ours: a classic ring is joined through its registry, 'ordo chord node REGISTRY ADDRESS'."
                );
            }
            catch (RpcException failure)
            {
                problem = failure.Status.Detail;
            }

            if (!warned)
            {
                warned = true;
                warn($"nobody leads onto a ring at {address} ({problem}): trying again until somebody does");
            }

            await Task.Delay(Timeout, cancellation);
        }
    }
}
