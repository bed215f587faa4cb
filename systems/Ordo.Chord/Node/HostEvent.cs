using Ordo.Chord.Core;
using Ordo.Chord.Core.Messages;
using Ordo.Primitives;

namespace Ordo.Chord.Node;

/// <summary>What reaches the loop of a host.</summary>
internal abstract record HostEvent;

/// <summary>A message of another node.</summary>
/// <param name="TargetNodeId">The node of this host that it is for.</param>
/// <param name="ProcessedSignal">Completes when the loop has it; null when nobody waits for that.</param>
internal sealed record MessageReceived(
    NodeRef From,
    RingId TargetNodeId,
    RingMessage Message,
    TaskCompletionSource? ProcessedSignal
) : HostEvent;

/// <summary>An operation of a client.</summary>
internal sealed record OperationSubmitted(
    OperationKind Kind,
    string Key,
    string? Text,
    TaskCompletionSource<OperationOutcome> OutcomeSource
) : HostEvent;

/// <summary>An address cannot be reached.</summary>
internal sealed record ConnectionLost(string Address) : HostEvent;

/// <summary>A message that others answered for a node of the classic protocol.</summary>
internal sealed record LegacyReplyPosted(Core.Envelope Envelope) : HostEvent;

/// <summary>Something rare that is done between two messages.</summary>
/// <param name="OnAbandoned">Tells whoever waits for it that the host has ended.</param>
internal sealed record ActionPosted(Action<Instant> Action, Action OnAbandoned) : HostEvent;

internal sealed record TimerFired : HostEvent
{
    public static TimerFired Instance { get; } = new();
}
