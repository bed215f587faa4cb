using Ordo.Primitives;

namespace Ordo.Chord.Core.Registry;

/// <summary>Decides which nodes of the table are to be asked whether they live, and which ones are dead.</summary>
/// <remarks>
/// A node is dead when nobody listens at its address, when it does not answer, or when the process there is another
/// node: one that was killed and came again with another id. It counts only once it has answered before, or had its
/// time to begin.
/// </remarks>
internal sealed class FailureDetector(FailureDetectorOptions options)
{
    private readonly Dictionary<int, MonitoredNode> _monitoredNodes = [];
    private RegistryTable? _registryTable;
    private int _inFlightProbeCount;
    private Instant _lastTickAt = Instant.DistantPast;
    private Instant _lastLocalPauseAt = Instant.DistantPast;

    /// <summary>Watches the nodes of this table, and those only, from now on.</summary>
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
            // Who registers at the address of another node has probably taken its place.
            monitored.NextProbeAt = Instant.Min(
                monitored.NextProbeAt,
                Instant.Max(now, monitored.LastProbeAt + options.ProbeRetryDelay)
            );
        }
    }

    /// <summary>Takes the nodes that are to be asked now; each is to be followed by <see cref="CompleteProbe"/>.</summary>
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

    /// <summary>Takes what came of asking a node.</summary>
    /// <returns>Why the node is dead, as the rest of a sentence; null when it is not, or not yet.</returns>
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
            ProbeOutcome.ConnectionFailed => OnProbeFailed(monitored, now, "nobody listens at its address"),
            _ when probedAt < _lastLocalPauseAt => null,
            _ => OnProbeFailed(monitored, now, "it does not answer"),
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
    /// An id that the table has at this address has taken it over; any other may be about to begin, and gets some time.
    /// </summary>
    private string? OnIdMismatch(MonitoredNode monitored, int reportedId, Instant now)
    {
        var since = monitored.IdMismatchSince ?? now;
        if (
            _registryTable!.Find(reportedId)?.Address == monitored.Node.Address
            || now - since >= options.ResponseTimeout
        )
        {
            return $"the node at its address is {reportedId} now";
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

        /// <summary>When it was asked what it has not answered yet.</summary>
        public Instant? ProbeStartedAt { get; set; }

        public Instant LastProbeAt { get; set; } = Instant.DistantPast;

        public Instant? IdMismatchSince { get; set; }

        public bool HasResponded { get; set; }

        public int ConsecutiveFailures { get; set; }
    }
}
