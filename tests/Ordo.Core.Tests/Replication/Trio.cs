using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication.Tests;

/// <summary>What became of one command or read of a test.</summary>
internal sealed class Caller : ICommandCaller, IReadCaller
{
    public CommandResult? Result { get; private set; }

    public Failure? Failure { get; private set; }

    public ulong? PositionRead { get; private set; }

    public void Done(in CommandResult result) => Result = result;

    public void Failed(in Failure failure) => Failure = failure;

    public void Run(OrdoState state) => PositionRead = state.Position;
}

/// <summary>
/// Three members on disks in memory that exchange messages at once, for tests of single rules; whole histories under
/// faults belong to the simulator.
/// </summary>
internal sealed class Trio
{
    /// <summary>What the right wall clocks show at instant 0, in Unix milliseconds.</summary>
    public const long Today = 1_790_812_800_000;

    private static readonly MemberId[] Ids = [new(1), new(2), new(3)];

    private readonly Guid _cluster;
    private readonly IReadOnlyDictionary<MemberId, MemoryDisk> _disks;
    private readonly Dictionary<MemberId, (Member Member, MemberStorage Storage, SnapshotDuties Snapshots)> _running =
    [];
    private readonly long _snapshotEveryBytes;
    private readonly Dictionary<MemberId, List<MemberInput>> _inputs = Ids.ToDictionary(
        id => id,
        _ => new List<MemberInput>()
    );

    public Trio(long snapshotEveryBytes = 16 * 1024 * 1024)
        : this(Guid.NewGuid(), Ids.ToDictionary(id => id, _ => new MemoryDisk()), TimeSpan.Zero, snapshotEveryBytes) { }

    /// <summary>Members over directories of a cluster, whose clocks are all off.</summary>
    public Trio(
        Guid cluster,
        IReadOnlyDictionary<MemberId, MemoryDisk> disks,
        TimeSpan wrongBy,
        long snapshotEveryBytes = 16 * 1024 * 1024
    )
    {
        _cluster = cluster;
        Roster = Roster.Formed(cluster, Ids.ToDictionary(id => id, _ => Guid.NewGuid()));
        _disks = disks;
        _snapshotEveryBytes = snapshotEveryBytes;
        WrongBy = Ids.ToDictionary(id => id, _ => wrongBy);
        foreach (var id in Ids)
        {
            Start(id);
        }
    }

    public long Now { get; private set; } = 1_000_000;

    /// <summary>Members whose messages are lost, both ways.</summary>
    public HashSet<MemberId> CutOff { get; } = [];

    /// <summary>Members whose flushes do not end.</summary>
    public HashSet<MemberId> Stuck { get; } = [];

    /// <summary>Which messages stay on their way: they are kept in <see cref="Held"/>.</summary>
    public Predicate<PeerMessage> Holds { get; set; } = _ => false;

    /// <summary>The capacity with which a member starts next, where it is not the default.</summary>
    public Dictionary<MemberId, Quotas> Capacities { get; } = [];

    /// <summary>How many snapshots all members together have taken.</summary>
    public int SnapshotCount { get; private set; }

    public List<PeerMessage> Held { get; } = [];

    public Member this[MemberId id] => _running[id].Member;

    public MemberId Leader =>
        _running.Keys.FirstOrDefault(id => !CutOff.Contains(id) && _running[id].Member.Order.Role == RaftRole.Leader);

    public MemberId Follower =>
        _running.Keys.First(id => !CutOff.Contains(id) && _running[id].Member.Order.Role == RaftRole.Follower);

    public Roster Roster { get; }

    public void Start(MemberId id)
    {
        var storage = MemberStorage.Open(_disks[id], new LogIdentity(_cluster, id), new WalOptions(), random: 0);
        while (!storage.Prepare()) { }

        var options = new MemberOptions
        {
            Roster = Roster,
            Raft = new RaftOptions
            {
                Self = id,
                Voters = Ids,
                ElectionTimeoutMin = TimeSpan.FromMilliseconds(300),
                ElectionTimeoutMax = TimeSpan.FromMilliseconds(600),
                HeartbeatInterval = TimeSpan.FromMilliseconds(50),
            },
            SnapshotEveryBytes = _snapshotEveryBytes,
            KeepEntries = 10,
            Capacity = Capacities.GetValueOrDefault(id, Quotas.Default),
        };
        _running[id] = (
            new Member(options, storage.Recovered, (ulong)id.Value, Time(id)),
            storage,
            new SnapshotDuties(storage, storage.ReleaseUpTo, _inputs[id].Add)
        );
    }

    /// <summary>How far the wall clock of a member is off.</summary>
    public Dictionary<MemberId, TimeSpan> WrongBy { get; }

    private TurnTime Time(MemberId id) =>
        new(new Instant(Now), Today + (Now / 1000) + (long)WrongBy.GetValueOrDefault(id).TotalMilliseconds);

    public void Kill(MemberId id)
    {
        _running.Remove(id);
        _inputs[id].Clear();
        _disks[id].Crash(new SeededRandom(1));
    }

    public Caller Submit(
        MemberId id,
        Command command,
        SessionPlace? session = null,
        int deadlineMs = 5000,
        Principal? principal = null
    )
    {
        var caller = new Caller();
        _inputs[id]
            .Add(
                new SubmitInput(
                    caller,
                    command,
                    session,
                    new Instant(Now) + TimeSpan.FromMilliseconds(deadlineMs),
                    principal ?? Principal.System
                )
            );
        return caller;
    }

    public Caller Read(MemberId id, bool local, int deadlineMs = 5000)
    {
        var caller = new Caller();
        _inputs[id].Add(new ReadInput(caller, local, new Instant(Now) + TimeSpan.FromMilliseconds(deadlineMs)));
        return caller;
    }

    public void Post(MemberId id, MemberInput input) => _inputs[id].Add(input);

    public void RunUntil(Func<bool> condition, int limitMs = 20_000)
    {
        for (var end = Now + (limitMs * 1000L); Now < end; Now += 1000)
        {
            foreach (var id in Ids)
            {
                Turn(id);
            }

            if (condition())
            {
                return;
            }
        }

        Assert.Fail($"It did not happen within {limitMs} simulated milliseconds.");
    }

    public void RunFor(int milliseconds)
    {
        var end = Now + (milliseconds * 1000L);
        RunUntil(() => Now >= end, milliseconds + 1000);
    }

    private void Turn(MemberId id)
    {
        if (!_running.TryGetValue(id, out var running))
        {
            return;
        }

        var inputs = _inputs[id].ToArray();
        _inputs[id].Clear();
        var effects = running.Member.Turn(Time(id), inputs);
        running.Member.EndTurn();
        SnapshotCount += effects.SaveSnapshot is null ? 0 : 1;
        Write(id, running.Storage, effects);
        foreach (var job in running.Snapshots.ReadsOf(effects).Concat(running.Snapshots.JobsOf(effects)))
        {
            job();
        }

        foreach (var (to, message) in effects.Messages)
        {
            if (Holds(message))
            {
                Held.Add(message);
            }
            else if (!CutOff.Contains(id) && !CutOff.Contains(to) && _running.ContainsKey(to))
            {
                var writer = new ByteWriter();
                MessageCodec.Write(writer, message);
                _inputs[to].Add(new PeerInput(id, MessageCodec.TryRead(writer.ToArray())!));
            }
        }

        effects.Results.ForEach(answer => answer.Caller.Done(answer.Result));
        effects.CommandFailures.ForEach(answer => answer.Caller.Failed(answer.Failure));
        effects.Reads.ForEach(caller => caller.Run(running.Member.State));
        effects.ReadFailures.ForEach(answer => answer.Caller.Failed(answer.Failure));
    }

    private void Write(MemberId id, MemberStorage storage, MemberEffects effects)
    {
        if (effects.Persist is { } record && !Stuck.Contains(id))
        {
            Assert.True(storage.TryWrite(record));
            storage.Flush();
            _inputs[id].Add(new PersistedInput(record.Batch.Mark, storage.FlushedRecord, storage.HasRoom));
        }
    }
}
