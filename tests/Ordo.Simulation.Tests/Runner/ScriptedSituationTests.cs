using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation.Tests.Runner;

/// <summary>
/// Creates rare situations that look like failures, but that the checkers must accept. Each test scripts its faults,
/// because the faults of a seed change whenever the code does.
/// </summary>
[Tier(TestTier.Integration)]
public sealed class ScriptedSituationTests
{
    private static readonly SimulationProfile ThreeMembers = LabExperiment.CreateProfile(memberCount: 3);

    [Fact]
    public void Cluster_with_a_hung_disk_serves_again_after_a_slow_snapshot_transfer()
    {
        // Small segments imply small snapshot chunks, so a transfer needs many round trips.
        var world = StartCluster(ThreeMembers with { SegmentBytes = 2048 });
        var followers = world.Hosts.Where(host => host.Process!.Member!.Role != ConsensusRole.Leader).ToList();
        var (lagging, hung) = (followers[0], followers[1]);
        lagging.KillProcess();
        EnlargeState(hung.Process!);
        RunFor(world, TimeSpan.FromSeconds(5));
        world.Network.CurrentProfile = ThreeMembers.NetworkProfile with
        {
            MaxDelay = TimeSpan.FromMilliseconds(100),
            PreservesOrder = false,
        };
        lagging.StartProcess();
        hung.IsDiskHung = true;

        RunFor(world, LivenessChecker.GetMaxStall(ThreeMembers.MinElectionTimeout) + TimeSpan.FromSeconds(1));
        Assert.NotEqual(default(Instant), world.LastSnapshotChunkAt);
        Assert.Equal(0, world.Counters.SnapshotsInstalled);
        Assert.Throws<InvariantViolationException>(CheckClientsAreServed);

        world.WaitWhileCatchUpBlocksQuorum();

        Assert.NotEqual(0, world.Counters.SnapshotsInstalled);
        Assert.True(hung.IsDiskHung);
        CheckClientsAreServed();

        void CheckClientsAreServed() =>
            LivenessChecker.CheckProgressDuringFault(
                "hanging disk",
                world.EventQueue.Now - world.LastCommandResultAt,
                ThreeMembers.MinElectionTimeout
            );
    }

    [Fact]
    public void Paused_member_may_report_ready_until_it_receives_the_shutdown_signal()
    {
        // A single member needs no peer to answer a probe, so it answers in its first step after the pause.
        var world = StartCluster(LabExperiment.CreateProfile(memberCount: 1));
        var process = world.Hosts[0].Process!;
        var prober = new ReadinessProber(world);
        var answers = new List<Readiness>();
        process.Pause();
        prober.Probe(process, answers.Add);
        RunFor(world, TimeSpan.FromMilliseconds(10));
        process.BeginShutdown(onShutDown: () => { });
        Assert.Empty(answers);

        process.Resume();
        prober.Probe(process, answers.Add);
        RunFor(world, TimeSpan.FromSeconds(10));

        Assert.Equal([true, false], answers.Select(answer => answer.NotReadyReason is null));
        Assert.Equal(1, world.Counters.GracefulShutdowns);
    }

    private static SimulationWorld StartCluster(SimulationProfile profile)
    {
        var world = new SimulationWorld(seed: 1, profile);
        world.StartCluster();
        world.StartClients();
        RunFor(world, TimeSpan.FromSeconds(3));
        Assert.NotEqual(0, world.Counters.CommandsCompleted);
        return world;
    }

    /// <summary>Creates sequences with long names. The prefix hides them from the client checkers.</summary>
    private static void EnlargeState(MemberProcess process)
    {
        var deadline = process.LocalMonotonicNow + TimeSpan.FromSeconds(5);
        for (var number = 0; number < 1000; number++)
        {
            var command = new NextIdsCommand($"{CommandGenerator.GeneratedNamePrefix}{number:D150}");
            process.SubmitRequest(new SubmitCommandInput(new MustSucceed(), command, null, deadline, Principal.System));
        }
    }

    private static void RunFor(SimulationWorld world, TimeSpan duration) =>
        world.RunUntil(world.EventQueue.Now + duration);

    private sealed class MustSucceed : ICommandCallback
    {
        public void OnCompleted(in CommandResult result, ulong position) =>
            Assert.Equal(CommandStatus.Ok, result.Status);

        public void OnFailed(in Failure failure) => Assert.Fail(failure.Reason);
    }
}
