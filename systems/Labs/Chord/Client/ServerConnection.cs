using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Protocol;
using Ordo.Systems.Labs.Chord.Transport;

namespace Ordo.Systems.Labs.Chord.Client;

/// <summary>The interactive client's connection to a registry or a node.</summary>
internal sealed class ServerConnection : IDisposable
{
    private ServerConnection(DocumentProtocolClient peer, bool isRegistry, int? nodeId) =>
        (Client, IsRegistry, NodeId) = (peer, isRegistry, nodeId);

    public DocumentProtocolClient Client { get; }

    public HostAndPort Address => Client.Address;

    /// <summary>True if the peer is a registry, or false if the peer is a node.</summary>
    public bool IsRegistry { get; }

    /// <summary>The node's ID, or null if the peer did not report one.</summary>
    public int? NodeId { get; }

    /// <summary>Connects to an address and determines whether the peer is a registry or a node.</summary>
    /// <returns>
    /// The connection on success, or an error if the peer is neither a registry nor a node. If the address is
    /// unreachable, the connection and the error are both null.
    /// </returns>
    public static async Task<(ServerConnection? Connection, string? Error)> TryOpenAsync(
        HostAndPort address,
        TimeSpan connectTimeout,
        TimeSpan responseTimeout,
        CancellationToken stop
    )
    {
        var peer = new DocumentProtocolClient(address, responseTimeout);
        string? error;
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeoutSource.CancelAfter(connectTimeout);
        try
        {
            var type = await peer.GetPeerTypeAsync(timeoutSource.Token);
            if (type is ProtocolStrings.RegistryPeerType or ProtocolStrings.NodePeerType)
            {
                var isRegistry = type == ProtocolStrings.RegistryPeerType;
                return (
                    new ServerConnection(
                        peer,
                        isRegistry,
                        isRegistry ? null : await GetNodeIdAsync(peer, timeoutSource.Token, stop)
                    ),
                    null
                );
            }

            error = $"the server reported its type as '{type}', which is neither a registry nor a node";
        }
        catch (RpcException failure)
        {
            error = PeerChannel.IsConnectFailure(failure) ? null : failure.Status.Detail;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            error = "the server did not report its type (registry or node) in time";
        }

        peer.Dispose();
        return (null, error);
    }

    public void Dispose() => Client.Dispose();

    private static async Task<int?> GetNodeIdAsync(
        DocumentProtocolClient peer,
        CancellationToken timeoutToken,
        CancellationToken stop
    )
    {
        try
        {
            return (await peer.GetFingerTableAsync(timeoutToken)).Id;
        }
        catch (RpcException)
        {
            return null;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            // The call timed out, which happens while the node is still joining a ring. The connection is usable
            // without the node's ID.
            return null;
        }
    }
}
