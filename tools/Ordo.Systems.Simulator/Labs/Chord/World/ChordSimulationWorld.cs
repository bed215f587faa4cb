using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Ordo.Primitives;
using Ordo.Simulation;
using Ordo.Systems.Labs.Chord.Core;

namespace Ordo.Systems.Simulator.Labs.Chord.World;

/// <summary>
/// Runs production Chord nodes with simulated time, network and hosts. The seed fully determines a run.
/// </summary>
internal sealed class ChordSimulationWorld
{
    private readonly List<SimulatedChordHost> _hosts = [];
    private readonly Dictionary<string, SimulatedChordHost> _hostsByAddress = [];
    private readonly HashSet<(SimulatedChordHost Host, string Address)> _pendingDisconnects = [];

    public ChordSimulationWorld(
        ulong seed,
        ChordOptions options,
        NetworkProfile? network = null,
        TextWriter? trace = null
    )
    {
        Seed = seed;
        Options = options;
        Random = new SeededRandom(seed);
        Events = new EventQueue();
        Trace = new SimulationTrace(trace, Events);
        Network = new SimulatedChordNetwork(
            this,
            network ?? new NetworkProfile(),
            new SeededRandom(Random.NextUInt64())
        );
    }

    public ulong Seed { get; }

    public ChordOptions Options { get; }

    /// <summary>The random source for scenarios. The nodes and the network have separate sources.</summary>
    public SeededRandom Random { get; }

    public EventQueue Events { get; }

    /// <summary>The event trace that is printed when a seed is replayed.</summary>
    public SimulationTrace Trace { get; }

    public SimulatedChordNetwork Network { get; }

    /// <summary>The current simulated time.</summary>
    public Instant Now => Events.Now;

    /// <summary>All hosts in creation order, including terminated ones.</summary>
    public IReadOnlyList<SimulatedChordHost> Hosts => _hosts;

    /// <summary>Adds a node that has not joined a ring. Its host is created or restarted if necessary.</summary>
    /// <param name="address">The host's address, or null to create a new host.</param>
    /// <param name="id">The node's ID, or null to derive it from the address.</param>
    public SimulatedChordNode AddNode(string? address = null, RingId? id = null)
    {
        address ??= GetHostAddress(_hosts.Count);
        if (!_hostsByAddress.TryGetValue(address, out var host))
        {
            host = new SimulatedChordHost(this, _hosts.Count, address);
            _hosts.Add(host);
            _hostsByAddress.Add(address, host);
        }
        else if (!host.IsRunning)
        {
            host.Restart();
        }

        var self = new NodeRef(id ?? Options.IdSpace.HashNodeAddress(address, host.Nodes.Count), address);
        var node = new SimulatedChordNode(
            this,
            host,
            new ChordNode(Options, self, new SeededRandom(Random.NextUInt64()))
        );
        host.AddNode(node);
        return node;
    }

    /// <summary>Finds the host at an address, even if it has terminated.</summary>
    public bool TryFindHost(string address, [NotNullWhen(true)] out SimulatedChordHost? host) =>
        _hostsByAddress.TryGetValue(address, out host);

    /// <summary>
    /// Returns the nodes of all running hosts, whether or not they have joined. This scans every host, so avoid calling
    /// it on hot paths.
    /// </summary>
    public List<SimulatedChordNode> GetLiveNodes()
    {
        var nodes = new List<SimulatedChordNode>();
        foreach (var host in _hosts)
        {
            nodes.AddRange(host.Nodes);
        }

        return nodes;
    }

    /// <summary>Terminates a host without a graceful leave.</summary>
    /// <param name="host">The host to terminate.</param>
    /// <param name="resetsConnections">
    /// Whether peers see a connection reset. If false, they detect the failure by timeout.
    /// </param>
    public void KillHost(SimulatedChordHost host, bool resetsConnections)
    {
        Trace.WriteLine($"{host.Address} terminates {(resetsConnections ? "and resets its connections" : "silently")}");
        host.Terminate(resetsConnections);
        if (!resetsConnections)
        {
            return;
        }

        foreach (var other in _hosts)
        {
            if (
                other.IsRunning
                && SimulatedChordNetwork.CanCommunicate(other, host)
                && HasRoutingEntryFor(other, host.Address)
            )
            {
                ScheduleConnectionLostEvent(other, host.Address);
            }
        }
    }

    /// <summary>Pauses a host until <see cref="ResumeHost"/>.</summary>
    public void PauseHost(SimulatedChordHost host)
    {
        Trace.WriteLine($"{host.Address} pauses");
        host.Pause();
    }

    public void ResumeHost(SimulatedChordHost host)
    {
        Trace.WriteLine($"{host.Address} resumes");
        host.Resume();
    }

    public void HealPartition()
    {
        Trace.WriteLine($"the partition is healed");
        foreach (var host in _hosts)
        {
            host.PartitionSide = 0;
        }
    }

    /// <summary>Notifies a host, after a network delay, that a connection was reset or refused.</summary>
    public void ScheduleConnectionLostEvent(SimulatedChordHost host, string address)
    {
        if (_pendingDisconnects.Add((host, address)))
        {
            Events.ScheduleAfter(Network.PickLatency(), () =>
            {
                _pendingDisconnects.Remove((host, address));
                if (host.IsRunning && !host.IsPaused)
                {
                    foreach (var node in host.Nodes.ToArray())
                    {
                        node.OnConnectionLost(address);
                    }
                }
            });
        }
    }

    /// <summary>Runs the simulation for a span of simulated time.</summary>
    public void RunFor(TimeSpan duration)
    {
        var until = Now + duration;
        while (Events.RunNext(until)) { }
    }

    /// <summary>Runs the simulation until a condition holds.</summary>
    /// <returns>False if the timeout expired first.</returns>
    public bool RunUntil(Func<bool> condition, TimeSpan timeout, TimeSpan pollInterval)
    {
        var until = Now + timeout;
        while (!condition())
        {
            if (Now >= until)
            {
                return false;
            }

            RunFor(pollInterval);
        }

        return true;
    }

    /// <summary>Returns the address of the host with the given index.</summary>
    public static string GetHostAddress(int number) =>
        string.Create(CultureInfo.InvariantCulture, $"10.{number >> 16}.{(number >> 8) & 255}.{number & 255}:4000");

    private static bool HasRoutingEntryFor(SimulatedChordHost host, string address)
    {
        foreach (var node in host.Nodes)
        {
            var table = node.ChordNode.RoutingTable;
            if (table.Predecessor?.Address == address)
            {
                return true;
            }

            foreach (var known in table.GetKnownNodes())
            {
                if (known.Address == address)
                {
                    return true;
                }
            }
        }

        return false;
    }
}
