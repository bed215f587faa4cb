using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.V1;
using NodeRef = Ordo.Systems.Labs.Chord.Core.NodeRef;

namespace Ordo.Systems.Labs.Chord.Transport;

/// <summary>
/// Identifies the seed node, through which this node joins a ring. Also checks that both nodes have the same ring
/// settings.
/// </summary>
internal static class SeedNodeResolver
{
    private static readonly TimeSpan CallTimeoutAndRetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>Polls an address until the node at that address reports that it has joined a ring.</summary>
    /// <exception cref="CommandException">The peer is not an Ordo node or has different ring settings.</exception>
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
                        $"{address} uses the ring settings {response.Ring} (ID bits/hash function/number of "
                            + $"replicas), but this node uses {ringSettings}. Use the same --bits and --replicas "
                            + "on every node."
                    );
                }

                if (response.LocalNodes.Count > 0 && RingMessageCodec.ToNodeRef(response.LocalNodes[0]) is { } node)
                {
                    return node;
                }

                error = "it has not joined a ring yet";
            }
            catch (RpcException failure) when (failure.StatusCode == StatusCode.Unimplemented)
            {
                throw new CommandException(
                    $"{address} is not an Ordo Chord node. Check the address. If it belongs to a registry (a "
                        + "central server that lists the ring's nodes), join with 'ordo systems chord server REGISTRY "
                        + "ADDRESS'."
                );
            }
            catch (RpcException failure)
            {
                error = failure.Status.Detail;
            }

            if (!warned)
            {
                warned = true;
                warn($"waiting for the seed node at {address} ({error}). Retrying every second.");
            }

            await Task.Delay(CallTimeoutAndRetryDelay, cancellation);
        }
    }
}
