using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// All checkers of a run, and the one order they measure by: each entry, when the first member delivers it, is applied
/// to a state of their own, and what comes of it is an <see cref="CommandExecution"/> that ids, exactly-once and reads are
/// judged by.
/// </summary>
internal sealed class InvariantCheckers
{
    /// <summary>A reload copies the state of all clients, so it is rare enough to keep a seed fast.</summary>
    private const double SnapshotReloadChance = 0.05;

    private readonly Func<OrdoState> _createState;
    private readonly OrdoState _referenceState;
    private readonly bool _usesLocalLog;
    private Action<CommandExecution>? _onApplied;

    /// <param name="usesLocalLog">
    /// Whether the members keep the log, so that each entry must be on a majority of their disks.
    /// </param>
    /// <param name="restored">What the cluster starts with, if it is restored from a backup.</param>
    public InvariantCheckers(IReadOnlyList<MemberId> members, bool usesLocalLog, RestoredClusterState? restored = null)
    {
        _createState = () => restored?.State.LoadState() ?? new OrdoState();
        _referenceState = _createState();
        StateConsistency = new StateConsistencyChecker(_referenceState.Position);
        _usesLocalLog = usesLocalLog;
        Durability = new DurabilityChecker();
        MembershipChangeChecker = new MembershipChangeChecker(
            restored?.Configuration.Membership ?? new Membership(members)
        );
        ClusterTimeChecker = new ClusterTimeChecker(members.Count, isRestored: restored is not null);
        TopicReadChecker = new TopicReadChecker(TopicOffsetChecker);
        ReplicaStateChecker = new ReplicaStateChecker(TopicOffsetChecker);
        StateConsistency.AddReferenceHash(_referenceState.Hash);
        if (restored is not null)
        {
            // The restored snapshot stands for the first entry of the log.
            StateMachineSafety.OnEntryApplied(
                members[0],
                new RaftEntry(new LogIndex(1), new Term(1), EntryKind.NoOp, default)
            );
        }
    }

    public ElectionSafetyChecker ElectionSafety { get; } = new();

    public LogMatchingChecker LogMatching { get; } = new();

    public StateMachineSafetyChecker StateMachineSafety { get; } = new();

    public DurabilityChecker Durability { get; }

    public MembershipChangeChecker MembershipChangeChecker { get; }

    public StateConsistencyChecker StateConsistency { get; }

    /// <summary>Null unless the run has generated commands.</summary>
    public SnapshotEquivalenceChecker? SnapshotEquivalence { get; private set; }

    public IdOrderChecker IdOrder { get; } = new();

    public ExactlyOnceChecker ExactlyOnce { get; } = new();

    public LinearizabilityChecker Linearizability { get; } = new();

    public ReadValueChecker ReadValueChecker { get; } = new();

    public TopicOffsetChecker TopicOffsetChecker { get; } = new();

    public TopicReadChecker TopicReadChecker { get; }

    public RetentionChecker Retention { get; } = new();

    public ReplicaStateChecker ReplicaStateChecker { get; }

    public RegisterNumberChecker RegisterNumberChecker { get; } = new();

    public FeatureLevelChecker FeatureLevelChecker { get; } = new();

    public ClusterTimeChecker ClusterTimeChecker { get; }

    public LivenessChecker Liveness { get; } = new();

    /// <summary>How many commands were executed.</summary>
    public ulong ReferenceStatePosition => _referenceState.Position;

    /// <summary>Adds the checkers for generated commands. Call it before the first entry is applied.</summary>
    public void EnableGeneratedCommandChecks(
        NumberUniquenessChecker numbers,
        SeededRandom random,
        Action<CommandExecution>? observer
    )
    {
        SnapshotEquivalence = new SnapshotEquivalenceChecker(_createState, random, SnapshotReloadChance);
        _onApplied = numbers.OnApplied + observer;
    }

    /// <summary>A member delivers an entry.</summary>
    public void OnEntryApplied(MemberId member, in RaftEntry entry, Instant now)
    {
        if (!StateMachineSafety.OnEntryApplied(member, entry))
        {
            return;
        }

        MembershipChangeChecker.OnCommitted(member, entry);
        if (_usesLocalLog)
        {
            Durability.OnCommitted(member, entry.Index, entry.Term, MembershipChangeChecker.PossibleMemberships);
        }

        if (entry.Kind == EntryKind.ConfigurationChange)
        {
            FeatureLevelChecker.OnLevelRaised(
                FeatureLevel.MembershipChanges,
                _referenceState.Position + 1,
                Membership.Read(entry.Command.Span).AllMembers
            );
            _referenceState.ApplyClusterConfiguration(entry.Command.Span);
            SnapshotEquivalence?.OnMembersChanged(entry.Command.Span);
            StateConsistency.AddReferenceHash(_referenceState.Hash);
        }

        if (entry.Kind == EntryKind.Command)
        {
            ApplyCommand(entry, now);
        }
    }

    /// <summary>A reader of a topic was told that the history is gone.</summary>
    public void CheckOffsetOutOfRange(string topic, TopicCursor from, TopicPage page) =>
        RetentionChecker.CheckOffsetOutOfRange(from, page, _referenceState.Topics.Find(topic));

    private void ApplyCommand(in RaftEntry entry, Instant now)
    {
        var applied = _referenceState.Apply(entry.Command.Span);
        if (applied.Outcome != ApplyOutcome.Applied)
        {
            return;
        }

        StateConsistency.AddReferenceHash(_referenceState.Hash);
        ClusterTimeChecker.OnApplied(now, _referenceState.TimeMs);
        CommandCodec.TryRead(entry.Command.Span, out var envelope);
        var execution = new CommandExecution(_referenceState.Position, envelope!, applied.Result);
        SnapshotEquivalence?.OnApplied(entry.Command.Span, execution, _referenceState.Hash);
        _onApplied?.Invoke(execution);
        if (CommandGenerator.IsGenerated(execution.Envelope.Command))
        {
            ExactlyOnce.CheckCommandNumberIsConsecutive(execution); // The checkers below model only what the other clients do.
            return;
        }

        IdOrder.OnApplied(execution);
        ExactlyOnce.OnApplied(execution);
        RegisterNumberChecker.OnApplied(execution);
        FeatureLevelChecker.OnApplied(execution, MembershipChangeChecker.CommittedMembership.AllMembers);
        TopicOffsetChecker.OnApplied(execution);
        if (GetTopicName(execution.Envelope.Command) is { } name && _referenceState.Topics.Find(name) is { } topic)
        {
            Retention.OnApplied(execution, topic);
        }

        RecordSequenceValue(execution);
    }

    private static string? GetTopicName(Command command) =>
        command switch
        {
            PublishCommand publish => publish.Topic,
            SetTopicCommand set => set.Topic,
            SealCheckpointCommand seal => seal.Topic,
            _ => null,
        };

    private void RecordSequenceValue(CommandExecution execution)
    {
        var name = execution.Envelope.Command switch
        {
            NextIdsCommand next => next.Name,
            CreateSequenceCommand create => create.Name,
            RemoveSequenceCommand remove => remove.Name,
            _ => null,
        };
        if (name is not null)
        {
            ReadValueChecker.OnValueChanged(
                name,
                execution.Position,
                _referenceState.Sequences.TryGet(name, out var info) ? info.LastId : null
            );
        }
    }
}
