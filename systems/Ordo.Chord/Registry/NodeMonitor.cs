using Grpc.Core;
using Ordo.Chord.Classic;
using Ordo.Chord.Core.Registry;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Chord.Registry;

/// <summary>
/// Asks the nodes of the table who they are and takes out the dead, as <see cref="FailureDetector"/> decides.
/// </summary>
internal sealed class NodeMonitor(
    RegistryKeeper keeper,
    FailureDetectorOptions options,
    TimeProvider clock,
    Action<string> tell
)
{
    /// <summary>How often it is looked whose turn it is. It adds to the time until a dead node is noticed.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(0.05);

    private readonly Lock _gate = new();
    private readonly FailureDetector _detector = new(options);

    // Touched by the loop alone, in which every probe begins.
    private readonly Dictionary<string, ClassicPeer> _peers = new(StringComparer.Ordinal);
    private RegistryTable? _peersOf;

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(LookInterval, clock);
        var underWay = new HashSet<Task>();
        try
        {
            do
            {
                foreach (var ended in underWay.Where(task => task.IsCompleted).ToList())
                {
                    underWay.Remove(ended);
                    await ended;
                }

                foreach (var node in TakeDue())
                {
                    underWay.Add(ProbeAsync(node, stop));
                }

                ForgetPeers();
            } while (await timer.WaitForNextTickAsync(stop));
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            await Task.WhenAll(underWay);
        }
        finally
        {
            DisposePeers([.. _peers.Keys]);
        }
    }

    /// <summary>Asks a node who it is.</summary>
    /// <exception cref="OperationCanceledException"><paramref name="stop"/> fired.</exception>
    internal static async Task<ProbeOutcome> AskAsync(ClassicPeer peer, CancellationToken stop)
    {
        try
        {
            return new ProbeOutcome.Told((await peer.GetFingerTableAsync(stop)).Id);
        }
        catch (RpcException failure)
        {
            return failure.StatusCode switch
            {
                StatusCode.DeadlineExceeded => new ProbeOutcome.Silent(),
                StatusCode.Unavailable => new ProbeOutcome.Refused(),
                _ => new ProbeOutcome.Answered(),
            };
        }
    }

    private IReadOnlyList<RegisteredNode> TakeDue()
    {
        lock (_gate)
        {
            _detector.Follow(keeper.Table, Now());
            return _detector.TakeDue(Now());
        }
    }

    private async Task ProbeAsync(RegisteredNode node, CancellationToken stop)
    {
        try
        {
            var outcome = PeerOf(node.Address) is { } peer ? await AskAsync(peer, stop) : new ProbeOutcome.Refused();
            string? death;
            lock (_gate)
            {
                death = _detector.Conclude(node, outcome, Now());
            }

            if (death is not null && keeper.Remove(node))
            {
                tell($"node {node.Id} at {node.Address} is out of the ring: {death}.");
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The registry ends; what this node does is nobody's question any more.
        }
        catch (IOException failure)
        {
            tell($"node {node.Id} at {node.Address} is gone, and the table cannot be written: {failure.Message}.");
        }
    }

    private ClassicPeer? PeerOf(string address)
    {
        if (_peers.TryGetValue(address, out var known))
        {
            return known;
        }

        return HostAndPort.TryParse(address, out var parsed)
            ? _peers[address] = new ClassicPeer(parsed, options.AnswerTimeout)
            : null;
    }

    private void ForgetPeers()
    {
        var table = keeper.Table;
        if (!ReferenceEquals(table, _peersOf))
        {
            _peersOf = table;
            var needed = table.Nodes.Select(node => node.Address).ToHashSet(StringComparer.Ordinal);
            DisposePeers([.. _peers.Keys.Where(address => !needed.Contains(address))]);
        }
    }

    private void DisposePeers(List<string> addresses)
    {
        foreach (var address in addresses)
        {
            _peers.Remove(address, out var peer);
            peer?.Dispose();
        }
    }

    /// <summary>
    /// In floating point: in whole numbers the product is too large once a machine has run for some hours.
    /// </summary>
    private Instant Now() => new((long)(clock.GetTimestamp() * 1e6 / clock.TimestampFrequency));
}
