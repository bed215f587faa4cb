using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Exposes the progress and health of a running member to code outside its event loop.</summary>
/// <remarks>
/// The event loop is the only writer while the member runs. Each value can be read from any thread. This class does not
/// use the lock that guards the <see cref="LifecycleMachine"/>. Handshakes hold that lock during disk writes, which
/// would block the event loop.
/// </remarks>
public sealed class PublishedProgress
{
    private volatile MemberMetadata? _metadata;
    private ulong _flushedRecordNumber;
    private volatile int _clusterFeatureLevel;
    private volatile IReadOnlyList<AccessUser> _users = [];
    private volatile bool _hasRecoveredUsers;
    private volatile bool _rejectsBulkData;
    private volatile bool _shouldDelayMessages;
    private LogIndex _lastUserChangeIndex;
    private ulong _highestPosition;

    /// <summary>
    /// The member's metadata, which includes the last log record that each peer has flushed. Null until the member has
    /// read its log.
    /// </summary>
    public MemberMetadata? Metadata => _metadata;

    /// <summary>The last log record that the member has flushed, or 0 until it has read its log.</summary>
    public ulong FlushedRecordNumber => Volatile.Read(ref _flushedRecordNumber);

    public int ClusterFeatureLevel => _clusterFeatureLevel;

    /// <summary>
    /// The users in the state that this member has applied so far. The list is empty if the cluster has no users.
    /// </summary>
    public IReadOnlyList<AccessUser> Users => _users;

    /// <summary>
    /// Whether <see cref="Users"/> reflects all user changes that were in the member's log at startup.
    /// </summary>
    public bool HasRecoveredUsers => _hasRecoveredUsers;

    /// <summary>Whether the member had a <see cref="Member.VoterWithLowDiskSpace"/> after the last step.</summary>
    public bool RejectsBulkData => _rejectsBulkData;

    /// <inheritdoc cref="DiskPressure.ShouldDelayMessages"/>
    public bool ShouldDelayMessages => _shouldDelayMessages;

    /// <summary>
    /// The backend's health after the last step. The struct is not written atomically, so another thread may see a mix
    /// of fields from two steps.
    /// </summary>
    public LogBackendHealth BackendHealth { get; private set; }

    /// <summary>Records the state after <see cref="Member.Step"/>.</summary>
    /// <remarks>
    /// Call this method before the step's messages are sent. A message can report a newly flushed log record, and the
    /// peer may repeat that record number in a handshake. If the number were not stored here yet, this member would
    /// wrongly conclude that its directory has lost the record.
    /// </remarks>
    public void OnStepBegun(Member member)
    {
        _metadata = member.Metadata;
        Volatile.Write(ref _flushedRecordNumber, member.FlushedRecordNumber);
    }

    /// <summary>Records the state after <see cref="Member.EndStep"/>.</summary>
    /// <remarks>
    /// Call this method before the step's responses are sent. When a client learns that a user has changed, the front
    /// ends must already see that change in <see cref="Users"/>.
    /// </remarks>
    public void OnStepEnded(Member member)
    {
        var lastIndex = member.LogBackend.Status.LastIndex;
        BackendHealth = member.Health;
        _rejectsBulkData = !member.VoterWithLowDiskSpace.IsNone;
        _shouldDelayMessages = member.ShouldDelayMessages;

        // A member that reloads its state returns to its snapshot and replays the log, so its state is older for a
        // while. Keep publishing the newer values until the replay has caught up. Otherwise, a revoked token would be
        // accepted again.
        if (member.State.Position >= _highestPosition)
        {
            _highestPosition = member.State.Position;
            _clusterFeatureLevel = member.State.ClusterFeatureLevel;
            _users = member.State.AccessControl.Users;
        }

        // The user list is recovered once the last user change in the log is applied. A new leader may have truncated
        // that entry, so applying the whole log is also enough.
        _hasRecoveredUsers |= member.AppliedIndex >= LogIndex.Min(_lastUserChangeIndex, lastIndex);
    }

    internal void OnStorageRecovered(RecoveredState recovered)
    {
        _lastUserChangeIndex = FindLastUserChangeIndex(recovered.RaftState.Entries.Span);
        Volatile.Write(ref _flushedRecordNumber, recovered.IncarnationRecord.RecordNumber);
        _metadata = recovered.Metadata;
    }

    internal void OnDirectoryReset()
    {
        _metadata = null;
        _highestPosition = 0;
        Volatile.Write(ref _flushedRecordNumber, 0);
    }

    private static LogIndex FindLastUserChangeIndex(ReadOnlySpan<RaftEntry> entries)
    {
        for (var i = entries.Length - 1; i >= 0; i--)
        {
            if (entries[i].Kind == EntryKind.Command && CommandCodec.ChangesUsers(entries[i].Command.Span))
            {
                return entries[i].Index;
            }
        }

        return default;
    }
}
