using Ordo.Primitives;

namespace Ordo.Systems.Shared.Core;

/// <summary>One participant of a distributed algorithm, written as a pure state machine.</summary>
/// <remarks>
/// A node does no I/O and reads no clock. It gets inputs and the time, and describes what should happen in
/// <see cref="Effects{TMessage}"/>. The same code therefore runs in a server process and in the simulator. A node is
/// constructed from the records that it persisted before its last crash.
/// </remarks>
/// <typeparam name="TMessage">The messages that the node exchanges with its peers and clients.</typeparam>
internal interface INode<TMessage>
{
    /// <summary>When <see cref="Tick"/> must be called next, or <see cref="Instant.DistantFuture"/>.</summary>
    Instant NextTickAt { get; }

    /// <summary>Starts the node. The host calls this method once, before any other input.</summary>
    void Start(Instant now, Effects<TMessage> effects);

    /// <summary>Handles a message from a peer or a client.</summary>
    void Receive(Address from, TMessage message, Instant now, Effects<TMessage> effects);

    /// <summary>Handles a connection that broke or could not be opened. Messages on it may have been lost.</summary>
    void OnDisconnected(Address peer, Instant now, Effects<TMessage> effects);

    /// <summary>Handles the timeouts that are due. It must move <see cref="NextTickAt"/> into the future.</summary>
    void Tick(Instant now, Effects<TMessage> effects);

    /// <summary>Returns the state that a diagram shows, as a few short items such as "term 3".</summary>
    IReadOnlyList<string> DescribeState() => [];
}
