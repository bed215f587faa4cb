using Ordo.CommandLine;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Shared.Peers;

/// <summary>One <see cref="PeerDialer{TMessage}"/> for each peer of a node.</summary>
internal sealed class PeerDialers<TMessage>(
    PeerOptions<TMessage> options,
    IEnumerable<(int Number, HostAndPort Address)> peers
)
{
    private readonly Dictionary<Address, PeerDialer<TMessage>> _dialersByPeer = peers.ToDictionary(
        peer => Address.ForNode(peer.Number),
        peer => new PeerDialer<TMessage>(options, peer.Number, peer.Address)
    );

    public void Send(Address peer, TMessage message) => _dialersByPeer[peer].Send(message);

    /// <summary>Returns the loops that the host must run in its <see cref="TaskGroup"/>.</summary>
    public IEnumerable<Func<CancellationToken, Task>> GetLoops(NodeEventLoop<TMessage> loop)
    {
        foreach (var dialer in _dialersByPeer.Values)
        {
            yield return stop => dialer.RunAsync(loop, stop);
        }
    }
}
