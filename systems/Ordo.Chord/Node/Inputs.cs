using Ordo.Chord.Core;
using Ordo.Chord.Core.Messages;
using Ordo.Primitives;

namespace Ordo.Chord.Node;

/// <summary>What reaches the loop of a host.</summary>
internal abstract record Input;

/// <summary>A message of another node.</summary>
/// <param name="To">The node of this host that it is for.</param>
/// <param name="Taken">Completes when the loop has it; null when nobody waits for that.</param>
internal sealed record Received(NodeRef From, RingId To, RingMessage Message, TaskCompletionSource? Taken) : Input;

/// <summary>An operation of a client.</summary>
internal sealed record Submitted(OperationKind Kind, string Key, string? Text, TaskCompletionSource<Outcome> Done)
    : Input;

/// <summary>An address cannot be reached.</summary>
internal sealed record Lost(string Address) : Input;

/// <summary>A message that others answered for a node of the classic protocol.</summary>
internal sealed record Posted(Core.Envelope Envelope) : Input;

/// <summary>Something rare that is done between two messages.</summary>
/// <param name="Abandon">Tells whoever waits for it that the host has ended.</param>
internal sealed record Called(Action<Instant> Action, Action Abandon) : Input;

internal sealed record Ticked : Input
{
    public static Ticked Instance { get; } = new();
}
