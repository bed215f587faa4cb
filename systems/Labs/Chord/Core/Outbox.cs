using Ordo.Systems.Labs.Chord.Core.Messages;

namespace Ordo.Systems.Labs.Chord.Core;

internal readonly record struct Envelope(NodeRef From, NodeRef To, RingMessage Message);

/// <summary>
/// The output of a node's state machine. The host processes the items in order and then clears the outbox.
/// </summary>
internal sealed class Outbox
{
    private readonly List<Envelope> _messages = [];
    private readonly List<OperationOutcome> _outcomes = [];

    /// <summary>The messages to send. Messages to one node arrive in order or not at all.</summary>
    public IReadOnlyList<Envelope> Messages => _messages;

    /// <summary>The outcomes of the operations that were submitted to this node.</summary>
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
