using Grpc.Core;
using Ordo.Chord.Transport;
using Ordo.Chord.V1;
using Ordo.CommandLine;
using NodeRef = Ordo.Chord.Core.NodeRef;

namespace Ordo.Chord.RegistryMode;

/// <summary>
/// Detects which registered nodes support Ordo's protocol and which support only the classic protocol (the gRPC API of
/// non-Ordo Chord nodes).
/// </summary>
/// <remarks>
/// A node is excluded from routing until its protocol is known. Non-Ordo nodes register before they listen, and some
/// never start listening. A node that restarts with a new ID is probed again.
/// </remarks>
internal sealed class PeerProtocolDetector(TimeProvider clock)
{
    /// <summary>How many nodes are probed per table refresh. The rest wait for a later refresh.</summary>
    private const int MaxConcurrentProbes = 64;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long the detector waits before it probes a node again after a timeout. Without this wait, an unresponsive
    /// node would delay every refresh of the registry's table.
    /// </summary>
    private static readonly TimeSpan ProbeRetryDelay = TimeSpan.FromSeconds(5);

    private readonly HashSet<NodeRef> _ordoProtocolNodes = [];
    private readonly HashSet<NodeRef> _legacyNodes = [];
    private readonly Dictionary<NodeRef, long> _lastProbeTimeoutTimestamps = [];

    /// <summary>
    /// The addresses of non-Ordo nodes. A returned set never changes, because each update creates a new set.
    /// </summary>
    public IReadOnlySet<string> LegacyAddresses { get; private set; } = new HashSet<string>();

    /// <summary>
    /// The nodes whose probes timed out. They may still be alive, because a delay on this node can also cause a
    /// timeout.
    /// </summary>
    public IReadOnlyCollection<NodeRef> UnresponsiveNodes => [.. _lastProbeTimeoutTimestamps.Keys];

    /// <summary>Probes the nodes whose protocol is unknown, and discards those that are no longer registered.</summary>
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

    public bool IsProtocolKnown(NodeRef node) => _ordoProtocolNodes.Contains(node) || _legacyNodes.Contains(node);

    /// <summary>
    /// Records that a node is not an Ordo node, because it has requested its keys with <c>deligate_ids</c>. A probe
    /// could not detect this yet, because such a node opens its port only after that request.
    /// </summary>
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
