using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core.Registry;
using Ordo.Systems.Labs.Chord.Protocol;

namespace Ordo.Systems.Labs.Chord.Registry;

/// <summary>Probes the registered nodes and removes those that <see cref="FailureDetector"/> declares dead.</summary>
internal sealed class NodeMonitor(
    RegistryTableManager tableManager,
    FailureDetectorOptions options,
    TimeProvider clock,
    Action<string> log
)
{
    /// <summary>How often the monitor checks for due probes. This adds to the failure detection time.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(0.05);

    private readonly Lock _lock = new();
    private readonly FailureDetector _failureDetector = new(options);

    // These fields need no lock, because only the loop in RunAsync accesses them. A probe looks up its client before
    // its first await, while it is still running as part of that loop.
    private readonly Dictionary<string, DocumentProtocolClient> _clientsByAddress = new(StringComparer.Ordinal);
    private RegistryTable? _tableAtLastClientPrune;

    /// <summary>Monitors the nodes until cancellation.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(TickInterval, clock);
        var inFlight = new HashSet<Task>();
        try
        {
            do
            {
                foreach (var completed in inFlight.Where(task => task.IsCompleted).ToList())
                {
                    inFlight.Remove(completed);
                    await completed;
                }

                foreach (var node in StartDueProbes())
                {
                    inFlight.Add(ProbeNodeAndRemoveIfDeadAsync(node, stop));
                }

                PruneUnusedClients();
            } while (await timer.WaitForNextTickAsync(stop));
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            await Task.WhenAll(inFlight);
        }
        finally
        {
            DisposeClients([.. _clientsByAddress.Keys]);
        }
    }

    /// <summary>Requests a node's ID and classifies the result.</summary>
    /// <exception cref="OperationCanceledException"><paramref name="stop"/> was canceled.</exception>
    internal static async Task<ProbeOutcome> ProbeAsync(DocumentProtocolClient peer, CancellationToken stop)
    {
        try
        {
            return new ProbeOutcome.RespondedWithId((await peer.GetFingerTableAsync(stop)).Id);
        }
        catch (RpcException failure)
        {
            return failure.StatusCode switch
            {
                StatusCode.DeadlineExceeded => new ProbeOutcome.TimedOut(),
                StatusCode.Unavailable => new ProbeOutcome.ConnectionFailed(),
                _ => new ProbeOutcome.RespondedWithoutId(),
            };
        }
    }

    private IReadOnlyList<RegisteredNode> StartDueProbes()
    {
        lock (_lock)
        {
            _failureDetector.UpdateRegistryTable(tableManager.Table, Now());
            return _failureDetector.StartDueProbes(Now());
        }
    }

    private async Task ProbeNodeAndRemoveIfDeadAsync(RegisteredNode node, CancellationToken stop)
    {
        try
        {
            var outcome = GetOrCreateClient(node.Address) is { } peer
                ? await ProbeAsync(peer, stop)
                : new ProbeOutcome.ConnectionFailed();
            string? deathReason;
            lock (_lock)
            {
                deathReason = _failureDetector.CompleteProbe(node, outcome, Now());
            }

            if (deathReason is not null && tableManager.RemoveNode(node))
            {
                log($"node {node.Id} at {node.Address} was removed from the ring: {deathReason}.");
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The registry is stopping, so the result no longer matters.
        }
        catch (IOException failure)
        {
            log(
                $"could not remove failed node {node.Id} at {node.Address} from the registry's list of "
                    + $"nodes on disk: {failure.Message}."
            );
        }
    }

    private DocumentProtocolClient? GetOrCreateClient(string address)
    {
        if (_clientsByAddress.TryGetValue(address, out var existing))
        {
            return existing;
        }

        return HostAndPort.TryParse(address, out var parsed)
            ? _clientsByAddress[address] = new DocumentProtocolClient(parsed, options.ResponseTimeout)
            : null;
    }

    private void PruneUnusedClients()
    {
        var table = tableManager.Table;
        if (!ReferenceEquals(table, _tableAtLastClientPrune))
        {
            _tableAtLastClientPrune = table;
            var needed = table.Nodes.Select(node => node.Address).ToHashSet(StringComparer.Ordinal);
            DisposeClients([.. _clientsByAddress.Keys.Where(address => !needed.Contains(address))]);
        }
    }

    private void DisposeClients(List<string> addresses)
    {
        foreach (var address in addresses)
        {
            _clientsByAddress.Remove(address, out var peer);
            peer?.Dispose();
        }
    }

    /// <summary>
    /// Returns the current time. The conversion from ticks to microseconds uses floating point, because multiplying the
    /// ticks as integers would overflow after a few hours of uptime.
    /// </summary>
    private Instant Now() => new((long)(clock.GetTimestamp() * 1e6 / clock.TimestampFrequency));
}
