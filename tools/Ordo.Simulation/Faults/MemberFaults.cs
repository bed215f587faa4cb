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
internal sealed class MemberFaults(World world)
{
    public static IReadOnlyList<FaultKind> Kinds { get; } =
    [
        new("disk replaced", stage => Begin(stage, DiskReplaced)),
        new("lost disk found again", stage => Begin(stage, DiskFound)),
        new("member removed and added", stage => Begin(stage, RemovedAndAdded)),
        new("bit rot while running", stage => Begin(stage, BitRot)),
        new("bit rot at rest", stage => Begin(stage, BitRotAtRest)),
    ];

    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(150);

    private readonly SeededRandom _random = world.RandomFor("member faults");

    /// <summary>How many members are not yet what they are to be.</summary>
    public int UnderWay { get; private set; }

    public void Schedule(Instant from, Instant until)
    {
        for (var at = from; at < until; at += _random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(12)))
        {
            world.Events.At(at, () =>
            {
                var kind = Kinds[_random.Below(Kinds.Count)];
                kind.Begin(new Stage(world, _random, kind));
            });
        }
    }

    private static Action? Begin(Stage stage, Action<Stage, Host> begin)
    {
        // Whoever has lost a disk needs the others: a second one lost at once may be one too many.
        var hosts = stage.World.Hosts;
        if (
            hosts.Count < 3
            || stage.World.MemberFaults.UnderWay > 0
            || hosts.Any(host => host.HasForeignDirectory || host.PowerFailsInDisk || host.Serving is null)
            || stage.LeaderRather is not { } host
        )
        {
            return null;
        }

        stage.World.MemberFaults.UnderWay++;
        stage.Strikes(host);
        begin(stage, host);
        stage.Happened();
        return Stage.Over;
    }

    private static void DiskReplaced(Stage stage, Host host)
    {
        host.LoseDisk();
        host.StartAfter(stage.Span(5, 3000));
        BringBack(stage, host);
    }

    /// <summary>
    /// The cluster goes on with another directory, and then the old one is there again: it must take no part.
    /// </summary>
    private static void DiskFound(Stage stage, Host host)
    {
        var (old, mark) = (host.Disk, host.Process!.Formation.Identity.Mark);
        host.LoseDisk();
        Ask(
            stage,
            () =>
                Leading(stage) is not { } leader ? null
                : leader.Roster.Of(mark) is null ? (null, IsForgotten(stage, host, mark))
                : (new MemberChange.Replace(host.Id.Value), false),
            () =>
            {
                host.Mount(old);
                host.Start();
                stage.World.Events.After(stage.Span(100, 3000), () =>
                {
                    host.LoseDisk();
                    host.Start();
                    BringBack(stage, host);
                });
            }
        );
    }

    /// <summary>
    /// Whether the others let nobody in any more who comes with that directory: a moment after the change is in force.
    /// </summary>
    private static bool IsForgotten(Stage stage, Host host, Guid mark) =>
        stage.World.Hosts.All(other =>
            other == host || (other.Process is { } process && process.Formation.Identity.Roster?.Of(mark) is null)
        );

    private static void RemovedAndAdded(Stage stage, Host host) =>
        Ask(
            stage,
            () =>
                Leading(stage) is not { } leader ? null
                : leader.Roster[host.Id.Value] is null ? (null, true)
                : (new MemberChange.Remove(host.Id.Value), false),
            () => stage.World.Events.After(stage.Span(5, 3000), () =>
                {
                    host.LoseDisk();
                    host.Start();
                    BringBack(stage, host);
                })
        );

    private static void BitRotAtRest(Stage stage, Host host)
    {
        host.Kill();
        BitRot(stage, host);
        host.StartAfter(stage.Span(5, 500));
    }

    /// <summary>
    /// A disk gives back something else than was written, and nobody but the member is there to put that right.
    /// </summary>
    private static void BitRot(Stage stage, Host host)
    {
        var (disk, (file, offset)) = (host.Disk, PlaceOfRot(stage, host.Disk));
        disk.FlipBits(file, offset, (byte)stage.Random.Between(1, 255));
        host.IsDamaged = true;
        var rotten = disk.ContentOf(file)[offset];
        stage.World.Trace.Line($"M{host.Id} has lost a byte of {file} at {offset}");
        Ask(
            stage,
            () =>
                Leading(stage) is { } leader && host.Process is { } process
                    ? (
                        null,
                        (host.Disk != disk || !disk.List().Contains(file) || disk.ContentOf(file)[offset] != rotten)
                            && leader.Roster.Of(process.Formation.Identity.Mark) is { Votes: true }
                    )
                    : null,
            () =>
            {
                host.IsDamaged = false;
                stage.World.MemberFaults.UnderWay--;
            }
        );
    }

    /// <summary>
    /// Any byte of the newest snapshot, of a segment's head, or of a record that can be told from a torn one: two
    /// others are behind it.
    /// </summary>
    private static (string File, long Offset) PlaceOfRot(Stage stage, MemoryDisk disk)
    {
        var log = LogDump.Read(disk).ToList();
        var records = log.OfType<RecordItem>().SkipLast(2).ToList();
        var snapshot = disk.List().LastOrDefault(name => name.EndsWith(".snap", StringComparison.Ordinal));
        if (snapshot is not null && stage.Random.Chance(0.3))
        {
            return (snapshot, stage.Random.Below(disk.ContentOf(snapshot).Length));
        }

        if (records.Count == 0 || stage.Random.Chance(0.1))
        {
            return (log[0].File, stage.Random.Below(64));
        }

        var record = records[stage.Random.Below(records.Count)];
        return (record.File, record.Offset + stage.Random.Below(32 + record.Payload.Length));
    }

    /// <summary>Until the member votes with the directory that it has.</summary>
    private static void BringBack(Stage stage, Host host)
    {
        var learns = stage.Random.Chance(0.3);
        Ask(
            stage,
            () =>
                Leading(stage) is not { } leader || host.Process is not { } process
                    ? null
                    : Next(leader, host, process, learns),
            () => stage.World.MemberFaults.UnderWay--
        );
    }

    private static (MemberChange? Change, bool IsDone)? Next(
        Member leader,
        Host host,
        MemberProcess process,
        bool learns
    ) =>
        leader.Roster[host.Id.Value] switch
        {
            null => (new MemberChange.Add(process.HelloTo(MemberId.None), learns), false),
            { IsAwaited: true } => null,
            { } seat when seat.Mark != process.Formation.Identity.Mark => (
                new MemberChange.Replace(host.Id.Value),
                false
            ),
            { IsToVote: false } => (new MemberChange.Promote(host.Id.Value), false),
            { } seat => (null, seat.Votes),
        };

    /// <summary>The leader, when its program knows of such changes.</summary>
    private static Member? Leading(Stage stage) =>
        stage.Leader is { Level: >= FeatureLevel.Members } leader ? leader.Serving?.Member : null;

    /// <summary>
    /// An operator asks the leader for a change, and again until it has come about, whatever happens meanwhile.
    /// </summary>
    /// <param name="next">
    /// What to ask for, and whether it is done; null when nobody can say, or all there is to do is to wait.
    /// </param>
    private static void Ask(Stage stage, Func<(MemberChange? Change, bool IsDone)?> next, Action then) =>
        stage.World.Events.After(stage.Random.Between(TimeSpan.Zero, 2 * LookAgain), () =>
        {
            var step = next();
            if (step is { IsDone: true })
            {
                then();
                return;
            }

            if (step is { Change: { } change })
            {
                stage.Leader!.Serving!.Post(new ChangeInput(new Told(stage.World, change), change, Principal.System));
            }

            Ask(stage, next, then);
        });

    private sealed class Told(World world, MemberChange change) : ICommandCaller
    {
        public void Done(in CommandResult result) => world.Trace.Line($"OPERATOR {change} is in force");

        public void Failed(in Failure failure) => world.Trace.Line($"OPERATOR {change}: {failure.Reason}");
    }
}
