using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>Closes a client's connection without a reply.</summary>
/// <remarks>
/// This is how the protocol reports malformed requests, an unavailable server and unknown outcomes. The client library
/// fails its pending requests with "connection loss", and tries to resume its session at another member.
/// </remarks>
internal sealed class DisconnectException(string reason) : IOException(reason)
{
    public DisconnectException(CommandStatus status)
        : this($"A command of the session was rejected with the status {status}.") { }
}
