using Grpc.Core;
using Ordo.Chord.Transport;
using Ordo.Chord.V1;
using Ordo.CommandLine;
using NodeRef = Ordo.Chord.Core.NodeRef;

namespace Ordo.Chord.RegistryMode;

/// <summary>
/// Finds out which nodes of a registry's ring are our own, and which speak the classic protocol only.
/// </summary>
/// <remarks>
/// A node is asked until it answers, and nobody is led to it before: classic nodes stand in the table before they
/// listen, and some never come to it. Whoever comes back at the same address has another id, and is asked anew.
/// </remarks>
internal sealed class PeerProtocolDetector(TimeProvider clock)
{
    /// <summary>How many are asked at once; the others have their turn with the next table.</summary>
    private const int MaxConcurrentProbes = 64;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a node is left alone that is silent instead of refusing: the table waits for the answers.
    /// </summary>
    private static readonly TimeSpan ProbeRetryDelay = TimeSpan.FromSeconds(5);

    private readonly HashSet<NodeRef> _ordoProtocolNodes = [];
    private readonly HashSet<NodeRef> _legacyNodes = [];
    private readonly Dictionary<NodeRef, long> _lastProbeTimeoutTimestamps = [];

    /// <summary>The addresses of classic nodes. Each look makes another set.</summary>
    public IReadOnlySet<string> LegacyAddresses { get; private set; } = new HashSet<string>();

    /// <summary>The nodes that have never answered, nor refused to: they may be there, and this one slow.</summary>
    public IReadOnlyCollection<NodeRef> UnresponsiveNodes => [.. _lastProbeTimeoutTimestamps.Keys];

    /// <summary>Asks the nodes that are not known yet, and forgets those that are no longer there.</summary>
    public async Task DetectAsync(IReadOnlyCollection<NodeRef> nodes, CancellationToken cancellation)
    {
        _ordoProtocolNodes.IntersectWith(nodes);
        _legacyNodes.IntersectWith(nodes);
        foreach (var removed in _lastProbeTimeoutTimestamps.Keys.Except(nodes).ToList())
        {
            _lastProbeTimeoutTimestamps.Remove(removed);
        }

        var unknown = nodes.Where(IsProbeDue).ToArray();
        Random.Shared.Shuffle(unknown);
        await Task.WhenAll([.. unknown.Take(MaxConcurrentProbes).Select(node => ProbeAsync(node, cancellation))]);
        LegacyAddresses = _legacyNodes.Select(node => node.Address).ToHashSet();
    }

    /// <summary>Whether a node has ever answered, or asked.</summary>
    public bool IsProtocolKnown(NodeRef node) => _ordoProtocolNodes.Contains(node) || _legacyNodes.Contains(node);

    /// <summary>A node has asked for keys in the classic protocol: it is about to listen.</summary>
    public void MarkAsLegacy(NodeRef node)
    {
        if (!IsProtocolKnown(node))
        {
            _lastProbeTimeoutTimestamps.Remove(node);
            _legacyNodes.Add(node);
        }
    }

    private bool IsProbeDue(NodeRef node) =>
        !IsProtocolKnown(node)
        && (
            !_lastProbeTimeoutTimestamps.TryGetValue(node, out var probedAt)
            || clock.GetElapsedTime(probedAt) > ProbeRetryDelay
        );

    private async Task ProbeAsync(NodeRef node, CancellationToken cancellation)
    {
        var startedAt = clock.GetTimestamp();
        var status = HostAndPort.TryParse(node.Address, out var address)
            ? await ProbeAsync(address, cancellation)
            : StatusCode.Unavailable;
        lock (_lastProbeTimeoutTimestamps)
        {
            _lastProbeTimeoutTimestamps.Remove(node);
            switch (status)
            {
                case StatusCode.OK:
                    _ordoProtocolNodes.Add(node);
                    break;
                case StatusCode.Unimplemented:
                    _legacyNodes.Add(node);
                    break;
                default:
                    if (clock.GetElapsedTime(startedAt) >= ProbeTimeout / 2)
                    {
                        _lastProbeTimeoutTimestamps[node] = clock.GetTimestamp();
                    }

                    break;
            }
        }
    }

    private static async Task<StatusCode> ProbeAsync(HostAndPort address, CancellationToken cancellation)
    {
        using var channel = new PeerChannel(address, ProbeTimeout);
        try
        {
            await new Ring.RingClient(channel.Invoker).GetRingInfoAsync(
                new GetRingInfoRequest(),
                cancellationToken: cancellation
            );
            return StatusCode.OK;
        }
        catch (RpcException failure)
        {
            return failure.StatusCode;
        }
    }
}
