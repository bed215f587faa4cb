using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core.Messages;

namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>The state that all components of a node share, such as its identity, the time and the outbox.</summary>
internal sealed class NodeContext(ChordOptions options, NodeRef self, SeededRandom random)
{
    public ChordOptions Options { get; } = options;

    public NodeRef Self { get; } = self;

    /// <summary>The node's only source of randomness, which keeps simulations reproducible.</summary>
    public SeededRandom Random { get; } = random;

    /// <summary>The messages and outcomes that the host has not collected yet.</summary>
    public Outbox Outbox { get; } = new();

    /// <summary>The time of the input that is being processed.</summary>
    public Instant Now { get; set; }

    public void Send(NodeRef to, RingMessage message) => Outbox.EnqueueMessage(Self, to, message);
}
