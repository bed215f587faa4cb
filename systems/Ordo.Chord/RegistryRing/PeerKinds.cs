using Grpc.Core;
using Ordo.Chord.Links;
using Ordo.Chord.V1;
using Ordo.CommandLine;
using NodeRef = Ordo.Chord.Core.NodeRef;

namespace Ordo.Chord.RegistryRing;

/// <summary>
/// Finds out which nodes of a registry's ring are our own, and which speak the classic protocol only.
/// </summary>
/// <remarks>
/// A node is asked until it answers, and nobody is led to it before: classic nodes stand in the table before they
/// listen, and some never come to it. Whoever comes back at the same address has another id, and is asked anew.
/// </remarks>
internal sealed class PeerKinds(TimeProvider clock)
{
    /// <summary>How many are asked at once; the others have their turn with the next table.</summary>
    private const int MaxAtOnce = 64;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a node is left alone that is silent instead of refusing: the table waits for the answers.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly HashSet<NodeRef> _own = [];
    private readonly HashSet<NodeRef> _classic = [];
    private readonly Dictionary<NodeRef, long> _silent = [];

    /// <summary>The addresses of classic nodes. Each look makes another set.</summary>
    public IReadOnlySet<string> Classic { get; private set; } = new HashSet<string>();

    /// <summary>The nodes that have never answered, nor refused to: they may be there, and this one slow.</summary>
    public IReadOnlyCollection<NodeRef> Silent => [.. _silent.Keys];

    /// <summary>Asks the nodes that are not known yet, and forgets those that are no longer there.</summary>
    public async Task FindOutAsync(IReadOnlyCollection<NodeRef> nodes, CancellationToken cancellation)
    {
        _own.IntersectWith(nodes);
        _classic.IntersectWith(nodes);
        foreach (var gone in _silent.Keys.Except(nodes).ToList())
        {
            _silent.Remove(gone);
        }

        var unknown = nodes.Where(IsDue).ToArray();
        Random.Shared.Shuffle(unknown);
        await Task.WhenAll([.. unknown.Take(MaxAtOnce).Select(node => AskAsync(node, cancellation))]);
        Classic = _classic.Select(node => node.Address).ToHashSet();
    }

    /// <summary>Whether a node has ever answered, or asked.</summary>
    public bool Knows(NodeRef node) => _own.Contains(node) || _classic.Contains(node);

    /// <summary>A node has asked for keys in the classic protocol: it is about to listen.</summary>
    public void TakeForClassic(NodeRef node)
    {
        if (!Knows(node))
        {
            _silent.Remove(node);
            _classic.Add(node);
        }
    }

    private bool IsDue(NodeRef node) =>
        !Knows(node) && (!_silent.TryGetValue(node, out var asked) || clock.GetElapsedTime(asked) > Patience);

    private async Task AskAsync(NodeRef node, CancellationToken cancellation)
    {
        var began = clock.GetTimestamp();
        var status = HostAndPort.TryParse(node.Address, out var address)
            ? await AskAsync(address, cancellation)
            : StatusCode.Unavailable;
        lock (_silent)
        {
            _silent.Remove(node);
            switch (status)
            {
                case StatusCode.OK:
                    _own.Add(node);
                    break;
                case StatusCode.Unimplemented:
                    _classic.Add(node);
                    break;
                default:
                    if (clock.GetElapsedTime(began) >= Timeout / 2)
                    {
                        _silent[node] = clock.GetTimestamp();
                    }

                    break;
            }
        }
    }

    private static async Task<StatusCode> AskAsync(HostAndPort address, CancellationToken cancellation)
    {
        using var channel = new PeerChannel(address, Timeout);
        try
        {
            await new Ring.RingClient(channel.Calls).KindAsync(new KindRequest(), cancellationToken: cancellation);
            return StatusCode.OK;
        }
        catch (RpcException failure)
        {
            return failure.StatusCode;
        }
    }
}
