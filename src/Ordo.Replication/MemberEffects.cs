using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>What a turn wants done; valid until the next turn.</summary>
/// <remarks>The shell writes <see cref="RecordToPersist"/>, sends <see cref="MessagesToSend"/>, has the turn ended, answers callers,
/// and only then starts the next turn. Everything a message asserts is flushed already; everything an answer says is
/// flushed on a majority.</remarks>
public sealed class MemberEffects
{
    private (int CommandResults, int CommandFailures, int ReadsToRun, int ReadFailures) _invokedCallbackCounts;
    private bool _hasDeliveredEvents;

    /// <summary>
    /// One record to write and flush; then comes <see cref="LogRecordPersistedInput"/>. One is under way at a time.
    /// </summary>
    public LogRecord? RecordToPersist { get; set; }

    public List<(MemberId To, PeerMessage Message)> MessagesToSend { get; } = [];

    /// <summary>I/O for the driver of the log backend, other than log records and peer messages.</summary>
    public List<LogBackendRequest> BackendRequests { get; } = [];

    /// <summary>The events of the commands that this step has applied, and of installed snapshots, in log order.</summary>
    public List<StateEvent> Events { get; } = [];

    public List<(ICommandCallback Callback, CommandResult Result, ulong Position)> CommandResults { get; } = [];
    public List<(ICommandCallback Callback, Failure Failure)> CommandFailures { get; } = [];
    public List<(IStateReadCallback Callback, Failure Failure)> ReadFailures { get; } = [];

    /// <summary>Reads to be run on <see cref="Member.State"/> before the next turn.</summary>
    public List<IStateReadCallback> ReadsToRun { get; } = [];

    /// <summary>A snapshot to verify and write beside the loop; then comes <see cref="SnapshotSavedInput"/>.</summary>
    public SnapshotToSave? SnapshotToSave { get; set; }

    /// <summary>
    /// Read the next piece of what is on the disk again; <see cref="DiskCorruptionFoundInput"/> comes if it is damaged.
    /// </summary>
    public bool ShouldScrub { get; set; }

    /// <summary>Open the newest snapshot; then comes <see cref="SnapshotOpenedInput"/>.</summary>
    public bool ShouldOpenSnapshot { get; set; }

    /// <summary>Read parts of the open snapshot; then comes a <see cref="SnapshotPartReadInput"/> for each.</summary>
    public List<(MemberId To, long Offset)> SnapshotPartsToRead { get; } = [];

    /// <summary>Close the open snapshot.</summary>
    public bool ShouldCloseSnapshot { get; set; }

    /// <summary>Write these parts of the leader's snapshot, and read them into a state; then come
    /// <see cref="SnapshotPartWrittenInput"/> and, behind the last one, <see cref="SnapshotInstalledInput"/>.</summary>
    public List<SnapshotPart> SnapshotPartsToWrite { get; } = [];

    /// <summary>Other members take part from now on: connect to them, and to nobody else.</summary>
    public ClusterConfiguration? NewConfiguration { get; set; }

    /// <summary>When the member wants a turn even if nothing happens.</summary>
    public Instant NextStepAt { get; set; }

    /// <summary>Delivers the events to the listener, and then the results, failures and reads to their callbacks.</summary>
    /// <remarks>
    /// The events come first, so that no client sees a change in a reply before it has been notified of that change. If a
    /// callback throws, another call continues with the next callback.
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
            ReadsToRun[_invokedCallbackCounts.ReadsToRun++].OnReadReady(state);
        }

        while (_invokedCallbackCounts.ReadFailures < ReadFailures.Count)
        {
            var (callback, failure) = ReadFailures[_invokedCallbackCounts.ReadFailures++];
            callback.OnFailed(failure);
        }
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
        ShouldScrub = false;
        ShouldOpenSnapshot = false;
        SnapshotPartsToRead.Clear();
        ShouldCloseSnapshot = false;
        SnapshotPartsToWrite.Clear();
        NewConfiguration = null;
    }
}

/// <summary>The state after the entry at <paramref name="Index"/>.</summary>
/// <param name="IsRepair">Whether it is written also when there is one of that index: that one may be damaged.</param>
public sealed record SnapshotToSave(LogIndex Index, Term Term, StateSnapshot StateSnapshot, bool IsRepair = false);

/// <summary>What a member tells the others of itself, now and then.</summary>
/// <param name="LastFlushedRecord">Its start, and the newest record that is flushed (INVARIANTS 9).</param>
/// <param name="StateHash">The hash of its state after <paramref name="AppliedIndex"/> (INVARIANTS 9b).</param>
/// <param name="QuotaCapacity">The largest quotas that the member can honor.</param>
public sealed record MemberStatus(
    ConsensusRole Role,
    LogIndex AppliedIndex,
    ClusterTimeReport ClusterTimeReport,
    IncarnationRecord LastFlushedRecord,
    StateHash StateHash,
    Quotas QuotaCapacity = default
) : PeerMessage;

/// <summary>
/// Commands of one origin, in a row from number <paramref name="FirstCommandNumber"/>, on their way to the leader.
/// </summary>
public sealed record ForwardedCommands(
    ulong Incarnation,
    ulong FirstCommandNumber,
    IReadOnlyList<ReadOnlyMemory<byte>> Commands
) : PeerMessage;

/// <summary>The leader has taken the origin's commands only up to the one before <paramref name="ExpectedCommandNumber"/>.</summary>
/// <param name="HasMissingCommands">
/// Earlier commands are missing: they are sent again at once. Otherwise the leader takes none at the moment.
/// </param>
/// <param name="Reason">What to tell clients meanwhile; null when waiting is enough.</param>
public sealed record ForwardRejected(
    ulong Incarnation,
    ulong ExpectedCommandNumber,
    bool HasMissingCommands,
    string? Reason
) : PeerMessage;
