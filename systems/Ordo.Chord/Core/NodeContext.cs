using Ordo.Chord.Core.Messages;
using Ordo.Primitives;

namespace Ordo.Chord.Core;

/// <summary>What all parts of a node share: who it is, what time it is in this call, and where effects go.</summary>
internal sealed class NodeContext(ChordOptions options, NodeRef self, SeededRandom random)
{
    /// <summary>How the ring is kept.</summary>
    public ChordOptions Options { get; } = options;

    public NodeRef Self { get; } = self;

    /// <summary>The only chance there is.</summary>
    public SeededRandom Random { get; } = random;

    /// <summary>The effects of this call.</summary>
    public Outbox Outbox { get; } = new();

    /// <summary>The instant of this call.</summary>
    public Instant Now { get; set; }

    public void Send(NodeRef to, RingMessage message) => Outbox.EnqueueMessage(Self, to, message);
}
