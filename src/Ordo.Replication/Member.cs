using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// One member of a cluster, as a machine: <see cref="Turn"/> with <see cref="EndTurn"/> is its whole behaviour.
/// </summary>
/// <remarks>The shell around it (<c>Hosting.MemberHost</c>, in tests the simulator's world) only moves bytes and time,
/// and stops the member when one of the two throws. It submits commands to a <see cref="Broadcast"/> and applies to its
/// state what comes out. PROMISES 5, 6 and 13 are kept here.</remarks>
public sealed class Member
{
    private static readonly TimeSpan ReadsAgainAfter = TimeSpan.FromSeconds(2); // What an idle member hardly notices.

    private const string NotAnAdmin = "The request no longer has the admin permission. Nothing was changed.";

    private readonly MemberOptions _options;
    private readonly Broadcast _order;
    private readonly StateComparison _comparison;
    private readonly Reconfiguration _members;
    private readonly QuotaProposer _quotas;
    private readonly bool _isCarried;
    private readonly MemberEffects _effects = new();
    private readonly SortedDictionary<MemberId, (MemberStatus Status, Instant At)> _others = new(
        Comparer<MemberId>.Create((a, b) => a.Value.CompareTo(b.Value))
    );

    private OrderEffects? _collected;
    private TurnTime _time;
    private Term _appliedTerm;
    private long _bytesSinceSnapshot;
    private int _raisedTo;
    private bool _snapshotUnderWay;
    private LogIndex? _damagedUpTo; // What is damaged on the disk holds no entry behind this one.
    private int _snapshotLevel; // The feature level that the newest snapshot, or the one under way, has.
    private long _idsGiven;
    private long _messagesPublished;
    private long _leaders;
    private Instant _statusDue;
    private Instant _readsAgainDue;

    /// <summary>
    /// Starts from what the disk holds. The first turn persists the new boot number before any command can leave.
    /// </summary>
    public Member(MemberOptions options, Recovered recovered, ulong seed, TurnTime start)
    {
        _options = options;
        _time = start;
        Notes = recovered.Notes;
        _members = new Reconfiguration(options.Raft.Self, RosterOf(recovered.State), options.IsSecure);
        _quotas = new QuotaProposer(options.Capacity);
        _isCarried = Roster.IsCarried;
        _comparison = new StateComparison { Members = Compared };
        Boot = recovered.Start.Boot;
        FlushedRecord = recovered.Start.Record;
        State = recovered.State;
        _snapshotLevel = State.Level.Now;
        options = _isCarried
            ? options with
            {
                Raft = options.Raft with { MaxDeliveredEntries = int.MaxValue },
            }
            : options; // It applies all it accepts.
        _order = new Broadcast(
            options,
            recovered with
            {
                Order = recovered.Order with { Members = Roster.Membership },
            },
            seed,
            start
        );
        AppliedIndex = recovered.Order.SnapshotIndex;
        _appliedTerm = recovered.Order.SnapshotTerm;
        _statusDue = Now;
    }

    /// <summary>The boot number of this start (PROMISES 12).</summary>
    public ulong Boot { get; }

    /// <summary>How many inputs of the newest turn were taken: all of them, unless it threw.</summary>
    public int InputsTaken { get; private set; }

    /// <summary>What the next record of the log says beside the order's own.</summary>
    public MemberNotes Notes { get; private set; }

    public ulong FlushedRecord { get; private set; }
    public LogIndex AppliedIndex { get; private set; }

    /// <summary>Who belongs to the cluster, as far as ordered and applied here.</summary>
    public Roster Roster => _members.Roster;

    /// <summary>What is ordered. Only the thread that calls <see cref="Turn"/> may touch it.</summary>
    public OrdoState State { get; private set; }

    /// <summary>For checkers; nobody else drives it.</summary>
    public RaftMachine Order => _order.Raft;

    public OrderRole Role => _order.Role;

    /// <summary>Takes everything that happened since the last turn, and gives what is to be written and sent.</summary>
    public MemberEffects Turn(TurnTime time, ReadOnlySpan<MemberInput> inputs)
    {
        if (_collected is not null)
        {
            throw new MemberInvariantException("A turn began before the one before it had ended.");
        }

        if (_isCarried)
        {
            Order.Compact(AppliedIndex, keep: 0, keepBytes: 0); // It sends entries to nobody, and the collector would carry them along.
        }

        _effects.Clear();
        InputsTaken = 0;
        _time = time;
        _order.Begin(time);
        ProposeQuotas(); // Before the inputs, so that the quotas already apply to the first client command.
        foreach (var input in inputs)
        {
            Take(input);
            InputsTaken++;
        }

        _order.Send(State, _effects);
        if (_leaders != _order.Leaders)
        {
            _leaders = _order.Leaders;
            _members.LeaderChanged(_effects);
        }

        TellStatus();
        var notes = Notes;
        _collected = _order.Collect(_effects, ref notes);
        Notes = notes;
        return _effects;
    }

    /// <summary>
    /// Applies what was delivered while other members and the disk are at work, and adds to the effects whom to answer.
    /// </summary>
    public void EndTurn()
    {
        CarryOut(_collected ?? throw new MemberInvariantException("A turn ended that had not begun."));
        _collected = null;
        _raisedTo = _order.DiskHangs ? 0 : _raisedTo; // It is given up with all other commands.
        var next = _order.End(_effects);
        _statusDue = _order.HasNews ? Now : _statusDue;
        _effects.NextTurn = Instant.Min(next, _statusDue);
    }

    /// <inheritdoc cref="Broadcast.IsIdle"/>
    public bool IsIdle => _order.IsIdle;

    /// <inheritdoc cref="Broadcast.IsCutOff"/>
    public bool IsCutOff => _order.IsCutOff;

    /// <summary>The member stops for good: everybody who still waits gets a failure.</summary>
    /// <param name="midTurn">
    /// The last turn was not carried out to its end: what it has to say to callers is kept.
    /// </param>
    public MemberEffects Abandon(bool midTurn = false)
    {
        if (!midTurn)
        {
            _effects.Clear();
        }

        _members.LeaderChanged(_effects);
        _order.Abandon(_effects);
        return _effects;
    }

    public MemberView View() =>
        new()
        {
            Self = _options.Raft.Self,
            Term = Order.Term,
            Role = Role,
            Leader = Order.Leader,
            LastIndex = Order.LastIndex,
            FlushedIndex = Order.FlushedIndex,
            CommitIndex = Order.CommitIndex,
            AppliedIndex = AppliedIndex,
            Position = State.Position,
            Hash = State.Hash,
            PendingCommands = _order.PendingCommands,
            Sequences = State.Sequences.Count,
            Keys = State.KeyCount,
            Numbers = State.Registers.Count,
            IdsGiven = _idsGiven,
            Topics = State.Topics.Count,
            TopicBytes = State.Topics.Bytes,
            DiskHasRoom = _order.DiskHasRoom,
            Roster = Roster,
            Others = new Dictionary<MemberId, (MemberStatus, Instant)>(_others),
        };

    /// <summary>Whether its state has all that it knows to be committed.</summary>
    public bool IsCaughtUp => !Order.Leader.IsNone && AppliedIndex >= Order.CommitIndex;

    /// <summary>The same without copies: of the others it tells nothing.</summary>
    public MemberFigures Figures =>
        new(
            Role,
            Order.Leader.Value,
            _leaders,
            Order.Term.Value,
            Order.LastIndex.Value,
            Order.FlushedIndex.Value,
            Order.CommitIndex.Value,
            AppliedIndex.Value,
            (long)State.Position,
            _order.PendingCommands,
            State.Sequences.Count,
            State.KeyCount,
            State.Registers.Count,
            State.Topics.Count,
            State.Topics.Bytes,
            _idsGiven,
            _messagesPublished,
            _order.DiskHasRoom,
            State.Quotas.MaxFractionUsed
        );

    private Instant Now => _time.Now;

    private int Compared => _isCarried ? Roster.Seats.Count - 1 : Roster.Membership.Voters.Count;

    private void Take(MemberInput input)
    {
        switch (input)
        {
            case SubmitInput submit:
                TakeCommand(submit);
                break;
            case ReadInput read:
                TakeRead(read);
                break;
            case PeerInput { Message: MemberStatus status } peer:
                TakeStatus(peer.From, status);
                break;
            case PeerInput peer:
                _order.Receive(peer.From, peer.Message);
                break;
            case PersistedInput persisted:
                _order.Persisted(persisted);
                FlushedRecord = persisted.Record;
                break;
            case LinkUpInput link:
                _order.LinkUp(link.Peer);
                _statusDue = Now; // Before anything else it hears who this is.
                break;
            case LinkDownInput link:
                _order.LinkDown(link.Peer);
                _comparison.Forget(link.Peer);
                _members.Lost(link.Peer);
                break;
            case GreetedInput greeted:
                _members.Greeted(greeted.Hello, Now);
                _members.Lead(_order, State.Level.Now, Now);
                break;
            case ChangeInput change when _order.MayOrder && !State.Access.Allows(change.Principal, Right.Admin, ""):
                // Only a leader proposes a change, and its state contains every acknowledged revocation.
                _effects.CommandFailures.Add((change.Caller, new Failure(FailureKind.Refused, NotAnAdmin)));
                break;
            case ChangeInput asked:
                _members.Take(asked, _order, State.Level.Now, Now, _effects);
                break;
            case OldCopyInput copy:
                Notes = Roster.Of(copy.Peer) is null ? Notes : Notes.Without(copy.Peer);
                break; // An earlier life says nothing of this one.
            case DiskRoomInput room:
                _order.TakeRoom(room.HasRoom);
                break;
            case SnapshotSavedInput saved:
                TakeSaved(saved);
                break;
            case DamageInput or SnapshotDueInput:
                _damagedUpTo = Order.LastIndex;
                break;
            case SnapshotOpenedInput opened:
                Order.SnapshotOpened(opened.Snapshot);
                break;
            case PartReadInput read:
                Order.PartRead(read.To, read.Part);
                break;
            case PartTakenInput taken:
                Order.PartTaken(taken.Index, taken.End);
                break;
            case SnapshotInstalledInput installed:
                TakeInstalled(installed);
                break;
            case SnapshotNotInstalledInput refused:
                Order.SnapshotRefused(refused.Index, Now);
                break;
            case TransferInput transfer:
                _order.Transfer(transfer.To);
                break;
            default:
                throw new MemberInvariantException($"No rule for {input.GetType().Name}.");
        }
    }

    private void TakeCommand(SubmitInput submit)
    {
        if (_order.Refuses() is { } reason)
        {
            _effects.CommandFailures.Add((submit.Caller, new Failure(FailureKind.NotDone, reason)));
        }
        else if (
            // A user could learn from this shortcut how far another user's session is, so users do not get it.
            submit is { Session: { } session, Principal.IsUser: false }
            && State.Sessions.WouldRefuse(session) is not CommandStatus.None and var status
        )
        {
            _effects.Results.Add((submit.Caller, CommandResult.Of(status)));
        }
        else if ((Raise(submit.Command.Level) ?? _order.Submit(submit)) is { } refusal)
        {
            _effects.CommandFailures.Add((submit.Caller, refusal));
        }
    }

    private void ProposeQuotas()
    {
        var smallest = Now >= _statusDue && IsCaughtUp ? SmallestCapacity() : null;
        if (_order.Refuses() is not null || _quotas.Next(State.Quotas.Current, smallest) is not { } command)
        {
            return;
        }

        if (
            _order.Submit(new SubmitInput(_quotas, command, Session: null, Instant.Forever, Principal.System)) is
            { } failure
        )
        {
            _quotas.Failed(failure);
        }
    }

    /// <summary>Returns the smallest capacity among the members, or null until all have reported theirs.</summary>
    private Quotas? SmallestCapacity()
    {
        var smallest = _options.Capacity;
        foreach (var seat in Roster.Seats)
        {
            if (_others.TryGetValue(seat.Id, out var other))
            {
                smallest = Quotas.Min(smallest, other.Status.Capacity);
            }
            else if (seat.Id != _options.Raft.Self && seat.Id != Formation.Carrier)
            {
                return null;
            }
        }

        return smallest;
    }

    private void TakeRead(ReadInput read)
    {
        if (read.Local)
        {
            _effects.Reads.Add(read.Caller);
        }
        else if (_order.Read(read) is { } refusal)
        {
            _effects.ReadFailures.Add((read.Caller, refusal));
        }
    }

    private void TakeStatus(MemberId from, MemberStatus status)
    {
        _order.Hear(from, status);
        Notes = Notes.With(from, status.Flushed);
        if (Roster.Of(from) is not { } seat)
        {
            return; // It was removed, or comes with an entry that is not applied yet.
        }

        _others[from] = (status, Now);
        _members.Heard(from, Now);
        if (seat.Votes || _isCarried)
        {
            _comparison.Hear(from, status.Applied, status.Hash, AppliedIndex, State);
        }
    }

    private void CarryOut(OrderEffects order)
    {
        foreach (var entry in order.Delivered)
        {
            Apply(entry);
        }

        _order.Passed(order, AppliedIndex, _effects);
        _effects.OpenSnapshot = order.WantSnapshot;
        _effects.SnapshotReads.AddRange(order.SnapshotReads);
        _effects.SnapshotDone = order.SnapshotDone;
        _effects.SnapshotParts.AddRange(order.Parts);
        TakeSnapshot();
    }

    private void Apply(Entry entry)
    {
        AppliedIndex = entry.Index;
        _appliedTerm = entry.Term;
        _bytesSinceSnapshot += entry.Weight;
        if (entry.Kind == EntryKind.NoOp)
        {
            _comparison.Applied(AppliedIndex, State);
            _order.Opened(entry.Term, State);
            return;
        }

        if (entry.Kind == EntryKind.Members)
        {
            State.ChangeMembers(entry.Command.Span);
            Follow();
            _comparison.Applied(AppliedIndex, State);
            return;
        }

        var users = State.Access.Users;
        var applied = State.Apply(entry.Command.Span);
        if (!ReferenceEquals(users, State.Access.Users) && !_isCarried)
        {
            Order.PersistCommitIndex(); // After a restart, the member can then apply this change without a quorum.
        }

        _idsGiven += applied.Ids;
        _messagesPublished += applied.Messages;
        _comparison.Applied(AppliedIndex, State);
        _order.Applied(applied, _effects);
    }

    /// <summary>The state says who belongs to the cluster now.</summary>
    private void Follow()
    {
        var roster = RosterOf(State);
        if (roster.Version <= Roster.Version)
        {
            return;
        }

        _members.Applied(roster, _effects);
        _comparison.Members = Compared;
        foreach (var gone in _others.Keys.Where(member => roster.Seats.All(seat => seat.Id != member)).ToList())
        {
            _others.Remove(gone);
            _comparison.Forget(gone);
        }
    }

    private Roster RosterOf(OrdoState state) =>
        state.Members.IsEmpty ? _options.Roster : RosterCodec.ReadEntry(state.Members.Span);

    /// <remarks>
    /// A snapshot writes the whole state. One is taken when the log since the last one is as large as the state, so
    /// the cost per command stays constant as the state grows. A new feature level gets a snapshot at once: a program
    /// that does not know the level then fails at start, before it has written anything.
    /// </remarks>
    private void TakeSnapshot()
    {
        var repairs = AppliedIndex > default(LogIndex) && Repairs(AppliedIndex);
        var stateBytes = _options.SnapshotIntervalGrows ? State.Quotas.TotalBytes : 0;
        var isDue =
            repairs
            || _bytesSinceSnapshot >= Math.Max(_options.SnapshotEveryBytes, stateBytes)
            || State.Level.Now > _snapshotLevel;
        if (_snapshotUnderWay || !isDue)
        {
            return;
        }

        _snapshotUnderWay = true;
        _snapshotLevel = State.Level.Now;
        _bytesSinceSnapshot = 0;
        _effects.SaveSnapshot = new SnapshotToSave(AppliedIndex, _appliedTerm, State.Capture(), repairs);
    }

    /// <summary>Whether a snapshot at an index covers what is damaged, as far as that is still in the log.</summary>
    private bool Repairs(LogIndex index) => _damagedUpTo is { } last && index >= LogIndex.Min(last, Order.LastIndex);

    private void TakeSaved(SnapshotSavedInput saved)
    {
        _snapshotUnderWay = false;
        if (Repairs(saved.Index))
        {
            _damagedUpTo = null; // Where there was no room for the snapshot, the damage is found again.
            if (saved.Saved)
            {
                Order.SnapshotReplaced();
            }
        }

        if (saved.Saved)
        {
            Order.Compact(saved.Index, _options.KeepEntries, _options.KeepBytes);
        }
    }

    private void TakeInstalled(SnapshotInstalledInput installed)
    {
        if (!_order.Installed(installed, RosterOf(installed.State).Membership, _effects))
        {
            return;
        }

        State = installed.State;
        _snapshotLevel = State.Level.Now;
        AppliedIndex = installed.Index;
        _appliedTerm = installed.Term;
        _bytesSinceSnapshot = 0;
        Follow();
    }

    private void TellStatus()
    {
        if (Now < _statusDue && !_order.HasNews)
        {
            return;
        }

        _order.HasNews = false;
        _statusDue = Now + _options.StatusInterval;
        if (_damagedUpTo is null && Now >= _readsAgainDue)
        {
            _readsAgainDue = Now + ReadsAgainAfter;
            _effects.ReadsAgain = true;
        }

        if (!_order.DiskHasRoom)
        {
            _order.Transfer(); // The one chosen last time may not have taken over.
        }

        _members.Lead(_order, State.Level.Now, Now);
        var status = new MemberStatus(
            Role,
            AppliedIndex,
            _order.AgeToTell(),
            new Incarnation(Boot, FlushedRecord),
            State.Hash,
            _options.Capacity
        );
        foreach (var member in Order.Members.All)
        {
            if (member != _options.Raft.Self)
            {
                _effects.Messages.Add((member, status));
            }
        }
    }

    /// <summary>
    /// The feature level of the oldest program that speaks the current peer protocol. A member of a named cluster that
    /// has not been seen yet supports at least this level.
    /// </summary>
    private const int NamedLevel = FeatureLevel.Registers;

    /// <summary>
    /// Has the feature level raised before the first command that needs it; gives why that cannot be yet (PROMISES 22).
    /// </summary>
    private Failure? Raise(int level)
    {
        if (level <= Math.Max(State.Level.Now, _raisedTo))
        {
            return null;
        }

        if (
            _members.Behind(level, assumed: Roster.IsNamed ? NamedLevel : 0).FirstOrDefault() is
            { Member.IsNone: false } old
        )
        {
            var what = level switch
            {
                FeatureLevel.Topics => "topics",
                FeatureLevel.Members => "users",
                FeatureLevel.Restores => "restored sequences",
                _ => "numbers with a format",
            };
            return new Failure(
                FailureKind.NotDone,
                old.IsSeen
                    ? $"Member {old.Member} runs a version that knows no {what}. Update it, then they can be used."
                    : $"Member {old.Member} was not seen since this one has started. There can be {what} once all members have shown that they know them."
            );
        }

        var refusal = _order.Submit(
            new SubmitInput(
                Nobody.Instance,
                new RaiseLevelCommand(level),
                Session: null,
                Instant.Forever,
                Principal.System
            )
        );
        _raisedTo = refusal is null ? level : _raisedTo; // What comes behind it from this member is ordered behind it.
        return refusal;
    }

    internal const string Stopping = "This member is stopping. Send the request to another member.";

    /// <summary>Waits for nothing.</summary>
    private sealed class Nobody : ICommandCaller
    {
        public static Nobody Instance { get; } = new();

        public void Done(in CommandResult result) { }

        public void Failed(in Failure failure) { }
    }
}
