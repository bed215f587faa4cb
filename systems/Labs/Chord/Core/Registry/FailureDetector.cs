using Ordo.Primitives;

namespace Ordo.Systems.Labs.Chord.Core.Registry;

/// <summary>Decides when to probe each registered node and when to declare it dead.</summary>
/// <remarks>
/// A node is dead if consecutive probes fail, or if its address reports a different ID because the process was
/// restarted. Failed probes remove a node only after it has responded once or its startup grace period has ended.
/// </remarks>
internal sealed class FailureDetector(FailureDetectorOptions options)
{
    private readonly Dictionary<int, MonitoredNode> _monitoredNodes = [];
    private RegistryTable? _registryTable;
    private int _inFlightProbeCount;
    private Instant _lastTickAt = Instant.DistantPast;
    private Instant _lastLocalPauseAt = Instant.DistantPast;

    /// <summary>Replaces the set of monitored nodes with the nodes of a table.</summary>
    public void UpdateRegistryTable(RegistryTable table, Instant now)
    {
        if (ReferenceEquals(table, _registryTable))
        {
            return;
        }

        _registryTable = table;
        foreach (var (id, monitored) in _monitoredNodes.ToList())
        {
            if (!ReferenceEquals(table.Find(id), monitored.Node))
            {
                StopMonitoring(id, monitored);
            }
        }

        var existing = _monitoredNodes.Values.ToList();
        var added = table
            .Nodes.Where(node => _monitoredNodes.TryAdd(node.Id, new MonitoredNode(node, now)))
            .Select(node => node.Address)
            .ToHashSet();
        foreach (var monitored in existing.Where(monitored => added.Contains(monitored.Node.Address)))
        {
            // A new node has registered at this monitored node's address, so the process has probably restarted. Probe
            // the old node early.
            monitored.NextProbeAt = Instant.Min(
                monitored.NextProbeAt,
                Instant.Max(now, monitored.LastProbeAt + options.ProbeRetryDelay)
            );
        }
    }

    /// <summary>
    /// Returns the nodes to probe now. The caller must call <see cref="CompleteProbe"/> for each of them.
    /// </summary>
    public IReadOnlyList<RegisteredNode> StartDueProbes(Instant now)
    {
        DetectLocalProcessPause(now);
        var due = _monitoredNodes
            .Values.Where(monitored => monitored.ProbeStartedAt is null && monitored.NextProbeAt <= now)
            .OrderBy(monitored => monitored.NextProbeAt.Microseconds)
            .Take(options.MaxConcurrentProbes - _inFlightProbeCount)
            .ToList();
        foreach (var monitored in due)
        {
            monitored.ProbeStartedAt = now;
            _inFlightProbeCount++;
        }

        return [.. due.Select(monitored => monitored.Node)];
    }

    /// <summary>Records the outcome of a probe.</summary>
    /// <returns>The reason to log if the node is now considered dead, or null otherwise.</returns>
    public string? CompleteProbe(RegisteredNode node, ProbeOutcome outcome, Instant now)
    {
        DetectLocalProcessPause(now);
        if (
            _monitoredNodes.GetValueOrDefault(node.Id) is not { ProbeStartedAt: { } probedAt } monitored
            || !ReferenceEquals(monitored.Node, node)
        )
        {
            return null;
        }

        monitored.ProbeStartedAt = null;
        monitored.LastProbeAt = probedAt;
        monitored.NextProbeAt = now + options.ProbeRetryDelay;
        _inFlightProbeCount--;
        return outcome switch
        {
            ProbeOutcome.RespondedWithId identified when identified.Id != node.Id => OnIdMismatch(
                monitored,
                identified.Id,
                now
            ),
            ProbeOutcome.RespondedWithId or ProbeOutcome.RespondedWithoutId => OnProbeSucceeded(monitored),
            ProbeOutcome.ConnectionFailed => OnProbeFailed(monitored, now, "the connection failed"),
            _ when probedAt < _lastLocalPauseAt => null,
            _ => OnProbeFailed(monitored, now, "the probe timed out"),
        };
    }

    private string? OnProbeSucceeded(MonitoredNode monitored)
    {
        monitored.HasResponded = true;
        monitored.ConsecutiveFailures = 0;
        monitored.IdMismatchSince = null;
        monitored.NextProbeAt = monitored.LastProbeAt + options.ProbeInterval;
        return null;
    }

    /// <summary>
    /// Handles a probe response that reports a different ID than the monitored node's. If the reported ID is registered
    /// at the same address, a new node has replaced the monitored node. Otherwise, the node may still be starting, so
    /// the detector tolerates the wrong ID for <c>ResponseTimeout</c>.
    /// </summary>
    private string? OnIdMismatch(MonitoredNode monitored, int reportedId, Instant now)
    {
        var since = monitored.IdMismatchSince ?? now;
        if (
            _registryTable!.Find(reportedId)?.Address == monitored.Node.Address
            || now - since >= options.ResponseTimeout
        )
        {
            return $"its address now belongs to node {reportedId}";
        }

        (monitored.HasResponded, monitored.ConsecutiveFailures, monitored.IdMismatchSince) = (true, 0, since);
        return null;
    }

    private string? OnProbeFailed(MonitoredNode monitored, Instant now, string reason)
    {
        monitored.ConsecutiveFailures++;
        return monitored.ConsecutiveFailures >= options.MaxConsecutiveFailures && CanDeclareDead(monitored, now)
            ? reason
            : null;
    }

    private bool CanDeclareDead(MonitoredNode monitored, Instant now) =>
        monitored.HasResponded || now - monitored.MonitoredSince >= options.StartupGracePeriod;

    private void DetectLocalProcessPause(Instant now)
    {
        if (_lastTickAt != Instant.DistantPast && now - _lastTickAt > options.LocalPauseThreshold)
        {
            _lastLocalPauseAt = now;
        }

        _lastTickAt = now;
    }

    private void StopMonitoring(int id, MonitoredNode monitored)
    {
        _monitoredNodes.Remove(id);
        _inFlightProbeCount -= monitored.ProbeStartedAt is null ? 0 : 1;
    }

    private sealed class MonitoredNode(RegisteredNode node, Instant since)
    {
        public RegisteredNode Node { get; } = node;

        public Instant MonitoredSince { get; } = since;

        public Instant NextProbeAt { get; set; } = since;

        /// <summary>When the outstanding probe started, or null if no probe is outstanding.</summary>
        public Instant? ProbeStartedAt { get; set; }

        public Instant LastProbeAt { get; set; } = Instant.DistantPast;

        public Instant? IdMismatchSince { get; set; }

        public bool HasResponded { get; set; }

        public int ConsecutiveFailures { get; set; }
    }
}
