using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Holds the checkers of a run and their own copy of the state machine, called the reference state. The reference state
/// applies each entry as soon as any member does, but applies the commands of a batch one by one. Each command yields a
/// <see cref="CommandExecution"/>, with which the checkers compare responses and reads.
/// </summary>
internal sealed class InvariantCheckers
{
    /// <summary>
    /// The probability that the snapshot checker reloads its state from a snapshot after a generated command. A reload
    /// copies the whole state, so a low probability keeps the simulation fast.
    /// </summary>
    private const double SnapshotReloadChance = 0.05;

    private readonly Func<OrdoState> _createInitialState;
    private readonly OrdoState _referenceState;
    private readonly UnrecordedChangeChecker _unrecordedChangeChecker = new();

    /// <summary>Applies each batch as a whole, as the members do, and therefore has the same hashes.</summary>
    private readonly OrdoState _batchedState;
    private readonly SimulationCounters _counters;
    private readonly List<StateEvent> _referenceEvents = [];
    private readonly DocumentKeyChecker _documentKeyChecker;
    private readonly bool _membersStoreLogOnDisk;
    private Action<CommandExecution>? _onCommandApplied;

    /// <param name="usesLocalLog">
    /// Whether the members keep the log, so that each entry must be on a majority of their disks.
    /// </param>
    /// <param name="restored">
    /// The initial configuration and state of a restored cluster, or null for a new cluster.
    /// </param>
    public InvariantCheckers(
        IReadOnlyList<MemberId> members,
        ModuleSet modules,
        int initialFeatureLevel,
        SimulationCounters counters,
        bool usesLocalLog,
        RestoredClusterInitialState? restored = null
    )
    {
        _createInitialState = () => restored?.Backup.LoadState() ?? new OrdoState(modules, initialFeatureLevel);
        var probed = _unrecordedChangeChecker.AddProbe(modules);
        _referenceState = restored?.Backup.LoadState(probed) ?? new OrdoState(probed, initialFeatureLevel);
        _batchedState = _createInitialState();
        _counters = counters;
        StateConsistencyChecker = new StateConsistencyChecker(_referenceState.Position);
        _membersStoreLogOnDisk = usesLocalLog;
        DurabilityChecker = new DurabilityChecker();
        RecoveryChecker = new RecoveryChecker(counters);
        _documentKeyChecker = new DocumentKeyChecker(counters);
        MembershipChangeChecker = new MembershipChangeChecker(
            restored?.Configuration.Membership ?? new Membership(members)
        );
        ClusterTimeChecker = new ClusterTimeChecker(members.Count, isRestored: restored is not null);
        TopicReadChecker = new TopicReadChecker(TopicOffsetChecker);
        ConsumerChecker = new ConsumerChecker(TopicOffsetChecker, counters);
        StateConsistencyChecker.AddReferenceHash(_batchedState.Hash);
        if (restored is not null)
        {
            // A restored cluster starts from a snapshot that takes the place of the first log entry. No member applies
            // that entry, so record it here.
            StateMachineSafetyChecker.OnEntryApplied(
                members[0],
                new RaftEntry(new LogIndex(1), new Term(1), EntryKind.NoOp, default)
            );
        }
    }

    public ElectionSafetyChecker ElectionSafetyChecker { get; } = new();

    public LogMatchingChecker LogMatchingChecker { get; } = new();

    public StateMachineSafetyChecker StateMachineSafetyChecker { get; } = new();

    public DurabilityChecker DurabilityChecker { get; }

    public MembershipChangeChecker MembershipChangeChecker { get; }

    public StateConsistencyChecker StateConsistencyChecker { get; }

    /// <summary>
    /// The checker that verifies that snapshots contain the whole state, or null if the run does not use randomly
    /// generated commands.
    /// </summary>
    public SnapshotEquivalenceChecker? SnapshotEquivalenceChecker { get; private set; }

    public IdOrderChecker IdOrderChecker { get; } = new();

    public ExactlyOnceChecker ExactlyOnceChecker { get; } = new();

    public CallerResultChecker CallerResultChecker { get; } = new();

    public LinearizabilityChecker LinearizabilityChecker { get; } = new();

    public ReadValueChecker ReadValueChecker { get; } = new();

    public TopicOffsetChecker TopicOffsetChecker { get; } = new();

    public TopicReadChecker TopicReadChecker { get; }

    public ConsumerChecker ConsumerChecker { get; }

    public RetentionChecker RetentionChecker { get; } = new();

    public RegisterNumberChecker RegisterNumberChecker { get; } = new();

    public RecoveryChecker RecoveryChecker { get; }

    public FeatureLevelChecker FeatureLevelChecker { get; } = new();

    public ClusterTimeChecker ClusterTimeChecker { get; }

    public LivenessChecker LivenessChecker { get; } = new();

    /// <summary>The checkers for leases, locks and the tree, or null if the run has no lock clients.</summary>
    public LockCheckers? LockCheckers { get; init; }

    /// <summary>How many commands were executed.</summary>
    public ulong ReferenceStatePosition => _referenceState.Position;

    /// <summary>Creates the checker for the events of one process.</summary>
    public EventOrderChecker CreateEventOrderChecker(MemberId member) => new(member, _referenceEvents);

    /// <summary>
    /// Adds the checkers for the random commands of <see cref="CommandGenerator"/>. Call this method before any member
    /// applies an entry.
    /// </summary>
    public void EnableGeneratedCommandChecks(
        NumberUniquenessChecker numbers,
        SeededRandom random,
        Action<CommandExecution>? observer
    )
    {
        SnapshotEquivalenceChecker = new SnapshotEquivalenceChecker(_createInitialState, random, SnapshotReloadChance);
        _onCommandApplied = numbers.OnCommandApplied + observer;
    }

    /// <summary>Checks an entry that a member has applied.</summary>
    public void OnEntryApplied(MemberId member, in RaftEntry entry, Instant now)
    {
        if (!StateMachineSafetyChecker.OnEntryApplied(member, entry))
        {
            return;
        }

        MembershipChangeChecker.OnCommitted(member, entry);
        if (_membersStoreLogOnDisk)
        {
            DurabilityChecker.OnCommitted(
                member,
                entry.Index,
                entry.Term,
                MembershipChangeChecker.PossiblyActiveMemberships
            );
        }

        if (entry.Kind == EntryKind.ConfigurationChange)
        {
            ClusterConfigurationCodec.ApplyLogEntry(_referenceState, entry.Command.Span, _referenceEvents);
            SnapshotEquivalenceChecker?.OnClusterConfigurationApplied(entry.Command.Span);
            ClusterConfigurationCodec.ApplyLogEntry(_batchedState, entry.Command.Span);
            StateConsistencyChecker.AddReferenceHash(_batchedState.Hash);
        }

        if (entry.Kind == EntryKind.Command)
        {
            ApplyCommandEntry(entry, now);
        }
    }

    /// <summary>Checks an offset-out-of-range response against the reference state.</summary>
    public void CheckOffsetOutOfRange(string topic, TopicCursor from, TopicPage page) =>
        RetentionChecker.CheckOffsetOutOfRange(from, page, _referenceState.Topics.Find(topic));

    private void ApplyCommandEntry(in RaftEntry entry, Instant now)
    {
        var applied = _batchedState.Apply(entry.Command.Span);
        if (applied.Outcome != ApplyOutcome.Applied)
        {
            return;
        }

        CommandCodec.TryRead(entry.Command.Span, out var envelope, CounterModule.Modules);
        StateConsistencyChecker.AddReferenceHash(_batchedState.Hash, envelope!.Command.RequestCount);
        ClusterTimeChecker.OnCommandApplied(now, _batchedState.ClusterTimeMs);
        if (envelope.Command is ChangeConfigurationCommand change && applied.Result.Status == CommandStatus.Ok)
        {
            MembershipChangeChecker.OnCommitted(
                envelope.Origin.Member,
                new RaftEntry(entry.Index, entry.Term, EntryKind.ConfigurationChange, change.Configuration)
            );
        }

        foreach (var (index, command) in envelope.Unbatch().Index())
        {
            ApplyCommandAndRunCheckers(command, index, applied.Result, now);
        }

        BatchEquivalenceChecker.CheckState(_referenceState, _batchedState);
        if (applied.Result.Payload is BatchResults batch)
        {
            _counters.BatchesApplied++;
            _counters.ResultsReplayedInBatches += batch.Results.Count(result => result.IsReplayed);
        }
    }

    private void CheckBudgetProposer(CommandEnvelope envelope)
    {
        // Generated commands change the budget through any member.
        var hasGeneratedCommands = _onCommandApplied is not null;
        var configuration = _referenceState.EncodedClusterConfiguration.Span;
        if (envelope.Command is SetBudgetsCommand && !hasGeneratedCommands && !configuration.IsEmpty)
        {
            BudgetChecker.CheckProposer(envelope.Origin, ClusterConfigurationCodec.ReadLogEntry(configuration));
        }
    }

    /// <summary>Encodes a command with the number that it would have if its member had sent no batches.</summary>
    private byte[] EncodeAsSeparateEntry(CommandEnvelope envelope)
    {
        var (origin, clusterTimeMs, session, command, wallClockMs, principal) = envelope;
        var last = _referenceState.GetLastAppliedCommandId(origin.Member);
        origin = origin with { CommandNumber = last.Incarnation == origin.Incarnation ? last.Number + 1 : 1 };
        var writer = new ByteWriter();
        CommandCodec.Encode(writer, origin, clusterTimeMs, session, command, wallClockMs, principal);
        return writer.ToArray();
    }

    private void ApplyCommandAndRunCheckers(
        CommandEnvelope envelope,
        int indexInEntry,
        in CommandResult entryResult,
        Instant now
    )
    {
        var firstEventIndex = _referenceEvents.Count;
        var quotas = _referenceState.Quotas;
        var (memoryBefore, diskBefore) = (quotas.Memory.UsedBytes, quotas.Disk.UsedBytes);
        var auditUsageBefore = quotas.GetUsage(QuotaResource.Audit);
        var auditBefore = AuditChecker.Observe(envelope.Command, _referenceState);
        _unrecordedChangeChecker.OnCommandApplying(envelope.Command, _referenceState);
        var bytes = EncodeAsSeparateEntry(envelope);
        var result = _referenceState.Apply(bytes, _referenceEvents).Result;
        var execution = new CommandExecution(_referenceState.Position, envelope, result)
        {
            IndexInEntry = indexInEntry,
        };
        BatchEquivalenceChecker.CheckResult(execution, entryResult);
        LockCheckers?.OnCommandApplied(execution, _referenceEvents[firstEventIndex..], _referenceState, now);
        SnapshotEquivalenceChecker?.OnCommandApplied(bytes, execution, _referenceState.Hash);
        var auditAfter = AuditChecker.Observe(envelope.Command, _referenceState);
        AuditChecker.OnCommandApplied(execution, auditBefore, auditAfter);
        _unrecordedChangeChecker.OnCommandApplied(execution, auditAfter.RecordCount - auditBefore.RecordCount);
        var auditUsage = quotas.GetUsage(QuotaResource.Audit);
        memoryBefore += auditUsage.MemoryBytes - auditUsageBefore.MemoryBytes;
        diskBefore += auditUsage.DiskBytes - auditUsageBefore.DiskBytes;
        BudgetChecker.OnCommandApplied(execution, memoryBefore, quotas.Memory.UsedBytes, quotas.Memory.Bytes);
        BudgetChecker.OnCommandApplied(execution, diskBefore, quotas.Disk.UsedBytes, quotas.Disk.Bytes);
        CheckBudgetProposer(envelope);
        ExactlyOnceChecker.CheckCommandNumberIsConsecutive(execution);
        CheckResult(execution);
        foreach (var request in execution.SplitGroup())
        {
            CheckResult(request);
        }
    }

    private void CheckResult(CommandExecution execution)
    {
        _documentKeyChecker.OnCommandApplied(
            execution,
            _referenceState.ClusterTimeMs,
            _referenceState.ClusterFeatureLevel
        );
        _onCommandApplied?.Invoke(execution);
        if (CommandGenerator.TargetsGeneratedName(execution.Envelope.Command))
        {
            // This command was generated at random. Skip the checkers below, because they cannot predict the results of
            // random commands.
            return;
        }

        IdOrderChecker.OnCommandApplied(execution);
        ExactlyOnceChecker.OnCommandApplied(execution);
        CallerResultChecker.OnCommandApplied(execution);
        RegisterNumberChecker.OnCommandApplied(execution);
        RecoveryChecker.OnCommandApplied(execution);
        FeatureLevelChecker.OnCommandApplied(execution, MembershipChangeChecker.CommittedMembership.AllMembers);
        TopicOffsetChecker.OnCommandApplied(execution);
        ConsumerChecker.OnCommandApplied(execution, _referenceState);
        if (GetTopicName(execution.Envelope.Command) is { } name && _referenceState.Topics.Find(name) is { } topic)
        {
            RetentionChecker.OnCommandApplied(execution, topic);
        }

        RecordSequenceLastId(execution);
    }

    private static string? GetTopicName(Command command) =>
        command switch
        {
            PublishCommand publish => publish.TopicName,
            CreateTopicCommand set => set.TopicName,
            UpdateRetentionCommand update => update.TopicName,
            _ => null,
        };

    private void RecordSequenceLastId(CommandExecution execution)
    {
        var name = execution.Envelope.Command switch
        {
            NextIdsCommand next => next.Name,
            CreateSequenceCommand create => create.Name,
            DeleteSequenceCommand remove => remove.Name,
            _ => null,
        };
        if (name is not null)
        {
            ReadValueChecker.OnSequenceLastIdChanged(
                name,
                execution.Position,
                _referenceState.Sequences.TryGet(name, out var info) ? info.LastId : null
            );
        }
    }
}
