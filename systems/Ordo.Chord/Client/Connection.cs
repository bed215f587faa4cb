using Grpc.Core;
using Ordo.Chord.Classic;
using Ordo.Chord.Links;
using Ordo.CommandLine;

namespace Ordo.Chord.Client;

/// <summary>Whom the client talks to.</summary>
internal sealed class Connection : IDisposable
{
    private Connection(ClassicPeer peer, bool isRegistry, int? nodeId) =>
        (Peer, IsRegistry, NodeId) = (peer, isRegistry, nodeId);

    public ClassicPeer Peer { get; }

    public HostAndPort Address => Peer.Address;

    /// <summary>Whether it is a registry; otherwise it is a node.</summary>
    public bool IsRegistry { get; }

    /// <summary>The node's id; null when it does not say one.</summary>
    public int? NodeId { get; }

    /// <summary>Asks whoever is at an address what it is.</summary>
    /// <returns>Null when nobody is there, or somebody else; then with what was found instead, if anything.</returns>
    public static async Task<(Connection? Connection, string? Found)> TryOpenAsync(
        HostAndPort address,
        TimeSpan connectTimeout,
        TimeSpan answerTimeout,
        CancellationToken stop
    )
    {
        var peer = new ClassicPeer(address, answerTimeout);
        string? found;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(connectTimeout);
        try
        {
            var type = await peer.ConnectionTypeAsync(limit.Token);
            if (type is ClassicTexts.RegistryType or ClassicTexts.NodeType)
            {
                var isRegistry = type == ClassicTexts.RegistryType;
                return (
                    new Connection(peer, isRegistry, isRegistry ? null : await IdOfAsync(peer, limit.Token, stop)),
                    null
                );
            }

            found = $"it calls itself '{type}'";
        }
        catch (RpcException failure)
        {
            found = PeerChannel.IsUnseen(failure) ? null : failure.Status.Detail;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            found = "it does not say what it is";
        }

        peer.Dispose();
        return (null, found);
    }

    public void Dispose() => Peer.Dispose();

    private static async Task<int?> IdOfAsync(ClassicPeer peer, CancellationToken limit, CancellationToken stop)
    {
        try
        {
            return (await peer.GetFingerTableAsync(limit)).Id;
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
