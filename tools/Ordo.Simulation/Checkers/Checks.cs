using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// All checkers of a run, and the one order they measure by: each entry, when the first member delivers it, is applied
/// to a state of their own, and what comes of it is an <see cref="Execution"/> that ids, exactly-once and reads are
/// judged by.
/// </summary>
internal sealed class Checks
{
    /// <summary>A reload copies the state of all clients, so it is rare enough to keep a seed fast.</summary>
    private const double ReloadChance = 0.05;

    private readonly Func<OrdoState> _createState;
    private readonly OrdoState _measure;
    private readonly bool _keepLog;
    private Action<Execution>? _onExecuted;

    /// <param name="keepLog">
    /// Whether the members keep the log, so that each entry must be on a majority of their disks.
    /// </param>
    /// <param name="restored">What the cluster starts with, if it is restored from a backup.</param>
    public Checks(IReadOnlyList<MemberId> members, bool keepLog, RestoredStart? restored = null)
    {
        _createState = () => restored?.State.Load() ?? new OrdoState();
        _measure = _createState();
        States = new EqualStates(_measure.Position);
        _keepLog = keepLog;
        Flushed = new FlushedOnMajority();
        Members = new OneMembership(restored?.Roster.Membership ?? new Membership(members));
        Age = new AgeKeepsPace(members.Count, isRestored: restored is not null);
        Pages = new SameMessages(Offsets);
        Replicas = new EqualReplicas(Offsets);
        States.Measure(_measure.Hash);
        if (restored is not null)
        {
            // The restored snapshot stands for the first entry of the log.
            Committed.Delivers(members[0], new Entry(new LogIndex(1), new Term(1), EntryKind.NoOp, default));
        }
    }

    public OneLeaderPerTerm Leaders { get; } = new();

    public LogMatching Matching { get; } = new();

    public CommittedNeverLost Committed { get; } = new();

    public FlushedOnMajority Flushed { get; }

    public OneMembership Members { get; }

    public EqualStates States { get; }

    /// <summary>Null unless the run has generated commands.</summary>
    public SnapshotDeterminesState? Snapshots { get; private set; }

    public IdsInOrder Ids { get; } = new();

    public ExactlyOnce Once { get; } = new();

    public RealTimeOrder RealTime { get; } = new();

    public ReadValues Reads { get; } = new();

    public OffsetsInOrder Offsets { get; } = new();

    public SameMessages Pages { get; }

    public HistoryKept History { get; } = new();

    public EqualReplicas Replicas { get; }

    public NumbersAccountedFor Numbers { get; } = new();

    public LevelKnown Level { get; } = new();

    public AgeKeepsPace Age { get; }

    public Liveness Liveness { get; } = new();

    /// <summary>How many commands were executed.</summary>
    public ulong Position => _measure.Position;

    /// <summary>Adds the checkers for generated commands. Call it before the first entry is applied.</summary>
    public void WatchGeneratedCommands(NumbersStayUnique numbers, SeededRandom random, Action<Execution>? observer)
    {
        Snapshots = new SnapshotDeterminesState(_createState, random, ReloadChance);
        _onExecuted = numbers.OnApplied + observer;
    }

    /// <summary>A member delivers an entry.</summary>
    public void Delivers(MemberId member, in Entry entry, Instant now)
    {
        if (!Committed.Delivers(member, entry))
        {
            return;
        }

        Members.Delivered(member, entry);
        if (_keepLog)
        {
            Flushed.Delivered(member, entry.Index, entry.Term, Members.Possible);
        }

        if (entry.Kind == EntryKind.Members)
        {
            Level.Raised(FeatureLevel.Members, _measure.Position + 1, Membership.Read(entry.Command.Span).All);
            _measure.ChangeMembers(entry.Command.Span);
            Snapshots?.OnMembersChanged(entry.Command.Span);
            States.Measure(_measure.Hash);
        }

        if (entry.Kind == EntryKind.Command)
        {
            Execute(entry, now);
        }
    }

    /// <summary>A reader of a topic was told that the history is gone.</summary>
    public void ToldGone(string topic, TopicPlace from, TopicPage page) =>
        HistoryKept.ToldGone(from, page, _measure.Topics.Find(topic));

    private void Execute(in Entry entry, Instant now)
    {
        var applied = _measure.Apply(entry.Command.Span);
        if (applied.Outcome != ApplyOutcome.Applied)
        {
            return;
        }

        States.Measure(_measure.Hash);
        Age.Executed(now, _measure.TimeMs);
        CommandCodec.TryRead(entry.Command.Span, out var envelope);
        var execution = new Execution(_measure.Position, envelope!, applied.Result);
        Snapshots?.OnApplied(entry.Command.Span, execution, _measure.Hash);
        _onExecuted?.Invoke(execution);
        if (CommandGenerator.Owns(execution.Envelope.Command))
        {
            Once.CheckOrigin(execution); // The checkers below model only what the other clients do.
            return;
        }

        Ids.Executed(execution);
        Once.Executed(execution);
        Numbers.Executed(execution);
        Level.Executed(execution, Members.Now.All);
        Offsets.Executed(execution);
        if (TopicOf(execution.Envelope.Command) is { } name && _measure.Topics.Find(name) is { } topic)
        {
            History.Executed(execution, topic);
        }

        NoteValue(execution);
    }

    private static string? TopicOf(Command command) =>
        command switch
        {
            PublishCommand publish => publish.Topic,
            SetTopicCommand set => set.Topic,
            SealCheckpointCommand seal => seal.Topic,
            _ => null,
        };

    private void NoteValue(Execution execution)
    {
        var name = execution.Envelope.Command switch
        {
            NextCommand next => next.Name,
            CreateSequenceCommand create => create.Name,
            RemoveSequenceCommand remove => remove.Name,
            _ => null,
        };
        if (name is not null)
        {
            Reads.Changed(name, execution.Position, _measure.Sequences.TryGet(name, out var info) ? info.Last : null);
        }
    }
}
