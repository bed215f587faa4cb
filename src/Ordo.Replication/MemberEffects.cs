using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>What a turn wants done; valid until the next turn.</summary>
/// <remarks>The shell writes <see cref="Persist"/>, sends <see cref="Messages"/>, has the turn ended, answers callers,
/// and only then starts the next turn. Everything a message asserts is flushed already; everything an answer says is
/// flushed on a majority.</remarks>
public sealed class MemberEffects
{
    private (int Results, int CommandFailures, int Reads, int ReadFailures) _told;

    /// <summary>
    /// One record to write and flush; then comes <see cref="PersistedInput"/>. One is under way at a time.
    /// </summary>
    public LogRecord? Persist { get; set; }

    public List<(MemberId To, PeerMessage Message)> Messages { get; } = [];
    public List<(ICommandCaller Caller, CommandResult Result)> Results { get; } = [];
    public List<(ICommandCaller Caller, Failure Failure)> CommandFailures { get; } = [];
    public List<(IReadCaller Caller, Failure Failure)> ReadFailures { get; } = [];

    /// <summary>Reads to be run on <see cref="Member.State"/> before the next turn.</summary>
    public List<IReadCaller> Reads { get; } = [];

    /// <summary>A snapshot to verify and write beside the loop; then comes <see cref="SnapshotSavedInput"/>.</summary>
    public SnapshotToSave? SaveSnapshot { get; set; }

    /// <summary>
    /// Read the next piece of what is on the disk again; <see cref="DamageInput"/> comes if it is damaged.
    /// </summary>
    public bool ReadsAgain { get; set; }

    /// <summary>Open the newest snapshot; then comes <see cref="SnapshotOpenedInput"/>.</summary>
    public bool OpenSnapshot { get; set; }

    /// <summary>Read parts of the open snapshot; then comes a <see cref="PartReadInput"/> for each.</summary>
    public List<(MemberId To, long Offset)> SnapshotReads { get; } = [];

    /// <summary>Close the open snapshot.</summary>
    public bool SnapshotDone { get; set; }

    /// <summary>Write these parts of the leader's snapshot, and read them into a state; then come
    /// <see cref="PartTakenInput"/> and, behind the last one, <see cref="SnapshotInstalledInput"/>.</summary>
    public List<SnapshotPart> SnapshotParts { get; } = [];

    /// <summary>Other members take part from now on: connect to them, and to nobody else.</summary>
    public Roster? Roster { get; set; }

    /// <summary>When the member wants a turn even if nothing happens.</summary>
    public Instant NextTurn { get; set; }

    /// <summary>
    /// Hands results, failures and reads to their callers; called again after one has thrown, it goes on behind it.
    /// </summary>
    public void Answer(OrdoState state)
    {
        while (_told.Results < Results.Count)
        {
            var (caller, result) = Results[_told.Results++];
            caller.Done(result);
        }

        while (_told.CommandFailures < CommandFailures.Count)
        {
            var (caller, failure) = CommandFailures[_told.CommandFailures++];
            caller.Failed(failure);
        }

        while (_told.Reads < Reads.Count)
        {
            Reads[_told.Reads++].Run(state);
        }

        while (_told.ReadFailures < ReadFailures.Count)
        {
            var (caller, failure) = ReadFailures[_told.ReadFailures++];
            caller.Failed(failure);
        }
    }

    internal void Clear()
    {
        _told = default;
        Persist = null;
        Messages.Clear();
        Results.Clear();
        CommandFailures.Clear();
        Reads.Clear();
        ReadFailures.Clear();
        SaveSnapshot = null;
        ReadsAgain = false;
        OpenSnapshot = false;
        SnapshotReads.Clear();
        SnapshotDone = false;
        SnapshotParts.Clear();
        Roster = null;
    }
}

/// <summary>The state after the entry at <paramref name="Index"/>.</summary>
/// <param name="Repairs">Whether it is written also when there is one of that index: that one may be damaged.</param>
public sealed record SnapshotToSave(LogIndex Index, Term Term, StateImage Image, bool Repairs = false);

/// <summary>What a member tells the others of itself, now and then.</summary>
/// <param name="Flushed">Its start, and the newest record that is flushed (PROMISES 9).</param>
/// <param name="Hash">The hash of its state after <paramref name="Applied"/> (PROMISES 9b).</param>
/// <param name="Capacity">The largest quotas that the member can honor.</param>
public sealed record MemberStatus(
    OrderRole Role,
    LogIndex Applied,
    AgeWord Age,
    Incarnation Flushed,
    StateHash Hash,
    Quotas Capacity = default
) : PeerMessage;

/// <summary>
/// Commands of one origin, in a row from number <paramref name="First"/>, on their way to the leader.
/// </summary>
public sealed record ForwardedCommands(ulong Boot, ulong First, IReadOnlyList<ReadOnlyMemory<byte>> Commands)
    : PeerMessage;

/// <summary>The leader has taken the origin's commands only up to the one before <paramref name="Expected"/>.</summary>
/// <param name="Missing">
/// Earlier commands are missing: they are sent again at once. Otherwise the leader takes none at the moment.
/// </param>
/// <param name="Reason">What to tell clients meanwhile; null when waiting is enough.</param>
public sealed record ForwardRefused(ulong Boot, ulong Expected, bool Missing, string? Reason) : PeerMessage;
