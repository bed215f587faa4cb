using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Simulator.Shared;

namespace Ordo.Systems.Simulator.Labs.Chord;

/// <summary>Reads and writes keys while nodes join, leave, crash, pause and are cut off from each other.</summary>
/// <remarks>
/// Joins, leaves and faults overlap freely, and the registry can crash at any time. Only the crashes of nodes are
/// limited to what two copies can survive.
/// </remarks>
internal sealed class ChordScenario
{
    private const int RegistryNumber = 0;
    private const int KeyCount = 32;

    private readonly SeededRandom _random;
    private readonly SimulatedCluster<ChordMessage> _cluster;
    private readonly int _nodeCount;
    private readonly TimeSpan _failureTimeout;
    private readonly Dictionary<long, long> _incarnationsByNumber = [];
    private readonly List<KeyChecker> _keys;
    private View _view;
    private bool _hasHealed;

    private ChordScenario(ulong seed, Func<INode<ChordMessage>, INode<ChordMessage>> wrap, TextWriter? trace)
    {
        _random = new SeededRandom(seed);
        _nodeCount = (int)_random.NextInRange(2, 8);
        _view = View.CreateEmpty(registryId: 1, bits: (int)_random.NextInRange(3, 10));

        // With a short timeout, the registry also removes nodes that are still running.
        _failureTimeout = RandomSeconds(0.3, 2);
        _keys = [.. Enumerable.Range(0, KeyCount).Select(i => new KeyChecker($"{i}".PadRight(3 + i, 'k')))];
        _cluster = new SimulatedCluster<ChordMessage>(
            _random,
            [.. Enumerable.Range(RegistryNumber, _nodeCount + 1)],
            (number, records) => wrap(CreateServer(number, records)),
            NetworkChannelKind.Unordered,
            trace
        )
        {
            CanCrash = CanCrash,
            ReportsOnlyRefusedConnections = true,
            OnStep = (_, effects) => _view = Registry.RestoreView(effects.RecordsToPersist) ?? _view,
        };
    }

    public static void Run(ulong seed, TextWriter? trace) => new ChordScenario(seed, server => server, trace).Run();

    public static void RunWithBug(ulong seed, Func<INode<ChordMessage>, INode<ChordMessage>> injectBug) =>
        new ChordScenario(seed, injectBug, trace: null).Run();

    private void Run()
    {
        _keys.ForEach(ScheduleOperation);
        ScheduleLeaves();
        _cluster.StartNodesAndRunWithFaults(TimeSpan.FromSeconds(90));
        _hasHealed = true;
        _cluster.HealAndRunWithoutFaults(TimeSpan.FromSeconds(25));

        if (!_view.IsStable || _view.Ring.Members.Count(IsRunning) != _nodeCount)
        {
            throw new InvariantViolationException("Progress", "Not all nodes are in the ring after the faults.");
        }

        _keys.ForEach(CheckFinalValue);
    }

    private INode<ChordMessage> CreateServer(int number, IReadOnlyList<byte[]> records)
    {
        if (number == RegistryNumber)
        {
            var view = Registry.RestoreView(records) ?? View.CreateEmpty(_view.RegistryId, _view.Ring.Ids.Bits);
            return new Registry(view, _failureTimeout);
        }

        _incarnationsByNumber[number] = _random.NextInRange(0, long.MaxValue / 2);
        return new ChordNode(Address.ForNode(number), _incarnationsByNumber[number], Address.ForNode(RegistryNumber));
    }

    /// <summary>A node may crash if it is not alone, and the registry has removed the previous crashed node.</summary>
    private bool CanCrash(int number) =>
        number == RegistryNumber
        || (
            _view.Ring.Members.Count > 1 && _view.Next is not { Members.Count: 1 } && _view.GetMembers().All(IsRunning)
        );

    private bool IsRunning(Member member) =>
        _cluster.GetNode((int)member.Address.Number) is not null
        && _incarnationsByNumber[member.Address.Number] == member.Incarnation;

    /// <summary>Makes several nodes leave at once, from time to time. Each returns as a new process.</summary>
    private void ScheduleLeaves() => _cluster.ScheduleAfter(RandomSeconds(0, 20), () =>
        {
            if (!_hasHealed)
            {
                Enumerable.Range(1, _nodeCount).Where(_ => _random.NextBool(0.3)).ToList().ForEach(Leave);
                ScheduleLeaves();
            }
        });

    private void Leave(int number)
    {
        var node = _cluster.GetNode(number);
        _cluster.SendRequest(number, new Leave(), response =>
        {
            // Stopping the last node would discard the keys.
            if (response is Left { WasLast: false } && _cluster.GetNode(number) == node)
            {
                _cluster.RestartNode(number, RandomSeconds(0, 4), losesDisk: false);
            }
        });
    }

    private void ScheduleOperation(KeyChecker key) =>
        _cluster.ScheduleAfter(RandomSeconds(0, _random.NextBool(0.8) ? 0.05 : 3), () =>
        {
            if (!_hasHealed)
            {
                StartOperation(key);
            }
        });

    private void StartOperation(KeyChecker key)
    {
        var operation = _random.Next(10) switch
        {
            0 => new Operation(OperationKind.Remove, key.Key),
            < 3 => new Operation(OperationKind.Save, key.Key, $"saved at {_cluster.Now}"),
            < 5 => new Operation(OperationKind.Put, key.Key, $"put at {_cluster.Now}"),
            _ => new Operation(OperationKind.Get, key.Key),
        };
        var number = ChooseNode();
        if (_cluster.GetNode(number) is null)
        {
            ScheduleOperation(key);
            return;
        }

        var startedAt = _cluster.Now;
        var isComplete = false;
        _cluster.SendRequest(number, operation, response => Complete((Result)response));
        _cluster.ScheduleAfter(ClientRequests.Timeout + TimeSpan.FromSeconds(1), () =>
            Complete(new Result(Outcome.Unknown, Owner: null, Text: null, Path: []))
        );

        void Complete(Result result)
        {
            if (!isComplete)
            {
                isComplete = true;
                key.Check(operation, startedAt, result);
                ScheduleOperation(key);
            }
        }
    }

    private void CheckFinalValue(KeyChecker key)
    {
        var read = new Operation(OperationKind.Get, key.Key);
        var startedAt = _cluster.Now;
        var result = ClientRequests.Unavailable;
        _cluster.SendRequest(ChooseNode(), read, response => result = (Result)response);
        _cluster.RunFor(TimeSpan.FromMilliseconds(100));
        if (result.Owner != _view.Ring.GetOwner(_view.Ring.Ids.GetKeyId(key.Key)))
        {
            throw new InvariantViolationException("Progress", $"The owner of '{key.Key}' did not respond: {result}");
        }

        key.Check(read, startedAt, result);
    }

    private int ChooseNode() => 1 + _random.Next(_nodeCount);

    private TimeSpan RandomSeconds(double min, double max) =>
        _random.NextInRange(TimeSpan.FromSeconds(min), TimeSpan.FromSeconds(max));
}
