using Ordo.Primitives;
using Ordo.Simulation;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Maintenance;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Simulator.Labs.Chord.Churn;

/// <summary>Injects random faults into a ring, and counts them by kind.</summary>
internal sealed class ChurnFaultInjector(ChordSimulationWorld world, ChurnProfile profile)
{
    private static readonly TimeSpan LeavePollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(60);

    private readonly SeededRandom _random = new(world.Random.NextUInt64());
    private readonly Dictionary<string, long> _faultCounts = [];
    private readonly List<SimulatedChordHost> _pausedHosts = [];
    private bool _isPartitioned;

    public static IReadOnlyList<string> FaultKinds { get; } =
    [
        "join",
        "crash during join",
        "leave",
        "adjacent hosts leave",
        "leave right after a join",
        "crash",
        "adjacent hosts crash",
        "silent crash",
        "immediate restart",
        "pause",
        "long pause",
        "partition",
        "message lost",
        "message delayed",
    ];

    public IReadOnlyDictionary<string, long> FaultCounts => _faultCounts;

    /// <summary>The start of the first network partition.</summary>
    public Instant FirstPartitionAt { get; private set; } = Instant.DistantFuture;

    public bool MustConvergeBeforeNextFault { get; private set; }

    /// <summary>Creates the initial hosts and starts joining them into a ring.</summary>
    public void CreateInitialRing()
    {
        var first = AddUnjoinedHost();
        foreach (var node in first.Nodes)
        {
            if (node == first.Nodes[0])
            {
                node.CreateRing();
            }
            else
            {
                node.Join(first.Nodes[0].Self);
            }
        }

        for (var i = 1; i < profile.InitialHostCount; i++)
        {
            var host = AddUnjoinedHost();
            if (!profile.StartsWithOneHost)
            {
                JoinHostToRing(host, seedHosts: [first]);
            }
        }
    }

    /// <summary>
    /// Adds a host to the ring. Right after it has joined, some or all of the other hosts leave simultaneously.
    /// </summary>
    public void JoinHostThenMakeOthersLeave()
    {
        var oldHosts = GetActiveRingHosts();
        var newHost = AddUnjoinedHost();
        JoinHostToRing(newHost);
        if (!world.RunUntil(() => GetActiveRingHosts().Contains(newHost), JoinTimeout, TimeSpan.FromMilliseconds(1)))
        {
            throw new InvariantViolationException(
                "Convergence",
                $"{newHost.Address} has not joined after {JoinTimeout.TotalSeconds} s"
            );
        }

        world.RunFor(_random.NextInRange(TimeSpan.Zero, TimeSpan.FromMilliseconds(_random.NextBool(0.5) ? 2 : 200)));
        var count = _random.NextBool(0.5) ? oldHosts.Count : 1 + _random.Next(oldHosts.Count);
        MakeHostsLeave(PickAdjacentHosts(oldHosts, count), "leave right after a join");
    }

    /// <summary>Injects one random fault.</summary>
    /// <param name="isConverged">
    /// Whether the ring has converged since the last fault. If not, keys may be under-replicated, so only a join or a
    /// leave is injected.
    /// </param>
    public void InjectNextFault(bool isConverged)
    {
        MustConvergeBeforeNextFault = false;
        var hosts = GetActiveRingHosts();
        var kind = _random.Next(
            profile.Mode == ChurnMode.Reliable ? 6
            : profile.Mode == ChurnMode.Lossy ? 9
            : 11
        );
        switch (kind)
        {
            case 0 or 1:
            case >= 4 when !isConverged:
                JoinNewHost(hosts);
                break;
            case 2:
                MakeAdjacentHostsLeave(hosts, 1, "leave");
                break;
            case 3:
                MakeAdjacentHostsLeave(hosts, 2 + _random.Next(2), "adjacent hosts leave");
                break;
            case 4 or 5:
                CrashAdjacentHosts(hosts);
                break;
            case 6 or 7 or 8:
                PauseAdjacentHosts(hosts);
                break;
            default:
                PartitionNetwork(hosts);
                break;
        }
    }

    public void ResumeHostsAndHealPartition()
    {
        foreach (var host in _pausedHosts)
        {
            ResumeHost(host);
        }

        _pausedHosts.Clear();
        if (_isPartitioned)
        {
            world.HealPartition();
            _isPartitioned = false;
        }
    }

    /// <summary>Adds the network's lost and delayed messages to the fault counts.</summary>
    public void RecordNetworkFaultCounts()
    {
        AddToFaultCount("message lost", world.Network.Profile.LossChance > 0 ? world.Network.LostCount : 0);
        AddToFaultCount("message delayed", world.Network.LatencySpikeCount);
    }

    private void JoinNewHost(List<SimulatedChordHost> hosts)
    {
        if (hosts.Count >= profile.MaxHosts)
        {
            MakeAdjacentHostsLeave(hosts, 1, "leave");
            return;
        }

        var host = AddUnjoinedHost();
        JoinHostToRing(host);
        AddToFaultCount("join");
        if (profile.ChordOptions.ReplicationFactor > 1 && _random.NextBool(0.2))
        {
            AddToFaultCount("crash during join");
            world.Events.ScheduleAfter(_random.NextInRange(TimeSpan.Zero, TimeSpan.FromMilliseconds(60)), () =>
                KillHost(host, _random.NextBool(0.5))
            );
            MustConvergeBeforeNextFault = true;
        }
    }

    private void MakeAdjacentHostsLeave(List<SimulatedChordHost> hosts, int count, string kind) =>
        MakeHostsLeave(PickAdjacentHosts(hosts, Math.Min(count, hosts.Count - 1)), kind);

    private void MakeHostsLeave(List<SimulatedChordHost> hosts, string kind)
    {
        // Delay the next fault until the leaving nodes have handed over their keys. An earlier crash could remove more
        // copies of a key than the ring tolerates.
        MustConvergeBeforeNextFault = true;
        foreach (var host in hosts)
        {
            AddToFaultCount(kind);
            foreach (var node in host.Nodes)
            {
                node.Leave();
            }

            StopHostAfterLeave(host, host.Incarnation);
        }
    }

    /// <summary>
    /// Terminates a host once its nodes have left the ring. At least one other host always stays, so the leaving nodes
    /// must succeed in handing over their keys.
    /// </summary>
    private void StopHostAfterLeave(SimulatedChordHost host, int incarnation) =>
        world.Events.ScheduleAfter(LeavePollInterval, () =>
        {
            if (!host.IsRunning || host.Incarnation != incarnation)
            {
                return;
            }

            foreach (var node in host.Nodes)
            {
                if (node.ChordNode.State != NodeState.Left)
                {
                    StopHostAfterLeave(host, incarnation);
                    return;
                }

                if (node.ChordNode.LeaveError is { } error)
                {
                    throw new InvariantViolationException(
                        "HandoverSucceeds",
                        $"{node.Self} could not hand over its keys: {error}"
                    );
                }
            }

            KillHost(host, resetsConnections: true);
        });

    /// <summary>
    /// Crashes adjacent hosts simultaneously. The number of crashed hosts is less than the replication factor.
    /// </summary>
    private void CrashAdjacentHosts(List<SimulatedChordHost> hosts)
    {
        var maxFailures = GetMaxConcurrentFailures(hosts);
        if (maxFailures < 1)
        {
            JoinNewHost(hosts);
            return;
        }

        MustConvergeBeforeNextFault = true;
        var count = 1 + _random.Next(maxFailures);
        var resetsConnections = _random.NextBool(0.6);
        var restarts = _random.NextBool(0.3);
        foreach (var host in PickAdjacentHosts(hosts, count))
        {
            AddToFaultCount(
                restarts ? "immediate restart"
                : !resetsConnections ? "silent crash"
                : count > 1 ? "adjacent hosts crash"
                : "crash"
            );
            var nodeIds = new List<SimulatedChordNode>(host.Nodes).ConvertAll(node => node.Self.Id);
            KillHost(host, resetsConnections);
            if (restarts)
            {
                foreach (var nodeId in nodeIds)
                {
                    world.AddNode(host.Address, nodeId);
                }

                world.Events.ScheduleAfter(_random.NextInRange(TimeSpan.Zero, TimeSpan.FromSeconds(2)), () =>
                    JoinHostToRing(host)
                );
            }
        }
    }

    /// <summary>
    /// Returns how many hosts may fail at once. The limit is one lower on an unreliable network, because the ring may
    /// also mistake a live node for a failed one.
    /// </summary>
    private int GetMaxConcurrentFailures(List<SimulatedChordHost> hosts)
    {
        var falseSuspicions =
            profile.NetworkProfile.LossChance > 0 || profile.NetworkProfile.LatencySpikeChance > 0 ? 1 : 0;
        return Math.Min(
            profile.ChordOptions.ReplicationFactor - 1 - falseSuspicions,
            hosts.Count - 1 - falseSuspicions
        );
    }

    private void PauseAdjacentHosts(List<SimulatedChordHost> hosts)
    {
        var maxFailures = GetMaxConcurrentFailures(hosts);
        if (maxFailures < 1)
        {
            JoinNewHost(hosts);
            return;
        }

        MustConvergeBeforeNextFault = true;
        foreach (var host in PickAdjacentHosts(hosts, 1 + _random.Next(maxFailures)))
        {
            var isLong = _random.NextBool(0.4);
            AddToFaultCount(isLong ? "long pause" : "pause");
            world.PauseHost(host);
            _pausedHosts.Add(host);
            world.Events.ScheduleAfter(
                isLong
                    ? _random.NextInRange(TimeSpan.FromSeconds(8), TimeSpan.FromSeconds(90))
                    : _random.NextInRange(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(6)),
                () => ResumeHost(host)
            );
        }
    }

    private void ResumeHost(SimulatedChordHost host)
    {
        if (host.IsRunning && host.IsPaused)
        {
            world.ResumeHost(host);
        }
    }

    private void PartitionNetwork(List<SimulatedChordHost> hosts)
    {
        if (hosts.Count < 2)
        {
            JoinNewHost(hosts);
            return;
        }

        AddToFaultCount("partition");
        _isPartitioned = true;
        MustConvergeBeforeNextFault = true;
        FirstPartitionAt = Instant.Min(FirstPartitionAt, world.Now);
        foreach (var host in world.Hosts)
        {
            host.PartitionSide = _random.Next(2);
        }

        world.Trace.WriteLine($"the network is partitioned");
        world.Events.ScheduleAfter(_random.NextInRange(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(30)), () =>
        {
            world.HealPartition();
            _isPartitioned = false;
        });
    }

    private SimulatedChordHost AddUnjoinedHost()
    {
        var address = ChordSimulationWorld.GetHostAddress(world.Hosts.Count);
        SimulatedChordHost? host = null;
        for (var i = 0; i < profile.VirtualNodesPerHost; i++)
        {
            host = world.AddNode(address, FindUnusedNodeId(address, i)).Host;
        }

        return host!;
    }

    private RingId FindUnusedNodeId(string address, int number)
    {
        var usedIds = world.GetLiveNodes().ConvertAll(node => node.Self.Id);
        while (true)
        {
            var nodeId = profile.ChordOptions.IdSpace.HashNodeAddress(address, number);
            if (!usedIds.Contains(nodeId))
            {
                return nodeId;
            }

            number += 100;
        }
    }

    /// <summary>
    /// Restarts each unfinished join through a randomly chosen active host, as an operator would. The host that the
    /// node first tried to join through may have crashed.
    /// </summary>
    public void RetryPendingJoins()
    {
        foreach (var host in world.Hosts)
        {
            foreach (var node in host.Nodes)
            {
                if (node.IsAlive && node.ChordNode.State == NodeState.Joining)
                {
                    JoinHostToRing(host);
                    break;
                }
            }
        }
    }

    private void JoinHostToRing(SimulatedChordHost host) => JoinHostToRing(host, GetActiveRingHosts());

    private void JoinHostToRing(SimulatedChordHost host, List<SimulatedChordHost> seedHosts)
    {
        seedHosts.Remove(host);
        if (!host.IsRunning || seedHosts.Count == 0)
        {
            return;
        }

        foreach (var node in host.Nodes)
        {
            if (node.ChordNode.State is NodeState.NotJoined or NodeState.Joining)
            {
                node.Join(NodeRef.WithUnknownId(seedHosts[_random.Next(seedHosts.Count)].Address));
            }
        }
    }

    private void KillHost(SimulatedChordHost host, bool resetsConnections)
    {
        if (host.IsRunning)
        {
            world.KillHost(host, resetsConnections);
        }
    }

    /// <summary>
    /// Picks hosts that are neighbors on the ring. A host's first virtual node determines the host's position.
    /// </summary>
    private List<SimulatedChordHost> PickAdjacentHosts(List<SimulatedChordHost> hosts, int count)
    {
        hosts.Sort(static (left, right) => left.Nodes[0].Self.Id.CompareTo(right.Nodes[0].Self.Id));
        var first = hosts.Count == 0 ? 0 : _random.Next(hosts.Count);
        var chosen = new List<SimulatedChordHost>();
        for (var i = 0; i < count; i++)
        {
            chosen.Add(hosts[(first + i) % hosts.Count]);
        }

        return chosen;
    }

    /// <summary>Returns the running, unpaused hosts whose nodes are all ring members.</summary>
    private List<SimulatedChordHost> GetActiveRingHosts()
    {
        var members = new List<SimulatedChordHost>();
        foreach (var host in world.Hosts)
        {
            var isMember = host.IsRunning && !host.IsPaused && host.Nodes.Count > 0;
            foreach (var node in host.Nodes)
            {
                isMember &= node.ChordNode.State == NodeState.Member;
            }

            if (isMember)
            {
                members.Add(host);
            }
        }

        return members;
    }

    private void AddToFaultCount(string kind, long count = 1) =>
        _faultCounts[kind] = _faultCounts.GetValueOrDefault(kind) + count;
}
