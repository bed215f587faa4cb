using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.PrimarySequencer.Core;

/// <summary>
/// Protects a node from forged messages that would make its counters overflow. It limits how fast messages can raise
/// view numbers, epoch numbers, IDs and logical clocks.
/// </summary>
/// <remarks>
/// This class drops every message that contains a number above the current limit (see
/// <see cref="RateLimitedCeiling"/>). That is safe, because the primary-backup and multicast protocols both tolerate
/// lost messages. A server that really is far ahead keeps resending its messages, and the limit rises until this class
/// accepts them. Even a constant flood of forged messages needs 25 years to raise the limit to
/// <see cref="MaxCounterValue"/>.
/// </remarks>
/// <param name="node">The node to protect.</param>
/// <param name="self">The number of this server.</param>
/// <param name="storedState">The state from which the node starts.</param>
internal sealed class CounterJumpFilter(INode<Message> node, int self, PersistedServerState? storedState)
    : INode<Message>
{
    /// <summary>
    /// The highest number allowed in a message. It is low enough that incrementing a counter cannot overflow 64 bits.
    /// </summary>
    public const long MaxCounterValue = 4_000_000_000_000_000_000;

    /// <summary>
    /// How much the limit on received counter values may rise per <see cref="IdServerNodeSettings.TickInterval"/>. A
    /// working cluster needs hours to count this far, so the limit does not delay normal operation.
    /// </summary>
    public const long MaxCounterJumpPerTick = 1_000_000_000;

    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    private readonly RateLimitedCeiling _counterJumpLimiter = new(
        MaxCounterJumpPerTick,
        IdServerNodeSettings.TickInterval
    );
    private readonly long _highestStoredCounter = Math.Max(storedState?.View ?? 0, storedState?.LastIssuedId ?? 0);
    private Instant _nextWarningAt = Instant.DistantPast;

    public Instant NextTickAt => node.NextTickAt;

    /// <summary>Returns the highest view, epoch, ID or logical time in a message.</summary>
    /// <remarks>
    /// Other numbers, such as request IDs and sequence numbers, are ignored, because a receiver never raises its own
    /// counters to match them.
    /// </remarks>
    public static long GetHighestCounter(Message message) =>
        message switch
        {
            InsertIntoQueueMessage m => m.View,
            UpdateIdMessage m => Max(m.View, m.LastAssignedId),
            UpdateAck m => Max(m.View, m.AcknowledgedId, m.LastStoredId),
            Prepare m => m.View,
            Promise m => Max(m.View, m.LastStoredId),
            StatusResponse m => Max(m.View, m.LastStoredId),
            JoinEpochMessage m => Max(m.Epoch.Number, m.Epoch.BaseId),
            MulticastRequest m => Max(m.Epoch.Number, m.Epoch.BaseId, m.LogicalTime),
            MulticastRequestAck m => Max(m.Epoch.Number, m.Epoch.BaseId, m.RequestLogicalTime, m.SenderLogicalTime),
            IdIssuedResponse m => m.Id,
            GetIdRequest or UnavailableResponse or StatusRequest => 0,
            _ => throw new ArgumentException(
                $"CounterJumpFilter does not support the type of {message}.",
                nameof(message)
            ),
        };

    public void Start(Instant now, Effects<Message> effects) => node.Start(now, effects);

    public void Receive(Address from, Message message, Instant now, Effects<Message> effects)
    {
        var number = GetHighestCounter(message);
        if (_counterJumpLimiter.TryRaiseToAllow(number, _highestStoredCounter, now))
        {
            node.Receive(from, message, now, effects);
        }
        else if (now >= _nextWarningAt)
        {
            _nextWarningAt = now + WarningInterval;
            effects.Print(
                $"Server {self} dropped a message from server {from.Number}. The message contains the implausibly "
                    + $"high counter value {number} and may be forged. No action is needed if the value is real. "
                    + $"Server {self} gradually allows higher values, so a later retry will succeed"
            );
        }
    }

    public void OnDisconnected(Address peer, Instant now, Effects<Message> effects) =>
        node.OnDisconnected(peer, now, effects);

    public void Tick(Instant now, Effects<Message> effects) => node.Tick(now, effects);

    private static long Max(params ReadOnlySpan<long> numbers)
    {
        var highest = 0L;
        foreach (var number in numbers)
        {
            highest = Math.Max(highest, number);
        }

        return highest;
    }
}
