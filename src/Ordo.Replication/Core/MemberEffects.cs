using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>The actions that a step requests. They are valid until the next step.</summary>
/// <remarks>
/// The event loop starts writing <see cref="RecordToPersist"/>, sends <see cref="MessagesToSend"/>, calls
/// <see cref="Member.EndStep"/> and then calls <see cref="InvokeCallbacks"/>. Only then may it start the next step.
/// Messages need not wait for the write, because the votes and acknowledgments in them are already flushed.
/// </remarks>
public sealed class MemberEffects
{
    private (int CommandResults, int CommandFailures, int ReadsToRun, int ReadFailures) _invokedCallbackCounts;
    private bool _hasDeliveredEvents;

    /// <summary>
    /// A record to write and flush. Report completion with <see cref="LogRecordPersistedInput"/>. Only one record is in
    /// progress at a time.
    /// </summary>
    public LogRecord? RecordToPersist { get; set; }

    public List<(MemberId To, PeerMessage Message)> MessagesToSend { get; } = [];

    /// <summary>I/O for the driver of the log backend, other than log records and peer messages.</summary>
    public List<LogBackendRequest> BackendRequests { get; } = [];

    /// <summary>The events of this step's commands and installed snapshots, in log order.</summary>
    public List<StateEvent> Events { get; } = [];

    public List<(ICommandCallback Callback, CommandResult Result, ulong Position)> CommandResults { get; } = [];
    public List<(ICommandCallback Callback, Failure Failure)> CommandFailures { get; } = [];
    public List<(IStateReadCallback Callback, Failure Failure)> ReadFailures { get; } = [];

    /// <summary>The reads to run on <see cref="Member.State"/> before the next step.</summary>
    public List<IStateReadCallback> ReadsToRun { get; } = [];

    /// <summary>
    /// A snapshot to verify and write in the background. Report completion with <see cref="SnapshotSavedInput"/>.
    /// </summary>
    public SnapshotToSave? SnapshotToSave { get; set; }

    /// <summary>
    /// The history stores that are no longer needed. When a peer's snapshot arrives, the member keeps either its old
    /// state or the new one, and the store of the other is listed here. Close a store only after any pending snapshot
    /// has been saved, because that snapshot may still write to it.
    /// </summary>
    public List<IHistoryReader?> HistoryStoresToClose { get; } = [];

    /// <summary>
    /// Whether to verify the next part of the member's files. Report corruption with
    /// <see cref="DiskCorruptionFoundInput"/>.
    /// </summary>
    public bool ShouldScrub { get; set; }

    /// <summary>
    /// Whether disk space is scarce on this member or low on a voter. The history store must then remove deleted items
    /// at once, instead of pausing between its cleanups.
    /// </summary>
    public bool IsReclaimUrgent { get; set; }

    /// <summary>Whether to call <see cref="IHistoryStore.RequestPurge"/>.</summary>
    public bool ShouldPurgeHistory { get; set; }

    /// <summary>
    /// Whether to verify the whole snapshot and log. A member with damaged history requests this from time to time,
    /// because the read error may have been temporary. Report the result with <see cref="FilesCheckedInput"/>.
    /// </summary>
    public bool ShouldCheckFiles { get; set; }

    /// <summary>
    /// Whether the member must restart from its own files, because they have passed the check that
    /// <see cref="ShouldCheckFiles"/> requested. The host must call
    /// <see cref="LifecycleMachine.OnFilesReadableAgain"/>.
    /// </summary>
    public bool ShouldReload { get; set; }

    /// <summary>The index up to which the log on the disk may be deleted.</summary>
    public LogIndex? LogToRelease { get; set; }

    /// <summary>
    /// Entries that a follower needs, but that the leader no longer has in memory. Read them from the log on disk, and
    /// report them with <see cref="EntriesReadInput"/>.
    /// </summary>
    public List<EntriesToRead> EntriesToRead { get; } = [];

    public List<SnapshotRequestInput> SnapshotRequestsToServe { get; } = [];

    /// <summary>
    /// A request for a part of a peer's snapshot. It replaces any earlier request that has no reply yet. Report the
    /// reply or the failure with <see cref="SnapshotReplyInput"/>.
    /// </summary>
    public SnapshotCall? SnapshotCallToSend { get; set; }

    /// <summary>
    /// A received part of a peer's snapshot, which must be written to disk. It is either the manifest, which lists the
    /// files, or a chunk of one file. Report the result with <see cref="SnapshotReplyStoredInput"/>,
    /// <see cref="SnapshotInstalledInput"/> or <see cref="SnapshotDiscardedInput"/>.
    /// </summary>
    public SnapshotReply? SnapshotReplyToStore { get; set; }

    /// <summary>A newly applied configuration. The host must connect to its members and disconnect others.</summary>
    public ClusterConfiguration? NewConfiguration { get; set; }

    /// <summary>The time at which the member needs its next step, even if no input arrives.</summary>
    public Instant NextStepAt { get; set; }

    /// <summary>Why a read of the history has failed outside a command. The next step starts the repair.</summary>
    internal string? HistoryDamage { get; set; }

    /// <summary>
    /// Delivers the step's events to the listener. Then invokes the callbacks of completed commands, failed requests
    /// and reads.
    /// </summary>
    /// <remarks>
    /// The events come first, so that a client is notified of a change before it can see the change in a reply. If a
    /// callback throws, call this method again to continue with the next callback.
    /// </remarks>
    public void InvokeCallbacks(IStateView state, IStateListener listener)
    {
        if (!_hasDeliveredEvents && Events.Count > 0)
        {
            _hasDeliveredEvents = true;
            listener.OnEvents(Events, state);
        }

        while (_invokedCallbackCounts.CommandResults < CommandResults.Count)
        {
            var (callback, result, position) = CommandResults[_invokedCallbackCounts.CommandResults++];
            callback.OnCompleted(result, position);
        }

        while (_invokedCallbackCounts.CommandFailures < CommandFailures.Count)
        {
            var (callback, failure) = CommandFailures[_invokedCallbackCounts.CommandFailures++];
            callback.OnFailed(failure);
        }

        while (_invokedCallbackCounts.ReadsToRun < ReadsToRun.Count)
        {
            RunRead(ReadsToRun[_invokedCallbackCounts.ReadsToRun++], state);
        }

        while (_invokedCallbackCounts.ReadFailures < ReadFailures.Count)
        {
            var (callback, failure) = ReadFailures[_invokedCallbackCounts.ReadFailures++];
            callback.OnFailed(failure);
        }
    }

    /// <summary>Runs a read, and fails it if the history is damaged.</summary>
    public void RunRead(IStateReadCallback read, IStateView state)
    {
        try
        {
            read.OnReadReady(state);
        }
        catch (HistoryReadException damage)
        {
            HistoryDamage = damage.Message;
            read.OnFailed(Member.HistoryDamagedFailure);
        }
    }

    /// <summary>
    /// Discards the events of this step, and turns its results and reads into failures. Call it when the state has
    /// become unusable in the middle of a step.
    /// </summary>
    /// <remarks>
    /// Listeners read the state while they process events, so the events cannot be delivered. The results must then be
    /// withheld too, because a client must never see a change in a reply before the listeners have seen it.
    /// </remarks>
    internal void RetractResults(Failure failure)
    {
        var unknown = new Failure(FailureKind.OutcomeUnknown, $"{failure.Reason} The command may have taken effect.");
        CommandResults.ForEach(result => CommandFailures.Add((result.Callback, unknown)));
        ReadsToRun.ForEach(read => ReadFailures.Add((read, failure)));
        CommandResults.Clear();
        ReadsToRun.Clear();
        Events.Clear();
    }

    internal void Clear()
    {
        _invokedCallbackCounts = default;
        _hasDeliveredEvents = false;
        Events.Clear();
        RecordToPersist = null;
        MessagesToSend.Clear();
        BackendRequests.Clear();
        CommandResults.Clear();
        CommandFailures.Clear();
        ReadsToRun.Clear();
        ReadFailures.Clear();
        SnapshotToSave = null;
        HistoryStoresToClose.Clear();
        ShouldScrub = false;
        IsReclaimUrgent = false;
        ShouldPurgeHistory = false;
        ShouldCheckFiles = false;
        ShouldReload = false;
        LogToRelease = null;
        EntriesToRead.Clear();
        SnapshotRequestsToServe.Clear();
        SnapshotCallToSend = null;
        SnapshotReplyToStore = null;
        NewConfiguration = null;
        HistoryDamage = null;
    }
}

/// <summary>A request to save a snapshot of the state after the log entry at <paramref name="Index"/>.</summary>
/// <param name="IsRepair">Whether to overwrite an existing snapshot at the same index, which may be corrupt.</param>
public sealed record SnapshotToSave(
    LogIndex Index,
    Term Term,
    StateSnapshot StateSnapshot,
    HistoryUpdate History,
    bool IsRepair = false
)
{
    /// <summary>Captures the working state and freezes the history's tail, both at the state's position.</summary>
    public static SnapshotToSave Capture(LogIndex index, Term term, OrdoState state, bool isRepair = false) =>
        new(index, term, state.CreateSnapshot(), state.FreezeHistory(), isRepair);
}

/// <summary>The status that a member periodically sends to its peers.</summary>
/// <param name="LastFlushedRecord">
/// The ID of the member's current process start, and its last flushed log record. Peers store both to detect if the
/// member later starts with an older copy of its data directory.
/// </param>
/// <param name="StateHash">The hash of the state at <paramref name="AppliedIndex"/>, which peers compare.</param>
/// <param name="MaxBudgetBytes">The largest memory budget that the member's heap and volume can hold.</param>
/// <param name="FlushTime">See <see cref="LocalMemberInfo.FlushTime"/>.</param>
public sealed record MemberStatus(
    ConsensusRole Role,
    LogIndex AppliedIndex,
    ClusterTimeReport ClusterTimeReport,
    IncarnationRecord LastFlushedRecord,
    StateHash StateHash,
    long MaxBudgetBytes = 0,
    TimeSpan FlushTime = default
) : PeerMessage
{
    /// <inheritdoc cref="LocalMemberInfo.Problem"/>
    public string? Problem { get; init; }

    /// <summary>
    /// The last applied entry that the member could recover from its own disk after a restart. With Raft, this is the
    /// applied index. With etcd, it is the end of the member's snapshot. Peers retain the log after it.
    /// </summary>
    public LogIndex StoredIndex { get; init; }

    /// <summary>The smallest memory budget that a learner must support to hold this member's state.</summary>
    public long MinCapacityBytes { get; init; }

    /// <inheritdoc cref="MemberOptions.MaxDiskBudgetBytes"/>
    public long MaxDiskBudgetBytes { get; init; } = DiskBudget.MaxBytes;

    /// <summary>Whether the member's history is damaged. It then reports no hash and no stored index.</summary>
    public bool IsAwaitingRepair { get; init; }

    /// <summary>The member's current term.</summary>
    public Term Term { get; init; }

    /// <inheritdoc cref="LocalMemberInfo.SnapshotTransfer"/>
    public SnapshotTransferProgress? SnapshotTransfer { get; init; }

    public HostStatus Host { get; init; }

    /// <inheritdoc cref="LocalMemberInfo.IsDiskSpaceLow"/>
    public bool IsDiskSpaceLow { get; init; }

    /// <summary>
    /// Whether the member adds to its history faster than it can save it. If this continues, the member must soon pause
    /// applying entries until its current snapshot is complete.
    /// </summary>
    public bool IsHistoryNearlyFull { get; init; }
}

/// <summary>
/// Commands that a member forwards to the leader, numbered consecutively from <paramref name="FirstCommandNumber"/>.
/// </summary>
/// <param name="Attempt">A number that increases each time the member starts to resend its commands.</param>
/// <param name="Commands">
/// The commands. An empty list is a probe, which the leader rejects only if it is missing earlier commands.
/// </param>
public sealed record ForwardedCommands(
    ulong Incarnation,
    ulong Attempt,
    ulong FirstCommandNumber,
    IReadOnlyList<ReadOnlyMemory<byte>> Commands
) : PeerMessage;

/// <summary>
/// Reports that the leader has accepted only the commands before <paramref name="ExpectedCommandNumber"/>.
/// </summary>
/// <param name="Attempt">The <see cref="ForwardedCommands.Attempt"/> of the rejected message.</param>
/// <param name="HasMissingCommands">
/// True if earlier commands are missing and must be resent at once. False if the leader cannot accept the commands now.
/// </param>
/// <param name="Reason">
/// An error message for clients. The forwarding member rejects new commands with this message until the leader accepts
/// commands again. Null if new commands should wait instead.
/// </param>
public sealed record ForwardRejected(
    ulong Incarnation,
    ulong Attempt,
    ulong ExpectedCommandNumber,
    bool HasMissingCommands,
    string? Reason
) : PeerMessage;
