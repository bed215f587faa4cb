using Ordo.Replication;

namespace Ordo.Simulation;

/// <summary>Disks that are slow, full or broken.</summary>
internal static class DiskFaults
{
    public static IReadOnlyList<FaultKind> Kinds { get; } =
    [
        new("slow disk", InjectSlowDisk),
        new("hanging disk", InjectDiskHang),
        new("hanging disk of a new leader", HangDiskOfNextLeader),
        new("failing flush", context =>
            InjectIOError(context, host =>
                host.Disk.InjectFlushFailure(
                    context.Random.Next(6),
                    context.Random.NextBool(0.5) ? context.Random : null
                )
            )
        ),
        new("failing write", context =>
            InjectIOError(context, host =>
                host.Disk.InjectWriteFailure(context.Random.Next(6), context.Random.Next(600), alignment: 512)
            )
        ),
        new("full disk", InjectFullDisk),
        new("low disk space", InjectLowDiskSpace),
    ];

    private static Action? InjectSlowDisk(FaultContext context)
    {
        if (context.LeaderOrRandomHost is not { } host)
        {
            return null;
        }

        context.SetTargetHost(host);
        host.DiskLatencyFactor = context.Random.NextBool(0.5) ? 10 : 200;
        context.RecordFaultOccurred();
        return () => host.DiskLatencyFactor = 1;
    }

    /// <summary>Makes a disk stop responding, usually for longer than an election timeout.</summary>
    private static Action? InjectDiskHang(FaultContext context)
    {
        if (context.LeaderOrRandomHost is not { IsDiskHung: false } host)
        {
            return null;
        }

        context.SetTargetHost(host);
        host.IsDiskHung = true;
        context.RecordFaultOccurred();
        return () => host.IsDiskHung = false;
    }

    /// <summary>Hangs the next leader's disk before the first entry of its term is flushed.</summary>
    private static Action HangDiskOfNextLeader(FaultContext context)
    {
        var observer = context.World.Observer;
        SimulatedHost? target = null;
        void OnBecameLeader(MemberProcess process)
        {
            observer.BecameLeader -= OnBecameLeader;
            target = process.Host;
            target.IsDiskHung = true;
            context.SetTargetHost(target);
            context.RecordFaultOccurred();
        }

        observer.BecameLeader += OnBecameLeader;
        return () =>
        {
            observer.BecameLeader -= OnBecameLeader;
            if (target is not null)
            {
                target.IsDiskHung = false;
            }
        };
    }

    /// <summary>
    /// Makes a later write or flush fail. The member must stop instead of retrying, and is then restarted.
    /// </summary>
    private static Action? InjectIOError(FaultContext context, Action<SimulatedHost> inject)
    {
        if (context.LeaderOrRandomHost is not { LosesPowerOnDiskError: false, IsDiskErrorInjected: false } host)
        {
            return null;
        }

        context.SetTargetHost(host);
        host.IsDiskErrorInjected = true;
        host.DiskFailureCallback = context.RecordFaultOccurred;
        inject(host);
        return FaultContext.NoOpHealAction;
    }

    /// <summary>
    /// Reports measurements around the member's reserve, so that its space is low at some times and scarce at others.
    /// Writes still succeed, as they do on a real volume as long as the reserve lasts.
    /// </summary>
    private static Action? InjectLowDiskSpace(FaultContext context)
    {
        if (context.LeaderOrRandomHost is not { } host)
        {
            return null;
        }

        context.SetTargetHost(host);
        context.RecordFaultOccurred();
        var isHealed = false;
        Measure();
        return () => isHealed = true;

        void Measure()
        {
            var stateBytes = host.Process?.Member?.State.WorkingStateBytes ?? 0;
            var maxFreeBytes = 2 * (stateBytes + (4 * context.World.Profile.SnapshotIntervalBytes));
            long? freeBytes = isHealed ? null : context.Random.NextInRange(0, maxFreeBytes);
            host.Process?.PostInput(new HostStatusInput(new HostStatus(freeBytes, 0, 0)));
            if (!isHealed)
            {
                context.World.EventQueue.ScheduleAfter(TimeSpan.FromMilliseconds(250), Measure);
            }
        }
    }

    private static Action? InjectFullDisk(FaultContext context)
    {
        if (context.LeaderOrRandomHost is not { } host)
        {
            return null;
        }

        context.SetTargetHost(host);
        var used = host.Disk.CapacityBytes - host.Disk.FreeBytes;
        host.Disk.CapacityBytes =
            used + context.Random.Next(context.World.Profile.SegmentBytes * (context.Random.NextBool(0.3) ? 2 : 1) / 2);
        context.RecordFaultOccurred();
        var disk = host.Disk;
        return () => disk.CapacityBytes = long.MaxValue;
    }
}
