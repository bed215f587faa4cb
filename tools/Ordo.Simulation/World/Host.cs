using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Simulation;

/// <summary>
/// One computer with its disk and its clocks, and whoever restarts the member on it. It outlives the member's
/// processes.
/// </summary>
internal sealed class Host
{
    private readonly World _world;
    private readonly SeededRandom _random;
    private MemoryDisk? _setAside;
    private List<Action>? _waitingForDisk;

    public Host(World world, MemberId id)
    {
        _world = world;
        _random = world.RandomFor($"host {id}");
        Id = id;
        Clock = new MemberClock(new Instant(_random.Between(0, 1_000_000_000_000)));
    }

    /// <summary>The member that lives here.</summary>
    public MemberId Id { get; }

    /// <summary>The clocks of this computer.</summary>
    public MemberClock Clock { get; }

    /// <summary>The disk that is mounted now.</summary>
    public MemoryDisk Disk { get; private set; } = new();

    /// <summary>The feature level that the program on this computer knows.</summary>
    public int Level { get; private set; } = FeatureLevel.Known;

    /// <summary>The process that runs or starts here; null while none does.</summary>
    public MemberProcess? Process { get; private set; }

    /// <summary>The process, when its member takes turns.</summary>
    public MemberProcess? Serving => Process is { Member: not null } process ? process : null;

    /// <summary>How much slower the disk is than usual.</summary>
    public int DiskSlowness { get; set; } = 1;

    /// <summary>Whether the disk takes no orders at the moment: what it is given waits until it does.</summary>
    public bool DiskHangs
    {
        get => _waitingForDisk is not null;
        set
        {
            var waiting = _waitingForDisk;
            _waitingForDisk = value ? waiting ?? [] : null;
            if (!value)
            {
                waiting?.ForEach(what => _world.Events.After(TimeSpan.Zero, what));
            }
        }
    }

    /// <summary>
    /// What a disk that lies will have after the next loss of power, and how far that goes: it says that it flushes,
    /// and does not.
    /// </summary>
    public (MemoryDisk Disk, Incarnation Newest)? KeptByLyingDisk { get; set; }

    /// <summary>Whether an error of the disk was asked for, so that a member may stop because of one.</summary>
    public bool DiskMayFail { get; set; }

    /// <summary>Whether the disk stops in the middle of something as the sign that the power goes.</summary>
    public bool PowerFailsInDisk { get; set; }

    /// <summary>Told when that has happened.</summary>
    public Action? OnPowerFailed { get; set; }

    /// <summary>Told when the member has stopped because of an error of the disk.</summary>
    public Action? OnDiskFailed { get; set; }

    /// <summary>Whether another directory than the member's own is mounted: an empty one, or an older copy.</summary>
    public bool HasForeignDirectory => _setAside is not null;

    /// <summary>
    /// Whether the disk is not the one that the member began with: its directory joins the cluster when that says so.
    /// </summary>
    public bool IsNew { get; private set; }

    /// <summary>Whether that one is an older copy.</summary>
    public bool HasOldCopy { get; private set; }

    /// <summary>Whether bits of the directory were turned over, so that the member may find it damaged.</summary>
    public bool IsDamaged { get; set; }

    /// <summary>Does something that needs the disk, as soon as that takes orders.</summary>
    public void OnceDiskAnswers(Action what)
    {
        if (_waitingForDisk is null)
        {
            what();
        }
        else
        {
            _waitingForDisk.Add(what);
        }
    }

    /// <summary>Starts the member's process, unless one is there.</summary>
    public void Start()
    {
        if (Process is null)
        {
            _world.Counters.Starts++;
            Process = new MemberProcess(_world, this);
            Process.Start();
        }
    }

    /// <summary>Starts the member's process after a while.</summary>
    public void StartAfter(TimeSpan span) => _world.Events.After(span, Start);

    /// <summary>Another program is installed here: one of before, or the one that replaces it.</summary>
    public void Install(int level)
    {
        _world.Trace.Line($"M{Id} gets a program of feature level {level}");
        _world.Checks.Level.Runs(Id, level);
        Level = level;
        if (Process is not null)
        {
            Kill();
            StartAfter(_random.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(800)));
        }
    }

    /// <summary>The process is killed; what it gave to the system stays.</summary>
    public void Kill()
    {
        End(told: true);
        Disk.Kill();
        DiskMayFail = false;
    }

    /// <summary>The power goes: what was not flushed is lost, stays or is torn.</summary>
    public void LosePower()
    {
        End(told: false);
        Disk.Crash(_random);
        DiskMayFail = false;
        PowerFailsInDisk = false;
    }

    /// <summary>The process ends by itself, as after a failed flush; it is started again after a while.</summary>
    public void Stopped(string why)
    {
        _world.Trace.Line($"M{Id} stops: {why}");
        Kill();
        StartAfter(_random.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(800)));
    }

    /// <summary>The power goes in the middle of work on the disk, and comes back after a while.</summary>
    public void PowerFailed()
    {
        _world.Trace.Line($"M{Id} loses power in the middle of a change of its disk");
        OnPowerFailed?.Invoke();
        LosePower();
        StartAfter(_random.Between(TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(1500)));
    }

    /// <summary>
    /// The member has learned that its directory is an older copy: it takes no part until somebody puts the newest one
    /// back.
    /// </summary>
    public void IsOldCopy()
    {
        if (!HasOldCopy)
        {
            throw new Violation("OldCopy", $"M{Id} takes its own newest directory for an older copy");
        }

        _world.Trace.Line($"M{Id} knows that its directory is an old copy");
        _world.Counters.OldCopiesFound++;
        Kill();
    }

    /// <summary>
    /// The member has learned that the cluster goes on without its directory: it ends, until somebody gives it a new
    /// one.
    /// </summary>
    public void IsRemoved()
    {
        _world.Trace.Line($"M{Id} was removed");
        Kill();
    }

    /// <summary>
    /// The cluster awaits another directory in the place of the member's: that is set aside, and the member begins
    /// anew.
    /// </summary>
    public void IsReplaced()
    {
        _world.Trace.Line($"M{Id} begins anew");
        LoseDisk();
        StartAfter(_random.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(50)));
    }

    /// <summary>
    /// Somebody mounts another directory in the place of the member's: an older copy of it, or an empty one.
    /// </summary>
    public void Mount(MemoryDisk? oldCopy)
    {
        Kill();
        _setAside = Disk;
        Disk = oldCopy ?? new MemoryDisk();
        HasOldCopy = oldCopy is not null || (_world.Profile.FormsByName && !IsNew); // There an empty one is known by what it lacks.
    }

    /// <summary>The member's disk is gone for good, and a new one is in its place.</summary>
    public void LoseDisk()
    {
        Kill();
        Disk = new MemoryDisk();
        _setAside = null;
        (IsNew, HasOldCopy, IsDamaged) = (true, false, false);
    }

    /// <summary>The member's own directory comes back.</summary>
    public void BringDirectoryBack()
    {
        Kill();
        Disk = _setAside ?? Disk;
        _setAside = null;
        HasOldCopy = false;
    }

    /// <summary>No fault is on this host any more, and the member runs.</summary>
    public void Mend()
    {
        Clock.Drift(_world.Events.Now, 0);
        DiskSlowness = 1;
        DiskHangs = false;
        Disk.CapacityBytes = long.MaxValue;
        Process?.Resume();
        if (DiskMayFail)
        {
            Kill(); // The error that waits for its moment goes with the process.
        }

        if (HasForeignDirectory)
        {
            BringDirectoryBack();
        }

        Start();
    }

    private void End(bool told)
    {
        if (Process is { } process)
        {
            Process = null;
            process.End();
            _world.Network.Ended(process, told);
            _world.Watch.Ended(process);
        }
    }
}
