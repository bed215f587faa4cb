using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Something that happened to a member since its last turn.</summary>
public abstract record MemberInput
{
    /// <summary>Answers the caller, if there is one, of an input that the member will never process.</summary>
    public virtual void Reject(in Failure failure) { }
}

/// <summary>A client's command; when the deadline passes it fails.</summary>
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

/// <summary>A client's read: linearizable, or of whatever this member has.</summary>
public sealed record ReadInput(IStateReadCallback Callback, bool IsLocal, Instant Deadline) : MemberInput
{
    public override void Reject(in Failure failure) => Callback.OnFailed(failure);
}

public sealed record PeerMessageInput(MemberId From, PeerMessage Message) : MemberInput;

/// <summary>The connection to a peer is open.</summary>
public sealed record PeerConnectedInput(MemberId Peer) : MemberInput;

/// <summary>The connection from a peer is closed.</summary>
public sealed record PeerDisconnectedInput(MemberId Peer) : MemberInput;

/// <summary>A peer has greeted: one that takes part, or one whose new directory is awaited.</summary>
public sealed record HandshakeReceivedInput(Handshake Handshake) : MemberInput;

/// <summary>Somebody wants another membership; the leader's caller hears when it is in force.</summary>
public sealed record MembershipChangeInput(ICommandCallback Callback, MembershipChange Change, Principal Principal)
    : MemberInput
{
    public override void Reject(in Failure failure) => Callback.OnFailed(failure);
}

/// <summary>A peer has found that its directory is an older copy.</summary>
public sealed record PeerRolledBackInput(MemberId Peer) : MemberInput;

/// <summary>
/// The batch under way is flushed, as a record; <paramref name="HasFreeSpace"/>: the disk has room for more (INVARIANTS 7).
/// </summary>
public sealed record LogRecordPersistedInput(long PersistId, ulong RecordNumber, bool HasFreeSpace) : MemberInput;

/// <summary>The disk has room again, or has none left.</summary>
public sealed record FreeSpaceChangedInput(bool HasFreeSpace) : MemberInput;

/// <summary>A snapshot of this member's state is durable; or it could not be written, and the log stays.</summary>
public sealed record SnapshotSavedInput(LogIndex Index, bool Succeeded) : MemberInput;

/// <summary>Something on the disk is damaged, while the member still knows all that was there.</summary>
/// <param name="Summary">What and where, as a sentence.</param>
public sealed record DiskCorruptionFoundInput(string Summary) : MemberInput;

/// <summary>A snapshot is wanted now: of all that is applied, or newer.</summary>
public sealed record SnapshotDueInput : MemberInput;

/// <summary>The newest snapshot is open, for a follower that needs it; its bytes are not read yet.</summary>
public sealed record SnapshotOpenedInput(SnapshotPart Snapshot) : MemberInput;

/// <summary>A part of the open snapshot, read for a follower.</summary>
public sealed record SnapshotPartReadInput(MemberId To, SnapshotPart Part) : MemberInput;

/// <summary>The disk has taken the parts of the leader's snapshot up to <paramref name="EndOffset"/>.</summary>
public sealed record SnapshotPartWrittenInput(LogIndex Index, long EndOffset) : MemberInput;

/// <summary>A snapshot from the leader is durable here, and this is its state.</summary>
public sealed record SnapshotInstalledInput(LogIndex Index, Term Term, OrdoState State) : MemberInput;

/// <summary>
/// A snapshot from the leader found no room on the disk: it was not installed, and comes again after a while.
/// </summary>
public sealed record SnapshotInstallFailedInput(LogIndex Index) : MemberInput;

/// <summary>Hand leadership to another member, if this one leads; none named: to whoever suits best.</summary>
public sealed record TransferLeadershipInput(MemberId To = default) : MemberInput;

/// <summary>
/// The member is about to stop. It hands over leadership, and reports <see cref="ShutdownProgress.Drained"/> once no
/// request and no peer waits for it.
/// </summary>
public sealed record DrainInput : MemberInput;

/// <summary>
/// The member saves what it has applied, and then reports <see cref="ShutdownProgress.FinalSnapshotSaved"/>.
/// </summary>
public sealed record SaveFinalSnapshotInput : MemberInput;
