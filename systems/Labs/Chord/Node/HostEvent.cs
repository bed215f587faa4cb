using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Messages;

namespace Ordo.Systems.Labs.Chord.Node;

/// <summary>An input to a host's event loop.</summary>
internal abstract record HostEvent;

/// <summary>A message from another node.</summary>
/// <param name="TargetNodeId">The ID of the local node that should receive it.</param>
/// <param name="ProcessedSignal">An optional signal that completes when the message has been processed.</param>
internal sealed record MessageReceived(
    NodeRef From,
    RingId TargetNodeId,
    RingMessage Message,
    TaskCompletionSource? ProcessedSignal
) : HostEvent;

/// <summary>An operation from a client.</summary>
internal sealed record OperationSubmitted(
    OperationKind Kind,
    string Key,
    string? Text,
    TaskCompletionSource<OperationOutcome> OutcomeSource
) : HostEvent;

/// <summary>Reports that this host cannot reach another host's address.</summary>
internal sealed record ConnectionLost(string Address) : HostEvent;

/// <summary>An action to run on the event loop.</summary>
/// <param name="OnAbandoned">Called instead of the action if the event loop stops first.</param>
internal sealed record ActionPosted(Action<Instant> Action, Action OnAbandoned) : HostEvent;

internal sealed record TimerFired : HostEvent
{
    public static TimerFired Instance { get; } = new();
}
