using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Simulation;

/// <summary>
/// One computer with its disk and its clocks, and whoever restarts the member on it. It outlives the member's
/// processes.
/// </summary>
internal sealed class SimulatedHost
{
    private readonly SimulationWorld _world;
    private readonly SeededRandom _random;
    private MemoryDisk? _originalDisk;
    private List<Action>? _actionsWaitingForDisk;

    public SimulatedHost(SimulationWorld world, MemberId id)
    {
        _world = world;
        _random = world.CreateNamedRandom($"host {id}");
        MemberId = id;
        Clock = new MemberClock(new Instant(_random.NextInRange(0, 1_000_000_000_000)));
    }

    /// <summary>The member that lives here.</summary>
    public MemberId MemberId { get; }

    /// <summary>The clocks of this computer.</summary>
    public MemberClock Clock { get; }

    /// <summary>The disk that is mounted now.</summary>
    public MemoryDisk Disk { get; private set; } = new();

    /// <summary>The feature level that the program on this computer knows.</summary>
    public int SupportedFeatureLevel { get; private set; } = CounterModule.RequiredFeatureLevel;

    /// <summary>The process that runs or starts here; null while none does.</summary>
    public MemberProcess? Process { get; private set; }

    /// <summary>The process, when its member takes turns.</summary>
    public MemberProcess? ProcessWithStartedMember => Process is { Member: not null } process ? process : null;

    /// <summary>How much slower the disk is than usual.</summary>
    public int DiskLatencyFactor { get; set; } = 1;

    /// <summary>Whether the disk takes no orders at the moment: what it is given waits until it does.</summary>
    public bool IsDiskHung
    {
        get => _actionsWaitingForDisk is not null;
        set
        {
            var waiting = _actionsWaitingForDisk;
            _actionsWaitingForDisk = value ? waiting ?? [] : null;
            if (!value)
            {
                waiting?.ForEach(action => _world.EventQueue.ScheduleAfter(TimeSpan.Zero, action));
            }
        }
    }

    /// <summary>
    /// What a disk that lies will have after the next loss of power, and how far that goes: it says that it flushes,
    /// and does not.
    /// </summary>
    public (MemoryDisk Disk, IncarnationRecord Newest)? DiskCopyFromLastRealFlush { get; set; }

    /// <summary>Whether an error of the disk was asked for, so that a member may stop because of one.</summary>
    public bool IsDiskErrorInjected { get; set; }

    /// <summary>Whether the disk stops in the middle of something as the sign that the power goes.</summary>
    public bool LosesPowerOnDiskError { get; set; }

    /// <summary>Told when that has happened.</summary>
    public Action? PowerFailureCallback { get; set; }

    /// <summary>Told when the member has stopped because of an error of the disk.</summary>
    public Action? DiskFailureCallback { get; set; }

    /// <summary>Whether another directory than the member's own is mounted: an empty one, or an older copy.</summary>
    public bool HasSwappedDataDirectory => _originalDisk is not null;

    /// <summary>
    /// Whether the disk is not the one that the member began with: its directory joins the cluster when that says so.
    /// </summary>
    public bool HasReplacementDisk { get; private set; }

    /// <summary>Whether that one is an older copy.</summary>
    public bool IsDirectoryRolledBack { get; private set; }

    /// <summary>Whether bits of the directory were turned over, so that the member may find it damaged.</summary>
    public bool IsDiskCorrupt { get; set; }

    /// <summary>Does something that needs the disk, as soon as that takes orders.</summary>
    public void RunWhenDiskResponds(Action action)
    {
        if (_actionsWaitingForDisk is null)
        {
            action();
        }
        else
        {
            _actionsWaitingForDisk.Add(action);
        }
    }

    /// <summary>Starts the member's process, unless one is there.</summary>
    public void StartProcess()
    {
        if (Process is null)
        {
            _world.Counters.ProcessStarts++;
            Process = new MemberProcess(_world, this);
            Process.Start();
        }
    }

    /// <summary>Starts the member's process after a while.</summary>
    public void StartProcessAfter(TimeSpan delay) => _world.EventQueue.ScheduleAfter(delay, StartProcess);

    /// <summary>Another program is installed here: one of before, or the one that replaces it.</summary>
    public void InstallVersionWithFeatureLevel(int featureLevel)
    {
        _world.Trace.WriteLine($"M{MemberId} gets a program of feature level {featureLevel}");
        _world.Checkers.FeatureLevelChecker.SetMemberSupportedLevel(MemberId, featureLevel);
        SupportedFeatureLevel = featureLevel;
        if (Process is not null)
        {
            KillProcess();
            StartProcessAfter(_random.NextInRange(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(800)));
        }
    }

    /// <summary>The process is killed; what it gave to the system stays.</summary>
    public void KillProcess()
    {
        TerminateProcess(closesConnections: true);
        Disk.SimulateProcessKill();
        IsDiskErrorInjected = false;
    }

    /// <summary>The power goes: what was not flushed is lost, stays or is torn.</summary>
    public void LosePower()
    {
        TerminateProcess(closesConnections: false);
        Disk.SimulatePowerLoss(_random);
        IsDiskErrorInjected = false;
        LosesPowerOnDiskError = false;
    }

    /// <summary>The process ends by itself, as after a failed flush; it is started again after a while.</summary>
    public void RestartAfterProcessExit(string reason)
    {
        _world.Trace.WriteLine($"M{MemberId} stops: {reason}");
        KillProcess();
        StartProcessAfter(_random.NextInRange(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(800)));
    }

    /// <summary>The power goes in the middle of work on the disk, and comes back after a while.</summary>
    public void LosePowerAndScheduleRestart()
    {
        _world.Trace.WriteLine($"M{MemberId} loses power in the middle of a change of its disk");
        PowerFailureCallback?.Invoke();
        LosePower();
        StartProcessAfter(_random.NextInRange(TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(1500)));
    }

    /// <summary>
    /// The member has learned that its directory is an older copy: it takes no part until somebody puts the newest one
    /// back.
    /// </summary>
    public void HandleRollbackDetected()
    {
        if (!IsDirectoryRolledBack)
        {
            throw new InvariantViolationException(
                "RollbackDetection",
                $"M{MemberId} takes its own newest directory for an older copy"
            );
        }

        _world.Trace.WriteLine($"M{MemberId} knows that its directory is an old copy");
        _world.Counters.RollbacksDetected++;
        KillProcess();
    }

    /// <summary>
    /// The member has learned that the cluster goes on without its directory: it ends, until somebody gives it a new
    /// one.
    /// </summary>
    public void HandleMemberRemoved()
    {
        _world.Trace.WriteLine($"M{MemberId} was removed");
        KillProcess();
    }

    /// <summary>
    /// The member has quarantined its files. It restarts with what is left, which counts as a new disk.
    /// </summary>
    public void RestartWithQuarantinedDirectory()
    {
        _world.Trace.WriteLine($"M{MemberId} begins anew");
        var resetDisk = Disk.Copy();
        KillProcessAndReplaceDisk();
        Disk = resetDisk;
        StartProcessAfter(_random.NextInRange(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(50)));
    }

    /// <summary>The IDs, random numbers and wall clock of a process on this host.</summary>
    public MemberEnvironment CreateEnvironment(SeededRandom random) => new(_world.NewGuid, random.NextUInt64, () =>
        {
            var latestMs = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();
            return DateTimeOffset.FromUnixTimeMilliseconds(
                Math.Clamp(Clock.GetWallClockMs(_world.EventQueue.Now), 0, latestMs)
            );
        });

    /// <summary>
    /// Somebody mounts another directory in the place of the member's: an older copy of it, or an empty one.
    /// </summary>
    public void KillProcessAndSwapDirectory(MemoryDisk? rolledBackCopy)
    {
        KillProcess();
        _originalDisk = Disk;
        Disk = rolledBackCopy ?? new MemoryDisk();
        IsDirectoryRolledBack =
            rolledBackCopy is not null || (_world.Profile.BootstrapsByClusterName && !HasReplacementDisk); // There an empty one is known by what it lacks.
    }

    /// <summary>The member's disk is gone for good, and a new one is in its place.</summary>
    public void KillProcessAndReplaceDisk()
    {
        KillProcess();
        Disk = new MemoryDisk();
        _originalDisk = null;
        (HasReplacementDisk, IsDirectoryRolledBack, IsDiskCorrupt) = (true, false, false);
    }

    /// <summary>The member's own directory comes back.</summary>
    public void KillProcessAndRestoreDirectory()
    {
        KillProcess();
        Disk = _originalDisk ?? Disk;
        _originalDisk = null;
        IsDirectoryRolledBack = false;
    }

    /// <summary>No fault is on this host any more, and the member runs.</summary>
    public void ClearFaultsAndStartProcess()
    {
        Clock.SetDrift(_world.EventQueue.Now, 0);
        DiskLatencyFactor = 1;
        IsDiskHung = false;
        Disk.CapacityBytes = long.MaxValue;
        Process?.Resume();
        if (IsDiskErrorInjected)
        {
            KillProcess(); // The error that waits for its moment goes with the process.
        }

        if (HasSwappedDataDirectory)
        {
            KillProcessAndRestoreDirectory();
        }

        StartProcess();
    }

    private void TerminateProcess(bool closesConnections)
    {
        if (Process is { } process)
        {
            Process = null;
            process.Terminate();
            _world.Network.OnProcessEnded(process, closesConnections);
            _world.Observer.OnProcessEnded(process);
        }
    }
}
