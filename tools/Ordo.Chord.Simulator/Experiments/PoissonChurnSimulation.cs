using Ordo.Chord.Core;
using Ordo.Chord.Core.Maintenance;
using Ordo.Primitives;

namespace Ordo.Chord.Simulator.Experiments;

/// <summary>How a ring is disturbed.</summary>
/// <param name="NodeCount">How many nodes it begins with.</param>
/// <param name="ChurnRate">How many nodes join each second, and how many end without a word: two Poisson processes.</param>
/// <param name="LookupsPerSecond">How many lookups begin each second: a third one.</param>
/// <param name="Duration">How long, in simulated time, after the warm-up.</param>
internal sealed record ChurnParameters(int NodeCount, double ChurnRate, double LookupsPerSecond, TimeSpan Duration);

/// <summary>
/// A ring that nodes join and leave all the time, and lookups in it. A lookup is right when it ends with a node that
/// was the first member at the place or behind it at the instant when the lookup began, or at the one when it ended; a
/// node is a member from the instant when it says so itself until its process ends.
/// </summary>
internal sealed class PoissonChurnSimulation
{
    /// <summary>After that the tables are no longer those of a ring at rest.</summary>
    private static readonly TimeSpan WarmUpDuration = TimeSpan.FromMinutes(10);

    /// <summary>Enough for the last lookups to end.</summary>
    private static readonly TimeSpan LookupDrainDuration = TimeSpan.FromSeconds(30);

    private readonly ChurnParameters _parameters;
    private readonly ChordSimulationWorld _world;
    private readonly SeededRandom _random;
    private readonly List<SimulatedChordNode> _sortedRingMembers;
    private readonly List<SimulatedChordNode> _joiningNodes = [];
    private readonly Instant _measureFrom;
    private readonly Instant _measureUntil;

    private PoissonChurnSimulation(ulong seed, ChurnParameters parameters)
    {
        _parameters = parameters;
        _world = ChordPaperSetup.CreateWorld(
            seed,
            ChordPaperSetup.CreateOptions(ChordPaperSetup.GetSuccessorListLength(parameters.NodeCount))
        );
        _sortedRingMembers = [.. StableRingBuilder.Build(_world, parameters.NodeCount)];
        _random = new SeededRandom(_world.Random.NextUInt64());
        _measureFrom = _world.Now + WarmUpDuration;
        _measureUntil = _measureFrom + parameters.Duration;
    }

    /// <summary>The lookups that have ended.</summary>
    public LookupStatistics LookupStatistics { get; } = new();

    /// <summary>How many lookups began.</summary>
    public int StartedLookupCount { get; private set; }

    /// <summary>How many began at a node that ended before them; they are not counted.</summary>
    public long AbandonedLookupCount => StartedLookupCount - LookupStatistics.Count;

    /// <summary>How many nodes became members.</summary>
    public int JoinCount { get; private set; }

    /// <summary>How many members ended.</summary>
    public int CrashCount { get; private set; }

    /// <summary>How many members there are.</summary>
    public int RingMemberCount => _sortedRingMembers.Count;

    /// <summary>How many messages were sent.</summary>
    public long MessageCount => _world.Network.SentCount;

    /// <summary>Runs a ring.</summary>
    public static PoissonChurnSimulation Run(ulong seed, ChurnParameters parameters)
    {
        var run = new PoissonChurnSimulation(seed, parameters);
        run.SchedulePoissonProcess(parameters.ChurnRate, run.JoinNewNode);
        run.SchedulePoissonProcess(parameters.ChurnRate, run.CrashRandomMember);
        run.SchedulePoissonProcess(parameters.LookupsPerSecond, run.StartLookup);
        run._world.RunFor(WarmUpDuration + parameters.Duration + LookupDrainDuration);
        return run;
    }

    /// <summary>Lets something happen at a rate, each time independent of all others, until the end.</summary>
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

        StartedLookupCount++;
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

    /// <summary>Counts the nodes that have become members since the last call.</summary>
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

    /// <summary>The index of the first member at a place or behind it.</summary>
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
