using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Backends.Etcd;

/// <summary>The log backend in which an existing etcd cluster orders and stores the commands.</summary>
/// <remarks>
/// This class runs in the member's event loop and performs no I/O. There is no leader among the members, and every
/// entry that arrives is already committed and durable. The class sends <see cref="EtcdRequest"/> messages to its
/// <see cref="EtcdSequencer"/> and receives <see cref="EtcdInput"/> messages. These messages stay within the process,
/// so none is lost or reordered.
/// </remarks>
internal sealed class EtcdLogBackend(LogBackendSetup setup) : ILogBackend
{
    public const string ConnectingMessage = "This member is connecting to etcd. Retry after a moment.";

    private const string StaticMembershipMessage =
        "The members of a cluster on etcd cannot be changed with this command. "
        + "Edit the member list in the ordo.json of every member, and restart the members.";

    private readonly ProposalQueue _proposals = setup.Proposals;
    private readonly LinearizableReadQueue _reads = setup.Reads;
    private readonly ClusterConfiguration _configuration = setup.Configuration;
    private readonly List<EtcdRequest> _requests = [];
    private StepTime _stepTime = setup.Start;
    private LogIndex _lastIndex = setup.Recovered.RaftState.SnapshotIndex;
    private LogIndex _acknowledgedIndex = setup.Recovered.RaftState.SnapshotIndex;
    private Term _installedSnapshotTerm;
    private Term _neededSnapshotTerm;
    private LogBackendHealth _etcdHealth = new(ConnectingMessage);
    private bool _hasFreeDiskSpace = true;

    public LogStatus Status =>
        new(
            ConsensusRole.Follower,
            MemberId.None,
            Term: default,
            LeaderChangeCount: 0,
            _lastIndex,
            _lastIndex,
            _lastIndex
        );

    /// <remarks>
    /// The member rejects commands while its own disk is full, even though the log is stored in etcd. The member needs
    /// its disk to save snapshots, without which the log cannot be trimmed. It also records its last batch on disk in
    /// order to detect a rollback of etcd.
    /// </remarks>
    public LogBackendHealth Health =>
        _hasFreeDiskSpace ? _etcdHealth : _etcdHealth with { CommandRejection = Member.DiskFullMessage };

    public bool IsNeededByPeers => false;

    /// <remarks>Every member does this, so that expiry does not depend on any single member.</remarks>
    public bool ShouldExpireLeases => true;

    public SnapshotRange? NeededSnapshot =>
        _installedSnapshotTerm < _neededSnapshotTerm
            ? new SnapshotRange(_lastIndex + 1, MaxIndex: new LogIndex(long.MaxValue), _neededSnapshotTerm)
            : null;

    public bool ShouldPublishStatus => false;

    public List<RaftEntry> CommittedEntries { get; } = [];

    public Instant NextStepAt => CommittedEntries.Count > 0 || CanDispatch ? _stepTime.Now : Instant.DistantFuture;

    private bool CanDispatch => _etcdHealth.IsAvailable && (_proposals.HasCommandsToSend || _reads.CanStartBarrier);

    private LogIndex AppliedIndex => _lastIndex - CommittedEntries.Count;

    public void BeginStep(StepTime time) => _stepTime = time;

    public void HandleInput(MemberInput input)
    {
        switch (input)
        {
            case EtcdInput.EntriesCommitted committed:
                AppendEntries(committed.Entries);
                break;
            case EtcdInput.ReadBarrierConfirmed barrier:
                _reads.OnBarrierConfirmed(barrier.BarrierId, barrier.Index);
                break;
            case EtcdInput.SizeMeasured size:
                _proposals.LogSpace.Report(size.UsedBytes, size.MaxBytes, _configuration.Members.Count);
                break;
            case EtcdInput.HealthChanged changed:
                _etcdHealth = changed.Health;
                break;
            case EtcdInput.LogTrimmed trimmed:
                _neededSnapshotTerm = trimmed.MinTerm;
                break;
            case FreeSpaceChangedInput freeSpace:
                _hasFreeDiskSpace = freeSpace.HasFreeSpace;
                break;
            case PeerMessageInput or PeerConnectedInput or PeerDisconnectedInput:
                break; // etcd orders the log, so this backend ignores peer messages and connections.
            default:
                throw new MemberInvariantException($"The etcd backend cannot handle {input.GetType().Name}.");
        }
    }

    public void DispatchRequests(OrdoState state, MemberEffects effects)
    {
        // Hold commands back while etcd is unavailable. If an unsent command times out, its client learns that it was
        // not executed. For a sent command, the client would get "outcome unknown".
        if (!_etcdHealth.IsAvailable)
        {
            return;
        }

        _proposals.PrepareCommands(_stepTime.WallClockUnixMs, state, effects);
        while (_proposals.TakeUnsentBatch(_stepTime.Now) is { } batch)
        {
            _requests.Add(new EtcdRequest.Propose(batch.FirstCommandNumber, batch.Commands));
        }

        if (_reads.CanStartBarrier)
        {
            _requests.Add(new EtcdRequest.ConfirmReadBarrier(_reads.StartBarrier(_stepTime.Now)));
        }
    }

    public void PublishStatus(MemberStatus status, MemberEffects effects) =>
        _requests.Add(new EtcdRequest.PublishStatus(status));

    public void CollectEffects(MemberEffects effects, ref MemberMetadata metadata)
    {
        if (AppliedIndex > _acknowledgedIndex)
        {
            _acknowledgedIndex = AppliedIndex;
            _requests.Add(new EtcdRequest.AcknowledgeEntries(_acknowledgedIndex));
        }

        effects.BackendRequests.AddRange(_requests);
        _requests.Clear();
    }

    public void OnNoOpApplied(Term term, OrdoState state) { }

    public void PersistCommitIndex() { }

    public void EndStep(int appliedCount, MemberEffects effects) => CommittedEntries.RemoveRange(0, appliedCount);

    public void OnSnapshotSaved(LogIndex index) => _requests.Add(new EtcdRequest.RecordSnapshot(index));

    public void ReleaseEntries(LogIndex index) => _requests.Add(new EtcdRequest.ReleaseEntries(index));

    /// <remarks>No entries arrive while a snapshot is needed, so the snapshot is always ahead of the log.</remarks>
    public bool TryInstallSnapshot(LogIndex index, Term term, ClusterConfiguration configuration)
    {
        _requests.Add(new EtcdRequest.ResumeAfterSnapshot(index, term));
        CommittedEntries.Clear();
        _lastIndex = index;
        _installedSnapshotTerm = term;
        return true;
    }

    public Failure? CheckCanChangeMembership() => new Failure(FailureKind.Rejected, StaticMembershipMessage);

    public bool TryProposeConfiguration(ClusterConfiguration configuration) => false;

    public bool IsMemberCaughtUp(MemberId member) => false;

    public void TransferLeadership(MemberId to = default) { }

    private void AppendEntries(RaftEntry[] entries)
    {
        if (entries[0].Index != _lastIndex + 1)
        {
            throw new MemberInvariantException(
                $"This member received log entry {entries[0].Index} from etcd, which does not directly "
                    + $"follow the member's last entry, {_lastIndex}. Restart this member."
            );
        }

        CommittedEntries.AddRange(entries);
        _lastIndex = entries[^1].Index;
    }
}
