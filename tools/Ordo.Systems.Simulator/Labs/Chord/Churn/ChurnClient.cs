using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Simulator.Labs.Chord.Churn;

/// <summary>A simulated client that sends one operation at a time to a random node.</summary>
internal sealed class ChurnClient(ChordSimulationWorld world, OperationHistory history, KeyPicker keys, int number)
{
    private static readonly TimeSpan MaxThinkTime = TimeSpan.FromMilliseconds(60);
    private static readonly TimeSpan OperationTimeout = TimeSpan.FromSeconds(12);

    private readonly SeededRandom _random = new(world.Random.NextUInt64());
    private readonly List<SimulatedChordNode> _memberNodes = [];
    private (string Key, KeyOperation Operation)? _pendingOperation;
    private bool _isTimeoutCheckScheduled;
    private long _generatedValueCount;

    /// <summary>Whether the client has stopped submitting new operations.</summary>
    public bool IsStopped { get; set; }

    /// <summary>The number of operations that completed with a known outcome.</summary>
    public long KnownOutcomeCount { get; private set; }

    /// <summary>Schedules the next operation after a random delay.</summary>
    public void ScheduleNextOperation() =>
        world.Events.ScheduleAfter(_random.NextInRange(TimeSpan.Zero, MaxThinkTime), SubmitNextOperation);

    private void SubmitNextOperation()
    {
        if (IsStopped)
        {
            return;
        }

        if (PickRandomRingMember() is not { } node)
        {
            ScheduleNextOperation();
            return;
        }

        var key = keys.PickKey(_random);
        var kind = PickOperationKind();
        var text = kind is OperationKind.PutIfAbsent or OperationKind.Put ? $"{number}.{++_generatedValueCount}" : null;
        var operation = new KeyOperation(kind, text, world.Now);
        history.Add(key, operation);
        _pendingOperation = (key, operation);
        node.SubmitOperation(kind, key, text, outcome =>
        {
            if (_pendingOperation?.Operation == operation)
            {
                operation.Complete(world.Now, outcome.Kind, outcome.Text);
                KnownOutcomeCount += operation.IsOutcomeKnown ? 1 : 0;
                EndOperationAndScheduleNext();
            }
        });

        if (!_isTimeoutCheckScheduled)
        {
            CheckOperationTimeout();
        }
    }

    /// <summary>
    /// Abandons the pending operation if it has timed out, for example because its node crashed. One timer serves all
    /// operations, which keeps the event queue small.
    /// </summary>
    private void CheckOperationTimeout()
    {
        _isTimeoutCheckScheduled = false;
        if (_pendingOperation is not { Operation: var operation })
        {
            return;
        }

        if (world.Now >= operation.StartedAt + OperationTimeout)
        {
            EndOperationAndScheduleNext();
            return;
        }

        _isTimeoutCheckScheduled = true;
        world.Events.ScheduleAt(operation.StartedAt + OperationTimeout, CheckOperationTimeout);
    }

    private void EndOperationAndScheduleNext()
    {
        var (key, operation) = _pendingOperation!.Value;
        _pendingOperation = null;
        keys.CountWriteIfOutcomeUnknown(key, operation);
        ScheduleNextOperation();
    }

    private OperationKind PickOperationKind() =>
        _random.Next(10) switch
        {
            < 2 => OperationKind.PutIfAbsent,
            < 4 => OperationKind.Put,
            < 6 => OperationKind.Remove,
            < 7 => OperationKind.Find,
            _ => OperationKind.Get,
        };

    private SimulatedChordNode? PickRandomRingMember()
    {
        _memberNodes.Clear();
        foreach (var host in world.Hosts)
        {
            foreach (var node in host.Nodes)
            {
                if (
                    node.IsOnRing
                    && !host.IsPaused
                    && node.ChordNode.State == Ordo.Systems.Labs.Chord.Core.Maintenance.NodeState.Member
                )
                {
                    _memberNodes.Add(node);
                }
            }
        }

        return _memberNodes.Count == 0 ? null : _memberNodes[_random.Next(_memberNodes.Count)];
    }
}
