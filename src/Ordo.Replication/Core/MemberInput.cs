using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>An event or request that a member processes in its next step.</summary>
public abstract record MemberInput
{
    /// <summary>
    /// Reports that the member will never process this input. If the input is a request, its callback gets the failure.
    /// </summary>
    public virtual void Reject(in Failure failure) { }
}

/// <summary>A client's command. It fails if it has no result by the deadline.</summary>
public sealed record SubmitCommandInput(
    ICommandCallback Callback,
    Command Command,
    SessionRequestId? SessionRequestId,
    Instant Deadline,
    Principal Principal
) : MemberInput
{
    public override void Reject(in Failure failure) => Callback.OnFailed(failure);
}

/// <summary>
/// A client's read. By default, it is linearizable. A local read needs no quorum and may return stale data.
/// </summary>
public sealed record ReadInput(IStateReadCallback Callback, bool IsLocal, Instant Deadline) : MemberInput
{
    public override void Reject(in Failure failure) => Callback.OnFailed(failure);
}

public sealed record PeerMessageInput(MemberId From, PeerMessage Message) : MemberInput;

/// <summary>The connection to a peer is open.</summary>
public sealed record PeerConnectedInput(MemberId Peer) : MemberInput;

/// <summary>The connection from a peer is closed.</summary>
public sealed record PeerDisconnectedInput(MemberId Peer) : MemberInput;

/// <summary>A handshake has arrived from an active peer, or from one that waits to join or to be replaced.</summary>
public sealed record HandshakeReceivedInput(Handshake Handshake) : MemberInput;

/// <summary>A request to change the membership. It completes when this member has applied the change.</summary>
public sealed record MembershipChangeInput(ICommandCallback Callback, MembershipChange Change, Principal Principal)
    : MemberInput
{
    public override void Reject(in Failure failure) => Callback.OnFailed(failure);
}

/// <summary>A peer has found that its own data directory was rolled back, for example to a disk backup.</summary>
public sealed record PeerRolledBackInput(MemberId Peer) : MemberInput;

/// <summary>The pending log record has been flushed.</summary>
/// <param name="HasFreeSpace">Whether the disk has space for another record.</param>
public sealed record LogRecordPersistedInput(long PersistId, ulong RecordNumber, bool HasFreeSpace) : MemberInput
{
    /// <summary>How long the flush took. It is only reported to operators, and affects no decision.</summary>
    public TimeSpan FlushTime { get; init; }
}

/// <summary>The disk has become full, or has free space again.</summary>
public sealed record FreeSpaceChangedInput(bool HasFreeSpace) : MemberInput;

/// <summary>New measurements of the process, including the free disk space.</summary>
public sealed record HostStatusInput(HostStatus Status) : MemberInput;

/// <summary>An attempt to save a snapshot has ended. If it failed, the log must not be truncated.</summary>
public sealed record SnapshotSavedInput(LogIndex Index, bool Succeeded) : MemberInput
{
    /// <summary>Whether damaged history caused the failure. Otherwise, the disk was full.</summary>
    public bool IsHistoryDamaged { get; init; }
}

/// <summary>A file of the history is damaged or missing. Only a peer or a backup has its content.</summary>
/// <param name="Summary">A sentence that describes the damage and its location.</param>
public sealed record HistoryDamagedInput(string Summary) : MemberInput;

/// <summary>The check that <see cref="MemberEffects.ShouldCheckFiles"/> has requested is complete.</summary>
public sealed record FilesCheckedInput(bool AreIntact) : MemberInput;

/// <summary>A file is corrupt. The state in memory is intact, so a new snapshot can replace the file.</summary>
/// <param name="Summary">A sentence that describes the corruption and its location.</param>
public sealed record DiskCorruptionFoundInput(string Summary) : MemberInput;

/// <summary>Requests a snapshot that covers at least all entries that have been applied.</summary>
/// <param name="IsImmediate">
/// True to save the applied state now. False to wait until the member has also applied the entries that are in its log
/// now. That wait can be long, because those entries may never be committed.
/// </param>
public sealed record SnapshotDueInput(bool IsImmediate = false) : MemberInput;

/// <summary>Entries have been read from the disk for a follower.</summary>
public sealed record EntriesReadInput(MemberId To, RaftLog Entries) : MemberInput;

/// <summary>A peer fetches a snapshot from this member. It may get no reply if this member stops.</summary>
public sealed record SnapshotRequestInput(SnapshotRequest Request, Action<SnapshotReply> Respond) : MemberInput;

/// <summary>
/// A request for a part of a peer's snapshot has ended. If the connection has failed, the reply is
/// <see cref="SnapshotUnavailable"/>.
/// </summary>
public sealed record SnapshotReplyInput(SnapshotCall Call, SnapshotReply Reply) : MemberInput;

/// <summary>A manifest or a chunk is on the disk, and the snapshot is still incomplete.</summary>
/// <param name="IsRestart">
/// Whether the manifest describes another snapshot than the one that was partly received, so that the transfer has
/// started again.
/// </param>
public sealed record SnapshotReplyStoredInput(
    SnapshotChunk MissingChunk,
    SnapshotTransferProgress Progress,
    bool IsRestart
) : MemberInput;

/// <summary>A peer's snapshot is now durable on this member. The input carries the state loaded from it.</summary>
public sealed record SnapshotInstalledInput(LogIndex Index, Term Term, OrdoState State) : MemberInput;

/// <summary>The incoming snapshot is obsolete or unreadable, or does not fit on the disk.</summary>
/// <param name="Damage">Why the snapshot is unreadable, or null.</param>
public sealed record SnapshotDiscardedInput(bool IsDiskFull, string? Damage = null) : MemberInput;

/// <summary>Asks a leader to transfer leadership to the given member, or by default to the best candidate.</summary>
public sealed record TransferLeadershipInput(MemberId To = default) : MemberInput;

/// <summary>
/// Tells the member to prepare to stop. The member transfers leadership. It reports
/// <see cref="ShutdownProgress.Drained"/> once its requests have completed and it is no longer the leader. A cluster's
/// only voter may remain the leader.
/// </summary>
public sealed record DrainInput : MemberInput;

/// <summary>
/// Tells the member to save a snapshot of its state. The member then reports
/// <see cref="ShutdownProgress.FinalSnapshotEnded"/>, even if the snapshot failed.
/// </summary>
public sealed record SaveFinalSnapshotInput : MemberInput;
