using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Simulation;

/// <summary>
/// One computer with a disk and clocks. The host starts the member's process, and keeps the disk and clocks across
/// restarts of that process.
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

        // Random commands include the counter's, so the cluster has to rise to its level.
        SupportedFeatureLevel = world.Profile.HasRandomCommandClients
            ? CounterModule.RequiredFeatureLevel
            : OrdoModules.MaxFeatureLevel;
        Clock = new MemberClock(new Instant(_random.NextInRange(0, 1_000_000_000_000)));
    }

    public MemberId MemberId { get; }

    /// <summary>The clocks of this computer.</summary>
    public MemberClock Clock { get; }

    /// <summary>The disk that is mounted now.</summary>
    public MemoryDisk Disk { get; private set; } = new();

    /// <summary>The highest feature level that the installed version supports.</summary>
    public int SupportedFeatureLevel { get; private set; }

    /// <summary>The running or starting process, or null.</summary>
    public MemberProcess? Process { get; private set; }

    public MemberProcess? ProcessWithStartedMember => Process is { Member: not null } process ? process : null;

    /// <summary>The multiplier for disk latency. 1 means normal speed.</summary>
    public int DiskLatencyFactor { get; set; } = 1;

    /// <summary>Whether the disk is unresponsive. Operations wait until it responds again.</summary>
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
    /// Set while a fault makes the disk ignore flushes. Holds a copy of the disk from its last real flush, and an upper
    /// bound for the copy's newest log record. A power loss can roll the disk back to this copy.
    /// </summary>
    public (MemoryDisk Disk, IncarnationRecord Newest)? DiskCopyFromLastRealFlush { get; set; }

    /// <summary>Whether a disk error was injected, in which case the member is allowed to stop.</summary>
    public bool IsDiskErrorInjected { get; set; }

    /// <summary>Whether the next disk error represents a power loss during that operation.</summary>
    public bool LosesPowerOnDiskError { get; set; }

    /// <summary>Runs when the host loses power during a disk operation.</summary>
    public Action? PowerFailureCallback { get; set; }

    /// <summary>Runs when the member stops because of an injected disk error.</summary>
    public Action? DiskFailureCallback { get; set; }

    /// <summary>Whether an empty directory or an older copy is mounted instead of the member's own directory.</summary>
    public bool HasSwappedDataDirectory => _originalDisk is not null;

    /// <summary>
    /// Whether the original disk was replaced. The member must then wait to join the cluster.
    /// </summary>
    public bool HasReplacementDisk { get; private set; }

    /// <summary>Whether a fault has replaced the member's data directory with an outdated copy.</summary>
    public bool IsDirectoryRolledBack { get; private set; }

    /// <summary>Whether corruption was injected, in which case the member is allowed to report it.</summary>
    public bool IsDiskCorrupt { get; set; }

    public bool FailsHistoryReads { get; set; }

    /// <summary>Whether a fault has affected the history, in which case the member may report damage.</summary>
    public bool HasHadHistoryFault { get; set; }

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

    /// <summary>Starts the member's process unless it is already running.</summary>
    public void StartProcess()
    {
        if (Process is null)
        {
            _world.Counters.ProcessStarts++;
            Process = new MemberProcess(_world, this);
            Process.Start();
        }
    }

    public void StartProcessAfter(TimeSpan delay) => _world.EventQueue.ScheduleAfter(delay, StartProcess);

    /// <summary>
    /// Installs an Ordo version that supports the commands of the given feature level. Restarts the process if it is
    /// running.
    /// </summary>
    public void InstallVersionWithFeatureLevel(int featureLevel)
    {
        _world.Trace.WriteLine($"M{MemberId} installs a version with feature level {featureLevel}");
        _world.Checkers.FeatureLevelChecker.SetMemberSupportedLevel(MemberId, featureLevel);
        SupportedFeatureLevel = featureLevel;
        if (Process is not null)
        {
            KillProcess();
            StartProcessAfter(_random.NextInRange(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(800)));
        }
    }

    /// <summary>Kills the process. Unflushed writes survive in the operating system's cache.</summary>
    public void KillProcess()
    {
        TerminateProcess(closesConnections: true);
        Disk.SimulateProcessKill();
        IsDiskErrorInjected = false;
    }

    /// <summary>Cuts the power. Unflushed writes may be lost, kept or torn.</summary>
    public void LosePower()
    {
        TerminateProcess(closesConnections: false);
        Disk.SimulatePowerLoss(_random);
        IsDiskErrorInjected = false;
        LosesPowerOnDiskError = false;
    }

    /// <summary>Schedules a restart after the process has exited, for example because a flush failed.</summary>
    public void RestartAfterProcessExit(string reason)
    {
        _world.Trace.WriteLine($"M{MemberId} stops: {reason}");
        KillProcess();
        StartProcessAfter(_random.NextInRange(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(800)));
    }

    /// <summary>Cuts the power during a disk operation, and schedules a restart.</summary>
    public void LosePowerAndScheduleRestart()
    {
        _world.Trace.WriteLine($"M{MemberId} loses power during a disk operation");
        PowerFailureCallback?.Invoke();
        LosePower();
        StartProcessAfter(_random.NextInRange(TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(1500)));
    }

    /// <summary>
    /// Handles a member's report that its data directory is an outdated copy. Checks that the simulator really injected
    /// this fault, and stops the process until the current directory is mounted again.
    /// </summary>
    public void HandleRollbackDetected()
    {
        if (!IsDirectoryRolledBack)
        {
            throw new InvariantViolationException(
                "RollbackDetection",
                $"M{MemberId} reported a rollback, but its directory is current"
            );
        }

        _world.Trace.WriteLine($"M{MemberId} detected that its directory was rolled back");
        _world.Counters.RollbacksDetected++;
        KillProcess();
    }

    /// <summary>Stops the process of a removed member until it gets a new directory.</summary>
    public void HandleMemberRemoved()
    {
        _world.Trace.WriteLine($"M{MemberId} was removed");
        KillProcess();
    }

    /// <summary>
    /// Restarts a member that has moved its unusable files aside (quarantine). From then on, the simulator treats the
    /// disk as a replacement disk.
    /// </summary>
    public void RestartWithQuarantinedDirectory()
    {
        _world.Trace.WriteLine($"M{MemberId} restarts after quarantining its files");
        var resetDisk = Disk.Copy();
        KillProcessAndReplaceDisk();
        Disk = resetDisk;
        StartProcessAfter(_random.NextInRange(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(50)));
    }

    /// <summary>Creates the GUIDs, random numbers, wall clock and history stores for a process on this host.</summary>
    public MemberEnvironment CreateEnvironment(SeededRandom random)
    {
        return new(_world.NewGuid, random.NextUInt64, GetUtcNow, OpenHistoryStore);

        DateTimeOffset GetUtcNow()
        {
            var latestMs = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();
            return DateTimeOffset.FromUnixTimeMilliseconds(
                Math.Clamp(Clock.GetWallClockMs(_world.EventQueue.Now), 0, latestMs)
            );
        }

        IHistoryStore OpenHistoryStore(SnapshotStore snapshots, IReadOnlyList<SnapshotFile> files) =>
            new FailingHistoryStore(SimpleHistoryStore.Open(snapshots, files), _world, this);
    }

    /// <summary>Mounts an older copy of the member's directory, or an empty directory if the copy is null.</summary>
    public void KillProcessAndSwapDirectory(MemoryDisk? rolledBackCopy)
    {
        KillProcess();
        _originalDisk = Disk;
        Disk = rolledBackCopy ?? new MemoryDisk();
        IsDirectoryRolledBack = rolledBackCopy is not null;
    }

    public void KillProcessAndMount(MemoryDisk disk)
    {
        KillProcess();
        Disk = disk;
    }

    /// <summary>Permanently replaces the member's disk with an empty one.</summary>
    public void KillProcessAndReplaceDisk()
    {
        KillProcess();
        Disk = new MemoryDisk();
        _originalDisk = null;
        (HasReplacementDisk, IsDirectoryRolledBack, IsDiskCorrupt) = (true, false, false);
    }

    /// <summary>Mounts the member's own directory again.</summary>
    public void KillProcessAndRestoreDirectory()
    {
        KillProcess();
        Disk = _originalDisk ?? Disk;
        _originalDisk = null;
        IsDirectoryRolledBack = false;
    }

    public void ClearFaultsAndStartProcess()
    {
        Clock.SetDrift(_world.EventQueue.Now, 0);
        DiskLatencyFactor = 1;
        IsDiskHung = false;
        Disk.CapacityBytes = long.MaxValue;
        Process?.Resume();
        if (IsDiskErrorInjected)
        {
            KillProcess(); // This clears the pending disk error.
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
