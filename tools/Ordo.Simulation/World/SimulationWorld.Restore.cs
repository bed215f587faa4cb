using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>The initial configuration and state of a restored cluster.</summary>
/// <param name="Configuration">Its first configuration, in which only member 1 votes.</param>
/// <param name="Backup">Its first state.</param>
internal sealed record RestoredClusterInitialState(ClusterConfiguration Configuration, InMemoryBackup Backup);

// This part of the class runs the clients that send randomly generated commands, and restores new clusters from the
// backups that those clients take.
internal sealed partial class SimulationWorld
{
    private const int RandomCommandClientCount = 2;
    private const int BackupRestoreCycleCount = 2;

    private static readonly Instant RestoredClusterFaultsEndAt = new(10_000_000);

    /// <summary>
    /// The faults to inject into a restored cluster. None of them replaces a data directory, because at first only one
    /// member has the restored data.
    /// </summary>
    private static readonly FaultTheme RestoredClusterFaultTheme = new(
        "restored",
        "leader killed",
        "member power loss",
        "cluster power loss",
        "power loss during disk I/O",
        "graceful stop",
        "member paused",
        "partition"
    )
    {
        IncludesOtherFaultKinds = false,
    };

    /// <summary>The backups that clients have taken.</summary>
    public List<InMemoryBackup> Backups { get; } = [];

    /// <summary>
    /// Raised for every command that takes effect, in this cluster or in any cluster restored from its backups.
    /// </summary>
    public Action<CommandExecution>? CommandApplied { get; set; }

    private void StartRandomCommandClients(CommandGenerator generator, NumberUniquenessChecker uniquenessChecker)
    {
        Checkers.EnableGeneratedCommandChecks(uniquenessChecker, CreateNamedRandom("snapshot checker"), CommandApplied);
        for (var number = 201; number < 201 + RandomCommandClientCount; number++)
        {
            _clients.Add(new RandomCommandClient(this, number, generator));
            _clients[^1].Start();
        }
    }

    /// <summary>
    /// Simulates the loss of the whole cluster, and restores a new cluster from a backup. Then repeats both steps with
    /// the restored cluster.
    /// </summary>
    private void RunBackupRestoreCycles(CommandGenerator generator, NumberUniquenessChecker uniquenessChecker)
    {
        generator.IsOnlyWorkload = !Profile.HasLockClients; // No other kind of client uses the restored clusters.
        var random = CreateNamedRandom("restores");
        var lostWorld = this;
        for (var restore = 1; restore <= BackupRestoreCycleCount; restore++)
        {
            var backup =
                lostWorld.Backups.Count > 0 && random.NextBool(0.8)
                    ? lostWorld.Backups[random.Next(lostWorld.Backups.Count)]
                    : new InMemoryBackup(lostWorld.Hosts[0].ProcessWithStartedMember!.Member!.State);
            var state = backup.LoadState();
            Trace.WriteLine($"RESTORE {restore} from the backup at position {state.Position}");
            uniquenessChecker.OnRestore(state);
            Counters.SequencesSuspendedInBackups += state.Sequences.SuspendedCount;
            var others = MemberIds.Skip(1).Select(member => member.Value);
            var now = DateTimeOffset.FromUnixTimeMilliseconds(state.ClusterTimeMs);
            var configuration = ClusterRestore.PrepareNewCluster(
                state,
                MemberIds[0],
                others,
                isSecure: false,
                now,
                newGuid: NewGuid
            );
            var profile = Profile with { FaultTheme = RestoredClusterFaultTheme };
            var initialState = new RestoredClusterInitialState(configuration, new InMemoryBackup(state));
            var restored = new SimulationWorld(random.NextUInt64(), profile, _traceSink, restored: initialState)
            {
                CommandApplied = CommandApplied,
            };
            restored.Checkers.RegisterNumberChecker.OnRestore(DocumentNumberingClient.ListNumbers(state));
            restored.Checkers.LockCheckers?.OnRestore(
                backup.LoadState(),
                state.Position,
                lostWorld.Checkers.LockCheckers!
            );
            if (
                InvariantViolationException.RunAndCaptureViolation(() =>
                    restored.RunRestoredCluster(initialState, generator, uniquenessChecker)
                ) is
                { } violation
            )
            {
                throw new InvariantViolationException(
                    violation.CheckerName,
                    $"after restore {restore}: {violation.Description}",
                    violation
                );
            }

            Counters.BackupRestores++;
            Counters.LockHoldersRestored += LockWorkload.ListHolders(state).Count;
            Counters.EphemeralOwnersRestored += state.Tree.LeaseIds.Count();
            Counters.RequestsRejectedAsSuspended += restored.Counters.RequestsRejectedAsSuspended;
            lostWorld = restored;
        }
    }

    /// <summary>
    /// Runs a restored cluster while faults are injected. All members except the first join with empty directories.
    /// </summary>
    private void RunRestoredCluster(
        RestoredClusterInitialState initialState,
        CommandGenerator generator,
        NumberUniquenessChecker uniquenessChecker
    )
    {
        var firstHost = Hosts[0];
        using (var restore = PendingRestore.Begin(firstHost.Disk, "data", firstHost.CreateEnvironment(_random)))
        {
            var state = initialState.Backup.ImportState(restore);
            restore.WriteMemberFiles(
                firstHost.MemberId,
                initialState.Configuration,
                state,
                walOptions: Profile.CreateWalOptions()
            );
            restore.Complete();
        }

        foreach (var host in Hosts)
        {
            if (host != firstHost)
            {
                host.KillProcessAndReplaceDisk();
            }

            host.StartProcessAfter(_random.NextInRange(TimeSpan.Zero, TimeSpan.FromSeconds(2)));
        }

        StartRandomCommandClients(generator, uniquenessChecker);
        StartLockClients(RestoredClusterFaultsEndAt);
        FaultScheduler.ScheduleFaults(FaultsStartAt, RestoredClusterFaultsEndAt);
        RunUntil(RestoredClusterFaultsEndAt);
        FaultScheduler.HealAll();
        RunUntil(RestoredClusterFaultsEndAt + TimeSpan.FromSeconds(10));
        ClientsStopAt = EventQueue.Now;
        WaitForConvergence();
        WaitUntilAbandonedLeasesExpire();
        CheckFinalHistory();
    }
}
