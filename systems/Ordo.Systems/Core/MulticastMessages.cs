namespace Ordo.Systems.Core;

/// <summary>A multicast message. Every member delivers these messages in timestamp order.</summary>
/// <typeparam name="T">The application's payload.</typeparam>
public sealed record MulticastMessage<T>(LamportTimestamp Timestamp, T Payload);

/// <summary>States that a member has received a message, and all earlier messages of the same sender.</summary>
/// <param name="Member">The member that acknowledges.</param>
/// <param name="LamportClock">That member's logical clock.</param>
/// <param name="MessageTimestamp">The timestamp of the acknowledged message.</param>
public sealed record MulticastAck(int Member, long LamportClock, LamportTimestamp MessageTimestamp);

/// <summary>Everything that a member needs to resume after a restart.</summary>
/// <typeparam name="T">The application's payload.</typeparam>
/// <param name="LamportClock">The logical clock.</param>
/// <param name="HoldBackQueue">The messages that were received but not yet delivered.</param>
/// <param name="Acks">The latest acknowledgment by each member for each sender.</param>
public sealed record MulticastState<T>(
    long LamportClock,
    IReadOnlyList<MulticastMessage<T>> HoldBackQueue,
    IReadOnlyList<MulticastAck> Acks
);
