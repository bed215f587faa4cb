using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// One order for the commands of all members: they go in on any of them, and come out on all in the same order, once.
/// </summary>
/// <remarks>
/// <para>A <see cref="Member"/> submits commands, applies what is delivered, and has reads wait for a barrier. Who
/// leads, how commands get there, and which connections there are, is known here only.</para>
/// <para>The way of one command: <see cref="Submit"/> → <see cref="OriginQueue"/> numbers it → the leader's
/// <see cref="Admission"/> puts it into the log once → it is delivered on every member → the one whose number it
/// carries answers. PROMISES 4, 12 and 15 are kept here and in the types named.</para>
/// </remarks>
internal sealed class Broadcast
{
    /// <summary>
    /// The most messages of commands that gather. More are dropped while a new leader gets ready; else all go now.
    /// </summary>
    private const int MaxGathered = 128;

    private const string LeadersDiskFull =
        "The disk of the leader is full, and another member takes over. Retry after a moment.";
    private const string DiskIsSilent = "The disk of this member does not answer. Send the request to another member.";
    private const string DiskFull =
        "The disk of this member is full. Free space, or send the request to another member.";

    private readonly MemberId _self;
    private readonly ulong _boot;
    private readonly TimeSpan _hangsAfter;
    private readonly OriginQueue _commands;
    private readonly ReadQueue _reads;
    private readonly Admission _admission = new();
    private readonly ClusterAge _age;
    private readonly List<(MemberId From, ForwardedCommands Commands)> _gathered = [];

    private GroupCommit _group;
    private TurnTime _time;
    private bool _hasRoom = true;
    private Instant _flushSince = Instant.Forever;
    private bool _gathers;
    private (Term Term, MemberId Leader) _sentTo;

    public Broadcast(MemberOptions options, Recovered recovered, ulong seed, TurnTime start)
    {
        (_self, _boot) = (options.Raft.Self, recovered.Start.Boot);
        _time = start;
        _age = new ClusterAge(_self, recovered.Notes.Age, start, options.Roster.IsNamed);
        Raft = new RaftMachine(options.Raft, recovered.Order, seed, Now);
        _commands = new OriginQueue(_self.Number, _boot, options);
        _reads = new ReadQueue(_boot, options);
        _group = new GroupCommit(Now);
        _hangsAfter = 2 * options.Raft.ElectionTimeoutMax;
    }

    /// <summary>For views and checkers; nobody else drives it.</summary>
    public RaftMachine Raft { get; }

    /// <summary>What this member does in its term.</summary>
    public OrderRole Role =>
        Raft.Role switch
        {
            RaftRole.Leader => OrderRole.Leader,
            RaftRole.Follower => OrderRole.Follower,
            _ => OrderRole.Candidate,
        };

    public int PendingCommands => _commands.Count;

    public bool DiskHasRoom => _hasRoom;

    /// <summary>Counts the leaders that this member has followed or been.</summary>
    public long Leaders { get; private set; }

    /// <summary>
    /// Whether others wait to hear how this member stands: it leads since now, follows somebody else, or knows the age.
    /// </summary>
    public bool HasNews { get; set; }

    /// <summary>Whether nobody waits for this member: no client of its own, and no follower that it leads.</summary>
    public bool IsIdle => _commands.Count == 0 && _reads.Count == 0 && (!Leads || IsAlone);

    /// <summary>Whether nothing new is delivered: other members have the news.</summary>
    public bool IsCutOff => Raft.Leader.IsNone || !_hasRoom || DiskHangs;

    /// <summary>
    /// Whether a flush takes so long that another leader is at work by now: clients are better off there (PROMISES 9a).
    /// </summary>
    public bool DiskHangs => _hasRoom && !IsAlone && Now - _flushSince >= _hangsAfter;

    private Instant Now => _time.Now;

    private bool Leads => Raft.Leader == _self;

    /// <summary>Whether no other member could lead.</summary>
    private bool IsAlone => Raft.Voters.Count == 1 && Raft.Voters[0] == _self;

    /// <summary>
    /// Whether this member leads, has applied all that was ordered before, and knows the age by which keys end.
    /// </summary>
    public bool MayOrder => Leads && _admission.IsOpen(Raft.Term) && _age.ReachedMs > 0;

    private bool TakesCommands => MayOrder && Raft.AcceptsCommands && _hasRoom;

    /// <summary>Begins a turn.</summary>
    public void Begin(TurnTime time)
    {
        _time = time;
        Raft.Tick(Now);
    }

    /// <summary>Why no command is taken; null when one is.</summary>
    public string? Refuses() =>
        !_hasRoom ? DiskFull
        : DiskHangs ? DiskIsSilent
        : null;

    /// <summary>Takes a command of a client; gives why not.</summary>
    public Failure? Submit(SubmitInput submit) => _commands.Add(submit);

    /// <summary>Has another roster ordered, if this member leads and the one before it is in force.</summary>
    public bool TryChange(Roster next)
    {
        var command = new ByteWriter();
        RosterCodec.WriteEntry(command, next);
        return Raft.TryChange(_self, command.ToArray());
    }

    /// <summary>
    /// Takes a read, to be run when everything is applied that was acknowledged before it came; gives why not.
    /// </summary>
    public Failure? Read(ReadInput read) =>
        DiskHangs ? new Failure(FailureKind.NotDone, DiskIsSilent)
        : !_reads.TryAdd(read)
            ? new Failure(FailureKind.NotDone, "Busy: too many reads wait at this member. Retry after a moment.")
        : null;

    /// <summary>Takes what another member says of the order, or of commands on their way.</summary>
    public void Receive(MemberId from, PeerMessage message)
    {
        switch (message)
        {
            case OrderMessage order:
                Raft.Receive(from, order, Now);
                break;
            case ForwardedCommands forwarded:
                TakeForwarded(from, forwarded);
                break;
            case ForwardRefused refused:
                _commands.Refused(refused);
                break;
        }
    }

    /// <summary>Hears what another member believes the age of the cluster to be.</summary>
    public void Hear(MemberId from, MemberStatus status) =>
        _age.Hear(from, status.Age, leads: from == Raft.Leader && status.Role == OrderRole.Leader, _time);

    /// <summary>What to tell the others of that age.</summary>
    public AgeWord AgeToTell() => _age.ToTell(_time, Leads);

    public void Persisted(PersistedInput persisted)
    {
        Raft.Persisted(persisted.Mark);
        _flushSince = Instant.Forever;
        TakeRoom(persisted.HasRoom);
    }

    public void TakeRoom(bool hasRoom)
    {
        _hasRoom = hasRoom;
        Raft.RoomChanged(hasRoom, Now); // A member that cannot write cannot answer its clients; another one can.
    }

    public void LinkUp(MemberId peer)
    {
        Raft.LinkUp(peer);
        _sentTo = peer == _sentTo.Leader ? default : _sentTo;
    }

    public void LinkDown(MemberId peer) => Raft.LinkDown(peer, Now);

    /// <summary>Hands leadership to a member, or to the one that suits best, if this one leads.</summary>
    public void Transfer(MemberId to = default) => Raft.Transfer(to, Now);

    /// <summary>
    /// A snapshot of the leader is durable. False: more was delivered meanwhile, so that it must not become the state.
    /// </summary>
    public bool Installed(SnapshotInstalledInput installed, Membership members, MemberEffects effects)
    {
        if (!Raft.SnapshotInstalled(installed.Index, installed.Term, members))
        {
            return false;
        }

        _commands.CompleteFrom(installed.State, effects);
        return true;
    }

    /// <summary>Sends on what gathered: commands to the log or to the leader, and reads behind a barrier.</summary>
    public void Send(OrdoState state, MemberEffects effects)
    {
        Lead(state);
        Gather(effects);
        SendCommands(effects);
        _reads.Ask(Raft, Now);
    }

    /// <summary>Ends the first half of a turn: what is to be written, sent and applied.</summary>
    /// <param name="notes">Becomes what the record to write says besides.</param>
    public OrderEffects Collect(MemberEffects effects, ref MemberNotes notes)
    {
        var collected = Raft.Collect(diskIdle: true);
        foreach (var (to, message) in collected.Messages)
        {
            effects.Messages.Add((to, message));
        }

        if (collected.Persist is { } batch)
        {
            notes = notes.With(_age.Note(_time));
            effects.Persist = new LogRecord(batch, _boot, notes);
            _flushSince = Now;
        }

        return collected;
    }

    /// <summary>
    /// The first entry of a term is applied: its leader may order commands, since it knows all that were ordered
    /// before.
    /// </summary>
    public void Opened(Term term, OrdoState state)
    {
        if (Leads && term == Raft.Term)
        {
            _admission.Open(term, state);
            _group = new GroupCommit(Now);
            Lead(state);
        }
    }

    /// <summary>A command is applied: who submitted it here hears of it.</summary>
    public void Applied(in Applied applied, MemberEffects effects)
    {
        if (applied.Origin.Member != _self.Number || applied.Origin.Boot != _boot)
        {
            return;
        }

        switch (applied.Outcome)
        {
            case ApplyOutcome.Applied:
                _commands.Complete(applied.Origin.Number, applied.Result, Now, effects);
                break;
            case ApplyOutcome.OriginGap:
                _commands.SendAgain();
                break;
        }
    }

    /// <summary>Everything that was delivered is applied: reads behind it run.</summary>
    public void Passed(OrderEffects collected, LogIndex applied, MemberEffects effects)
    {
        foreach (var (ticket, index) in collected.BarriersPassed)
        {
            _reads.Passed(ticket, index);
        }

        foreach (var ticket in collected.BarriersFailed)
        {
            _reads.FailedBarrier(ticket);
        }

        _reads.Applied(applied, effects);
    }

    /// <summary>Ends a turn; gives when the next one is wanted although nothing happens.</summary>
    public Instant End(MemberEffects effects)
    {
        Raft.Release();
        if (DiskHangs)
        {
            _commands.GiveUp(DiskIsSilent, effects); // What becomes of them is seen on other members first.
        }

        _commands.Expire(Now, effects);
        _reads.Expire(Now, effects);
        return NextTurn();
    }

    /// <summary>Nobody gets an answer here any more.</summary>
    public void Abandon(MemberEffects effects)
    {
        _commands.GiveUp(Member.Stopping, effects);
        _reads.Abandon(effects);
    }

    /// <summary>Once the state covers what earlier leaders ordered, the leader looks how old the cluster is.</summary>
    private void Lead(OrdoState state)
    {
        if (!Leads || !_admission.IsOpen(Raft.Term))
        {
            return;
        }

        var known = _age.ReachedMs > 0;
        _age.Lead(state.TimeMs, Raft.Voters, _time);
        HasNews |= !known && _age.ReachedMs > 0; // The others take it over at once, whatever their clocks showed when they started.
    }

    private void TakeForwarded(MemberId from, ForwardedCommands forwarded)
    {
        if (Leads && (MayOrder || _gathered.Count < MaxGathered) && Raft.Members.All.Contains(from))
        {
            _gathered.Add((from, forwarded));
        }

        // Otherwise the sender learns of the leader by itself, or makes no progress, and sends again.
    }

    /// <summary>Decides whether commands go to the log in this turn, and lets those of the other members go.</summary>
    private void Gather(MemberEffects effects)
    {
        _gathers = false;
        if (!MayOrder)
        {
            return;
        }

        long waiting = _commands.WaitingCount;
        foreach (var (_, forwarded) in _gathered)
        {
            waiting += forwarded.Commands.Count;
        }

        if (!TakesCommands || _gathered.Count >= MaxGathered)
        {
            _group = new GroupCommit(Now); // They are refused, or too many to wait: nobody is held, and the callers are counted anew.
        }
        else
        {
            _gathers = _group.Holds(Now, Raft.LastIndex - Raft.CommitIndex, waiting);
        }

        if (_gathers)
        {
            return;
        }

        foreach (var (from, forwarded) in _gathered)
        {
            if (
                _admission.Admit(Raft, from, forwarded, _age.ReachedMs, _hasRoom ? null : LeadersDiskFull) is
                { } refused
            )
            {
                effects.Messages.Add((from, refused));
            }
        }

        _gathered.Clear();
    }

    /// <summary>Commands that gathered go to the log, if this member leads, or to the leader.</summary>
    private void SendCommands(MemberEffects effects)
    {
        var leader = Raft.Leader;
        if (leader.IsNone)
        {
            return;
        }

        if (_sentTo != (Raft.Term, leader))
        {
            _sentTo = (Raft.Term, leader);
            _commands.SendAgain();
            _age.LeaderChanged();
            Leaders++;
            HasNews = true; // The new leader waits to hear how old the cluster is.
        }

        if (leader == _self)
        {
            SubmitOwn();
            return;
        }

        _gathered.Clear();
        _commands.NumberWaiting(_time.UnixMs);
        while (_commands.TakeUnsent(Now) is { } forward)
        {
            effects.Messages.Add((leader, forward));
        }
    }

    private void SubmitOwn()
    {
        if (_gathers || !TakesCommands)
        {
            return;
        }

        _commands.NumberWaiting(_time.UnixMs);
        while (_commands.TakeUnsent(Now) is { } own)
        {
            if (_admission.Admit(Raft, _self, own, _age.ReachedMs, refusal: null) is { } refused)
            {
                _commands.Refused(refused);
                return;
            }
        }
    }

    private Instant NextTurn()
    {
        var canSend = !Leads && !Raft.Leader.IsNone && _commands.HasUnsent;
        var canSubmit = TakesCommands && _commands.WaitingCount + _gathered.Count > 0;
        if (canSend || (canSubmit && !_gathers) || _reads.CanAsk(Raft))
        {
            return Now;
        }

        var timer = Instant.Min(Raft.NextTimer, Instant.Min(_commands.NextTimer, _reads.NextTimer));
        return _gathers ? Instant.Min(timer, _group.Until) : timer;
    }
}
