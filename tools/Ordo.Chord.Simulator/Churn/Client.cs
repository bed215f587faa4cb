using Ordo.Chord.Core.Messages;
using Ordo.Primitives;

namespace Ordo.Chord.Simulator;

/// <summary>A client: one operation after the other, each at any node, on a few hot keys and many cold ones.</summary>
internal sealed class Client(World world, History history, HotKeys keys, int number)
{
    private static readonly TimeSpan MaxThinking = TimeSpan.FromMilliseconds(60);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(12);

    private readonly SeededRandom _random = new(world.Random.NextBits());
    private readonly List<SimNode> _members = [];
    private (string Key, KeyOperation Operation)? _pending;
    private bool _isTimerSet;
    private long _texts;

    /// <summary>Whether it begins nothing more.</summary>
    public bool IsStopped { get; set; }

    /// <summary>How many operations ended as wanted or with a clear no.</summary>
    public long Answered { get; private set; }

    /// <summary>Begins.</summary>
    public void Start() => world.Events.After(_random.Between(TimeSpan.Zero, MaxThinking), Next);

    private void Next()
    {
        if (IsStopped)
        {
            return;
        }

        if (AnyMember() is not { } node)
        {
            Start();
            return;
        }

        var key = keys.Draw(_random);
        var kind = Draw();
        var text = kind is OperationKind.Save or OperationKind.Put ? $"{number}.{++_texts}" : null;
        var operation = new KeyOperation(kind, text, world.Now);
        history.Add(key, operation);
        _pending = (key, operation);
        node.Submit(kind, key, text, outcome =>
        {
            if (_pending?.Operation == operation)
            {
                operation.Finish(world.Now, outcome.Kind, outcome.Text);
                Answered += operation.IsCertain ? 1 : 0;
                EndOperation();
            }
        });

        if (!_isTimerSet)
        {
            CheckTimeout();
        }
    }

    /// <summary>
    /// Gives up on an operation whose node has crashed. One timer serves all operations, which keeps the event queue
    /// small.
    /// </summary>
    private void CheckTimeout()
    {
        _isTimerSet = false;
        if (_pending is not { Operation: var operation })
        {
            return;
        }

        if (world.Now >= operation.Begin + Timeout)
        {
            EndOperation();
            return;
        }

        _isTimerSet = true;
        world.Events.At(operation.Begin + Timeout, CheckTimeout);
    }

    private void EndOperation()
    {
        var (key, operation) = _pending!.Value;
        _pending = null;
        keys.Note(key, operation);
        Start();
    }

    private OperationKind Draw() =>
        _random.Below(10) switch
        {
            < 2 => OperationKind.Save,
            < 4 => OperationKind.Put,
            < 6 => OperationKind.Remove,
            < 7 => OperationKind.Find,
            _ => OperationKind.Get,
        };

    private SimNode? AnyMember()
    {
        _members.Clear();
        foreach (var host in world.Hosts)
        {
            foreach (var node in host.Nodes)
            {
                if (
                    node.IsOnRing
                    && !host.IsPaused
                    && node.Machine.Standing == Ordo.Chord.Core.Maintenance.Standing.Member
                )
                {
                    _members.Add(node);
                }
            }
        }

        return _members.Count == 0 ? null : _members[_random.Below(_members.Count)];
    }
}
