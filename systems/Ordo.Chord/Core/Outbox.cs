using Ordo.Chord.Core.Messages;

namespace Ordo.Chord.Core;

internal readonly record struct Envelope(NodeRef From, NodeRef To, RingMessage Message);

/// <summary>What a node wants done: its shell takes it after every call, in order.</summary>
internal sealed class Outbox
{
    private readonly List<Envelope> _messages = [];
    private readonly List<OperationOutcome> _outcomes = [];

    /// <summary>What is to be sent. Messages to a node arrive in order or not at all.</summary>
    public IReadOnlyList<Envelope> Messages => _messages;

    /// <summary>The ends of operations that were submitted here.</summary>
    public IReadOnlyList<OperationOutcome> Outcomes => _outcomes;

    public void Clear()
    {
        _messages.Clear();
        _outcomes.Clear();
    }

    public void EnqueueMessage(NodeRef from, NodeRef to, RingMessage message) =>
        _messages.Add(new Envelope(from, to, message));

    public void AddOutcome(OperationOutcome outcome) => _outcomes.Add(outcome);
}
