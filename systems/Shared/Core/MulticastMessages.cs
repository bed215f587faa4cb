namespace Ordo.Systems.Shared.Core;

/// <summary>A multicast message. Every member delivers these messages in timestamp order.</summary>
/// <typeparam name="T">The application's payload.</typeparam>
internal sealed record MulticastMessage<T>(LamportTimestamp Timestamp, T Payload);

/// <summary>States that a member has received a message, and all earlier messages of the same sender.</summary>
/// <param name="Member">The member that acknowledges.</param>
/// <param name="LamportClock">That member's logical clock.</param>
/// <param name="MessageTimestamp">The timestamp of the acknowledged message.</param>
internal sealed record MulticastAck(int Member, long LamportClock, LamportTimestamp MessageTimestamp);
