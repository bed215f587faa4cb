using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Ordo.Chord.Core;
using Ordo.Primitives;
using Ordo.Simulation;

namespace Ordo.Chord.Simulator;

/// <summary>
/// Many nodes of the product in one process: time, network and processes are simulated, everything else is real. A seed
/// says everything that happens.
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

    /// <summary>What everything comes from.</summary>
    public ulong Seed { get; }

    /// <summary>How the rings are kept.</summary>
    public ChordOptions Options { get; }

    /// <summary>For whoever decides what happens in the world; nodes and network have their own.</summary>
    public SeededRandom Random { get; }

    /// <summary>What is to happen.</summary>
    public EventQueue Events { get; }

    /// <summary>The story, when a seed is replayed.</summary>
    public SimulationTrace Trace { get; }

    /// <summary>The wires.</summary>
    public SimulatedChordNetwork Network { get; }

    /// <summary>The instant.</summary>
    public Instant Now => Events.Now;

    /// <summary>All processes that there ever were, by number.</summary>
    public IReadOnlyList<SimulatedChordHost> Hosts => _hosts;

    /// <summary>
    /// A node outside of every ring, in a process of its own, or one more of the process at this address.
    /// </summary>
    /// <param name="address">Its address; null for one that nobody has.</param>
    /// <param name="id">Its place; null for the one that its address has by the hash of the ring.</param>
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

    /// <summary>The process at an address, running or not.</summary>
    public bool TryFindHost(string address, [NotNullWhen(true)] out SimulatedChordHost? host) =>
        _hostsByAddress.TryGetValue(address, out host);

    /// <summary>
    /// All nodes whose process runs, on a ring or not. Slow: for the beginning and the end of an experiment.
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

    /// <summary>Ends a process without a word.</summary>
    /// <param name="host">The process.</param>
    /// <param name="resetsConnections">
    /// Whether those who know it see their connections break; else they find out by its silence.
    /// </param>
    public void KillHost(SimulatedChordHost host, bool resetsConnections)
    {
        Trace.WriteLine($"{host.Address} dies {(resetsConnections ? "with its connections" : "silently")}");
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

    /// <summary>Lets a process stand still until <see cref="ResumeHost"/>.</summary>
    public void PauseHost(SimulatedChordHost host)
    {
        Trace.WriteLine($"{host.Address} stands still");
        host.Pause();
    }

    /// <summary>Lets a process go on.</summary>
    public void ResumeHost(SimulatedChordHost host)
    {
        Trace.WriteLine($"{host.Address} goes on");
        host.Resume();
    }

    /// <summary>Lets all hosts talk with all others again.</summary>
    public void HealPartition()
    {
        Trace.WriteLine($"the network is whole");
        foreach (var host in _hosts)
        {
            host.PartitionSide = 0;
        }
    }

    /// <summary>A host notices that its connection to an address broke, or that nobody listens there.</summary>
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

    /// <summary>Lets time pass.</summary>
    public void RunFor(TimeSpan duration)
    {
        var until = Now + duration;
        while (Events.RunNext(until)) { }
    }

    /// <summary>Lets time pass until something is so.</summary>
    /// <returns>False when it is not so within the limit.</returns>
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

    /// <summary>An address for a number.</summary>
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
