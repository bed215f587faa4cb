using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>The first message that each side sends on a peer connection.</summary>
/// <param name="To">
/// The intended receiver, or none for a probe. A probe ends after the reply and is not used for replication.
/// </param>
/// <param name="MaxFeatureLevel">The highest feature level that the sender supports.</param>
/// <param name="LastSeenReceiverIncarnation">
/// What the sender remembers about the receiver: its latest process start and its last flushed log record. If the
/// receiver's data directory lacks either one, that directory is an outdated copy. Null until the sender has read its
/// log.
/// </param>
/// <param name="PeerAddress">The address at which other members reach the sender.</param>
/// <param name="ApiAddress">The address at which clients reach the sender.</param>
/// <param name="SenderSupportsTls">Whether the sender can use TLS on peer connections.</param>
/// <param name="ServerVersion">The version of Ordo that the sender runs.</param>
/// <param name="IsSenderDirectoryCorrupt">Whether the sender asks to be replaced because its data is corrupt.</param>
public sealed record Handshake(
    MemberId From,
    MemberId To,
    Guid DirectoryId,
    ClusterConfiguration? SenderConfiguration,
    IncarnationRecord? LastSeenReceiverIncarnation = null,
    bool IsSenderRolledBack = false,
    int MaxFeatureLevel = OrdoModules.MaxFeatureLevel,
    string PeerAddress = "",
    string ApiAddress = "",
    bool SenderSupportsTls = false,
    bool IsSenderDirectoryCorrupt = false,
    string ServerVersion = ""
)
{
    /// <inheritdoc cref="MemberOptions.MaxBudgetBytes"/>
    public long MaxBudgetBytes { get; init; } = MemoryBudget.DefaultBytes;

    /// <inheritdoc cref="MemberOptions.MaxDiskBudgetBytes"/>
    public long MaxDiskBudgetBytes { get; init; } = DiskBudget.MaxBytes;

    /// <inheritdoc cref="MemberExposure"/>
    public MemberExposure Exposure { get; init; }

    /// <summary>Whether the sender can participate in an initialization. Null if it belongs to a cluster.</summary>
    public InitializationReport? InitializationReport { get; init; }

    /// <summary>The proposal that the sender of a probe asks the receiver to accept, or null.</summary>
    public ClusterProposal? OfferedProposal { get; init; }

    /// <summary>Whether the sender opens this connection to fetch a snapshot.</summary>
    public bool IsSnapshotTransfer { get; init; }
}

/// <summary>The reason why a peer connection must be closed after the handshake.</summary>
/// <param name="IsTransient">Whether the rejection is expected and does not indicate a problem with the peer.</param>
/// <param name="ShouldNotifyMember">
/// Whether the member must still process the handshake, because the peer is waiting to join or to be replaced.
/// </param>
public sealed record HandshakeRejection(string Reason, bool IsTransient = false, bool ShouldNotifyMember = false);
