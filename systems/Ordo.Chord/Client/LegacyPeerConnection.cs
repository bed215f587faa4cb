using Grpc.Core;
using Ordo.Chord.Legacy;
using Ordo.Chord.Transport;
using Ordo.CommandLine;

namespace Ordo.Chord.Client;

/// <summary>Whom the client talks to.</summary>
internal sealed class LegacyPeerConnection : IDisposable
{
    private LegacyPeerConnection(LegacyProtocolClient peer, bool isRegistry, int? nodeId) =>
        (Client, IsRegistry, NodeId) = (peer, isRegistry, nodeId);

    public LegacyProtocolClient Client { get; }

    public HostAndPort Address => Client.Address;

    /// <summary>Whether it is a registry; otherwise it is a node.</summary>
    public bool IsRegistry { get; }

    /// <summary>The node's id; null when it does not say one.</summary>
    public int? NodeId { get; }

    /// <summary>Asks whoever is at an address what it is.</summary>
    /// <returns>Null when nobody is there, or somebody else; then with what was found instead, if anything.</returns>
    public static async Task<(LegacyPeerConnection? Connection, string? Error)> TryOpenAsync(
        HostAndPort address,
        TimeSpan connectTimeout,
        TimeSpan responseTimeout,
        CancellationToken stop
    )
    {
        var peer = new LegacyProtocolClient(address, responseTimeout);
        string? error;
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeoutSource.CancelAfter(connectTimeout);
        try
        {
            var type = await peer.GetPeerTypeAsync(timeoutSource.Token);
            if (type is LegacyProtocolStrings.RegistryPeerType or LegacyProtocolStrings.NodePeerType)
            {
                var isRegistry = type == LegacyProtocolStrings.RegistryPeerType;
                return (
                    new LegacyPeerConnection(
                        peer,
                        isRegistry,
                        isRegistry ? null : await GetNodeIdAsync(peer, timeoutSource.Token, stop)
                    ),
                    null
                );
            }

            error = $"it calls itself '{type}'";
        }
        catch (RpcException failure)
        {
            error = PeerChannel.IsConnectFailure(failure) ? null : failure.Status.Detail;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            error = "it does not say what it is";
        }

        peer.Dispose();
        return (null, error);
    }

    public void Dispose() => Client.Dispose();

    private static async Task<int?> GetNodeIdAsync(
        LegacyProtocolClient peer,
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
            // It has no place yet.
            return null;
        }
    }
}
