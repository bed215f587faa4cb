using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Simulation;

/// <summary>
/// Members that lose their disks for good or are taken out, and an operator who brings them back; and disks that lose a
/// byte, where nobody does.
/// </summary>
/// <remarks>They are planned apart from the other faults, so that seeds without them stay what they were.</remarks>
internal sealed class MembershipFaults(SimulationWorld world)
{
    public static IReadOnlyList<FaultKind> Kinds { get; } =
    [
        new("disk replaced", context => InjectIfNoMemberIsDown(context, ReplaceDisk)),
        new("replaced disk remounted", context => InjectIfNoMemberIsDown(context, ReplaceThenRemountOldDisk)),
        new("member removed and added", context => InjectIfNoMemberIsDown(context, RemoveAndReAdd)),
        new("bit rot while running", context => InjectIfNoMemberIsDown(context, InjectBitRot)),
        new("bit rot at rest", context => InjectIfNoMemberIsDown(context, InjectBitRotWhileStopped)),
    ];

    private static readonly TimeSpan ChangePollInterval = TimeSpan.FromMilliseconds(150);

    private readonly SeededRandom _random = world.CreateNamedRandom("member faults");

    /// <summary>How many members are not yet what they are to be.</summary>
    public int ActiveFaultCount { get; private set; }

    public void ScheduleFaults(Instant from, Instant until)
    {
        for (
            var time = from;
            time < until;
            time += _random.NextInRange(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(12))
        )
        {
            world.EventQueue.ScheduleAt(time, () =>
            {
                var kind = Kinds[_random.Next(Kinds.Count)];
                kind.Inject(new FaultContext(world, _random, kind));
            });
        }
    }

    private static Action? InjectIfNoMemberIsDown(FaultContext context, Action<FaultContext, SimulatedHost> inject)
    {
        // Whoever has lost a disk needs the others: a second one lost at once may be one too many.
        var hosts = context.World.Hosts;
        if (
            hosts.Count < 3
            || context.World.MembershipFaults.ActiveFaultCount > 0
            || hosts.Any(host =>
                host.HasSwappedDataDirectory || host.LosesPowerOnDiskError || host.ProcessWithStartedMember is null
            )
            || context.LeaderOrRandomHost is not { } host
        )
        {
            return null;
        }

        context.World.MembershipFaults.ActiveFaultCount++;
        context.SetTargetHost(host);
        inject(context, host);
        context.RecordFaultOccurred();
        return FaultContext.NoOpHealAction;
    }

    private static void ReplaceDisk(FaultContext context, SimulatedHost host)
    {
        host.KillProcessAndReplaceDisk();
        host.StartProcessAfter(context.PickDuration(5, 3000));
        RejoinAsVoter(context, host);
    }

    /// <summary>
    /// The cluster goes on with another directory, and then the old one is there again: it must take no part.
    /// </summary>
    private static void ReplaceThenRemountOldDisk(FaultContext context, SimulatedHost host)
    {
        var (oldDisk, directoryId) = (host.Disk, host.Process!.Identity.DirectoryId);
        host.KillProcessAndReplaceDisk();
        RequestChangeUntilDone(
            context,
            () =>
                FindLeader(context) is not { } leader ? null
                : leader.Configuration.FindByDirectoryId(directoryId) is null
                    ? (null, IsRemovedFromAllPeers(context, host, directoryId))
                : (new MembershipChange.ReplaceMember(host.MemberId.Value), false),
            () =>
            {
                host.KillProcessAndSwapDirectory(oldDisk);
                host.StartProcess();
                context.World.EventQueue.ScheduleAfter(context.PickDuration(100, 3000), () =>
                {
                    host.KillProcessAndReplaceDisk();
                    host.StartProcess();
                    RejoinAsVoter(context, host);
                });
            }
        );
    }

    /// <summary>
    /// Whether the others let nobody in any more who comes with that directory: a moment after the change is in force.
    /// </summary>
    private static bool IsRemovedFromAllPeers(FaultContext context, SimulatedHost host, Guid directoryId) =>
        context.World.Hosts.All(other =>
            other == host
            || (other.Process is { } process && process.Identity.Configuration?.FindByDirectoryId(directoryId) is null)
        );

    private static void RemoveAndReAdd(FaultContext context, SimulatedHost host) =>
        RequestChangeUntilDone(
            context,
            () =>
                FindLeader(context) is not { } leader ? null
                : leader.Configuration[host.MemberId.Value] is null ? (null, true)
                : (new MembershipChange.RemoveMember(host.MemberId.Value), false),
            () => context.World.EventQueue.ScheduleAfter(context.PickDuration(5, 3000), () =>
                {
                    host.KillProcessAndReplaceDisk();
                    host.StartProcess();
                    RejoinAsVoter(context, host);
                })
        );

    private static void InjectBitRotWhileStopped(FaultContext context, SimulatedHost host)
    {
        host.KillProcess();
        InjectBitRot(context, host);
        host.StartProcessAfter(context.PickDuration(5, 500));
    }

    /// <summary>
    /// A disk gives back something else than was written, and nobody but the member is there to put that right.
    /// </summary>
    private static void InjectBitRot(FaultContext context, SimulatedHost host)
    {
        var (disk, (file, offset)) = (host.Disk, PickByteToCorrupt(context, host.Disk));
        disk.FlipBits(file, offset, (byte)context.Random.NextInRange(1, 255));
        host.IsDiskCorrupt = true;
        var corruptByte = disk.ReadAllBytes(file)[offset];
        context.World.Trace.WriteLine($"M{host.MemberId} has lost a byte of {file} at {offset}");
        RequestChangeUntilDone(
            context,
            () =>
                FindLeader(context) is { } leader && host.Process is { } process
                    ? (
                        null,
                        (
                            host.Disk != disk
                            || !disk.ListFiles().Contains(file)
                            || disk.ReadAllBytes(file)[offset] != corruptByte
                        ) && leader.Configuration.FindByDirectoryId(process.Identity.DirectoryId) is { IsVoter: true }
                    )
                    : null,
            () =>
            {
                host.IsDiskCorrupt = false;
                context.World.MembershipFaults.ActiveFaultCount--;
            }
        );
    }

    /// <summary>
    /// Any byte of the newest snapshot, of a segment's head, or of a record that can be told from a torn one: two
    /// others are behind it.
    /// </summary>
    private static (string File, long Offset) PickByteToCorrupt(FaultContext context, MemoryDisk disk)
    {
        var log = LogInspector.Read(disk).ToList();
        var records = log.OfType<ScannedRecord>().SkipLast(2).ToList();
        var snapshot = disk.ListFiles().LastOrDefault(name => name.EndsWith(".snap", StringComparison.Ordinal));
        if (snapshot is not null && context.Random.NextBool(0.3))
        {
            return (snapshot, context.Random.Next(disk.ReadAllBytes(snapshot).Length));
        }

        if (records.Count == 0 || context.Random.NextBool(0.1))
        {
            return (log[0].FileName, context.Random.Next(64));
        }

        var record = records[context.Random.Next(records.Count)];
        return (record.FileName, record.Offset + context.Random.Next(32 + record.Payload.Length));
    }

    /// <summary>Until the member votes with the directory that it has.</summary>
    private static void RejoinAsVoter(FaultContext context, SimulatedHost host)
    {
        var asLearner = context.Random.NextBool(0.3);
        RequestChangeUntilDone(
            context,
            () =>
                FindLeader(context) is not { } leader || host.Process is not { } process
                    ? null
                    : GetNextRejoinStep(leader, host, process, asLearner),
            () => context.World.MembershipFaults.ActiveFaultCount--
        );
    }

    private static (MembershipChange? Change, bool IsDone)? GetNextRejoinStep(
        Member leader,
        SimulatedHost host,
        MemberProcess process,
        bool asLearner
    ) =>
        leader.Configuration[host.MemberId.Value] switch
        {
            null => (new MembershipChange.AddMember(process.CreateOutgoingHandshake(MemberId.None), asLearner), false),
            { IsWaitingToJoin: true } => null,
            { } entry when entry.DirectoryId != process.Identity.DirectoryId => (
                new MembershipChange.ReplaceMember(host.MemberId.Value),
                false
            ),
            { ShouldBeVoter: false } => (new MembershipChange.PromoteLearner(host.MemberId.Value), false),
            { } entry => (null, entry.IsVoter),
        };

    private static Member? FindLeader(FaultContext context) => context.LeaderHost?.ProcessWithStartedMember?.Member;

    /// <summary>
    /// An operator asks the leader for a change, and again until it has come about, whatever happens meanwhile.
    /// </summary>
    /// <param name="getNextStep">
    /// What to ask for, and whether it is done; null when nobody can say, or all there is to do is to wait.
    /// </param>
    private static void RequestChangeUntilDone(
        FaultContext context,
        Func<(MembershipChange? Change, bool IsDone)?> getNextStep,
        Action onDone
    ) => context.World.EventQueue.ScheduleAfter(context.Random.NextInRange(TimeSpan.Zero, 2 * ChangePollInterval), () =>
        {
            var step = getNextStep();
            if (step is { IsDone: true })
            {
                onDone();
                return;
            }

            if (step is { Change: { } change })
            {
                context.LeaderHost!.ProcessWithStartedMember!.SubmitRequest(
                    new MembershipChangeInput(new TraceLoggingCallback(context.World, change), change, Principal.System)
                );
            }

            RequestChangeUntilDone(context, getNextStep, onDone);
        });

    private sealed class TraceLoggingCallback(SimulationWorld world, MembershipChange change) : ICommandCallback
    {
        public void OnCompleted(in CommandResult result, ulong position) =>
            world.Trace.WriteLine($"OPERATOR {change} is in force");

        public void OnFailed(in Failure failure) => world.Trace.WriteLine($"OPERATOR {change}: {failure.Reason}");
    }
}
