using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Simulation;

/// <summary>Faults that kill or stop a member, cut its power, or swap its data directory.</summary>
internal static class CrashFaults
{
    public static IReadOnlyList<FaultKind> Kinds { get; } =
    [
        new("leader killed", context => InjectCrashAndRestart(context, context.LeaderHost, losePower: false)),
        new("leader power loss", context => InjectCrashAndRestart(context, context.LeaderHost, losePower: true)),
        new("member killed", context => InjectCrashAndRestart(context, context.RandomRunningHost, losePower: false)),
        new("member power loss", context => InjectCrashAndRestart(context, context.RandomRunningHost, losePower: true)),
        new("cluster power loss", LosePowerOnAllHosts),
        new("power loss before a flush", LosePowerBeforeFlush),
        new("power loss during disk I/O", LosePowerDuringDiskOperation),
        new("crash after snapshot install", CrashAfterSnapshotInstall),
        new("crash during snapshot transfer", CrashDuringSnapshotTransfer),
        new("graceful stop", StopGracefullyAndRestart),
        new("directory emptied", MountEmptyDirectory),
        new("directory rolled back", RollBackDirectory),
    ];

    private static Action? InjectCrashAndRestart(FaultContext context, SimulatedHost? host, bool losePower)
    {
        if (host is null)
        {
            return null;
        }

        context.SetTargetHost(host);
        CrashHost(host, losePower);
        host.StartProcessAfter(context.PickDuration(2, 4000));
        context.RecordFaultOccurred();
        return FaultContext.NoOpHealAction;
    }

    public static void CrashHost(SimulatedHost host, bool losePower)
    {
        if (losePower)
        {
            host.LosePower();
        }
        else
        {
            host.KillProcess();
        }
    }

    private static Action LosePowerOnAllHosts(FaultContext context)
    {
        foreach (var host in context.World.Hosts)
        {
            host.LosePower();
            host.StartProcessAfter(context.PickDuration(5, 1500));
        }

        context.RecordFaultOccurred();
        return FaultContext.NoOpHealAction;
    }

    /// <summary>Cuts the power after a member writes a log record and before the member flushes it.</summary>
    private static Action? LosePowerBeforeFlush(FaultContext context)
    {
        if (context.LeaderOrRandomHost is not { } host)
        {
            return null;
        }

        var observer = context.World.Observer;
        Action<MemberProcess>? handler = null;
        handler = process =>
        {
            if (process.Host == host)
            {
                observer.FlushStarting -= handler;
                context.World.EventQueue.ScheduleAfter(
                    context.Random.NextInRange(TimeSpan.Zero, context.World.Profile.FlushLatencyRange.Min),
                    () => CrashAndRestart(context, process, losePower: true)
                );
            }
        };
        observer.FlushStarting += handler;
        return () => observer.FlushStarting -= handler;
    }

    /// <summary>
    /// Crashes members shortly after they install a snapshot, while their logs may still conflict with the snapshot.
    /// </summary>
    private static Action CrashAfterSnapshotInstall(FaultContext context)
    {
        var observer = context.World.Observer;
        void OnSnapshotInstalled(MemberProcess process) =>
            context.World.EventQueue.ScheduleAfter(
                context.Random.NextInRange(TimeSpan.Zero, TimeSpan.FromMilliseconds(100)),
                () => CrashAndRestart(context, process, context.Random.NextBool(0.5))
            );

        observer.SnapshotInstalled += OnSnapshotInstalled;
        return () => observer.SnapshotInstalled -= OnSnapshotInstalled;
    }

    private static Action CrashDuringSnapshotTransfer(FaultContext context)
    {
        var observer = context.World.Observer;
        observer.SnapshotReplyStored += OnReplyStored;
        return () => observer.SnapshotReplyStored -= OnReplyStored;

        void OnReplyStored(MemberProcess process)
        {
            if (context.Random.NextBool(0.3))
            {
                context.World.EventQueue.ScheduleAfter(TimeSpan.Zero, () =>
                    CrashAndRestart(context, process, context.Random.NextBool(0.5))
                );
            }
        }
    }

    private static void CrashAndRestart(FaultContext context, MemberProcess process, bool losePower)
    {
        if (!process.HasEnded)
        {
            context.SetTargetHost(process.Host);
            CrashHost(process.Host, losePower);
            process.Host.StartProcessAfter(context.PickDuration(2, 1500));
            context.RecordFaultOccurred();
        }
    }

    /// <summary>
    /// Cuts the power during a disk operation, such as creating a segment, saving a snapshot or recovering.
    /// </summary>
    private static Action? LosePowerDuringDiskOperation(FaultContext context)
    {
        if (context.LeaderOrRandomHost is not { } host || host.LosesPowerOnDiskError || host.IsDiskErrorInjected)
        {
            return null;
        }

        context.SetTargetHost(host);
        host.LosesPowerOnDiskError = true;
        host.PowerFailureCallback = context.RecordFaultOccurred;
        host.Disk.InjectFailureUntilRestart(context.Random.Next(40));
        return () =>
        {
            if (host.LosesPowerOnDiskError)
            {
                host.LosesPowerOnDiskError = false;
                host.Disk.InjectFailureUntilRestart(long.MaxValue);
            }
        };
    }

    private static Action? StopGracefullyAndRestart(FaultContext context)
    {
        if (context.LeaderOrRandomHost is not { ProcessWithStartedMember: { } process } host)
        {
            return null;
        }

        context.SetTargetHost(host);
        process.BeginShutdown(onShutDown: () =>
        {
            host.StartProcessAfter(context.PickDuration(5, 2000));
            context.RecordFaultOccurred();
        });
        return FaultContext.NoOpHealAction;
    }

    /// <summary>
    /// Replaces a voter's data directory with an empty one. The member must not take part in the cluster until it gets
    /// the original directory back.
    /// </summary>
    private static Action? MountEmptyDirectory(FaultContext context)
    {
        var hosts = context.World.Hosts;
        if (
            hosts.Count < 3
            || context.World.MembershipFaults.ActiveFaultCount > 0
            || context.RandomRunningHost is not { } host
            || hosts.Any(other => other.HasSwappedDataDirectory || other.ProcessWithStartedMember is null)
        )
        {
            return null;
        }

        context.SetTargetHost(host);
        host.KillProcessAndSwapDirectory(rolledBackCopy: null);
        host.StartProcessAfter(context.PickDuration(5, 500));
        context.RecordFaultOccurred();
        return () => RestoreOriginalDirectoryAndRestart(context, host);
    }

    private static void RestoreOriginalDirectoryAndRestart(FaultContext context, SimulatedHost host)
    {
        host.KillProcessAndRestoreDirectory();
        host.StartProcessAfter(context.PickDuration(5, 500));
    }

    /// <summary>
    /// Copies a member's data directory, and later replaces the directory with the outdated copy. The swap happens only
    /// if every peer has heard of a log record that the copy lacks. The peers must then detect the rollback and keep
    /// the member out of the cluster.
    /// </summary>
    private static Action? RollBackDirectory(FaultContext context)
    {
        if (
            context.World.Hosts.Count < 3
            || context.World.MembershipFaults.ActiveFaultCount > 0
            || context.LeaderOrRandomHost
                is not { HasSwappedDataDirectory: false, ProcessWithStartedMember: { } process } host
        )
        {
            return null;
        }

        var newest = GetDiskCopyRecordUpperBound(process);
        if (context.Random.NextBool(0.5))
        {
            host.KillProcess();
            host.StartProcessAfter(context.PickDuration(5, 500));
        }

        var originalDisk = host.Disk;
        var copy = host.Disk.Copy();
        context.World.EventQueue.ScheduleAfter(context.PickDuration(500, 4000), () =>
        {
            if (
                !context.World.FaultScheduler.HasFaultPhaseEnded
                && context.World.MembershipFaults.ActiveFaultCount == 0
                && originalDisk == host.Disk
                && IsRollbackDetectable(context.World, host, newest)
            )
            {
                context.SetTargetHost(host);
                host.KillProcessAndSwapDirectory(copy);
                host.StartProcessAfter(context.PickDuration(5, 500));
                context.RecordFaultOccurred();
                context.World.EventQueue.ScheduleAfter(context.PickDuration(500, 4000), () =>
                    UndoRollback(context, host, copy)
                );
            }
        });
        return FaultContext.NoOpHealAction;
    }

    /// <summary>
    /// Returns the highest log record number that a copy of the disk could contain now. Two records can follow the last
    /// flushed record: a write in progress, and a marker for the end of the log.
    /// </summary>
    public static IncarnationRecord GetDiskCopyRecordUpperBound(MemberProcess process) =>
        new(process.Member!.Incarnation, process.Member.FlushedRecordNumber + 2);

    /// <summary>
    /// Returns whether the peers would notice if the host started from an outdated copy of its data directory. This
    /// requires that all hosts currently use their own directories, and that every peer knows of a log record that the
    /// copy lacks.
    /// </summary>
    public static bool IsRollbackDetectable(SimulationWorld world, SimulatedHost host, IncarnationRecord newest) =>
        world.Hosts.All(other =>
            !other.HasSwappedDataDirectory && (other == host || PeerHasSeenNewerLogRecord(other, host.MemberId, newest))
        );

    private static bool PeerHasSeenNewerLogRecord(SimulatedHost host, MemberId member, IncarnationRecord record) =>
        host.ProcessWithStartedMember?.GetFlushedPeerIncarnationRecord(member) is { } last
        && (last.Incarnation, last.RecordNumber).CompareTo((record.Incarnation, record.RecordNumber)) > 0;

    private static void UndoRollback(FaultContext context, SimulatedHost host, MemoryDisk copy)
    {
        if (host.Disk == copy)
        {
            RestoreOriginalDirectoryAndRestart(context, host);
        }
    }
}
