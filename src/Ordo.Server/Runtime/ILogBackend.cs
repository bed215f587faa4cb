using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

/// <summary>What orders in the place of the members themselves. To a member it speaks as its leader does.</summary>
internal interface ILogBackend : IAsyncDisposable
{
    /// <summary>What it is, for the log: such as <c>etcd at 10.0.0.1:2379</c>.</summary>
    string DisplayName { get; }

    /// <summary>
    /// Why a request of a client cannot be served now, in a sentence or two; null when it can. From any thread.
    /// </summary>
    string? GetUnavailableReason(MemberInput request);

    /// <summary>Takes what the member says to its leader. It must not wait.</summary>
    void SendToLeader(PeerMessage message);

    /// <summary>The member has a durable snapshot up to an entry.</summary>
    void OnSnapshotSaved(LogIndex index);
}

/// <summary>The member before a carrier.</summary>
/// <param name="LocalHandshake">What it would say to the others.</param>
/// <param name="RecoveredState">
/// What it found in its directory. The state may be read only while the carrier is made.
/// </param>
/// <param name="ReadSnapshot">Reads its newest snapshot, for whoever comes later.</param>
/// <param name="Disk">Where the carrier may keep a small file of its own.</param>
/// <param name="PostInput">Takes what the leader says, from any thread.</param>
/// <param name="FailMember">Stops the member, and says why.</param>
/// <param name="CheckPeersBeforeBootstrap">
/// Asks the configured peers before a bootstrap. Returns null if each of them is unreachable or serves no cluster.
/// Otherwise, returns the reason to wait, as text that continues "There is no cluster, but".
/// </param>
internal sealed record LogBackendContext(
    Handshake LocalHandshake,
    RecoveredState RecoveredState,
    Func<IEnumerable<SnapshotPart>> ReadSnapshot,
    IDisk Disk,
    Action<MemberInput> PostInput,
    Action<Exception> FailMember,
    Func<Task<string?>> CheckPeersBeforeBootstrap,
    ILogger Logger
);
