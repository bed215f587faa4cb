using Grpc.Core;
using Ordo.Chord.V1;
using Ordo.CommandLine;
using NodeRef = Ordo.Chord.Core.NodeRef;

namespace Ordo.Chord.Transport;

/// <summary>
/// The node by which another one comes onto the ring: who it is, and whether its ring is the right one.
/// </summary>
internal static class SeedNodeResolver
{
    private static readonly TimeSpan CallTimeoutAndRetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>Asks an address until a node of a ring answers there.</summary>
    /// <exception cref="CommandException">Whoever is there can never be joined.</exception>
    public static async Task<NodeRef> ResolveAsync(
        HostAndPort address,
        string ringSettings,
        Action<string> warn,
        CancellationToken cancellation
    )
    {
        using var channel = new PeerChannel(address, CallTimeoutAndRetryDelay);
        var client = new Ring.RingClient(channel.Invoker);
        var warned = false;
        while (true)
        {
            string error;
            try
            {
                var response = await client.GetRingInfoAsync(new GetRingInfoRequest(), cancellationToken: cancellation);
                if (response.Ring.Length > 0 && response.Ring != ringSettings)
                {
                    throw new CommandException(
                        $"{address} is on another ring, {response.Ring} (bits/hash/replicas), and this node would be on one of {ringSettings}: give it the same --bits and --replicas."
                    );
                }

                if (response.LocalNodes.Count > 0 && RingMessageCodec.ToNodeRef(response.LocalNodes[0]) is { } node)
                {
                    return node;
                }

                error = "it is on no ring yet";
            }
            catch (RpcException failure) when (failure.StatusCode == StatusCode.Unimplemented)
            {
                throw new CommandException(
                    $"{address} is no node of ours: a classic ring is joined through its registry, 'ordo chord node REGISTRY ADDRESS'."
                );
            }
            catch (RpcException failure)
            {
                error = failure.Status.Detail;
            }

            if (!warned)
            {
                warned = true;
                warn($"nobody leads onto a ring at {address} ({error}): trying again until somebody does");
            }

            await Task.Delay(CallTimeoutAndRetryDelay, cancellation);
        }
    }
}
