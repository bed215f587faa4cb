using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire;
using Ordo.Simulation;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication.Tests;

/// <summary>Records the outcome of one command or read.</summary>
internal sealed class ResultRecordingCallback : ICommandCallback, IStateReadCallback
{
    public CommandResult? Result { get; private set; }

    public Failure? Failure { get; private set; }

    public ulong? StatePositionAtRead { get; private set; }

    public void OnCompleted(in CommandResult result, ulong position) => Result = result;

    public void OnFailed(in Failure failure) => Failure = failure;

    public void OnReadReady(IStateView state) => StatePositionAtRead = state.Position;
}

/// <summary>Keeps the events that a member has delivered.</summary>
internal sealed class EventRecordingListener : IStateListener
{
    public List<StateEvent> Delivered { get; } = [];

    public void OnEvents(IReadOnlyList<StateEvent> events, IStateView state) => Delivered.AddRange(events);
}

/// <summary>
/// Runs three members with in-memory disks and no network delay, for tests of individual behaviors. Use the simulator
/// to test long runs with random faults.
/// </summary>
internal sealed class ThreeMemberCluster
{
    /// <summary>The correct wall-clock time when the simulation starts, in Unix milliseconds.</summary>
    public const long StartUnixMs = 1_790_812_800_000;

    public const int MaxInflightBytes = 256 * 1024;
    public const int MaxCachedLogBytes = 1024 * 1024;

    private static readonly MemberId[] MemberIds = [new(1), new(2), new(3)];

    /// <summary>Preallocating segments of the default size would take longer than most tests.</summary>
    private static readonly WalOptions SmallSegments = new()
    {
        SegmentBytes = 2 * 1024 * 1024,
        MaxPayloadBytes = 1536 * 1024,
    };

    private readonly Guid _clusterId;
    private readonly IReadOnlyDictionary<MemberId, MemoryDisk> _disks;
    private readonly Dictionary<
        MemberId,
        (Member Member, MemberStorage Storage, SnapshotJobFactory Snapshots)
    > _runningMembers = [];
    private readonly Dictionary<MemberId, (long DueAt, SnapshotReplyInput Input)> _snapshotRepliesInFlight = [];
    private readonly List<(MemberId Id, Action Run)> _writeJobs = [];
    private readonly long _snapshotIntervalBytes;
    private readonly Dictionary<MemberId, List<MemberInput>> _pendingInputsByMember = MemberIds.ToDictionary(
        id => id,
        _ => new List<MemberInput>()
    );

    public ThreeMemberCluster(long snapshotIntervalBytes = 16 * 1024 * 1024, int voterCount = 3)
        : this(
            Guid.NewGuid(),
            MemberIds.ToDictionary(id => id, _ => new MemoryDisk()),
            TimeSpan.Zero,
            snapshotIntervalBytes,
            voterCount
        ) { }

    /// <summary>Starts the members on the given disks, with the same skew on every wall clock.</summary>
    public ThreeMemberCluster(
        Guid clusterId,
        IReadOnlyDictionary<MemberId, MemoryDisk> disks,
        TimeSpan clockSkew,
        long snapshotIntervalBytes = 16 * 1024 * 1024,
        int voterCount = 3
    )
    {
        _clusterId = clusterId;
        Configuration = ClusterConfiguration.CreateInitial(
            clusterId,
            MemberIds.ToDictionary(id => id, _ => Guid.NewGuid()),
            voterCount
        );
        _disks = disks;
        _snapshotIntervalBytes = snapshotIntervalBytes;
        WallClockSkewByMember = MemberIds.ToDictionary(id => id, _ => clockSkew);
        foreach (var id in MemberIds)
        {
            StartMember(id);
        }
    }

    public long NowMicroseconds { get; private set; } = 1_000_000;

    /// <summary>The members whose incoming and outgoing messages are all dropped.</summary>
    public HashSet<MemberId> IsolatedMemberIds { get; } = [];

    /// <summary>Members whose flushes never complete.</summary>
    public HashSet<MemberId> MemberIdsWithStalledDisk { get; } = [];

    /// <summary>Members whose snapshot thread does not run.</summary>
    public HashSet<MemberId> MemberIdsWithStalledSnapshot { get; } = [];

    /// <summary>Selects the messages to add to <see cref="InterceptedMessages"/> instead of delivering them.</summary>
    public Predicate<PeerMessage> ShouldInterceptMessage { get; set; } = _ => false;

    /// <summary>
    /// Overrides the largest budget that a member can support. An entry takes effect at the member's next start, and
    /// members without an entry use the default.
    /// </summary>
    public Dictionary<MemberId, long> MaxBudgetByMember { get; } = [];

    /// <summary>Overrides the highest feature level of a member, from its next start.</summary>
    public Dictionary<MemberId, int> MaxFeatureLevelByMember { get; } = [];

    public Dictionary<MemberId, long> MaxDiskBudgetByMember { get; } = [];

    /// <summary>How many snapshots all members together have taken.</summary>
    public int TotalSnapshotsTaken { get; private set; }

    /// <summary>The members that have asked to reload their state.</summary>
    public HashSet<MemberId> ReloadingMemberIds { get; } = [];

    public Dictionary<MemberId, EventRecordingListener> EventsByMember { get; } =
        MemberIds.ToDictionary(id => id, _ => new EventRecordingListener());

    public List<PeerMessage> InterceptedMessages { get; } = [];

    /// <summary>How long a reply in a snapshot transfer takes to arrive, in milliseconds.</summary>
    public Func<SnapshotReply, long> GetSnapshotReplyDelay { get; set; } = _ => 0;

    /// <summary>The progress that the receivers of snapshots have reported.</summary>
    public List<SnapshotReplyStoredInput> StoredSnapshotReplies { get; } = [];

    public Member this[MemberId id] => _runningMembers[id].Member;

    public MemberId LeaderId =>
        _runningMembers.Keys.FirstOrDefault(id =>
            !IsolatedMemberIds.Contains(id) && _runningMembers[id].Member.Raft.Role == RaftRole.Leader
        );

    public MemberId FirstFollowerId =>
        _runningMembers.Keys.First(id =>
            !IsolatedMemberIds.Contains(id) && _runningMembers[id].Member.Raft.Role == RaftRole.Follower
        );

    /// <summary>The initial configuration that a member gets when it starts.</summary>
    public ClusterConfiguration Configuration { get; set; }

    public void StartMember(MemberId id)
    {
        var storage = MemberStorage.Open(
            _disks[id],
            new StorageIdentity(_clusterId, id),
            SmallSegments,
            SimpleHistoryStore.Open,
            random: 0,
            modules: CounterModule.Modules
        );
        while (!storage.PreallocateSpareSegment()) { }

        var options = new MemberOptions
        {
            InitialConfiguration = Configuration,
            RaftOptions = new RaftOptions
            {
                Self = id,
                Voters = Configuration.Voters,
                ElectionTimeoutMin = TimeSpan.FromMilliseconds(300),
                ElectionTimeoutMax = TimeSpan.FromMilliseconds(600),
                HeartbeatInterval = TimeSpan.FromMilliseconds(50),
                MaxInflightBytes = MaxInflightBytes,
                MaxCachedLogBytes = MaxCachedLogBytes,
            },
            SnapshotIntervalBytes = _snapshotIntervalBytes,
            MaxFeatureLevel = MaxFeatureLevelByMember.GetValueOrDefault(id, OrdoModules.MaxFeatureLevel),
            MaxBudgetBytes = MaxBudgetByMember.GetValueOrDefault(id, MemoryBudget.DefaultBytes),
            MaxDiskBudgetBytes = MaxDiskBudgetByMember.GetValueOrDefault(id, DiskBudget.MaxBytes),
        };
        _runningMembers[id] = (
            new Member(options, storage.RecoveredState, (ulong)id.Value, GetStepTime(id)),
            storage,
            new SnapshotJobFactory(
                storage,
                index =>
                {
                    while (storage.ReleaseOldestSegment(index)) { }
                },
                _pendingInputsByMember[id].Add
            )
        );
    }

    /// <summary>The offset of each member's wall clock from the correct time.</summary>
    public Dictionary<MemberId, TimeSpan> WallClockSkewByMember { get; }

    private StepTime GetStepTime(MemberId id) =>
        new(
            new Instant(NowMicroseconds),
            StartUnixMs + (NowMicroseconds / 1000) + (long)WallClockSkewByMember.GetValueOrDefault(id).TotalMilliseconds
        );

    public void KillMemberWithPowerLoss(MemberId id)
    {
        _runningMembers.Remove(id);
        _pendingInputsByMember[id].Clear();
        _snapshotRepliesInFlight.Remove(id);
        _disks[id].SimulatePowerLoss(new SeededRandom(1));
    }

    public ResultRecordingCallback SubmitCommand(
        MemberId id,
        Command command,
        int deadlineMs = 5000,
        Principal? principal = null
    )
    {
        var callback = new ResultRecordingCallback();
        _pendingInputsByMember[id]
            .Add(
                new SubmitCommandInput(
                    callback,
                    command,
                    SessionRequestId: null,
                    new Instant(NowMicroseconds) + TimeSpan.FromMilliseconds(deadlineMs),
                    principal ?? Principal.System
                )
            );
        return callback;
    }

    /// <summary>Submits a command, and runs the cluster until the command has a result.</summary>
    public CommandResult Execute(MemberId id, Command command, Principal? principal = null)
    {
        var callback = SubmitCommand(id, command, principal: principal);
        RunUntil(() => callback.Result is not null);
        return callback.Result!.Value;
    }

    /// <summary>Submits a command, and runs the cluster until the command has a result or has failed.</summary>
    public ResultRecordingCallback TryExecute(MemberId id, Command command, Principal? principal = null) =>
        RunUntilCompleted(SubmitCommand(id, command, principal: principal));

    public ResultRecordingCallback SubmitMembershipChange(
        MemberId id,
        MembershipChange change,
        Principal? principal = null
    )
    {
        var callback = new ResultRecordingCallback();
        EnqueueInput(id, new MembershipChangeInput(callback, change, principal ?? Principal.System));
        return callback;
    }

    /// <summary>Submits a change to the leader, and returns its failure, or null if it has succeeded.</summary>
    public Failure? ChangeMembership(MembershipChange change, Principal? principal = null) =>
        RunUntilCompleted(SubmitMembershipChange(LeaderId, change, principal)).Failure;

    public ResultRecordingCallback SubmitRead(MemberId id, bool local, int deadlineMs = 5000)
    {
        var callback = new ResultRecordingCallback();
        _pendingInputsByMember[id]
            .Add(new ReadInput(callback, local, new Instant(NowMicroseconds) + TimeSpan.FromMilliseconds(deadlineMs)));
        return callback;
    }

    /// <summary>Flips a bit in each file of a member's snapshots that holds state.</summary>
    public void DamageSnapshots(MemberId id, int offset)
    {
        foreach (var path in _disks[id].ListFiles().Where(path => Path.GetExtension(path) == ".snap"))
        {
            _disks[id].FlipBits(path, offset, 1);
        }
    }

    /// <summary>Flips a bit in every byte of a member's stored history. A second call undoes that.</summary>
    public void DamageHistory(MemberId id)
    {
        foreach (var path in _runningMembers[id].Storage.Snapshots.Latest!.HistoryFiles.Select(file => file.Path))
        {
            for (var offset = _disks[id].ReadAllBytes(path).Length - 1; offset >= 0; offset--)
            {
                _disks[id].FlipBits(path, offset, 1);
            }
        }
    }

    public MemberStorage GetStorage(MemberId id) => _runningMembers[id].Storage;

    public MemoryDisk GetDisk(MemberId id) => _disks[id];

    public void EnqueueInput(MemberId id, MemberInput input) => _pendingInputsByMember[id].Add(input);

    public void RunUntil(Func<bool> condition, int timeoutMs = 20_000)
    {
        for (var end = NowMicroseconds + (timeoutMs * 1000L); NowMicroseconds < end; NowMicroseconds += 1000)
        {
            foreach (var id in MemberIds)
            {
                StepMember(id);
            }

            if (condition())
            {
                return;
            }
        }

        Assert.Fail($"The condition was not met within {timeoutMs} simulated milliseconds.");
    }

    public void RunFor(int milliseconds)
    {
        var end = NowMicroseconds + (milliseconds * 1000L);
        RunUntil(() => NowMicroseconds >= end, milliseconds + 1000);
    }

    /// <summary>Runs until no member retains its log for a peer that is isolated or down.</summary>
    public void RunUntilSilentPeersTimeOut() => RunFor((int)LogRetention.PeerTimeout.TotalMilliseconds + 1000);

    /// <summary>Advances the clock without running any member.</summary>
    public void PauseAllMembers(int milliseconds) => NowMicroseconds += milliseconds * 1000L;

    /// <summary>Steps one member as its event loop would while the clock stands still.</summary>
    public void RunWithStoppedClock(MemberId id)
    {
        while (StepMember(id) <= new Instant(NowMicroseconds) || _pendingInputsByMember[id].Count > 0) { }
    }

    private ResultRecordingCallback RunUntilCompleted(ResultRecordingCallback callback)
    {
        RunUntil(() => callback.Result is not null || callback.Failure is not null);
        return callback;
    }

    /// <summary>Returns when the member wants its next step.</summary>
    private Instant StepMember(MemberId id)
    {
        if (!_runningMembers.TryGetValue(id, out var running))
        {
            return Instant.DistantFuture;
        }

        if (_snapshotRepliesInFlight.TryGetValue(id, out var reply) && reply.DueAt <= NowMicroseconds)
        {
            _snapshotRepliesInFlight.Remove(id);
            EnqueueInput(id, reply.Input);
        }

        var inputs = _pendingInputsByMember[id].ToArray();
        StoredSnapshotReplies.AddRange(inputs.OfType<SnapshotReplyStoredInput>());
        _pendingInputsByMember[id].Clear();
        var effects = running.Member.Step(GetStepTime(id), inputs);
        running.Member.EndStep();
        TotalSnapshotsTaken += effects.SnapshotToSave is null ? 0 : 1;
        if (effects.ShouldReload)
        {
            ReloadingMemberIds.Add(id);
        }

        PersistRecord(id, running.Storage, effects);
        foreach (var job in running.Snapshots.GetReadJobs(effects))
        {
            job();
        }

        _writeJobs.AddRange(running.Snapshots.GetWriteJobs(effects).Select(job => (id, job)));
        if (!MemberIdsWithStalledSnapshot.Contains(id))
        {
            _writeJobs.FindAll(job => job.Id == id).ForEach(job => job.Run());
            _writeJobs.RemoveAll(job => job.Id == id);
        }

        foreach (var (to, message) in effects.MessagesToSend)
        {
            if (ShouldInterceptMessage(message))
            {
                InterceptedMessages.Add(message);
            }
            else if (CanReach(id, to))
            {
                var writer = new ByteWriter();
                PeerMessageCodec.Write(writer, message);
                _pendingInputsByMember[to].Add(new PeerMessageInput(id, PeerMessageCodec.TryRead(writer.ToArray())!));
            }
        }

        if (effects.SnapshotCallToSend is { } call)
        {
            SendSnapshotCall(id, call);
        }

        effects.InvokeCallbacks(running.Member.State, EventsByMember[id]);
        return effects.NextStepAt;
    }

    private bool CanReach(MemberId from, MemberId to) =>
        !IsolatedMemberIds.Contains(from) && !IsolatedMemberIds.Contains(to) && _runningMembers.ContainsKey(to);

    private void SendSnapshotCall(MemberId from, SnapshotCall call)
    {
        if (CanReach(from, call.To))
        {
            EnqueueInput(call.To, new SnapshotRequestInput(call.Request, Respond));
        }
        else
        {
            Respond(new SnapshotUnavailable());
        }

        void Respond(SnapshotReply reply)
        {
            var dueAt = NowMicroseconds + (1000 * GetSnapshotReplyDelay(reply));
            _snapshotRepliesInFlight[from] = (dueAt, new SnapshotReplyInput(call, reply));
        }
    }

    private void PersistRecord(MemberId id, MemberStorage storage, MemberEffects effects)
    {
        if (effects.RecordToPersist is { } record && !MemberIdsWithStalledDisk.Contains(id))
        {
            Assert.True(storage.TryWriteRecord(record));
            storage.FlushLog();
            _pendingInputsByMember[id]
                .Add(
                    new LogRecordPersistedInput(
                        record.PersistBatch.PersistId,
                        storage.FlushedRecordNumber,
                        storage.HasFreeSpace
                    )
                );
        }
    }
}
