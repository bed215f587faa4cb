using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Maintenance;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Simulator.Labs.Chord.Experiments;

/// <summary>The parameters of a simulation in which joins, crashes and lookups are Poisson processes.</summary>
/// <param name="NodeCount">The initial number of nodes.</param>
/// <param name="ChurnRate">The mean number of joins per second, and also of silent crashes.</param>
/// <param name="LookupsPerSecond">The mean lookup rate.</param>
/// <param name="Duration">The simulated time to measure after the warm-up.</param>
internal sealed record ChurnParameters(int NodeCount, double ChurnRate, double LookupsPerSecond, TimeSpan Duration);

/// <summary>
/// Runs lookups while nodes join and crash. A lookup is correct if it returns the member that owned the ID when the
/// lookup started or when it completed. A node is a member from the end of its join until it crashes.
/// </summary>
internal sealed class PoissonChurnSimulation
{
    /// <summary>
    /// How long the simulation runs before measuring starts. Routing tables are perfect at first, so joins and crashes
    /// need this time to make them realistic.
    /// </summary>
    private static readonly TimeSpan WarmUpDuration = TimeSpan.FromMinutes(10);

    /// <summary>The time allowed for the last lookups to complete.</summary>
    private static readonly TimeSpan LookupDrainDuration = TimeSpan.FromSeconds(30);

    private readonly ChordSimulationWorld _world;
    private readonly SeededRandom _random;
    private readonly List<SimulatedChordNode> _sortedRingMembers;
    private readonly List<SimulatedChordNode> _joiningNodes = [];
    private readonly Instant _measureFrom;
    private readonly Instant _measureUntil;

    private PoissonChurnSimulation(ulong seed, ChurnParameters parameters)
    {
        _world = ChordPaperSetup.CreateWorld(
            seed,
            ChordPaperSetup.CreateOptions(ChordPaperSetup.GetSuccessorListLength(parameters.NodeCount))
        );
        _sortedRingMembers = [.. StableRingBuilder.Build(_world, parameters.NodeCount)];
        _random = new SeededRandom(_world.Random.NextUInt64());
        _measureFrom = _world.Now + WarmUpDuration;
        _measureUntil = _measureFrom + parameters.Duration;
    }

    public LookupStatistics LookupStatistics { get; } = new();

    /// <summary>How many nodes became members.</summary>
    public int JoinCount { get; private set; }

    public int CrashCount { get; private set; }

    /// <summary>How many messages were sent.</summary>
    public long MessageCount => _world.Network.SentCount;

    public static PoissonChurnSimulation Run(ulong seed, ChurnParameters parameters)
    {
        var run = new PoissonChurnSimulation(seed, parameters);
        run.SchedulePoissonProcess(parameters.ChurnRate, run.JoinNewNode);
        run.SchedulePoissonProcess(parameters.ChurnRate, run.CrashRandomMember);
        run.SchedulePoissonProcess(parameters.LookupsPerSecond, run.StartLookup);
        run._world.RunFor(WarmUpDuration + parameters.Duration + LookupDrainDuration);
        return run;
    }

    /// <summary>Schedules an action at exponentially distributed intervals until the measurement ends.</summary>
    private void SchedulePoissonProcess(double rate, Action action)
    {
        var delay = TimeSpan.FromSeconds(-Math.Log(1 - ((_random.NextUInt64() >> 11) * (1.0 / (1UL << 53)))) / rate);
        if (_world.Now + delay < _measureUntil)
        {
            _world.Events.ScheduleAfter(delay, () =>
            {
                action();
                SchedulePoissonProcess(rate, action);
            });
        }
    }

    private void JoinNewNode()
    {
        MoveJoinedNodesToMembers();
        var node = _world.AddNode();
        _joiningNodes.Add(node);
        node.Join(PickRandomRingMember().Self);
    }

    private void CrashRandomMember()
    {
        MoveJoinedNodesToMembers();
        if (_sortedRingMembers.Count > 1)
        {
            var index = _random.Next(_sortedRingMembers.Count);
            _world.KillHost(_sortedRingMembers[index].Host, resetsConnections: false);
            _sortedRingMembers.RemoveAt(index);
            CrashCount++;
        }
    }

    private void StartLookup()
    {
        MoveJoinedNodesToMembers();
        var keyId = ChordPaperSetup.PickRandomRingId(_random);
        var origin = PickRandomRingMember();
        if (_world.Now < _measureFrom)
        {
            origin.FindSuccessor(keyId, static _ => { });
            return;
        }

        var ownerAtStart = FindOwner(keyId);
        origin.FindSuccessor(keyId, result =>
        {
            MoveJoinedNodesToMembers();
            LookupStatistics.Add(
                result,
                result.Owner is { } owner && (owner == ownerAtStart || owner == FindOwner(keyId))
            );
        });
    }

    private SimulatedChordNode PickRandomRingMember() => _sortedRingMembers[_random.Next(_sortedRingMembers.Count)];

    /// <summary>
    /// Moves the nodes that have finished joining to the list of ring members, and adds them to the join count.
    /// </summary>
    private void MoveJoinedNodesToMembers()
    {
        for (var i = _joiningNodes.Count - 1; i >= 0; i--)
        {
            if (_joiningNodes[i].ChordNode.State == NodeState.Member)
            {
                _sortedRingMembers.Insert(FindSuccessorIndex(_joiningNodes[i].Self.Id), _joiningNodes[i]);
                _joiningNodes.RemoveAt(i);
                JoinCount++;
            }
        }
    }

    private NodeRef FindOwner(RingId keyId) =>
        _sortedRingMembers[FindSuccessorIndex(keyId) % _sortedRingMembers.Count].Self;

    /// <summary>
    /// Returns the index of the first member at or after an ID, or the member count if there is none.
    /// </summary>
    private int FindSuccessorIndex(RingId keyId)
    {
        var (low, high) = (0, _sortedRingMembers.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _sortedRingMembers[middle].Self.Id < keyId ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
