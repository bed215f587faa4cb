using System.Globalization;
using System.Text.RegularExpressions;
using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Simulator.Shared;

namespace Ordo.Systems.Simulator.Labs.Chord;

/// <summary>Reads and writes keys while nodes join, leave, crash, pause and are cut off from each other.</summary>
/// <remarks>
/// Joins, leaves and faults overlap freely, and the registry can crash at any time. It sometimes restarts from the
/// wrong directory, and a second registry runs on a copy of the directory. The crashes of nodes are limited to what two
/// copies can survive, except for one power failure that an operator must resolve.
/// </remarks>
internal sealed partial class ChordScenario
{
    private const int RegistryNumber = 0;
    private const int KeyCount = 32;

    private static readonly TimeSpan FaultDuration = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan MaxRecoveryTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MinWaitForNewNode = TimeSpan.FromSeconds(5);

    private readonly SeededRandom _random;
    private readonly SimulatedCluster<ChordMessage> _cluster;
    private readonly Recording? _recording;
    private readonly int _nodeCount;
    private readonly TimeSpan _failureTimeout;
    private readonly Dictionary<long, long> _incarnationsByNumber = [];
    private readonly Dictionary<long, Machine> _machinesByNumber = [];
    private readonly List<KeyChecker> _keys;

    /// <summary>All views that the registry has stored in the right directory.</summary>
    private readonly List<View> _views;
    private IReadOnlyList<Member> _victimsOfPowerFailure = [];
    private bool _hasWrongDirectory;
    private bool _hasHealed;

    /// <summary>When the registry last received a heartbeat from a node that wanted to be in the ring.</summary>
    private Instant _stayingNodeSeenAt;

    /// <summary>The nodes that the registry's latest warning offers to remove.</summary>
    private List<int> _awaitedIds = [];

    private ChordScenario(ulong seed, Func<INode<ChordMessage>, INode<ChordMessage>> wrap, Recording? recording)
    {
        _random = new SeededRandom(seed);
        _recording = recording;
        _nodeCount = (int)_random.NextInRange(2, 8);
        _views = [View.CreateEmpty(NextIncarnation(), bits: (int)_random.NextInRange(3, 10))];
        recording?.NameProcess(RegistryNumber, "Registry");
        recording?.NameProcess(SecondRegistryNumber, "Registry 2");

        // With a short timeout, the registry also removes nodes that are still running.
        _failureTimeout = RandomSeconds(0.3, 2);
        _keys = [.. Enumerable.Range(0, KeyCount).Select(i => new KeyChecker($"{i}".PadRight(3 + i, 'k')))];
        _cluster = new SimulatedCluster<ChordMessage>(
            _random,
            [RegistryNumber, .. NodeNumbers, SecondRegistryNumber],
            (number, _) =>
                _machinesByNumber[number] = new Machine(wrap(CreateServer(number)), message =>
                    OnArrival(number, message)
                ),
            NetworkChannelKind.Unordered,
            recording
        )
        {
            CanCrash = CanCrash,
            ReportsOnlyRefusedConnections = true,
            OnStep = OnStep,
        };
    }

    private IEnumerable<int> NodeNumbers => Enumerable.Range(1, _nodeCount);

    private int SecondRegistryNumber => _nodeCount + 1;

    private View CurrentView => _views[^1];

    public static void Run(ulong seed, Recording? recording) =>
        new ChordScenario(seed, server => server, recording).Run();

    public static void RunWithBug(ulong seed, Func<INode<ChordMessage>, INode<ChordMessage>> injectBug) =>
        new ChordScenario(seed, injectBug, recording: null).Run();

    private void Run()
    {
        _keys.ForEach(ScheduleOperation);
        ScheduleLeaves();
        _cluster.ScheduleAfter(RandomSeconds(0, FaultDuration.TotalSeconds / 2), CutPower);
        _cluster.StartNodesAndRunWithFaults(FaultDuration);

        _hasHealed = true;
        if (_hasWrongDirectory)
        {
            _cluster.RestartNode(RegistryNumber, TimeSpan.Zero, losesDisk: false);
        }

        CheckRecoveryTime();
        _cluster.RunFor(TimeSpan.FromSeconds(30));
        if (!CurrentView.IsStable || CurrentView.Ring.Members.Count(IsRunning) != _nodeCount)
        {
            throw new InvariantViolationException("Progress", "Not all nodes are in the ring after the faults.");
        }

        _keys.ForEach(CheckFinalValue);
    }

    private INode<ChordMessage> CreateServer(int number)
    {
        var incarnation = _incarnationsByNumber[number] = NextIncarnation();
        if (number == SecondRegistryNumber)
        {
            return new Registry(_views[_random.Next(_views.Count)], incarnation, _failureTimeout);
        }

        if (number != RegistryNumber)
        {
            return new ChordNode(Address.ForNode(number), incarnation, Address.ForNode(RegistryNumber));
        }

        _awaitedIds = [];
        _hasWrongDirectory = !_hasHealed && _random.NextBool(0.2);
        return new Registry(
            _hasWrongDirectory ? LoadWrongView(incarnation) : CurrentView,
            incarnation,
            _failureTimeout
        );
    }

    /// <summary>Returns the view of an empty directory, or of a copy that is older than every node's view.</summary>
    private View LoadWrongView(long incarnation)
    {
        var outdated = _views.FindAll(view => view.Id.Version < CurrentView.Ring.Version);
        return outdated.Count > 0 && _random.NextBool(0.7)
            ? outdated[_random.Next(outdated.Count)]
            : View.CreateEmpty(incarnation, CurrentView.Ring.Ids.Bits);
    }

    /// <summary>Observes a message that has reached a server, and returns whether the server may handle it.</summary>
    private bool OnArrival(int number, ChordMessage message)
    {
        if (number != RegistryNumber || message is not Heartbeat heartbeat)
        {
            return true;
        }

        if (_hasWrongDirectory)
        {
            // A new node would rightly join the wrong registry, and its clients would see a second ring.
            return CurrentView.Ring.Members.Any(member => member.Incarnation == heartbeat.Incarnation);
        }

        if (!heartbeat.IsLeaving)
        {
            _stayingNodeSeenAt = _cluster.Now;
        }

        return true;
    }

    private void OnStep(int number, Effects<ChordMessage> effects)
    {
        if (number != RegistryNumber || _hasWrongDirectory)
        {
            return;
        }

        foreach (var warning in effects.OutgoingMessages.Select(sent => sent.Message).OfType<Warning>())
        {
            _awaitedIds =
            [
                .. RemoveCommand()
                    .Match(warning.Text)
                    .Groups[1]
                    .Captures.Select(id => int.Parse(id.Value, CultureInfo.InvariantCulture)),
            ];
        }

        if (Registry.RestoreView(effects.RecordsToPersist) is { } view && view.Id != CurrentView.Id)
        {
            CheckChange(view);
            _views.Add(view);
        }
    }

    /// <summary>Allows keys to be lost in the two ways that the guide admits, and in no other.</summary>
    private void CheckChange(View view)
    {
        var ring = CurrentView.Ring;
        var isEnding = CurrentView.IsStable && view.Next is { Members.Count: 0 } && view.Failed.Count == 0;
        if (isEnding && _cluster.Now - _stayingNodeSeenAt < MinWaitForNewNode)
        {
            throw new InvariantViolationException("LastNode", "The last node leaves although another wants to join.");
        }

        if (view.Ring.Version == ring.Version || ring.Members.Count == 0)
        {
            return;
        }

        var hasLastNodeLeft = view.Ring.Members.Count == 0 && CurrentView.Failed.Count == 0;
        foreach (var key in _keys)
        {
            if (hasLastNodeLeft || ring.GetReplicas(ring.Ids.GetKeyId(key.Key)).All(_victimsOfPowerFailure.Contains))
            {
                key.AllowLoss(_cluster.Now);
            }
        }
    }

    /// <summary>A node may crash if it is not alone, and the registry has removed the previous crashed node.</summary>
    private bool CanCrash(int number) => !NodeNumbers.Contains(number) || CanLoseNode();

    private bool CanLoseNode() =>
        CurrentView.Ring.Members.Count > 1
        && CurrentView.Next is not { Members.Count: 1 }
        && CurrentView.GetMembers().All(IsRunning);

    private bool IsRunning(Member member) =>
        _cluster.GetNode((int)member.Address.Number) is Machine { HasPower: true }
        && _incarnationsByNumber[member.Address.Number] == member.Incarnation;

    /// <summary>Silences two neighbors for good. The ring then waits until an operator removes them.</summary>
    private void CutPower()
    {
        if (!CanLoseNode() || !CurrentView.IsStable)
        {
            return;
        }

        var ring = CurrentView.Ring;
        _victimsOfPowerFailure = ring.GetReplicas(_random.Next((int)ring.Ids.Size));
        foreach (var victim in _victimsOfPowerFailure)
        {
            _machinesByNumber[victim.Address.Number].HasPower = false;
            _recording?.AddFault(_cluster.Now, (int)victim.Address.Number, StepKind.Fault, "ignores all inputs");
        }

        ActAsOperator();
    }

    /// <summary>Removes the dead nodes that the registry names, and replaces them once they are gone.</summary>
    private void ActAsOperator() => _cluster.ScheduleAfter(RandomSeconds(0, 1), () =>
        {
            var remaining = _victimsOfPowerFailure.Intersect(CurrentView.Ring.Members).ToList();
            if (remaining.Count > 0)
            {
                var request = new RemoveNodes([.. remaining.Select(victim => victim.Id).Intersect(_awaitedIds)]);
                _cluster.SendRequest(RegistryNumber, request, _ => { });
                ActAsOperator();
                return;
            }

            foreach (var number in NodeNumbers.Where(number => !_machinesByNumber[number].HasPower))
            {
                _cluster.RestartNode(number, TimeSpan.Zero, losesDisk: false);
            }
        });

    /// <summary>Makes several nodes leave at once, and sometimes all. Each returns as a new process.</summary>
    private void ScheduleLeaves() => _cluster.ScheduleAfter(RandomSeconds(0, 20), () =>
        {
            if (!_hasHealed)
            {
                var probability = _random.NextBool(0.7) ? 0.3 : 1;
                NodeNumbers.Where(_ => _random.NextBool(probability)).ToList().ForEach(Leave);
                ScheduleLeaves();
            }
        });

    private void Leave(int number)
    {
        var node = (Machine?)_cluster.GetNode(number);
        node?.IsLeaving = true;
        _cluster.SendRequest(number, new Leave(), _ =>
        {
            if (_cluster.GetNode(number) == node)
            {
                _cluster.RestartNode(number, RandomSeconds(0, 8), losesDisk: false);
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

    /// <summary>Ends the faults, and requires that every key can be read again soon afterward.</summary>
    private void CheckRecoveryTime()
    {
        _cluster.HealAndRunWithoutFaults(TimeSpan.Zero);

        // A ring with dead nodes waits for the operator, and a leaving node accepts no requests.
        var needsOperator = _victimsOfPowerFailure.Intersect(CurrentView.Ring.Members).Any();
        var staying = NodeNumbers
            .Where(number => _machinesByNumber[number] is { HasPower: true, IsLeaving: false })
            .ToList();
        if (needsOperator || staying.Count == 0)
        {
            return;
        }

        var unreadKeys = _keys.Select(key => key.Key).ToHashSet();
        var interval = TimeSpan.FromMilliseconds(500);
        for (var elapsed = TimeSpan.Zero; elapsed < MaxRecoveryTime; elapsed += interval)
        {
            foreach (var key in _keys.Select(key => key.Key).Where(unreadKeys.Contains))
            {
                var number = staying[_random.Next(staying.Count)];
                _cluster.SendRequest(number, new Operation(OperationKind.Get, key), response =>
                {
                    if (response is Result { Outcome: not Outcome.Unavailable })
                    {
                        unreadKeys.Remove(key);
                    }
                });
            }

            _cluster.RunFor(interval);
        }

        if (unreadKeys.Count > 0)
        {
            throw new InvariantViolationException(
                "Progress",
                $"{unreadKeys.Count} keys are unavailable {MaxRecoveryTime.TotalSeconds} seconds after the faults."
            );
        }
    }

    private void CheckFinalValue(KeyChecker key)
    {
        var read = new Operation(OperationKind.Get, key.Key);
        var startedAt = _cluster.Now;
        var result = ClientRequests.Unavailable;
        _cluster.SendRequest(ChooseNode(), read, response => result = (Result)response);
        _cluster.RunFor(TimeSpan.FromMilliseconds(100));
        if (result.Owner != CurrentView.Ring.GetOwner(CurrentView.Ring.Ids.GetKeyId(key.Key)))
        {
            throw new InvariantViolationException("Progress", $"The owner of '{key.Key}' did not respond: {result}");
        }

        key.Check(read, startedAt, result);
    }

    private int ChooseNode() => 1 + _random.Next(_nodeCount);

    private long NextIncarnation() => _random.NextInRange(0, long.MaxValue / 2);

    [GeneratedRegex(@"remove-node(?: (\d+))+")]
    private static partial Regex RemoveCommand();

    private TimeSpan RandomSeconds(double min, double max) =>
        _random.NextInRange(TimeSpan.FromSeconds(min), TimeSpan.FromSeconds(max));
}
