using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// What orders for one member in the place of the others, as the one of the same name does in production.
/// </summary>
internal interface ISimulatedLogBackend
{
    /// <summary>Takes what the member says to its leader.</summary>
    void SendToLeader(PeerMessage message);

    /// <summary>The member has a durable snapshot up to an entry.</summary>
    void OnSnapshotSaved(LogIndex index);
}
