using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Simulation;

/// <summary>Members that end: killed, without power, politely, or with their directory gone.</summary>
internal static class CrashFaults
{
    public static IReadOnlyList<FaultKind> Kinds { get; } =
    [
        new("leader killed", stage => Crash(stage, stage.Leader, power: false)),
        new("leader without power", stage => Crash(stage, stage.Leader, power: true)),
        new("member killed", stage => Crash(stage, stage.AnyServing, power: false)),
        new("member without power", stage => Crash(stage, stage.AnyServing, power: true)),
        new("all without power", AllWithoutPower),
        new("power lost before a flush", BeforeFlush),
        new("power lost within disk work", WithinDiskWork),
        new("crash after a snapshot came", AfterInstall),
        new("graceful stop", GracefulStop),
        new("directory emptied", DirectoryEmptied),
        new("old copy of a directory", OldCopy),
    ];

    private static Action? Crash(Stage stage, Host? host, bool power)
    {
        if (host is null)
        {
            return null;
        }

        stage.Strikes(host);
        End(host, power);
        host.StartAfter(stage.Span(2, 4000));
        stage.Happened();
        return Stage.Over;
    }

    /// <summary>Kills the member, or takes the power from its host.</summary>
    public static void End(Host host, bool power)
    {
        if (power)
        {
            host.LosePower();
        }
        else
        {
            host.Kill();
        }
    }

    private static Action AllWithoutPower(Stage stage)
    {
        foreach (var host in stage.World.Hosts)
        {
            host.LosePower();
            host.StartAfter(stage.Span(5, 1500));
        }

        stage.Happened();
        return Stage.Over;
    }

    /// <summary>A record is written, and the power goes before it is flushed.</summary>
    private static Action? BeforeFlush(Stage stage)
    {
        if (stage.LeaderRather is not { } host)
        {
            return null;
        }

        var watch = stage.World.Watch;
        Action<MemberProcess>? hook = null;
        hook = process =>
        {
            if (process.Host == host)
            {
                watch.OnFlushStarts -= hook;
                stage.World.Events.After(stage.Random.Between(TimeSpan.Zero, stage.World.Profile.Flush.Min), () =>
                    Strike(stage, process, power: true)
                );
            }
        };
        watch.OnFlushStarts += hook;
        return () => watch.OnFlushStarts -= hook;
    }

    /// <summary>
    /// Members to which a snapshot came end shortly after, when their log still tells another story than the snapshot.
    /// </summary>
    private static Action AfterInstall(Stage stage)
    {
        var watch = stage.World.Watch;
        void Hook(MemberProcess process) =>
            stage.World.Events.After(stage.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(100)), () =>
                Strike(stage, process, stage.Random.Chance(0.5))
            );

        watch.OnInstalled += Hook;
        return () => watch.OnInstalled -= Hook;
    }

    private static void Strike(Stage stage, MemberProcess process, bool power)
    {
        if (!process.HasEnded)
        {
            stage.Strikes(process.Host);
            End(process.Host, power);
            process.Host.StartAfter(stage.Span(2, 1500));
            stage.Happened();
        }
    }

    /// <summary>
    /// The power goes in the middle of some change of the disk: a new segment, a snapshot, a rename, a recovery.
    /// </summary>
    private static Action? WithinDiskWork(Stage stage)
    {
        if (stage.LeaderRather is not { } host || host.PowerFailsInDisk || host.DiskMayFail)
        {
            return null;
        }

        stage.Strikes(host);
        host.PowerFailsInDisk = true;
        host.OnPowerFailed = stage.Happened;
        host.Disk.FailAllAfter(stage.Random.Below(40));
        return () =>
        {
            if (host.PowerFailsInDisk)
            {
                host.PowerFailsInDisk = false;
                host.Disk.FailAllAfter(long.MaxValue);
            }
        };
    }

    private static Action? GracefulStop(Stage stage)
    {
        if (stage.LeaderRather is not { Serving: { } process } host)
        {
            return null;
        }

        stage.Strikes(host);
        process.HandOver();
        stage.World.Events.After(stage.Span(1, 300), () =>
        {
            if (!process.HasEnded && (host.DiskHangs || process.Finish()))
            {
                host.Kill();
                host.StartAfter(stage.Span(5, 2000));
                stage.Happened();
            }
        });
        return Stage.Over;
    }

    /// <summary>
    /// A voter's directory is replaced by an empty one: it must not take part until its own is back (PROMISES 9).
    /// </summary>
    private static Action? DirectoryEmptied(Stage stage)
    {
        var hosts = stage.World.Hosts;
        if (
            hosts.Count < 3
            || stage.World.MemberFaults.UnderWay > 0
            || stage.AnyServing is not { } host
            || hosts.Any(other => other.HasForeignDirectory || other.Serving is null)
        )
        {
            return null;
        }

        if (
            stage.World.Profile.FormsByName
            && !hosts.All(other => other == host || RemembersMore(other, host.Id, Incarnation.Unknown))
        )
        {
            return null;
        }

        stage.Strikes(host);
        host.Mount(oldCopy: null);
        host.StartAfter(stage.Span(5, 500));
        stage.Happened();
        return () => BringBack(stage, host);
    }

    private static void BringBack(Stage stage, Host host)
    {
        host.BringDirectoryBack();
        host.StartAfter(stage.Span(5, 500));
    }

    /// <summary>
    /// A member's directory is copied, while it runs or between two starts, and some time later the copy takes the
    /// place of the directory: where every other member can remember what came since, it must not take part (PROMISES
    /// 9).
    /// </summary>
    private static Action? OldCopy(Stage stage)
    {
        if (
            stage.World.Hosts.Count < 3
            || stage.World.MemberFaults.UnderWay > 0
            || stage.LeaderRather is not { HasForeignDirectory: false, Serving: { } process } host
        )
        {
            return null;
        }

        var newest = NewestIn(process);
        if (stage.Random.Chance(0.5))
        {
            host.Kill();
            host.StartAfter(stage.Span(5, 500));
        }

        var copyOf = host.Disk;
        var copy = host.Disk.Copy();
        stage.World.Events.After(stage.Span(500, 4000), () =>
        {
            if (
                !stage.World.Faults.AreOver
                && stage.World.MemberFaults.UnderWay == 0
                && copyOf == host.Disk
                && IsKnownAsOld(stage.World, host, newest)
            )
            {
                stage.Strikes(host);
                host.Mount(copy);
                host.StartAfter(stage.Span(5, 500));
                stage.Happened();
                stage.World.Events.After(stage.Span(500, 4000), () => PutBack(stage, host, copy));
            }
        });
        return Stage.Over;
    }

    /// <summary>
    /// How far a copy of the directory goes that is made now: one record may be under way, and one may seal it.
    /// </summary>
    public static Incarnation NewestIn(MemberProcess process) =>
        new(process.Member!.Boot, process.Member.FlushedRecord + 2);

    /// <summary>Whether everybody else has the own directory, and remembers what came after such a copy.</summary>
    public static bool IsKnownAsOld(World world, Host host, Incarnation newest) =>
        world.Hosts.All(other =>
            !other.HasForeignDirectory && (other == host || RemembersMore(other, host.Id, newest))
        );

    private static bool RemembersMore(Host host, MemberId member, Incarnation than) =>
        host.Serving?.Remembers(member) is { } last && (last.Boot, last.Record).CompareTo((than.Boot, than.Record)) > 0;

    private static void PutBack(Stage stage, Host host, MemoryDisk copy)
    {
        if (host.Disk == copy)
        {
            BringBack(stage, host);
        }
    }
}
